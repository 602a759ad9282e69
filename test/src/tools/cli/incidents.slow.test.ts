/** `--override`, `policy update` and the activity of a prefix, inside the test process. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { clientFor, withApprovalFlags } from "../../../../src/tools/cli/cluster/approval.ts";
import { Command } from "../../../../src/tools/cli/command.ts";
import { reportsOf } from "../../../../src/tools/cli/notify/notifications.ts";
import { slackMessage } from "../../../../src/tools/cli/notify/slack.ts";
import { subcommands } from "../../../../src/tools/cli/subcommands.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { until } from "../../../kit/until.ts";
import { runInProcess } from "./in-process.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-incidents-"));
let guarded: GuardedApi;
let client: KeyholdClient;
let writer: string;
let proposer: string;

beforeAll(async () => {
  guarded = await startGuardedApi();
  await until(
    "the version",
    () => guarded.on.service.status().clusterVersion >= clusterVersionSupported,
  );
  client = createClient({ endpoints: [guarded.on.url], token: guarded.admin });
  writer = await guarded.principal(
    [{ kind: "config", verbs: ["read", "write"], prefix: "prod/" }],
    "writer",
  );
  proposer = await guarded.principal([
    { kind: "config", verbs: ["read"], prefix: "prod/" },
    { kind: "config", verbs: ["write"], prefix: "_staged/prod/" },
  ]);
});
afterAll(async () => {
  client.close();
  await guarded.on.stop();
  rmSync(directory, { recursive: true });
});

const runAs = (token: string, name: string, ...args: string[]) =>
  runInProcess([guarded.on.url], name, [...args, "--token", token]);
const keyhold = (name: string, ...args: string[]) => runAs(guarded.admin, name, ...args);
const policyOf = async (prefix: string) => unwrap(await client.config.policies.get(prefix)).value;

/** Protects a prefix whose key `n` was 1 at the returned revision, and is 2 now. */
async function protect(prefix: string): Promise<string> {
  const { modRevision } = unwrap(await client.config.put(`${prefix}n`, 1));
  unwrap(await client.config.put(`${prefix}n`, 2));
  unwrap(await client.config.policies.set(prefix, { approvalRequired: true }));
  return String(modRevision);
}

const file = join(directory, "values.json");
writeFileSync(file, '{"new":3}');

/** Each way to change keys, with the values that it leaves. Null means that it cannot be proposed. */
const writes = Object.entries({
  "put P/n 3": { n: 3 },
  "put P/n --file FILE": { n: { new: 3 } },
  "put P/n 3 --ttl 1h": null,
  'patch P/n {"a":1,"b":null}': { n: { a: 1 } },
  "edit P/n": { n: { new: 3 } },
  "add P/n": null,
  "del P/n": {},
  "del --prefix P/ --yes": {},
  "del --prefix P/ --yes --in-parts": null,
  "txn --put P/m=3 --if-absent P/m --del P/n": { m: 3 },
  "txn --put P/n=3 --if-value P/n=2": null,
  "cp P/n P/copy": { n: 2, copy: 2 },
  "mv P/n P/moved": { moved: 2 },
  "apply FILE --prefix P/": { n: 2, new: 3 },
  "import FILE --prefix P/": { n: 2, new: 3 },
  "history P/n --restore OLD": { n: 1 },
  "rollback P/ --to OLD": { n: 1 },
  "rollback P/ --to OLD --in-parts": null,
  "rollout start P/n 3 --steps 5": { n: 2 },
  "rollout raise P/n": { n: 2 },
  "rollout promote P/n": { n: 3 },
}).map(([line, values], number) => ({ line, values, number }));

/** Protects `prefix`, and returns a function that runs `line` there. */
async function prepare(line: string, prefix: string) {
  const old = await protect(prefix);
  if (/raise|promote/.test(line))
    await keyhold(
      "rollout",
      "start",
      `${prefix}n`,
      "3",
      "--steps",
      "5:1h,50",
      "--override",
      "start",
    );
  const [name, ...args] = line
    .split(" ")
    .map((word) => word.replace("P/", prefix).replace("OLD", old).replace("FILE", file));
  return (token: string, ...more: string[]) => {
    vi.stubEnv("VISUAL", `cp ${file}`);
    vi.stubEnv("TMPDIR", directory);
    return runAs(token, name, ...args, ...more);
  };
}

async function valuesUnder(prefix: string) {
  const { items } = unwrap(await client.config.list({ prefix }));
  return Object.fromEntries(items.map(({ key, value }) => [key.slice(prefix.length), value]));
}

test("the table of writes has every subcommand that can override", async () => {
  const found = new Set<string>();
  for (const { name, load } of subcommands) {
    const command = new Command(name);
    (await load())(command, subcommands);
    const options = [command, ...command.commands].flatMap((one) => one.options);
    if (options.some(({ long }) => long === "--override")) found.add(name);
  }
  expect(found).toEqual(new Set(writes.map(({ line }) => line.split(" ")[0])));
});

test.each(writes.filter(({ values }) => values !== null))(
  "$line points to --propose, and an approval then makes its changes",
  async ({ line, values, number }) => {
    const prefix = `prod/proposed/${number}/`;
    const run = await prepare(line, prefix);
    for (const token of [guarded.admin, proposer])
      expect((await run(token)).stderr).toContain("add --propose");
    expect(await run(proposer, "--propose", "-m", "why")).toMatchObject({ status: 0 });
    expect(await valuesUnder(prefix)).toEqual({ n: 2 });
    const [request] = unwrap(await client.config.requests.records({ prefix })).items;
    expect(request.comment).toBe("why");
    unwrap(await client.config.requests.approve(request));
    expect(await valuesUnder(prefix)).toEqual(values);
  },
);

test.each(writes.filter(({ values }) => values === null))(
  "$line says why it cannot be proposed",
  async ({ line, number }) => {
    const run = await prepare(line, `prod/unproposed/${number}/`);
    const stderr = expect.stringContaining("this cannot be proposed: ");
    const denied = await run(guarded.admin);
    expect(denied).toMatchObject({ status: 8, stderr });
    expect(denied.stderr).toContain(`"prod/unproposed/${number}/" requires approval`);
    expect(denied.stderr).not.toContain("--propose");
    expect(await run(guarded.admin, "--propose")).toMatchObject({ status: 2, stderr });
  },
);

test.each([
  ["txn --put prod/x=1 --if-absent prod/y", "one condition on each key that it changes"],
  ["del --prefix pro-", "read permission on all of it"],
  ["del prod/missing", "key_not_found"],
  ["history prod/x", "requires --restore"],
])("%s --propose fails instead of proposing something else", async (line, message) => {
  const [name, ...args] = line.split(" ");
  const { status, stderr } = await runAs(proposer, name, ...args, "--propose");
  expect([status === 0, stderr]).toEqual([false, expect.stringContaining(message)]);
});

test("a method that no subcommand calls yet gets the override, and its error the advice", async () => {
  await protect("prod/update/");
  const update = (...args: string[]) => {
    const command = withApprovalFlags(new Command()).parse(args, { from: "user" });
    return clientFor(command, client).config.update("prod/update/n", ({ value }) => value + 5, {
      comment: "more",
    });
  };
  expect((await update()).error).toMatchObject({
    code: "approval_required",
    hint: expect.stringContaining("--override"),
  });
  unwrap(await update("--override", "INC-7"));
  expect(unwrap(await client.config.get("prod/update/n"))).toMatchObject({
    value: 7,
    comment: "more",
    override: { reason: "INC-7" },
  });
});

test.each([["--override", "INC-8"], ["--dry-run"], ["--prefix", "prod/"]])(
  "import rejects %s before redis, where it would have no effect",
  async (flag, ...value) => {
    expect(
      await keyhold("import", flag, ...value, "redis", "--from", "redis://127.0.0.1:1"),
    ).toEqual({
      status: 2,
      stdout: "",
      stderr: `keyhold: pass ${flag} after \`import redis\``,
    });
  },
);

test("import takes a connection flag before redis", async () => {
  const args = ["--endpoints", guarded.on.url, "redis", "--from", "redis://127.0.0.1:1"];
  expect(await keyhold("import", ...args)).toMatchObject({
    status: 5,
    stderr: expect.stringContaining("cannot read from Redis"),
  });
});

test("an override that puts a key on a lease says so in its audit record and its notification", async () => {
  await protect("prod/leased/");
  await keyhold("put", "prod/leased/n", "3", "--ttl", "1h", "--override", "INC-42");
  const entry = unwrap(await client.config.get("prod/leased/n"));
  expect((await keyhold("audit", "--action", "approvalOverridden")).stdout).toContain(
    `prod/leased/n until lease ${entry.leaseId} ends`,
  );
  const [{ type, ...data }] = reportsOf([{ kind: "configPut", ...entry }], { revision: 1 });
  const { message } = slackMessage([{ type, data: { ...data, url: "" } }]);
  expect(JSON.stringify(message)).toContain(`deleted when lease ${entry.leaseId} ends`);
});

test.each(writes)("$line points to --override, and passes with it", async ({ line, number }) => {
  const prefix = `prod/${number}/`;
  const run = await prepare(line, prefix);
  expect(await run(guarded.admin)).toMatchObject({
    status: 8,
    stderr: expect.stringContaining("pass --override REASON"),
  });
  expect(await run(guarded.admin, "--override", "INC-42")).toMatchObject({ status: 0 });
  expect((await keyhold("history", prefix)).stdout).toContain("OVERRIDE: INC-42");
  const { stdout } = await keyhold("audit", "--action", "approvalOverridden");
  expect(stdout).toMatch(new RegExp(`${prefix} +INC-42; revision \\d+; ${prefix}`));
});

test("a dry run of apply predicts whether the caller may override", async () => {
  await protect("prod/dry/");
  const args = [file, "--prefix", "prod/dry/", "--dry-run", "--override", "INC-42"];
  expect(await keyhold("apply", ...args)).toMatchObject({ status: 0 });
  expect(await runAs(writer, "apply", ...args)).toMatchObject({
    status: 8,
    stderr: expect.stringContaining("permission to override"),
  });
});

test.each([[""], ["  "], ["--create"], ["x".repeat(257)]])(
  "--override %j is a usage error",
  async (reason) => {
    await expect(keyhold("put", "a", "1", "--override", reason)).rejects.toThrow(
      /Expected a reason/,
    );
  },
);

test("a change cannot be both proposed and overridden", async () => {
  await expect(keyhold("apply", file, "--propose", "--override", "why")).rejects.toThrow(
    /cannot be used with/,
  );
});

test("policy update keeps the other rules, and says what it changed", async () => {
  await keyhold("policy", "update", "kept/", "--needs-approval", "--keys", "9");
  expect(
    await keyhold("policy", "update", "kept/", "--keep-versions", "50", "--remove", "keys"),
  ).toMatchObject({
    status: 0,
    stdout: "updated the policy for kept/: keysMax: 9 -> unset, keptVersionsMax: unset -> 50\n",
  });
  expect(await policyOf("kept/")).toEqual({ approvalRequired: true, keptVersionsMax: 50 });
});

test.each([
  [[], /at least one rule/],
  [["--keys", "1", "--remove", "keys"], /both set and remove keys/],
  [["--remove", "keys"], /key_not_found/],
])("policy update %j fails and creates nothing", async (args, message) => {
  const { status, stderr } = await keyhold("policy", "update", "typo/", ...args);
  expect([status === 0, stderr]).toEqual([false, expect.stringMatching(message)]);
  expect((await client.config.policies.get("typo/")).error?.code).toBe("key_not_found");
});

test("policy set fails if it would remove a rule, and the SDK removes one only with expect", async () => {
  const rules = { approvalRequired: true, keysMax: 0 };
  const { modRevision } = unwrap(await client.config.policies.set("lost/", rules));
  const { status, stderr } = await keyhold("policy", "set", "lost/", "--keep-versions", "50");
  expect([status, await policyOf("lost/")]).toEqual([2, rules]);
  expect(stderr).toMatch(/would lose approvalRequired, keysMax.*keyhold policy update/);
  expect((await client.config.policies.set("lost/", {})).error?.code).toBe("precondition_required");
  unwrap(await client.config.policies.set("lost/", {}, { expect: { revision: modRevision } }));
  expect(await policyOf("lost/")).toEqual({});
});

test("the history of a prefix shows a reader what its policy lost, and scripts only on request", async () => {
  await protect("prod/shown/");
  unwrap(
    await client.config.policies.update("prod/shown/", { keysMax: 5, approvalRequired: null }),
  );
  const history = async (...args: string[]) =>
    (await runAs(writer, "history", "prod/shown/", ...args)).stdout;
  expect(await history()).toMatch(
    /_policies\/prod\/shown\/ +approvalRequired: true -> unset, keysMax/,
  );
  expect(await history("-o", "json")).not.toContain("_policies/");
  expect(await history("-o", "json", "--rules")).toContain("_policies/");
});

test("history selects an author, and omits counters on request", async () => {
  await keyhold("put", "prod/by/a", "1");
  await runAs(writer, "put", "prod/by/a", "2");
  await runAs(writer, "add", "prod/by/count");
  const values = async (...args: string[]) =>
    JSON.parse((await keyhold("history", ...args, "-o", "json")).stdout).map(({ value }) => value);
  expect(await values("prod/by/a", "--author", "writer")).toEqual([2]);
  expect(await values("prod/by/", "--author", "writer")).toEqual([1, 2]);
  expect(await values("prod/by/", "--author", "writer", "--no-counters")).toEqual([2]);
});
