/** The export of a whole store, imported into an empty cluster and into its own. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { createClient, unwrap } from "../../../../../openapi/client/index.ts";
import { splitIntoParts } from "../../../../../src/core/base/parts.ts";
import { clusterVersionSupported } from "../../../../../src/core/machine/versions.ts";
import { ownSchemas } from "../../../../../src/tools/cli/documents/own-schemas.ts";
import { checkTransactions } from "../../../../../src/tools/shared/changes/check-transactions.ts";
import {
  policyCountError,
  resumedTransactions,
  withPoliciesAfterKeys,
} from "../../../../../src/tools/shared/changes/reserved-keys.ts";
import { transactionsOf } from "../../../../../src/tools/shared/changes/transactions.ts";
import { importWarnings } from "../../../../../src/tools/shared/documents/export.ts";
import { startGuardedApi } from "../../../../kit/api/guarded-api.ts";
import { sizedRows } from "../../../../kit/size.ts";
import { memoryDirectory } from "../../../../kit/temporary-directory.ts";
import { until } from "../../../../kit/until.ts";
import { runInProcess } from "../in-process.ts";

async function startStore() {
  const { on, admin } = await startGuardedApi();
  await until(() => on.service.status().clusterVersion === clusterVersionSupported);
  const client = createClient({ endpoints: [on.url], token: admin, requestTimeoutMs: 50_000 });
  onTestFinished(async () => {
    await client.close();
    await on.stop();
  });
  const run = (name: string, ...args: string[]) =>
    runInProcess([on.url], name, [...args, "--token", admin, "--timeout", "50s"]);
  /** Runs the command after its dry run, which must end in the same way. */
  const write = async (name: string, content: string | object, ...args: string[]) => {
    const file = join(memoryDirectory(), "store.yaml");
    writeFileSync(file, typeof content === "string" ? content : JSON.stringify(content));
    const dry = await run(name, file, ...args, "--dry-run");
    const real = await run(name, file, ...args);
    expect(real.status, dry.stderr + real.stderr).toBe(dry.status);
    return real;
  };
  const values = async () =>
    (await unwrap(client.config.list({ prefix: "", limit: 1_000 }))).items.map(
      ({ key, value, contentType }) => ({ key, value, contentType }),
    );
  return { client, config: client.config, run, write, values };
}

/** More keys than one transaction holds. */
const many = Object.fromEntries(Array.from({ length: 70 }, (_, i) => [`prod/${100 + i}`, i]));

test("every lasting key comes back, and no change request does", async () => {
  const [own, empty] = await Promise.all([startStore(), startStore()]);
  const { client, config } = own;
  await own.write("import", {
    ...many,
    "web/ref": { $ref: "prod/100" },
    flag: "old",
    "vault/a": "s",
  });
  await unwrap(config.put("bytes", Uint8Array.of(0, 255)));
  await unwrap(config.put("text", "a\nb", { contentType: "text/plain" }));
  await unwrap(config.add("counter", 5));
  await unwrap(config.schemas.set("prod/", { type: "integer" }));
  await unwrap(config.policies.set("vault/", { sensitive: true, keptVersionsMax: 1 }));
  await unwrap(config.policies.set("prod/", { approvalRequired: true }));
  await unwrap(
    config.policies.set("web/", {
      commentRequired: true,
      preconditionRequired: true,
      keysMax: 0,
      bytesMax: 1,
    }),
  );
  const lasting = await own.values();
  const { leaseId } = await unwrap(client.leases.grant({ ttlMs: 600_000 }));
  await unwrap(config.put("leased", 1, { leaseId }));
  await unwrap(config.rollouts.start("flag", "new", { steps: [{ percent: 99 }] }));
  const request = await unwrap(config.requests.propose([{ key: "prod/100", value: 7 }]));

  const { stdout: file, stderr } = await own.run("export", "--reveal");
  expect(stderr).toContain("running rollout of flag");
  const skipping = { status: 0, stderr: expect.stringContaining("Skipped 1 key of change") };
  expect(await empty.write("import", file)).toMatchObject(skipping);
  expect(await empty.values()).toEqual(lasting);

  await unwrap(config.requests.reject(request));
  await unwrap(config.requests.propose([{ key: "prod/101", value: 8 }]));
  const before = await own.values();
  for (const [name, ...args] of [["import"], ["apply", "--force", "--prune"]]) {
    await unwrap(config.policies.delete("prod/"));
    await unwrap(config.deletePrefix("prod/"));
    expect(await own.write(name, file, ...args)).toMatchObject(skipping);
    expect(await own.values()).toEqual(before);
  }

  await empty.write("import", { "prod/100": 9 }, "--prefix", "_staged/");
  expect((await unwrap(empty.config.get("_staged/prod/100"))).value).toBe(9);
});

test("a file that its own rules would stop is rejected before any write", async () => {
  const { write, values } = await startStore();
  const masked = (policy: object) => ({
    "_policies/prod/": { sensitive: true, ...policy },
    ...many,
  });
  for (const [code, file] of Object.entries({
    approval_required: masked({ approvalRequired: true }),
    invalid_request: masked({ commentRequired: true }),
    prefix_full: masked({ keysMax: 69 }),
    schema_violation: { "_schemas/prod/": { maximum: 68 }, ...many },
  }))
    expect([(await write("import", file)).stderr, await values()]).toEqual([
      expect.stringContaining(`(${code})`),
      [],
    ]);

  const all = masked({ approvalRequired: true, commentRequired: true, keysMax: 70 });
  expect((await write("import", all, "--override", "restore", "-m", "restore")).status).toBe(0);
  // The stored policy still governs the transaction that relaxes it.
  const changed = Object.fromEntries(Object.keys(many).map((key) => [key, "new"]));
  expect((await write("apply", { ...masked({}), ...changed }, "--force")).status).toBe(8);
});

const asText = Object.fromEntries(Object.keys(many).map((key) => [key, "text"]));
const [integers, strings] = ["integer", "string"].map((type) => ({ "_schemas/prod/": { type } }));
const others = Object.fromEntries(Array.from({ length: 64 }, (_, i) => [`other/${i}`, i]));

test.each(
  sizedRows(2, [
    ["a value that it replaces too late", many, { ...strings, ...asText }, "prod/163"],
    [
      "a value that it leaves",
      { "prod/a": 1, "prod/b": 1 },
      { ...strings, "prod/a": "a" },
      "prod/b",
    ],
    ["a typo", {}, { "_schemas/prod/": { type: "strng" }, "prod/a": "a" }, "not a valid schema"],
    ["the schema that it replaces too late", integers, { ...asText, ...strings }, "prod/100"],
    ["another schema", integers, { "_schemas/prod/a": {}, "prod/a": "a" }, "must be integer"],
  ]),
)("a file with a schema writes nothing if %s would stop it", async (_, stored, file, named) => {
  const { write, values } = await startStore();
  await write("import", { first: 1, ...stored });
  const before = await values();
  expect(await write("apply", { ...others, ...file })).toMatchObject({
    status: 2,
    stderr: expect.stringContaining(named),
  });
  expect(await values()).toEqual(before);
});

test("a schema and its values change together in a later transaction of a file", async () => {
  const { write } = await startStore();
  await write("import", { "_schemas/prod/a": {}, ...integers, "prod/a": 1, "prod/b": 2 });
  const file = { ...others, "prod/a": "a", ...strings, "prod/b": "b", ...asText };
  expect((await write("apply", file)).status).toBe(0);
});

test("a policy that is written later does not part a schema from its values", async () => {
  const { write, config } = await startStore();
  await write("import", { ...integers, "prod/a": 1 });
  // The policy is the last write of the first transaction. Without it, the schema would be.
  const first = Object.fromEntries(Object.entries(others).slice(1));
  const file = { ...first, "_policies/prod/": { keysMax: 9 }, ...strings, "prod/a": "a" };
  expect((await write("apply", file)).status).toBe(0);
  expect((await unwrap(config.get("prod/a"))).value).toBe("a");
});

test.each([
  ["a schema from its values", { ...integers, "prod/a": 1 }, { ...strings, "prod/a": "a" }, {}],
  [
    "a relaxed policy from the transaction before its keys",
    { "_policies/prod/": { keysMax: 0 } },
    { filler: 1, "_policies/prod/": {} },
    { "prod/a": "a" },
  ],
])(
  "a policy that an interrupted run left waiting does not part %s",
  async (_, stored, end, next) => {
    const { write, config } = await startStore();
    const written = Object.fromEntries(Object.entries(others).slice(1));
    await write("import", { ...stored, ...written });
    const late = Object.fromEntries(Array.from({ length: 62 }, (_, i) => [`late/${i}`, i]));
    // The policy and `written` were the first transaction, and `late` and `end` the second.
    const file = { "_policies/late/": { keysMax: 1 }, ...written, ...late, ...end, ...next };
    expect((await write("apply", file)).status).toBe(0);
    expect((await unwrap(config.get("prod/a"))).value).toBe("a");
    expect((await unwrap(config.get("_policies/late/"))).value).toEqual({ keysMax: 1 });
  },
);

test("a repeated run counts the policy that begins its first transaction", async () => {
  const { write, config } = await startStore();
  const written = Object.fromEntries(Object.entries(others).slice(1));
  await write("import", { "m/a": 1, "prod/a": 1, ...written });
  const late = Object.fromEntries(Array.from({ length: 61 }, (_, i) => [`late/${i}`, i]));
  const first = { "_policies/late/": { keysMax: 99 }, ...written };
  const migration = { "_schemas/m/": { type: "string" }, "m/a": "a" };
  const second = { "_policies/prod/": { keysMax: 9 }, ...late, ...migration };
  const third = { ...strings, "prod/a": "a" };
  expect((await write("apply", { ...first, ...second, ...third })).status).toBe(0);
  expect((await unwrap(config.get("prod/a"))).value).toBe("a");
});

test.each(["prod/", ""])(
  "a repeated run finishes although two other divisions hit the relaxed policy for %j",
  async (prefix) => {
    const { write, config } = await startStore();
    const written = Object.fromEntries(Object.entries(others).slice(1));
    await write("import", written);
    await write("import", { [`_policies/${prefix}`]: { commentRequired: true } });
    const first = { "_policies/late/": { keysMax: 9 }, ...written };
    const rules = Object.fromEntries(
      Array.from({ length: 62 }, (_, i) => [`_schemas/unused/${i}/`, {}]),
    );
    const second = { "_policies/m/": { keysMax: 9 }, ...rules, [`_policies/${prefix}`]: {} };
    const third = { "prod/a": "a", "late/a": 1, "m/a": 1 };
    expect((await write("apply", { ...first, ...second, ...third })).status).toBe(0);
    expect((await unwrap(config.get("prod/a"))).value).toBe("a");
  },
);

test.each([
  ["a file that passes", many, []],
  ["a rejected file of one transaction", { "stored/a": 1 }, ["stored/"]],
])("no other division is tried for %s", async (_, keys, subjects) => {
  const { client, config } = await startStore();
  await unwrap(config.policies.set("stored/", { keysMax: 0 }));
  using usage = vi.spyOn(config.policies, "usage");
  const steps = Object.entries({ "_policies/a/": { keysMax: 9 }, ...keys }).map(([key, value]) => ({
    key,
    after: { value },
  }));
  const groups = withPoliciesAfterKeys(steps, transactionsOf, {});
  const checked = await checkTransactions(client, steps, {
    groups,
    permits: () => true,
    ownSchemas,
  });
  expect(checked.rejections.map(({ subject }) => subject)).toEqual(subjects);
  expect([checked.groups, usage.mock.calls.length]).toEqual([groups, 1]);
});

test("an invalid file is checked twice, however many policies it begins with", async () => {
  const { client, values } = await startStore();
  using usage = vi.spyOn(client.config.policies, "usage");
  const policies = ["a", "b", "c"].map((name) => [`_policies/${name}/`, { keysMax: 9 }]);
  const steps = [...policies, ["_schemas/prod/", { maximum: 68 }], ...Object.entries(many)].map(
    ([key, value]) => ({ key, after: { value } }),
  );
  const groups = withPoliciesAfterKeys(steps, transactionsOf, {});
  const checked = await checkTransactions(client, steps, {
    groups,
    permits: () => true,
    ownSchemas,
  });
  expect(checked.rejections.map(({ subject }) => subject)).toEqual(["prod/169"]);
  expect([usage.mock.calls.length, await values()]).toEqual([2, []]);
});

test("a file that a stored policy rejects is checked twice, unless it relaxes that policy", async () => {
  const { client, config } = await startStore();
  const stored = { commentRequired: true };
  await unwrap(config.policies.set("prod/", stored));
  using usage = vi.spyOn(config.policies, "usage");
  const steps = [
    { key: "_policies/a/", after: { value: { keysMax: 9 } } },
    {
      key: "_policies/prod/",
      before: { value: stored },
      after: { value: { ...stored, keysMax: 99 } },
    },
    { key: "_policies/other/", before: { value: stored }, after: { value: {} } },
    ...Object.entries(many).map(([key, value]) => ({ key, after: { value } })),
  ];
  const groups = withPoliciesAfterKeys(steps, transactionsOf, {});
  const checked = await checkTransactions(client, steps, {
    groups,
    permits: () => true,
    ownSchemas,
  });
  expect(checked.rejections.map(({ subject }) => subject)).toEqual(["prod/"]);
  expect(usage).toHaveBeenCalledTimes(2);
});

test.each([
  [undefined, { approvalRequired: true }, {}, 2],
  [undefined, { approvalRequired: true }, { override: "why" }, 0],
  [undefined, { commentRequired: true }, {}, 2],
  [undefined, { commentRequired: true }, { comment: "why" }, 0],
  [undefined, { bytesMax: 1 }, {}, 2],
  [undefined, { preconditionRequired: true }, {}, 0],
  [{ keysMax: 2, sensitive: true }, { keysMax: 1, sensitive: true }, {}, 2],
  [{ keysMax: 1 }, { keysMax: 2, bytesMax: 9 }, {}, 0],
])("a policy that changes from %j to %j, with %j, is step %i", (before, after, options, index) => {
  const policy = {
    key: "_policies/a/",
    before: before && { value: before },
    after: { value: after },
  };
  const steps = [policy, { key: "a/1" }, { key: "a/2" }, { key: "b" }];
  const singly = (all) => all.map((step) => [step]);
  expect(withPoliciesAfterKeys(steps, singly, options).flat().indexOf(policy)).toBe(index);
});

test("only a policy with keys in a later transaction leaves its own", () => {
  const steps = [
    "_policies/a/",
    "_policies/b/",
    "_policies/c/",
    "_policies/d/",
    "c/1",
    "d/1",
    "a/1",
    "b/1",
    "e",
  ].map((key) => ({ key, after: { value: { keysMax: 9 } } }));
  const inPairs = (all) => splitIntoParts(all, { countMax: 2, bytesMax: 0, bytesOf: () => 0 });
  const keysOf = (all) =>
    withPoliciesAfterKeys(all, inPairs, {}).map((group) => group.map(({ key }) => key).join(" "));
  expect(keysOf(steps)).toEqual([
    "c/1 d/1",
    "_policies/c/ _policies/d/",
    "a/1 b/1",
    "_policies/a/ _policies/b/",
    "e",
  ]);
  expect(keysOf(steps.slice(3).toSpliced(1, 1))).toEqual(["_policies/d/ d/1", "a/1 b/1", "e"]);
});

test("only the policies at the start of a plan can have waited", () => {
  const steps = ["_policies/a/", "_policies/b/", "c", "d", "e"].map((key) => ({
    key,
    after: { value: { keysMax: 9 } },
  }));
  const inPairs = (all) => splitIntoParts(all, { countMax: 2, bytesMax: 0, bytesOf: () => 0 });
  const [first, second, third] = resumedTransactions(steps, inPairs, {});
  expect([first, second, third].map((groups) => groups?.map(({ length }) => length))).toEqual([
    [2, 2, 1],
    [1, 2, 2],
    undefined,
  ]);
});

test("each position of the boundaries is tried only once, however many policies wait", () => {
  const keys = Array.from({ length: 200 }, (_, i) => `_policies/${i}/`);
  const steps = [...keys, ...Object.keys(many)].map((key) => ({
    key,
    after: { value: { keysMax: 9 } },
  }));
  const lastSizes = [...resumedTransactions(steps, transactionsOf, {})].map(
    (groups) => groups.at(-1).length,
  );
  expect([lastSizes.length, new Set(lastSizes).size]).toEqual([64, 64]);
});

test("a file with more policies than the store can take fails before it writes their keys", async () => {
  const { write, values } = await startStore();
  const stored = Array.from({ length: 63 }, (_, i) => [`_policies/old/${i}/`, {}]);
  await write("import", Object.fromEntries(stored));
  const file = { "_policies/prod/": { keysMax: 9 }, "_policies/old/0/": { keysMax: 9 }, ...many };

  const { status, stderr } = await write("apply", { "_policies/prod/1": { keysMax: 9 }, ...file });
  expect([status, (await values()).length]).toEqual([2, 63]);
  expect(stderr).toContain("The store would have 65 policies, and the limit is 64.");
  expect((await write("apply", file)).status).toBe(0);
});

test("a policy that a file deletes makes room from that transaction on", () => {
  const stored = Array.from({ length: 64 }, (_, i) => ({ prefix: `${i}/` }));
  const value = { value: {} };
  const deleted = { key: "_policies/0/", before: value };
  const added = { key: "_policies/b/", after: value };
  expect(policyCountError(stored, [[added, deleted]])).toBeUndefined();
  expect(policyCountError(stored, [[deleted], [added]])).toBeUndefined();
  expect(policyCountError(stored, [[added], [deleted]])).toContain("65 policies");
});

test("a store above the limit on policies still takes keys and the delete of a policy", () => {
  const stored = Array.from({ length: 66 }, (_, i) => ({ prefix: `${i}/` }));
  const steps = [
    { key: "a", after: { value: 1 } },
    { key: "_policies/0/", before: { value: {} } },
  ];
  expect(policyCountError(stored, [steps])).toBeUndefined();
});

test("a file that cannot be checked against its own schema is not written", async () => {
  const { write } = await startStore();
  const rules = { "_policies/prod/": { keysMax: 99 }, "_schemas/prod/": { type: "strng" } };
  const { status, stderr } = await write("apply", { ...rules, ...many });
  expect([status, stderr]).toEqual([2, expect.stringContaining("Nothing was written.")]);
  expect(stderr.match(/cannot be checked against this schema/g)).toHaveLength(1);
});

test("an export warns from the first byte that an import would not read", () => {
  expect(importWarnings([{ key: "a" }], 64 * 2 ** 20)).toEqual([]);
  expect(importWarnings([], 64 * 2 ** 20 + 1)).toEqual([expect.stringContaining("64 MiB")]);
});

test("a file that has only text keeps the types of the values that it replaces", async () => {
  const { config, write, values } = await startStore();
  await unwrap(config.put("ON", true));
  await unwrap(config.put("POOL", 50));
  expect((await write("import", "POOL=50\n", "--format", "env")).status).toBe(0);
  await write("apply", "NEW=1\nON=false\nPOOL=60\n", "--format", "env");
  expect((await values()).map(({ value }) => value)).toEqual(["1", false, 60]);
});
