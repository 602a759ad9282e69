import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import { type GuardedApi, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { send } from "../../kit/api/harness.ts";

let guarded: GuardedApi;
let client: KeyholdClient;
beforeAll(async () => {
  guarded = await startGuardedApi();
  client = createClient({ endpoints: [guarded.on.url], token: guarded.admin });
});
afterAll(async () => {
  client.close();
  await guarded.on.stop();
});

const put = (...keys: string[]) =>
  client.config.transact({ writes: keys.map((key) => ({ key, value: 1 })) });
const keysUnder = async (prefix: string) =>
  (await client.config.list({ prefix })).value.items.map(({ key }) => key);
const codesOf = (prefix: string, options = {}, by = client) =>
  Promise.all(
    [true, false].map(
      async (dryRun) => (await by.config.deletePrefix(prefix, { ...options, dryRun })).error?.code,
    ),
  );

test("a dry run lists the keys, and its revision protects keys that are written after it", async () => {
  const { revision } = (await put("plan/a", "plan/b", "plans")).value;
  const plan = await client.config.deletePrefix("plan/", { dryRun: true });
  expect(plan.value).toEqual({ prefix: "plan/", deleted: 2, keys: ["plan/a", "plan/b"], revision });
  await put("plan/c");
  expect(await codesOf("plan/", { unchangedSince: revision })).toEqual([
    "revision_mismatch",
    "revision_mismatch",
  ]);
  const done = await client.config.deletePrefix("plan/", { unchangedSince: revision + 1 });
  expect(done.value).toEqual({ prefix: "plan/", deleted: 3, revision: revision + 2 });
  expect(await keysUnder("plan")).toEqual(["plans"]);
  expect((await client.config.deletePrefix("plan/")).value).toEqual({
    prefix: "plan/",
    deleted: 0,
    revision: revision + 2,
  });
});

test("a live copy sees the largest delete as one change, and a larger one deletes nothing", async () => {
  const name = (i: number) => `wide/${i}`.padEnd(131, '"');
  for (let from = 0; from < 1_000; from += 50)
    await put(...Array.from({ length: 50 }, (_, i) => name(from + i)));
  await put("wide/r");
  expect(await codesOf("wide/")).toEqual(["too_large", "too_large"]);
  await client.config.delete("wide/r");
  await put("wider");
  const live = client.config.live("wide/");
  await live.ready();
  const sizes = [Object.keys(live.value).length];
  live.onChange(() => sizes.push(Object.keys(live.value).length));
  expect((await client.config.deletePrefix("wide/")).value.deleted).toBe(1_000);
  await expect.poll(() => sizes).toEqual([1_000, 0]);
  live.close();
});

test("policies and guards apply, and a dry run predicts them", async () => {
  await put("strict/a", "team:reviewed/a");
  await client.config.policies.set("strict/", { preconditionRequired: true });
  await client.config.policies.set("team:reviewed/", { approvalRequired: true });
  expect(await codesOf("team:")).toEqual(["approval_required", "approval_required"]);
  expect(await codesOf("strict/")).toEqual(["precondition_required", "precondition_required"]);
  expect(await codesOf("strict/", { guard: { name: "free", fence: 1 } })).toEqual([
    "not_holder",
    "not_holder",
  ]);
  expect(await codesOf("strict/", { unchangedSince: 1e9 })).toEqual([
    "future_revision",
    "future_revision",
  ]);
});

test("the caller needs permission for the whole prefix, and also read permission for a dry run", async () => {
  await put("team/mine/a");
  const token = await guarded.principal([
    { kind: "config", verbs: ["delete"], prefix: "team/mine/" },
  ]);
  const scoped = createClient({ endpoints: [guarded.on.url], token });
  expect(await codesOf("team/", {}, scoped)).toEqual(["permission_denied", "permission_denied"]);
  expect(await codesOf("team/mine/", {}, scoped)).toEqual(["permission_denied", undefined]);
  scoped.close();
});

test("a missing or empty prefix and a misspelled dry run delete nothing", async () => {
  await put("kept/a");
  const headers = { authorization: `Bearer ${guarded.admin}` };
  for (const query of ["", "?prefix=", "?prefix=kept/&dryrun=true"])
    expect(
      (await send(guarded.on, "DELETE", `/v1/config${query}`, { headers })).status,
      query,
    ).toBe(400);
  expect(await keysUnder("kept/")).toEqual(["kept/a"]);
});

test.for(["previews/4", "previews/*", "previews/cafe\u0301", "_"])(
  "the prefix %s, which ends with no separator, is neither deleted nor rolled back",
  async (prefix) => {
    const { revision } = (await put("previews/4/url")).value;
    await put("previews/42/url");
    expect(await codesOf(prefix)).toEqual(["invalid_request", "invalid_request"]);
    expect(await client.config.rollbackPrefix(prefix, { toRevision: revision })).toMatchObject({
      error: { code: "invalid_request", detail: expect.stringContaining("separator") },
    });
    expect(await keysUnder("previews/")).toEqual(["previews/4/url", "previews/42/url"]);
  },
);

test.for(["/", ":", ".", "-", "_"])("a prefix may end with %s", async (separator) => {
  const prefix = `own4${separator}`;
  const { revision } = (await put(`${prefix}a`, `own42${separator}a`)).value;
  expect((await client.config.deletePrefix(prefix)).value.deleted).toBe(1);
  expect((await client.config.rollbackPrefix(prefix, { toRevision: revision })).ok).toBe(true);
  expect(await keysUnder(prefix)).toEqual([`${prefix}a`]);
});
