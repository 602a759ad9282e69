import http, { type ServerResponse } from "node:http";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../../openapi/client/index.ts";
import { type NotifierOptions, runNotifier } from "../../../../../src/tools/cli/notify/notifier.ts";
import {
  post,
  readWebhook,
  retryAfterMsOf,
  unusedProxyWarning,
} from "../../../../../src/tools/cli/notify/webhook.ts";
import { expected } from "../../../../../src/tools/cli/terminal/command-error.ts";
import { type GuardedApi, startGuardedApi } from "../../../../kit/api/guarded-api.ts";
import { until } from "../../../../kit/until.ts";
import { must } from "../../../../openapi/client/test-cluster-clients.ts";
import { secret, startReceiver, summaries } from "./receiver.ts";

let api: GuardedApi;
let admin: KeyholdClient;
let ann: KeyholdClient;
const connect = (token: string) => createClient({ endpoints: [api.on.url], token });
beforeAll(async () => {
  api = await startGuardedApi();
  admin = connect(api.admin);
  const verbs = ["read", "write", "delete"] as const;
  ann = connect(await api.principal([{ kind: "config", verbs, prefix: "" }], "ann"));
});
afterAll(async () => {
  admin.close();
  ann.close();
  await api.on.stop();
});

function webhookAt(url: string, timeoutMs = 60_000) {
  const env = { KEYHOLD_WEBHOOK_URL: url, KEYHOLD_WEBHOOK_SECRET: secret };
  return unwrap(readWebhook(env, { needsSecret: true, timeoutMs }));
}

let principals = 0;

/** Starts a notifier for the prefix `NAME/`, with the permissions that the guide names. */
async function start(
  name: string,
  url: string,
  {
    reads = [`${name}/`, `_staged/${name}/`],
    ...options
  }: Partial<NotifierOptions> & { reads?: string[] } = {},
  wrap = (client: KeyholdClient) => client,
) {
  const grantsFor = (prefixes: string[]) =>
    [
      ...prefixes.map((prefix) => ({ kind: "config", verbs: ["read"], prefix }) as const),
      { kind: "config", verbs: ["read", "write"], prefix: `keyhold/notify/${name}` },
      { kind: "lock", verbs: ["read", "acquire"], prefix: `keyhold/notify/${name}` },
    ] as const;
  const client = connect(await api.principal(grantsFor(reads), `notifier${++principals}`));
  const [role = ""] = (await must(client.identity.whoami())).roles;
  const mayRead = (...prefixes: string[]) =>
    must(admin.identity.putRole(role, grantsFor(prefixes)));
  const controller = new AbortController();
  const logged: string[] = [];
  const ended = runNotifier({
    client: wrap(client),
    name,
    prefixes: [`${name}/`],
    webhook: webhookAt(url),
    slack: false,
    values: false,
    consoleUrl: "https://console.test/ui",
    backoffMs: 1,
    recheckMs: 60_000,
    ttlMs: 60_000,
    signal: controller.signal,
    say: (line) => logged.push(line),
    ...options,
  })
    .catch(expected)
    .finally(() => client.close());
  const stop = async () => {
    controller.abort();
    await ended;
  };
  onTestFinished(stop);
  await Promise.race([ended, until("the notifier starts", () => logged.length > 0)]);
  if (reads.length > 0) expect(logged.join()).not.toContain("Cannot");
  return { logged, stop, ended, mayRead };
}

function untilSaved(name: string, revision: number) {
  return until(`the checkpoint reaches ${revision}`, async () => {
    const { value } = await must(admin.config.get(`keyhold/notify/${name}`));
    return (value as { revision: number }).revision >= revision;
  });
}

test("changes are signed, name their authors and hold no values", async () => {
  const receiver = await startReceiver();
  await must(ann.config.put("a/earlier", 0));
  await start("a", receiver.url, { prefixes: ["a/", "a/x"] });
  const { modRevision } = await must(ann.config.put("a/x (1)", "hidden", { comment: "größer" }));
  await must(ann.config.put("other", 1));
  await must(ann.config.deletePrefix("a/"));

  const [put, deleted] = await receiver.received(2);
  expect(put).toEqual({
    type: "config.changed",
    timestamp: expect.stringMatching(/^\d{4}-.*Z$/),
    data: {
      storeId: expect.any(String),
      revision: modRevision,
      url: "https://console.test/ui#config/a/x%20%281%29",
      changes: [{ key: "a/x (1)", action: "put", author: "ann", comment: "größer" }],
    },
  });
  expect(deleted?.data).toMatchObject({
    url: "https://console.test/ui#activity/a/",
    changes: [
      { key: "a/earlier", action: "delete", author: "ann" },
      { key: "a/x (1)", action: "delete", author: "ann" },
    ],
  });
});

test("each step of a change request is one notification", async () => {
  const receiver = await startReceiver();
  await start("b", receiver.url);
  const changes = (...keys: string[]) => keys.map((key) => ({ key, value: "hidden" }));
  const { requests } = ann.config;
  const first = await must(requests.propose(changes("b/1", "b/2"), { comment: "move" }));
  const amended = await must(requests.amend(first, changes("b/1", "b/3"), { comment: "move" }));
  await must(admin.config.requests.approve(amended, { reason: "checked" }));
  const deletion = await must(requests.propose([{ key: "b/1", delete: true }]));
  await must(admin.config.requests.reject(deletion));
  await must(requests.withdraw(await must(requests.propose(changes("b/4")))));
  await must(ann.config.put("_staged/b/5", "hidden"));

  const all = await receiver.received(9);
  expect(summaries(all)).toEqual([
    "change_request.proposed b/1 b/2",
    "change_request.amended b/1 b/3",
    "change_request.approved b/1 b/3",
    "config.changed b/1 b/3",
    "change_request.proposed b/1",
    "change_request.rejected b/1",
    "change_request.proposed b/4",
    "change_request.withdrawn b/4",
    "change_request.proposed b/5",
  ]);
  expect([0, 2, 5].map((at) => all[at]?.data.url)).toEqual(
    [first, first, deletion].map(({ id }) => `https://console.test/ui#review?id=${id}`),
  );
  expect(all[2]?.data.request).toEqual({
    id: first.id,
    proposer: "ann",
    comment: "move",
    decidedBy: expect.any(String),
    reason: "checked",
  });
  expect(all[3]?.data.changes[0]).toMatchObject({ proposer: "ann", comment: "move" });
  expect([2, 4, 5].map((at) => all[at]?.data.changes[0]?.action)).toEqual([
    "put",
    "delete",
    "delete",
  ]);
  expect(new Set(receiver.requests.map(({ headers }) => headers["webhook-id"])).size).toBe(9);
  expect(JSON.stringify(all)).not.toContain("hidden");
});

test("an approved deletion has the proposer's comment", async () => {
  const receiver = await startReceiver();
  await must(ann.config.put("x/old", 1));
  await start("x", receiver.url);
  const request = await must(
    ann.config.requests.propose([{ key: "x/old", delete: true }], { comment: "unused" }),
  );
  await must(admin.config.requests.approve(request));
  expect((await receiver.received(3))[2]).toMatchObject({
    type: "config.changed",
    data: { changes: [{ action: "delete", proposer: "ann", comment: "unused" }] },
  });
});

test("each step of a request has the rollout that it proposes", async () => {
  const receiver = await startReceiver();
  await must(ann.config.put("y/flag", 1));
  await start("y", receiver.url);
  const { requests } = ann.config;
  const changes = [{ key: "y/flag", value: 2 }];
  const rollout = { steps: [{ percent: 5, forMs: 60_000 }, { percent: 50 }] };
  const first = await must(requests.propose(changes, { rollout }));
  const plain = await must(requests.amend(first, changes, { keepRollout: false }));
  await must(
    admin.config.requests.approve(await must(requests.amend(plain, changes, { rollout }))),
  );
  const steps = (await receiver.received(5)).map(({ data }) => data.request?.rollout?.steps);
  expect(steps).toEqual([rollout.steps, undefined, rollout.steps, rollout.steps, undefined]);
});

test("a plain staged write names the request that it replaces, and an amendment does not", async () => {
  const receiver = await startReceiver();
  await start("w", receiver.url);
  const first = await must(ann.config.requests.propose([{ key: "w/1", value: 1 }]));
  await must(ann.config.requests.amend(first, [{ key: "w/1", value: 2 }]));
  await must(admin.config.put("_staged/w/1", 3));
  const all = await receiver.received(3);
  expect(all.map(({ data }) => data.changes[0]?.replaces)).toEqual([
    undefined,
    undefined,
    first.id,
  ]);
});

test("a rollout's steps and result are reported", async () => {
  const receiver = await startReceiver();
  await must(ann.config.put("c/flag", "old"));
  await must(ann.config.put("health", true));
  await start("c", receiver.url, { values: true });
  const { rollouts } = ann.config;
  const steps = [{ percent: 5, forMs: 1 }, { percent: 50 }];
  await must(rollouts.start("c/flag", "new", { steps }));
  await receiver.received(2);
  await must(rollouts.promote("c/flag"));
  await must(rollouts.start("c/flag", "bad", { steps: [{ percent: 1 }], healthKey: "health" }));
  await must(ann.config.put("health", false));
  await receiver.received(5);
  await must(rollouts.start("c/flag", "next", { steps: [{ percent: 2 }] }));
  await must(rollouts.raise("c/flag", { percent: 3 }));
  // The approval of a raise makes this write.
  await must(rollouts.start("c/flag", "next", { steps: [{ percent: 4 }] }));
  await must(ann.config.put("c/flag", "other"));

  const all = await receiver.received(10);
  expect(
    all.map(({ type, data }) => [type, data.changes[0]?.value, data.changes[0]?.percent]),
  ).toEqual([
    ["rollout.started", "new", 5],
    ["rollout.advanced", "new", 50],
    ["rollout.promoted", "new", undefined],
    ["rollout.started", "bad", 1],
    ["rollout.aborted", "new", undefined],
    ["rollout.started", "next", 2],
    ["rollout.advanced", "next", 3],
    ["rollout.advanced", "next", 4],
    ["config.changed", "other", undefined],
    ["rollout.cancelled", "other", undefined],
  ]);
});

test("values are sent on request, but not sensitive, binary or large ones", async () => {
  const receiver = await startReceiver();
  await must(admin.config.policies.set("d/secret/", { sensitive: true }));
  await start("d", receiver.url, { values: true });
  await must(ann.config.put("d/plain", { size: null }));
  await must(ann.config.put("d/secret/a", "hidden"));
  await must(ann.config.rollouts.start("d/secret/a", "hidden too", { steps: [{ percent: 1 }] }));
  await must(ann.config.requests.propose([{ key: "d/secret/b", value: "hidden" }]));
  await must(ann.config.put("d/bytes", new Uint8Array([255])));
  await must(ann.config.put("d/large", "x".repeat(70_000)));

  const all = await receiver.received(6);
  expect(all.map(({ data }) => data.changes[0]?.value ?? data.changes[0]?.withheld)).toEqual([
    ...[{ size: null }, "sensitive", "sensitive", "sensitive", "binary", "too_large"],
  ]);
  expect(JSON.stringify(all)).not.toContain("hidden");
});

test("with values, a write, a proposal and a deletion have the previous value", async () => {
  const receiver = await startReceiver();
  await must(ann.config.put("v/large", "x".repeat(40_000)));
  await start("v", receiver.url, { values: true });
  await must(ann.config.put("v/a", null));
  await must(ann.config.put("v/a", 2));
  const proposal = ["v/a", "v/new"].map((key) => ({ key, value: 3 }));
  await must(admin.config.requests.approve(await must(ann.config.requests.propose(proposal))));
  await must(ann.config.delete("v/a"));
  await must(ann.config.put("v/large", "y".repeat(40_000)));

  const all = (await receiver.received(7)).flatMap(({ data }) => data.changes);
  const approved = [{ value: 3, previous: 2 }, { value: 3 }];
  expect(
    all.map(({ value, previous, previousWithheld }) => ({ value, previous, previousWithheld })),
  ).toEqual([
    ...[{ value: null }, { value: 2, previous: null }, ...approved, ...approved, ...approved],
    ...[{ previous: 3 }, { value: "y".repeat(40_000), previousWithheld: "too_large" }],
  ]);
});

test("a notifier delivers what it may read, and says once what it may not", async () => {
  const receiver = await startReceiver();
  let watches = 0;
  const options = { prefixes: ["k/", "k2/"], reads: ["k/", "k2/open/"], recheckMs: 20 };
  const { logged, mayRead } = await start("k", receiver.url, options, (client) => ({
    ...client,
    watch: (options) => {
      watches++;
      return client.watch(options);
    },
  }));
  await must(ann.config.requests.propose([{ key: "k/unseen", value: 1 }]));
  for (const key of ["k/1", "k2/closed", "k2/open/1"]) await must(ann.config.put(key, 1));
  await receiver.received(2);
  await until("several checks", () => watches > 2);
  expect(logged.slice(1)).toEqual([
    "The token lacks the permission read:config:_staged/k/*, so no change requests there are reported.",
    "The token lacks the permission read:config:k2/*, so only some changes there are reported.",
    "The token lacks the permission read:config:_staged/k2/*, so no change requests there are reported.",
  ]);

  await mayRead("k", "_staged/");
  await until("the permission is used", () =>
    logged.includes("Everything is reported from now on."),
  );
  await must(ann.config.requests.propose([{ key: "k/seen", value: 1 }]));
  await receiver.received(3);
  await mayRead("k");
  await must(ann.config.put("k/2", 1));
  expect(summaries(await receiver.received(4))).toEqual([
    "config.changed k/1",
    "config.changed k2/open/1",
    "change_request.proposed k/seen",
    "config.changed k/2",
  ]);
});

test("a notifier that may read nothing says so, and loses no change", async () => {
  const receiver = await startReceiver();
  const { logged, mayRead } = await start("l", receiver.url, { reads: [] });
  await must(ann.config.put("l/1", 1));
  await until("the error", () => logged.join().includes("the token may read nothing under l/"));
  await mayRead("l/");
  expect(summaries(await receiver.received(1))).toEqual(["config.changed l/1"]);
});

test("for Slack, a burst is merged, and a restart repeats what was not accepted", async () => {
  const receiver = await startReceiver(() => {});
  await (await start("s", receiver.url, { slack: true })).stop();
  const keys = Array.from({ length: 60 }, (_, i) => `s/${i}`);
  for (const key of keys) await must(ann.config.put(key, 1));
  const request = await must(ann.config.requests.propose([{ key: "s/asked", value: 1 }]));
  const first = await start("s", receiver.url, { slack: true });
  await until("the first attempt", () => receiver.requests.length > 0);
  await first.stop();

  await start("s", receiver.url, { slack: true });
  await untilSaved("s", request.id);
  const accepted = receiver.requests.slice(1).map(({ body }) => body);
  expect(accepted.length).toBeLessThan(10);
  expect(accepted.join().match(/(?<=• )s\/\w+/g)).toEqual([...keys, "s/asked"]);
  expect(accepted.at(-1)).toContain(`Change request ${request.id} proposed`);
});

test("for Slack, 60 writes and a request take at most three messages", async () => {
  let held: ServerResponse | undefined;
  const receiver = await startReceiver((response) => (held = response));
  await start("m", receiver.url, { slack: true });
  const keys = Array.from({ length: 60 }, (_, i) => `m/${i}`);
  for (const key of keys) await must(ann.config.put(key, 1));
  const request = await must(ann.config.requests.propose([{ key: "m/asked", value: 1 }]));
  await until("the first message", () => held !== undefined);
  held?.end();

  await untilSaved("m", request.id);
  const bodies = receiver.requests.map(({ body }) => body);
  // A stalled process may end one more burst at its time limit.
  expect(bodies.length).toBeLessThanOrEqual(3);
  expect(bodies.join().match(/(?<=• )m\/\w+/g)).toEqual([...keys, "m/asked"]);
});

test("an override is an ordinary change that carries its reason", async () => {
  const receiver = await startReceiver();
  await must(admin.config.policies.set("o/", { approvalRequired: true }));
  await start("o", receiver.url);
  await must(admin.config.put("o/a", 1, { override: "outage" }));
  await must(admin.config.delete("o/a", { override: "over" }));
  const all = await receiver.received(2);
  expect(summaries(all)).toEqual(["config.changed o/a", "config.changed o/a"]);
  expect(all.map(({ data }) => data.override?.reason)).toEqual(["outage", "over"]);
});

test("changes of the policies and schemas of a prefix need no further permission", async () => {
  const receiver = await startReceiver();
  await must(admin.config.policies.set("r/", { approvalRequired: true }));
  await start("r", receiver.url, { values: true });
  await must(admin.config.policies.update("r/", { approvalRequired: null, keptVersionsMax: 50 }));
  await must(admin.config.put("_schemas/unrelated/", { type: "number" }));
  await must(admin.config.put("_schemas/r/pool", { type: "number" }));
  await must(admin.config.delete("_policies/r/"));

  const all = await receiver.received(3);
  expect(summaries(all)).toEqual([
    "policy.changed _policies/r/",
    "schema.changed _schemas/r/pool",
    "policy.changed _policies/r/",
  ]);
  expect(all.map(({ data }) => data.url)).toEqual(
    Array(3).fill("https://console.test/ui#activity/r/"),
  );
  const [set, schema, deleted] = all.map(({ data }) => data.changes[0]);
  expect(set?.rule?.differences).toContainEqual({ rule: "approvalRequired", before: true });
  expect(schema?.rule).toEqual({ prefix: "r/pool" });
  expect(deleted).toMatchObject({
    action: "delete",
    author: set?.author,
    rule: { prefix: "r/", differences: [{ rule: "keptVersionsMax", before: 50 }] },
  });
});

test("a rule's key is still a config.changed for a notifier that names it", async () => {
  const receiver = await startReceiver();
  const prefixes = ["_policies/n/"];
  await start("n", receiver.url, { prefixes, reads: prefixes });
  await must(admin.config.policies.set("n/", { sensitive: true }));
  expect(summaries(await receiver.received(2))).toEqual([
    "policy.changed _policies/n/",
    "config.changed _policies/n/",
  ]);
});

test("a value that is purged during an outage is not sent, and is no deletion", async () => {
  let held: ServerResponse | undefined;
  const receiver = await startReceiver((response) => (held = response));
  const first = await start("p", receiver.url, { values: true });
  await must(ann.config.put("p/a", "leaked"));
  await until("the first attempt", () => held !== undefined);
  await must(ann.config.put("p/a", "rotated"));
  await must(admin.config.purge("p/a", "all"));
  held?.writeHead(500).end();
  const [, retried, next] = await receiver.received(3);
  expect(retried?.data.changes[0]).toMatchObject({ withheld: "unavailable" });
  expect(next?.data.changes[0]).toMatchObject({
    value: "rotated",
    previousWithheld: "unavailable",
  });
  await untilSaved("p", next?.data.revision ?? 0);
  await first.stop();

  const request = await must(ann.config.requests.propose([{ key: "p/b", value: "leaked" }]));
  await must(admin.config.requests.reject(request));
  await must(admin.config.purge("p/b", "all"));
  await start("p", receiver.url, { values: true });
  const all = await receiver.received(4);
  expect(all[3]?.data.changes).toMatchObject([{ key: "p/b", action: "unknown" }]);
  expect(JSON.stringify(all.slice(1))).not.toContain("leaked");
});

test("every value is masked while the policies cannot be read", async () => {
  const receiver = await startReceiver();
  const usage = async () => ({ ok: false, error: { code: "no_leader" } });
  await start("e", receiver.url, { values: true }, (client) => {
    const config = { ...client.config, policies: { usage } };
    return { ...client, config } as unknown as KeyholdClient;
  });
  await must(ann.config.put("e/plain", "hidden"));
  expect((await receiver.received(1))[0]?.data.changes).toEqual([
    { key: "e/plain", action: "put", author: "ann", comment: null, withheld: "sensitive" },
  ]);
});

test("a message that is rejected, redirected or dropped is retried before any later one", async () => {
  const receiver = await startReceiver(
    (response) => response.writeHead(400).end("no such path: /hooks/t0ken"),
    (response) => response.writeHead(307, { location: "/elsewhere" }).end(),
    (response) => response.destroy(),
    (response) => response.writeHead(429, { "retry-after": "1" }).end(),
    (response) => response.writeHead(200).write("a body that never ends"),
  );
  const { logged } = await start("f", receiver.url);
  await must(ann.config.put("f/1", 1));
  await must(ann.config.put("f/2", 2));

  expect(summaries(await receiver.received(6))).toEqual([
    ...Array(5).fill("config.changed f/1"),
    "config.changed f/2",
  ]);
  expect(new Set(receiver.requests.map(({ headers }) => headers["webhook-id"])).size).toBe(2);
  expect(new Set(receiver.requests.map(({ path }) => path))).toEqual(new Set(["/hooks/t0ken"]));
  expect(logged.join("\n")).toMatch(
    /status 400.*\n.*307, and redirects are not followed.*\n.*ECONNRESET.*\n.*429. Retrying in 1 s/,
  );
  expect(logged.join()).not.toMatch(/t0ken|127\.0\.0\.1/);
});

test("a webhook is reached through Node's proxy, and an unused proxy gets a warning", async () => {
  const proxy = await startReceiver();
  const proxyEnv = { HTTP_PROXY: new URL(proxy.url).origin };
  const webhook = webhookAt("http://hooks.invalid/t0ken");
  const original = http.globalAgent;
  onTestFinished(() => {
    http.globalAgent = original;
  });
  http.globalAgent = new http.Agent();
  expect(unusedProxyWarning(webhook.url, proxyEnv)).toContain("NODE_USE_ENV_PROXY=1");
  expect(unusedProxyWarning(webhook.url, {})).toBeUndefined();

  http.globalAgent = new http.Agent({ proxyEnv } as object);
  expect(unusedProxyWarning(webhook.url, proxyEnv)).toBeUndefined();
  await post(webhook, { id: "msg_1", body: "{}" }, new AbortController().signal);
  expect(proxy.requests.map(({ path }) => path)).toEqual(["http://hooks.invalid/t0ken"]);
});

test("an attempt fails if the receiver stays silent", async () => {
  const receiver = await startReceiver(() => {});
  const message = { id: "msg_1", body: "{}" };
  expect(await post(webhookAt(receiver.url, 50), message, new AbortController().signal)).toEqual({
    ok: false,
    error: { detail: "no response within 0.05 s" },
  });
});

test.each([
  [{ "retry-after": "30" }, 30_000],
  [{ "retry-after": "Thu, 01 Jan 1970 00:00:12 GMT" }, 2_000],
  [{ "retry-after": "Thu, 01 Jan 1970 00:00:01 GMT" }, 0],
  [{ "retry-after": "43323" }, 60_000],
  [{ "retry-after": "1500", "x-ratelimit-reset-after": "1.5" }, 1_500],
  [{ "retry-after": "soon" }, 0],
  [{}, 0],
])("the headers %j delay a retry by %d ms", (headers, ms) => {
  expect(retryAfterMsOf(headers, 10_000)).toBe(ms);
});

test("a slow receiver gets a backlog in order, and a restart resumes after it", async () => {
  let slow: ServerResponse | undefined;
  const receiver = await startReceiver((response) => (slow = response));
  const first = await start("g", receiver.url);
  let last = 0;
  for (let i = 0; i < 20; i++) last = (await must(ann.config.put(`g/${i}`, i))).modRevision;
  expect(await receiver.received(1)).toHaveLength(1);
  slow?.end();
  await untilSaved("g", last);
  await first.stop();
  await must(ann.config.put("g/20", 20));
  await start("g", receiver.url);

  expect(summaries(await receiver.received(21))).toEqual(
    Array.from({ length: 21 }, (_, i) => `config.changed g/${i}`),
  );
});

test("revisions that were compacted during a stop are reported as missed", async () => {
  const receiver = await startReceiver();
  await (await start("h", receiver.url)).stop();
  const saved = (await must(admin.config.get("keyhold/notify/h"))).value as { revision: number };
  const { modRevision } = await must(ann.config.put("h/lost", 1));
  await must(admin.cluster.compact(modRevision));
  await until("compaction ends", async () => {
    return !(await ann.config.list({ revision: modRevision - 1, limit: 1 })).ok;
  });
  await must(ann.config.put("h/kept", 2));
  const { logged } = await start("h", receiver.url);

  const all = await receiver.received(2);
  expect(summaries(all)).toEqual(["notifications.missed", "config.changed h/kept"]);
  expect(all[0]?.data).toMatchObject({
    revision: modRevision,
    missed: { reason: "compacted", afterRevision: saved.revision },
  });
  expect(logged.join()).toContain(`${saved.revision + 1} to ${modRevision} were compacted`);
});

test("a checkpoint of another store is reported before the changes of this one", async () => {
  const receiver = await startReceiver();
  await must(admin.config.put("keyhold/notify/j", { storeId: "earlier", revision: 5 }));
  await start("j", receiver.url);
  const [missed] = await receiver.received(1);
  expect(missed?.data.missed).toEqual({ reason: "store_changed", afterRevision: 5 });
  await must(ann.config.put("j/after", 1));
  expect(summaries(await receiver.received(2))[1]).toBe("config.changed j/after");
});

test("an invalid checkpoint stops the notifier", async () => {
  await must(admin.config.put("keyhold/notify/i", "latest"));
  const { ended } = await start("i", (await startReceiver()).url);
  expect(await ended).toMatchObject({
    exitCode: 4,
    message: expect.stringContaining("not a valid checkpoint"),
  });
});

test.each([
  [{}, "set KEYHOLD_WEBHOOK_URL"],
  [{ KEYHOLD_WEBHOOK_URL: "hooks.test/t0ken" }, "set KEYHOLD_WEBHOOK_URL"],
  [{ KEYHOLD_WEBHOOK_URL: "@https://hooks.test/t0ken" }, "ENOENT"],
  [{ KEYHOLD_WEBHOOK_URL: "https://hooks.test/t0ken" }, "set KEYHOLD_WEBHOOK_SECRET"],
  [{ KEYHOLD_WEBHOOK_URL: "https://a.test", KEYHOLD_WEBHOOK_SECRET: "whsec_t0ken" }, "24 bytes"],
])("the settings %j are rejected without being repeated", (env, message) => {
  const read = JSON.stringify(readWebhook(env, { needsSecret: true, timeoutMs: 1 }));
  expect(read).toContain(message);
  expect(read).not.toContain("t0ken");
});
