import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { valueBytesMax } from "../../../../src/core/machine/limits.ts";
import type { Grant } from "../../../../src/core/service/service.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { callEtcd, listenEtcd } from "../../etcd/etcd-calls.ts";

let api: GuardedApi;
let admin: KeyholdClient;
let config: KeyholdClient["config"];

const connect = (token: string) =>
  createClient({ endpoints: [api.on.url], token, requestTimeoutMs: 50_000 });

beforeAll(async () => {
  api = await startGuardedApi({ etcdApi: true });
  admin = connect(api.admin);
  config = admin.config;
});
afterAll(async () => {
  admin.close();
  await api.on.stop();
});

async function configAs(name: string, ...grants: readonly Omit<Grant, "kind">[]) {
  const all = grants.map((grant) => ({ kind: "config", ...grant }) as Grant);
  const client = connect(await api.principal(all, name));
  onTestFinished(() => client.close());
  return client.config;
}

const put = async (key: string, value: unknown) => unwrap(await config.put(key, value)).modRevision;
const textOf = async (method: string, path: string, body?: object) =>
  (await sendAs(api.on, api.admin, { method, path, body })).text;
const valuesOf = async (key: string) =>
  unwrap(await config.history(key)).items.map(({ value, purged }) => (purged ? "purged" : value));

/** Whether the text has the secret, as it is or inside base64, which may be nested. */
function reveals(text: string, secret: string, depth = 2): boolean {
  if (text.includes(secret)) return true;
  const runs = depth === 0 ? [] : (text.match(/[A-Za-z0-9+/]{16,}/g) ?? []);
  return runs.some((run) =>
    reveals(Buffer.from(run, "base64").toString("latin1"), secret, depth - 1),
  );
}

test("after the purge of one version, no read path returns its bytes", async () => {
  const [key, secret] = ["db/password", "hunter2-hunter2"];
  // An open watch makes the node keep recent changes in memory.
  const open = admin.watch({ prefix: "db/" });
  onTestFinished(() => open.close());
  await open[Symbol.asyncIterator]().next();

  const first = await put(key, "first");
  const request = unwrap(await config.requests.propose([{ key, value: secret }]));
  unwrap(await config.requests.reject(request));
  const steps = [{ percent: 5 }];
  const rolling = unwrap(await config.rollouts.start(key, secret, { steps })).modRevision;
  const leaked = unwrap(await config.rollouts.promote(key)).modRevision;
  await put(key, "second");
  const copied = unwrap(await config.rollback(key, { toRevision: leaked })).modRevision;
  unwrap(await config.delete(key));
  await put(key, "rotated");
  await put("db/end", "last-change");

  const watched = async (prefix: string, last: string) => {
    const targets = [{ kind: "config", prefix, previous: true }] as const;
    let text = "";
    for await (const item of admin.watch({ targets, from: { revision: first } })) {
      text += JSON.stringify(item);
      if (text.includes(last)) break;
    }
    return text;
  };
  const etcdWatch = async () => {
    const create = { key: "<db/>", range_end: "<db0>", start_revision: first, prev_kv: true };
    let text = "";
    for await (const message of listenEtcd(
      api.on,
      "/watch",
      { create_request: create },
      api.admin,
    )) {
      text += JSON.stringify(message);
      if (reveals(text, "last-change")) break;
    }
    return text;
  };
  const get = (path: string) => () => textOf("GET", path);
  const paths: Record<string, () => Promise<string>> = {
    get: get(`/v1/config/${key}?revision=${leaked}`),
    copy: get(`/v1/config/${key}?revision=${copied}&raw=true`),
    rollout: get(`/v1/config/${key}?revision=${rolling}`),
    resolve: get(`/v1/resolve/${key}?revision=${leaked}`),
    list: get(`/v1/config?prefix=db/&revision=${leaked}`),
    history: get(`/v1/history/${key}`),
    changes: get("/v1/changes?prefix=db/"),
    diff: get(`/v1/diff/${key}?from=${leaked}`),
    proposal: get(`/v1/config/_staged/${key}?revision=${request.revision}`),
    proposals: get("/v1/changes?prefix=_staged/db/"),
    watch: () => watched("db/", "last-change"),
    watchAll: () => watched("", "last-change"),
    etcdRange: async () =>
      JSON.stringify(
        await callEtcd(api.on, "/kv/range", { key: `<${key}>`, revision: leaked }, api.admin),
      ),
    etcdWatch,
    snapshot: get("/v1/snapshot/full"),
  };
  const revealing = async () => {
    const names: string[] = [];
    for (const [name, read] of Object.entries(paths))
      if (reveals(await read(), secret)) names.push(name);
    return names;
  };
  expect(await revealing()).toEqual(Object.keys(paths));

  expect(unwrap(await config.purge(key, [leaked]))).toEqual({ key, purged: 4 });
  expect(await revealing()).toEqual([]);
  const refused = { error: { code: "compacted", detail: expect.stringContaining("was purged") } };
  expect(await config.get(key, { revision: leaked })).toMatchObject(refused);
  expect(await config.rollback(key, { toRevision: leaked })).toMatchObject(refused);
  expect(await config.rollbackPrefix("db/", { toRevision: copied })).toMatchObject(refused);
  expect(await watched("db/", "last-change")).not.toContain("purged");
  expect(await valuesOf(key)).toEqual(["rotated", "purged", "second", "purged", "purged", "first"]);
  expect(unwrap(await config.purge(key, [leaked])).purged).toBe(0);
});

test("a purge covers amended, withdrawn and approved requests and their rollouts", async () => {
  const [key, secret] = ["pay/token", "swordfish-swordfish"];
  const { requests, rollouts } = config;
  const reviewer = await configAs("reviewer", { verbs: ["read", "write", "delete"], prefix: "" });
  const leak = { key, value: secret };
  await put(key, "first");
  const draft = unwrap(await requests.propose([leak, { key: "pay/host", value: "other-change" }]));
  unwrap(await requests.withdraw(unwrap(await requests.amend(draft, [leak]))));
  const rollout = { steps: [{ percent: 5 }] };
  const request = unwrap(await requests.propose([leak], { rollout }));
  const leaked = unwrap(await reviewer.requests.approve(request)).revision;
  expect((await config.purge(key, [leaked])).error.detail).toContain("current version");
  unwrap(await rollouts.abort(key));

  const paths = [`/v1/history/${key}`, `/v1/history/_staged/${key}`, "/v1/snapshot/full"];
  const revealing = () =>
    Promise.all(paths.map(async (path) => reveals(await textOf("GET", path), secret)));
  expect(await revealing()).toEqual([true, true, true]);
  expect(unwrap(await config.purge(key, [leaked])).purged).toBe(4);
  expect(await revealing()).toEqual([false, false, false]);

  expect(await valuesOf(key)).toEqual(["first", "purged", "first"]);
  expect(await valuesOf("_staged/pay/host")).toEqual(["other-change"]);
  const { review } = unwrap(await config.history(key)).items[1];
  expect(review).toMatchObject({ id: request.id, state: "approved", decidedBy: "reviewer" });
});

test("a purge needs its own permission, and under a retention policy the permission to change that", async () => {
  const leaked = await put("kept/k", "leaked");
  await put("kept/k", "rotated");
  unwrap(await config.policies.set("kept/", { keptVersionsMax: 10 }));
  const manage = { verbs: ["read", "manage"], prefix: "kept/" } as const;
  const writer = await configAs("writer", { verbs: ["read", "write", "delete"], prefix: "" });
  const manager = await configAs("manager", manage);
  const owner = await configAs("owner", manage, { verbs: ["write"], exact: "_policies/kept/" });

  const denied = (name: string) => ({
    error: { code: "permission_denied", detail: expect.stringContaining(name) },
  });
  expect(await writer.purge("kept/k", "all")).toMatchObject(denied("manage"));
  expect(await manager.purge("kept/k", "all")).toMatchObject(denied("_policies/kept/"));
  expect(await valuesOf("kept/k")).toEqual(["rotated", "leaked"]);

  unwrap(await owner.purge("kept/k", "all"));
  expect(unwrap(await config.history("kept/k")).items[1]).toMatchObject({
    author: "admin",
    purged: { by: "owner", atMs: expect.any(Number) },
  });
  unwrap(await admin.cluster.compact(0));
  const { items } = JSON.parse(await textOf("GET", "/v1/audit?limit=1000"));
  const address = expect.any(String);
  for (const record of [
    { action: "configPurged", target: "kept/k", about: [`${leaked}`], principal: "owner", address },
    { action: "historyCompacted", target: "0", principal: "admin", address },
  ])
    expect(items).toContainEqual(expect.objectContaining(record));
});

test("a value that is still current or proposed, or a revision without a version, is rejected", async () => {
  const leaked = await put("same", "leaked");
  const other = await put("other", 1);
  await put("same", "leaked");
  const detailOf = async (revisions: number[]) =>
    (await config.purge("same", revisions)).error.detail;
  expect(await detailOf([leaked])).toContain("current version");
  await put("same", "rotated");
  expect(await detailOf([leaked, other])).toContain(`was written at revision ${other}`);
  unwrap(await config.requests.propose([{ key: "same", value: "leaked" }]));
  expect(await detailOf([leaked])).toContain("pending proposal");
  expect(await textOf("POST", "/v1/purge/same", {})).toContain("requires either");
  expect(await valuesOf("same")).toEqual(["rotated", "leaked", "leaked"]);
});

test("all past versions of a deleted key are purged, over several commands", async () => {
  await Promise.all(Array.from({ length: 70 }, (_, i) => put("busy", i)));
  unwrap(await config.delete("busy"));
  expect(unwrap(await config.purge("busy", "all")).purged).toBe(70);
  expect(new Set(await valuesOf("busy"))).toEqual(new Set(["purged"]));
});

/** Writes 64 keys at a time, and returns the last revision. */
async function fill(prefix: string, count: number, value: unknown): Promise<number> {
  const writes = Array.from({ length: count }, (_, i) => ({ key: `${prefix}${1000 + i}`, value }));
  while (writes.length > 0) unwrap(await config.transact({ writes: writes.splice(0, 64) }));
  return api.on.service.position().revision;
}

/** Options that stop a call after its first part. */
function stopping() {
  const stop = new AbortController();
  return { inParts: true, signal: stop.signal, onProgress: () => stop.abort() };
}

test("a large prefix is deleted and rolled back in parts, and both resume", async () => {
  const toRevision = await fill("big/", 1_100, "old");
  await put("big0", "neighbour");
  expect(await config.deletePrefix("big/")).toMatchObject({ error: { code: "too_large" } });
  const planned = unwrap(await config.deletePrefix("big/", { inParts: true, dryRun: true }));
  expect([planned.deleted, planned.keys.at(-1)]).toEqual([1_100, "big/2099"]);
  expect(await config.deletePrefix("big/", stopping())).toMatchObject({
    error: { code: "aborted" },
  });
  expect(unwrap(await config.deletePrefix("big/", { inParts: true })).deleted).toBe(972);

  await put("big/new", 1);
  const rollback = (options: object) => config.rollbackPrefix("big/", { toRevision, ...options });
  expect(await rollback({})).toMatchObject({ error: { code: "too_large" } });
  expect(await rollback(stopping())).toMatchObject({ error: { code: "aborted" } });
  const progress: number[] = [];
  const onProgress = (keys: number) => progress.push(keys);
  const done = unwrap(await rollback({ inParts: true, onProgress }));
  expect([done.restored.length, done.deleted]).toEqual([1_036, ["big/new"]]);
  expect([progress[0], progress.at(-1), progress.length]).toEqual([64, 1_037, 17]);

  expect(unwrap(await config.deletePrefix("big/", { inParts: true, onProgress })).deleted).toBe(
    1_100,
  );
  expect(progress.slice(17)).toEqual([128, 1_100]);
  expect(unwrap(await config.get("big0")).value).toBe("neighbour");
});

test("a delete in parts continues after parts that large values cut short", async () => {
  const prefix = "heavy/";
  const value = new Uint8Array(140_000);
  await Promise.all(Array.from({ length: 70 }, (_, i) => put(prefix + i, value)));
  const progress: number[] = [];
  const onProgress = (keys: number) => progress.push(keys);
  unwrap(await config.deletePrefix(prefix, { inParts: true, onProgress }));
  expect(progress).toEqual([29, 58, 70]);
  expect(unwrap(await config.list({ prefix })).items).toEqual([]);
});

test("a rollback in parts writes nothing if a later part lacks its value", async () => {
  const toRevision = await fill("late/", 150, "old");
  const revision = await fill("late/", 150, "new");
  unwrap(await config.purge("late/1149", "all"));
  expect(await config.rollbackPrefix("late/", { toRevision, inParts: true })).toMatchObject({
    error: { code: "compacted", detail: expect.stringContaining("late/1149") },
  });
  expect(api.on.service.position().revision).toBe(revision);
});

test("a rollback in parts restores values of the largest size", async () => {
  const value = new Uint8Array(valueBytesMax);
  await put("large/a", value);
  const toRevision = await put("large/b", value);
  unwrap(await config.deletePrefix("large/"));
  const done = unwrap(await config.rollbackPrefix("large/", { toRevision, inParts: true }));
  expect(done.restored).toEqual(["large/a", "large/b"]);
});
