import { type KeyholdClient, type Result, unwrap } from "../../openapi/client/index.ts";
import { pastRuns } from "./jobs.ts";
import type { Clients, Principal } from "./principals.ts";
import {
  flagSchema,
  initialConfig,
  pool,
  poolSchema,
  ranking,
  routes,
  text,
  yaml,
} from "./values.ts";

type Action = (client: KeyholdClient, clients: Clients) => Promise<unknown>;
type Step = readonly [ago: `${number}h${number}`, by: Principal, action: Action];

const done = async <Value>(call: Promise<Result<Value, { code: string; detail: string }>>) =>
  unwrap(await call);

function put(
  key: string,
  value: unknown,
  comment: string,
  type: { contentType?: string } = {},
): Action {
  return ({ config }) => done(config.put(key, value, { comment, ...type }));
}

function propose(key: string, value: unknown, comment: string): Action {
  return ({ config }) => done(config.requests.propose([{ key, value }], { comment }));
}

function approve(key: string): Action {
  return async ({ config: { requests } }) => {
    for (const request of (await done(requests.list({ prefix: key }))).items)
      await done(requests.approve(request));
  };
}

function reject(key: string, reason: string): Action {
  return async ({ config: { requests } }) => {
    for (const request of (await done(requests.list({ prefix: key }))).items)
      await done(requests.reject(request, { reason }));
  };
}

function deploy(environment: string, service: string, version: string): Action {
  return (client, clients) => {
    const write = put(
      `${environment}/${service}/image`,
      `registry.example.com/${service}:${version}`,
      `Deploy ${version}`,
      text,
    );
    const owner = `pipeline ${service} ${version}`;
    return done(
      client.locks.using(`deploy/${environment}`, { ttlMs: 60_000, owner }, () =>
        write(client, clients),
      ),
    );
  };
}

function rollOut(key: string, value: unknown, percent: number, comment: string): Action {
  return ({ config }) => done(config.rollouts.start(key, value, { steps: [{ percent }], comment }));
}

function rollBack(key: string, comment: string): Action {
  return async ({ config }) => {
    const { modRevision } = await done(config.get(key));
    await done(config.rollback(key, { toRevision: modRevision - 1, comment }));
  };
}

const importConfig: Action = async ({ config }) => {
  for (const environment of ["staging", "prod"] as const)
    await done(
      config.transact({ writes: initialConfig(environment, "Import from the config repository") }),
    );
};

const setRules: Action = async ({ config: { schemas, policies } }) => {
  for (const environment of ["staging", "prod"]) {
    for (const service of ["orders", "payments"])
      await done(
        schemas.set(`${environment}/${service}/db/`, poolSchema, {
          comment: "Catch typos in pool settings",
        }),
      );
    await done(
      schemas.set(`${environment}/flags/`, flagSchema, { comment: "Flags are plain values" }),
    );
  }
  const audited = { approvalRequired: true, keptMsMax: 90 * 86_400_000 };
  await done(
    policies.set("prod/payments/", audited, { comment: "Payment changes need a second reviewer" }),
  );
  await done(
    policies.set(
      "prod/",
      { commentRequired: true, keysMax: 200, bytesMax: 1_048_576 },
      { comment: "Say why" },
    ),
  );
  await done(
    policies.set(
      "staging/flags/",
      { keysMax: 8 },
      { comment: "Remove old flags before adding more" },
    ),
  );
};

const rotateToken: Action = async ({ identity }) => {
  const { id } = await done(
    identity.createToken({ principal: "deploy-bot", label: "pipeline migration" }),
  );
  await done(identity.revokeToken(id));
};

const breakStuckLock: Action = async ({ locks }, clients) => {
  const hold = await done(
    clients["billing-worker"].locks.acquire("jobs/nightly-export", {
      ttlMs: 60_000,
      owner: "billing-2",
    }),
  );
  await done(locks.break(hold.name, { reason: "The export hangs on a full disk" }));
  await hold.release();
};

const preview = ["orders", "search"].map((service) => ({
  key: `staging/previews/pr-1841/${service}/image`,
  value: `registry.example.com/${service}:pr-1841`,
  comment: "Preview for pull request 1841",
  ...text,
}));
const retry = { attempts: 5, backoffMs: 250, jitter: true };
const provider = { url: "https://api.pay.example.net/v2", timeoutMs: 30_000 };
const banner = "Card payments may be slow between 02:00 and 02:30 UTC.";
const synonyms =
  "sofa, couch, settee\ntrainers, sneakers\njumper, sweater, pullover\ntorch, flashlight\n";

/** The past day, oldest first. `9h05` is nine hours and five minutes ago. */
const steps: readonly Step[] = [
  ["23h50", "deploy-bot", importConfig],
  ["23h31", "platform-team", setRules],
  ["22h47", "deploy-bot", deploy("staging", "orders", "4.18.0")],
  [
    "22h12",
    "payments-team",
    put("staging/payments/retry", retry, "The provider drops about 1 in 500 connections"),
  ],
  [
    "21h26",
    "search-team",
    put("staging/search/ranking.yaml", ranking(1.25), "Favor new arrivals", yaml),
  ],
  ["20h58", "deploy-bot", deploy("prod", "orders", "4.18.0")],
  [
    "20h09",
    "payments-team",
    propose("prod/payments/retry", retry, "No failed charges in staging for two hours"),
  ],
  ["19h41", "release-manager", approve("prod/payments/retry")],
  [
    "18h33",
    "release-manager",
    rollOut("prod/flags/one-click-reorder", true, 10, "Start with 10% of customers"),
  ],
  [
    "17h04",
    "platform-team",
    put("prod/gateway/banner", banner, "Announce the provider's maintenance", text),
  ],
  ["15h52", "admin", rotateToken],
  ["14h18", "platform-team", breakStuckLock],
  ["12h45", "platform-team", ({ config }) => done(config.delete("prod/gateway/banner"))],
  [
    "11h20",
    "release-manager",
    ({ config }) => done(config.rollouts.promote("prod/flags/one-click-reorder")),
  ],
  ["10h37", "deploy-bot", ({ config }) => done(config.transact({ writes: preview }))],
  [
    "9h14",
    "platform-team",
    put(
      "prod/orders/db/pool",
      pool("prod", "orders", 12),
      "Free connections for the reporting job",
    ),
  ],
  [
    "8h56",
    "platform-team",
    put("prod/orders/log-level", "debug", "Investigate slow checkouts", text),
  ],
  [
    "8h49",
    "platform-team",
    rollBack("prod/orders/db/pool", "Checkouts were waiting for connections"),
  ],
  [
    "8h21",
    "platform-team",
    put("prod/orders/log-level", "warn", "Latency is back to normal", text),
  ],
  [
    "7h43",
    "platform-team",
    put("prod/orders/db/pool", pool("prod", "orders", 48), "Headroom for the weekend sale"),
  ],
  [
    "7h02",
    "payments-team",
    propose("prod/payments/provider", provider, "Wait longer for 3-D Secure"),
  ],
  [
    "6h35",
    "release-manager",
    reject("prod/payments/provider", "The gateway gives up after 10 s anyway"),
  ],
  ["5h48", "deploy-bot", deploy("staging", "search", "2.9.0")],
  [
    "5h11",
    "search-team",
    rollOut("prod/flags/search-ranking", "semantic", 5, "Compare conversion on 5% of searches"),
  ],
  ["4h39", "search-team", ({ config }) => done(config.rollouts.abort("prod/flags/search-ranking"))],
  [
    "4h16",
    "platform-team",
    put(
      "staging/gateway/routes.yaml",
      routes("staging", "4s"),
      "Semantic search needs longer",
      yaml,
    ),
  ],
  [
    "3h54",
    "search-team",
    put(
      "staging/search/embeddings",
      { dimensions: 384, batchSize: 64 },
      "Smaller vectors are faster",
    ),
  ],
  ["3h27", "deploy-bot", ({ config }) => done(config.deletePrefix("staging/previews/pr-1841/"))],
  ["3h05", "payments-team", ({ config }) => done(config.delete("staging/flags/legacy-cart"))],
  [
    "2h44",
    "payments-team",
    put("staging/payments/currencies", ["CHF", "EUR", "GBP", "USD"], "Launch in Switzerland"),
  ],
  ["2h19", "payments-team", put("staging/flags/wallet-payments", true, "Ready for testing")],
  ["1h52", "payments-team", ({ config }) => done(config.delete("staging/payments/fax-receipts"))],
  [
    "1h47",
    "payments-team",
    ({ config }) =>
      done(
        config.requests.propose([{ key: "prod/payments/fax-receipts", delete: true }], {
          comment: "Unused",
        }),
      ),
  ],
  [
    "1h23",
    "search-team",
    put("staging/search/synonyms.txt", synonyms, "Top queries without results this week", text),
  ],
  [
    "0h58",
    "admin",
    ({ identity }) => done(identity.limitPrincipal("billing-worker", { leasesMax: 100 })),
  ],
  [
    "0h46",
    "payments-team",
    propose("prod/payments/currencies", ["CHF", "EUR", "GBP", "USD"], "Launch in Switzerland"),
  ],
  [
    "0h38",
    "admin",
    ({ config }) =>
      done(
        config.put(
          "prod/payments/retry",
          { ...retry, attempts: 2 },
          {
            comment: "Retry less",
            override: "Retries overload the provider",
          },
        ),
      ),
  ],
  ["0h31", "deploy-bot", deploy("staging", "orders", "4.18.1")],
  [
    "0h17",
    "payments-team",
    propose("prod/payments/db/pool", pool("prod", "payments", 32), "The pool was 90% busy at noon"),
  ],
  ["0h08", "release-manager", put("prod/flags/free-shipping-threshold", 35, "Weekend sale")],
];

/** Writes the past day through the public API, and leaves the clocks at the real time. */
export async function writeDay(
  clients: Clients,
  setClocks: (agoMs: number) => Promise<void>,
): Promise<void> {
  const edits = steps.map(([ago, by, action]) => {
    const [hours = 0, minutes = 0] = ago.split("h").map(Number);
    return { agoMs: (hours * 60 + minutes) * 60_000, write: () => action(clients[by], clients) };
  });
  const runs = pastRuns.map(({ atMs, run }) => ({
    // A shift of 0 is the last that the nodes accept.
    agoMs: Math.max(1, Date.now() - atMs),
    write: () => run(clients["billing-worker"]),
  }));
  for (const { agoMs, write } of [...edits, ...runs].toSorted((a, b) => b.agoMs - a.agoMs)) {
    await setClocks(agoMs);
    await write();
  }
  await setClocks(0);
}
