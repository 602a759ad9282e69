import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../../src/machine/versions.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { until } from "../../../kit/until.ts";

let api: GuardedApi;
let client: KeyholdClient;

beforeAll(async () => {
  api = await startGuardedApi();
  await until(() => api.on.service.status().clusterVersion === clusterVersionSupported);
  client = createClient({ endpoints: [api.on.url], token: api.admin, requestTimeoutMs: 50_000 });
});
afterAll(async () => {
  client.close();
  await api.on.stop();
});

/** Writes the keys from `prefix` + 1000 on. By default, two of them fit a part. */
async function fill(prefix: string, count: number, bytes = 400_000): Promise<number> {
  const put = (_: unknown, i: number) =>
    unwrap(client.config.put(prefix + (1000 + i), new Uint8Array(bytes)));
  await Promise.all(Array.from({ length: count }, put));
  return api.on.service.position().revision;
}

async function deletePart(query: string, { id = "", token = api.admin } = {}) {
  const headers = { authorization: `Bearer ${token}`, ...(id && { "Idempotency-Key": id }) };
  const url = `${api.on.url}/v1/config?inParts=true&prefix=${query}`;
  return (await fetch(url, { method: "DELETE", headers })).json();
}

test("the retry of any part gets its first result, whichever keys exist by then", async () => {
  const revision = await fill("retry/", 5);
  const results = {
    first: { prefix: "retry/", deleted: 2, revision: revision + 1, more: true },
    second: { prefix: "retry/", deleted: 2, revision: revision + 2, more: true },
    last: { prefix: "retry/", deleted: 1, revision: revision + 3 },
  };
  for (const id of ["first", "first", "second", "second", "last", "last", "first"] as const)
    expect(await deletePart("retry/", { id })).toEqual(results[id]);

  const refilled = await fill("retry/", 3);
  expect(await deletePart("retry/", { id: "last" })).toEqual(results.last);
  expect(api.on.service.position().revision).toBe(refilled);
});

test("the idempotency key of a part is rejected for another request", async () => {
  const revision = await fill("reused/", 5);
  await deletePart("reused/", { id: "reused" });
  for (const query of ["reused/1", "reused/1004", `reused/&unchangedSince=${revision}`])
    expect(await deletePart(query, { id: "reused" })).toMatchObject({ code: "request_mismatch" });
  expect(api.on.service.position().revision).toBe(revision + 1);
});

test("a dry run names the keys of the next part", async () => {
  const revision = await fill("dry/", 3);
  const keys = ["dry/1000", "dry/1001"];
  expect(await deletePart("dry/&dryRun=true")).toEqual({
    prefix: "dry/",
    deleted: 2,
    keys,
    revision,
    more: true,
  });
});

test.each([
  { count: 2, bytes: 1024 * 1024, deleted: 1 },
  { count: 150, bytes: 7_500, deleted: 128 },
])("a part of $count values of $bytes bytes has $deleted", async ({ count, bytes, deleted }) => {
  await fill(`${bytes}/`, count, bytes);
  expect(await deletePart(`${bytes}/`)).toMatchObject({ deleted, more: true });
});

test("a part needs the permission to delete, and not that to read", async () => {
  await fill("own/", 3);
  const as = async (verb: "read" | "delete") => ({
    token: await api.principal([{ kind: "config", verbs: [verb], prefix: "own/" }], verb),
  });
  expect(await deletePart("own/", await as("read"))).toMatchObject({ code: "permission_denied" });
  expect(await deletePart("own/", await as("delete"))).toMatchObject({ deleted: 2, more: true });
});

test("a part fails if one of its keys has changed", async () => {
  const revision = await fill("changed/", 3);
  await fill("changed/", 1);
  const part = await deletePart(`changed/&unchangedSince=${revision}`);
  expect(part).toMatchObject({ code: "revision_mismatch" });
});

test("a part of a rollback is limited by the values that it replaces or deletes", async () => {
  const toRevision = await fill("back/", 3, 1);
  await fill("back/", 5);
  const progress: number[] = [];
  const onProgress = (keys: number) => progress.push(keys);
  unwrap(await client.config.rollbackPrefix("back/", { toRevision, inParts: true, onProgress }));
  expect(progress).toEqual([2, 4, 5]);
});

test("without parts, a rollback and a delete of large values take one revision each", async () => {
  const toRevision = await fill("whole/", 3, 1);
  const revision = await fill("whole/", 3);
  const rolledBack = unwrap(await client.config.rollbackPrefix("whole/", { toRevision }));
  expect([rolledBack.restored.length, rolledBack.revision]).toEqual([3, revision + 1]);
  await fill("whole/", 3);
  const deleted = unwrap(await client.config.deletePrefix("whole/"));
  expect(deleted).toEqual({ prefix: "whole/", deleted: 3, revision: revision + 5 });
});

test("a command of a purge erases at most 4 MiB", async () => {
  for (let version = 0; version < 7; version++) await fill("busy/", 1, 1_000_000);
  const execute = vi.spyOn(api.on.service, "execute");
  onTestFinished(() => execute.mockRestore());
  expect(unwrap(await client.config.purge("busy/1000", "all")).purged).toBe(6);
  expect(execute.mock.calls.map(([{ versions }]) => versions.length)).toEqual([0, 4, 2]);
});
