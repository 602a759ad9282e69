import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { thisNode } from "../../../../src/core/machine/caller.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { purgeVersions } from "../../../../src/core/service/service.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { beginDelete } from "../../../kit/unfinished-delete.ts";
import { until } from "../../../kit/until.ts";

let api: GuardedApi;
let client: KeyholdClient;

async function start(): Promise<void> {
  api = await startGuardedApi();
  await until(() => api.on.service.status().clusterVersion === clusterVersionSupported);
  client = createClient({ endpoints: [api.on.url], token: api.admin, requestTimeoutMs: 50_000 });
}

async function stop(): Promise<void> {
  client.close();
  await api.on.stop();
}

beforeAll(start);
afterAll(stop);

/** Writes the keys from `prefix` + 1000 on. By default, two of them fit a part of a rollback. */
async function fill(prefix: string, count: number, bytes = 400_000): Promise<number> {
  const put = (_: unknown, i: number) =>
    unwrap(client.config.put(prefix + (1000 + i), new Uint8Array(bytes)));
  await Promise.all(Array.from({ length: count }, put));
  return api.on.service.position().revision;
}

/** By default, four of the values fit a part of a delete. */
async function fillRest(prefix: string, count: number, bytes = 900_000): Promise<number> {
  await fill(prefix, count, bytes);
  return beginDelete(client.config, prefix);
}

async function deletePart(query: string, { id = "", token = api.admin } = {}) {
  const headers = { authorization: `Bearer ${token}`, ...(id && { "Idempotency-Key": id }) };
  const url = `${api.on.url}/v1/config?inParts=true&prefix=${query}`;
  return (await fetch(url, { method: "DELETE", headers })).json();
}

test("the retry of any part gets its first result, whichever keys exist by then", async () => {
  const revision = await fillRest("retry/", 9);
  const results = {
    first: { prefix: "retry/", deleted: 4, revision: revision + 1, more: true },
    second: { prefix: "retry/", deleted: 4, revision: revision + 2, more: true },
    last: { prefix: "retry/", deleted: 1, revision: revision + 3 },
  };
  for (const id of ["first", "first", "second", "second", "last", "last", "first"] as const)
    expect(await deletePart("retry/", { id })).toEqual(results[id]);

  const refilled = await fillRest("retry/", 5);
  expect(await deletePart("retry/", { id: "last" })).toEqual(results.last);
  expect(api.on.service.position().revision).toBe(refilled);
});

test("the idempotency key of a part is rejected for another request", async () => {
  await fillRest("reused-too/", 5);
  const revision = await fillRest("reused/", 9);
  await deletePart("reused/", { id: "reused" });
  for (const query of ["reused-too/", "reused/1008/", `reused/&unchangedSince=${revision}`])
    expect(await deletePart(query, { id: "reused" })).toMatchObject({ code: "request_mismatch" });
  expect(api.on.service.position().revision).toBe(revision + 1);
});

test("a dry run names the keys of the next part", async () => {
  const revision = await fillRest("dry/", 5);
  const keys = ["dry/1000", "dry/1001", "dry/1002", "dry/1003"];
  expect(await deletePart("dry/&dryRun=true")).toEqual({
    prefix: "dry/",
    deleted: 4,
    keys,
    revision,
    more: true,
  });
});

test("a dry run reports a changed key beyond the bytes of the next part", async () => {
  const revision = await fillRest("late/", 6);
  await unwrap(client.config.put("late/1005", 1));
  expect(await deletePart(`late/&dryRun=true&unchangedSince=${revision}`)).toMatchObject({
    code: "revision_mismatch",
  });
});

test.each([
  { count: 5, bytes: 1024 * 1024, deleted: 4 },
  { count: 150, bytes: 30_000, deleted: 128 },
])("a part of $count values of $bytes bytes has $deleted", async ({ count, bytes, deleted }) => {
  await fillRest(`${bytes}/`, count, bytes);
  expect(await deletePart(`${bytes}/`)).toMatchObject({ deleted, more: true });
});

test("a delete in parts finishes although its first keys are written again after each part", async () => {
  await fillRest("hot/", 24);
  const parts = [];
  for (let more = true; more && parts.length < 10;) {
    await fill("hot/", 4, 900_000);
    const part = await deletePart("hot/");
    parts.push(part.deleted);
    more = part.more;
  }
  expect(parts).toEqual([4, 12, 12, 8]);

  // The next clean-up of that prefix is not mistaken for such a repetition.
  await fill("hot/", 65, 140_000);
  expect(await deletePart("hot/")).toMatchObject({ deleted: 29, more: true });
});

test("a delete that needs no parts waits for no linearizable read", async () => {
  await fill("tiny/", 1, 1);
  const read = vi.spyOn(api.on.service, "read");
  onTestFinished(() => read.mockRestore());
  expect(await deletePart("tiny/")).toMatchObject({ deleted: 1 });
  const ofParts = read.mock.calls.filter(([{ kind }]) => kind === "deletePartEnd");
  expect(ofParts.map(([, { consistency }]) => consistency)).toEqual(["stale"]);
});

test("a part needs the permission to delete, and not that to read", async () => {
  await fillRest("own/", 5);
  const as = async (verb: "read" | "delete") => ({
    token: await api.principal([{ kind: "config", verbs: [verb], prefix: "own/" }], verb),
  });
  expect(await deletePart("own/", await as("read"))).toMatchObject({ code: "permission_denied" });
  expect(await deletePart("own/", await as("delete"))).toMatchObject({ deleted: 4, more: true });
});

test("a part fails if one of its keys has changed", async () => {
  const revision = await fillRest("changed/", 5);
  await fill("changed/", 1);
  const part = await deletePart(`changed/&unchangedSince=${revision}`);
  expect(part).toMatchObject({ code: "revision_mismatch" });
});

test("a part of a rollback is limited by the values that it replaces or deletes", async () => {
  // The other tests may have filled half of the quota.
  await stop();
  await start();
  const toRevision = await fill("back/", 3, 1);
  await fill("back/", 5);
  await fill("back/small", 60, 1);
  const progress: number[] = [];
  const onProgress = (keys: number) => progress.push(keys);
  unwrap(await client.config.rollbackPrefix("back/", { toRevision, inParts: true, onProgress }));
  expect(progress).toEqual([2, 4, 65]);
});

test("a rollback and a delete that fit one command stay atomic, even with inParts", async () => {
  const toRevision = await fill("whole/", 3, 1);
  const revision = await fill("whole/", 3);
  const rolledBack = unwrap(
    await client.config.rollbackPrefix("whole/", { toRevision, inParts: true }),
  );
  expect([rolledBack.restored.length, rolledBack.revision]).toEqual([3, revision + 1]);
  await fill("whole/", 3);
  const deleted = unwrap(await client.config.deletePrefix("whole/", { inParts: true }));
  expect(deleted).toEqual({ prefix: "whole/", deleted: 3, revision: revision + 5 });
});

test.each([
  [64, 140_000],
  [100, 80_000],
])(
  "%i new values of %i bytes are one part, also after an earlier clean-up",
  async (count, bytes) => {
    const prefix = `fits-${count}/`;
    await beginDelete(client.config, prefix);
    const revision = (await fill(prefix, count, bytes)) + 1;
    expect(await deletePart(prefix)).toEqual({ prefix, deleted: count, revision });
  },
);

test.each([
  [4_000, [0, 4, 2]],
  [3_000, [0, 6]],
])("with %i of 5000 ms left, a purge of large values has the parts %j", async (leftMs, parts) => {
  const key = `busy-${leftMs}/1000`;
  for (let version = 0; version < 7; version++) await fill(`busy-${leftMs}/`, 1, 1_000_000);
  const { service } = api.on;
  const execute = vi.spyOn(service, "execute");
  onTestFinished(() => execute.mockRestore());
  const options = () => ({ caller: thisNode, minRevision: null, timeoutMs: 50_000 });
  const call = {
    service,
    timeoutMs: 5_000,
    remainingMs: () => leftMs,
    reads: options,
    writes: options,
  };
  expect(await purgeVersions(call, { key, revisions: null })).toEqual({ ok: true, value: 6 });
  expect(execute.mock.calls.map(([{ versions }]) => versions.length)).toEqual(parts);
});
