/** Runs the request samples of the OpenAPI spec as they are written, with sh and curl. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { document } from "../../openapi/generated/document.ts";
import { digestOf, thisNode } from "../../src/service/service.ts";
import { startGuardedApi } from "../kit/api/guarded-api.ts";
import { type Method, send, startApi, type TestApi } from "../kit/api/harness.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";

type Operation = {
  readonly operationId: string;
  readonly "x-permission": string;
  readonly "x-codeSamples"?: readonly { readonly source: string }[];
};

const samples = Object.values(document["paths"] as Record<string, Record<string, Operation>>)
  .flatMap((item) => Object.values(item))
  .flatMap(({ operationId: id, "x-permission": permission, "x-codeSamples": sources = [] }) =>
    sources.map(({ source }) => ({ id, permission, source })),
  );

/** A stream has no end, so it succeeds once it prints something other than an error. */
async function run(source: string, { url }: TestApi, cwd: string) {
  const env = { PATH: process.env["PATH"], KEYHOLD: url };
  const child = spawn("sh", ["-c", source], { cwd, env, detached: true });
  let output = "";
  let isStreaming = false;
  child.stderr.resume();
  child.stdout.on("data", (chunk) => {
    output += chunk;
    if (isStreaming || !/ -N /.test(source) || output.startsWith("{")) return;
    isStreaming = true;
    process.kill(-Number(child.pid));
  });
  const [code] = await once(child, "close");
  return { ok: isStreaming || code === 0, output };
}

async function call(api: TestApi, method: Method, path: string, body: object): Promise<void> {
  const { status, text } = await send(api, method, path, { body });
  expect(status, text).toBeLessThan(300);
}

/** Writes `payments/db/pool` until the next change gets this revision. */
async function upTo(api: TestApi, revision: number): Promise<void> {
  const { body } = await send(api, "GET", "/v1/config?limit=1");
  const operations = Array.from({ length: revision - 1 - Number(body["revision"]) }, (_, size) => ({
    operation: "putConfig",
    key: "payments/db/pool",
    value: { size },
  }));
  if (operations.length > 0) await call(api, "POST", "/v1/batch", { operations });
}

/** A request that must get this revision, because a sample names it. */
const at =
  (revision: number, method: Method, path: string, body: object) => async (api: TestApi) => {
    await upTo(api, revision);
    await call(api, method, path, body);
  };
const ttlMs = 60_000;

/**
 * What a sample needs in the store, by a text in it. Such a sample gets a store of its own. The
 * others share one, in the order of the spec.
 */
const needs: readonly [RegExp, (api: TestApi) => Promise<void>][] = [
  [/if-match: "41"/, at(41, "PUT", "/v1/config/payments/db/pool", {})],
  [
    /elections\/scheduler\/(proclaim|resign)/,
    at(44, "POST", "/v1/elections/scheduler/campaign", { ttlMs }),
  ],
  [/groups\/workers\/leave/, at(44, "POST", "/v1/groups/workers/join", { member: "w1", ttlMs })],
  [
    /\bl44\b|locks\/orders\/42\/(?!acquire)/,
    at(44, "POST", "/v1/locks/orders/42/acquire", { ttlMs }),
  ],
  [/queue\/46/, at(46, "POST", "/v1/locks/orders/42/acquire?holdMs=0", { ttlMs, waitMs: ttlMs })],
  [
    /change-requests\/51/,
    at(51, "POST", "/v1/change-requests", { changes: [{ key: "a", value: 1 }] }),
  ],
  [/approve\/payments/, at(51, "PUT", "/v1/config/_staged/payments/db/pool", {})],
  [/jobs\/invoices(?!\/start)/, at(44, "POST", "/v1/jobs/invoices/start", { tick: 1, ttlMs })],
  [
    /jobs\/invoices\/retry|DELETE .*jobs\/invoices/,
    (api) => call(api, "POST", "/v1/jobs/invoices/finish", { fence: 44, outcome: "failed" }),
  ],
  [/from=42/, (api) => upTo(api, 44)],
  [/resolve\/payments\/app/, at(5, "PUT", "/v1/config/payments/app", {})],
  [/purge\/db\/password/, at(5, "PUT", "/v1/config/db/password", {})],
  // No later sample may make the node contact the member that this one adds.
  [/cluster\/members"/, async () => undefined],
  [/rollback\/payments/, (api) => upTo(api, 5)],
  [
    /rollouts\/.*\/(raise|promote|abort)/,
    at(5, "POST", "/v1/rollouts/payments/db/pool/start", { value: 1, steps: [{ percent: 5 }] }),
  ],
  [
    /billing\/limits|"principal":"billing"|identity\/tokens\//,
    async (api) => {
      await call(api, "PUT", "/v1/identity/principals/billing", { roles: [] });
      const token = {
        id: "3f9c2d71a0b54e88",
        principal: "billing",
        expiresAtMs: null,
        label: null,
      };
      await api.service.execute(
        { kind: "tokenCreate", ...token, digest: digestOf("s".repeat(43)) },
        { caller: thisNode, requestId: null, timeoutMs: 10_000 },
      );
    },
  ],
];

/** These name other nodes. The test's node has no network, and must only understand the request. */
const needsMembers = /\/v1\/cluster\/(members\/|transfer)/;

test("every request sample succeeds on a store that has what it names", async () => {
  expect(samples.length).toBeGreaterThan(70);
  const cwd = temporaryDirectory();
  // The first schema starts a process from the sources, which takes seconds on a busy machine.
  const shared = await startApi({ limits: { requestTimeoutMs: 60_000 } });
  onTestFinished(() => shared.stop());
  await upTo(shared, 5);

  const failed: string[] = [];
  for (const { id, source } of samples) {
    const steps = needs.filter(([pattern]) => pattern.test(source));
    const api = steps.length === 0 ? shared : await startApi();
    try {
      for (const [, prepare] of steps) await prepare(api);
      const { ok, output } = await run(source, api, cwd);
      const isUnderstood = needsMembers.test(source) && /"status":409|"not_member"/.test(output);
      if (!ok && !isUnderstood) failed.push(`${id}: ${output}`);
    } finally {
      if (api !== shared) await api.stop();
    }
  }
  expect(failed).toEqual([]);
});

test("the sample in the spec's introduction takes a lock and writes a key", async () => {
  const api = await startApi();
  onTestFinished(() => api.stop());
  const [source] = document.info.description.match(/(?<=```sh\n)[^`]*/);
  const { output } = await run(source, api, temporaryDirectory());
  expect(output).toMatch(/^{"name":"deploy","fence":1,.*{"key":"app\/theme","created":true/s);
});

test("every request sample that needs a token fails without one", async () => {
  const cwd = temporaryDirectory();
  const { on } = await startGuardedApi();
  onTestFinished(() => on.stop());

  const passed: string[] = [];
  for (const { id, permission, source } of samples)
    if (permission !== "open" && (await run(source, on, cwd)).ok) passed.push(id);
  expect(passed).toEqual([]);
});
