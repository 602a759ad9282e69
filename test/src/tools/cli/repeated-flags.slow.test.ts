import { inspect } from "node:util";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createClient, unwrap } from "../../../../openapi/client/index.ts";
import { createTestCluster } from "../../../../src/server/test-cluster.ts";
import { addConnectionFlags } from "../../../../src/tools/cli/cluster/connection-flags.ts";
import { Command } from "../../../../src/tools/cli/command.ts";
import { subcommands } from "../../../../src/tools/cli/subcommands.ts";
import { checkRepeatedFlags } from "../../../../src/tools/cli/terminal/repeated-flags.ts";
import { startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { sized } from "../../../kit/size.ts";
import { runInProcess } from "./in-process.ts";

/** The root, and the commands that run, which here require nothing and do nothing. */
async function define(name: string) {
  const root = new Command().exitOverride().configureOutput({ writeErr: () => {} });
  const command = addConnectionFlags(root.enablePositionalOptions()).command(name);
  (await subcommands.find((one) => one.name === name).load())(command, subcommands);
  const leaves = command.commands.length > 0 ? command.commands : [command];
  for (const leaf of leaves) {
    leaf.action(() => {});
    leaf._lifeCycleHooks = {};
    for (const option of leaf.options) option.mandatory = false;
    for (const argument of leaf.registeredArguments) argument.required = false;
  }
  for (const one of new Set([root, command, ...leaves])) checkRepeatedFlags(one);
  return { root, leaves };
}

function warnings(): string[] {
  const said = [];
  const spy = vi.spyOn(console, "error").mockImplementation((text) => said.push(text));
  onTestFinished(() => spy.mockRestore());
  return said;
}

const samples = [
  ...[
    "1",
    "3",
    "2000",
    "3000",
    "1s",
    "2s",
    "1m",
    "2m",
    "a=1",
    "b=2",
    "a@1",
    "b@2",
    "keys",
    "bytes",
  ],
  ...["http://a", "http://b", "redis://a", "redis://b", "restart", "none"],
  ...["4", "600", "640", "jobPaused", "jobResumed"],
];

function validValues({ argChoices, parseArg }): string[] {
  return (argChoices ?? samples).filter((text) => {
    try {
      parseArg?.(text);
      return true;
    } catch {
      return false;
    }
  });
}

const names = subcommands.map(({ name }) => name);

test.each(sized(["put", "del", "txn", "lock", "rollout"], names))(
  "each repeated flag of %s collects its values, fails, or warns where nothing is at stake",
  async (name) => {
    const said = warnings();
    for (const [at, leaf] of (await define(name)).leaves.entries()) {
      const path = leaf.parent.parent === null ? [name] : [name, leaf.name()];
      for (const option of leaf.options.filter((one) => one.required || one.optional)) {
        const label = `${path.join(" ")} ${option.long}`;
        const [first, second] = validValues(option);
        expect(second, label).toBeDefined();
        const { root, leaves } = await define(name);
        const exitCode = await root
          .parseAsync([...path, option.long, first, option.long, second], { from: "user" })
          .then(
            () => 0,
            (error) => error.exitCode,
          );
        const value = leaves[at].getOptionValue(option.attributeName());
        const keepsOnlyLast = inspect(value) === inspect(option.parseArg?.(second) ?? second);
        const isCondition = /^--(if-|fence)/.test(option.long);
        const decidesWrite =
          leaf.options.some(({ long }) => long === "--propose") &&
          !/^--(output|timeout|token|ca)$/.test(option.long);
        const expected = !keepsOnlyLast ? 0 : isCondition ? 4 : decidesWrite ? 2 : 0;
        expect([exitCode, said.splice(0)], label).toEqual([
          expected,
          keepsOnlyLast && expected === 0 ? [expect.stringContaining(option.long)] : [],
        ]);
      }
    }
  },
);

test.each([
  ["get", "get --timeout 1s --timeout 1000ms --stale --stale -o json", []],
  ["put", "put --if-revision 3 --if-revision 03", []],
  ["get", "get -o json --output yaml -o yaml", ["--output"]],
  ["get", "--token first get --token second", ["--token"]],
  ["lock", "--context first lock ls --context second", ["--context"]],
  ["get", "--token same --ca file get --token same", []],
  ["rollout", "rollout start --label a=1 --label b=2 --label a=1", []],
  ["put", "put --timeout 1s --timeout 2s", ["--timeout"]],
])("%s: `%s` warns of %j, and quotes no value", async (name, line, flags) => {
  const said = warnings();
  await (await define(name)).root.parseAsync(line.split(" "), { from: "user" });
  expect(said).toEqual(flags.map((flag) => expect.stringContaining(flag)));
  expect(said.join()).not.toMatch(/first|second/);
});

let [cluster, client, heldA, heldB] = [];
beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints });
  const flagOf = async (name: string) =>
    `--if-held ${name}@${(await unwrap(client.locks.acquire(name, { ttlMs: 600_000 }))).fence}`;
  [heldA, heldB] = [await flagOf("a"), await flagOf("b")];
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

function run(line: string) {
  const [name, ...args] = line.split(" ");
  return runInProcess(cluster.endpoints, name, args);
}
const stored = async (key: string) => (await client.config.get(key)).value?.value;

test.each([
  ["put g/k new", "new"],
  ["del g/k", undefined],
])("`%s` needs the lock of every --if-held", async (line, after) => {
  await unwrap(client.config.put("g/k", "old"));
  for (const guards of [`--if-held a@999 ${heldA}`, `${heldB} --if-held b@999`]) {
    const failed = { status: 4, stderr: expect.stringContaining("not_holder") };
    expect([await run(`${line} ${guards}`), await stored("g/k")]).toMatchObject([failed, "old"]);
  }
  expect(await run(`${line} ${heldA} ${heldB}`)).toMatchObject({ status: 0, stderr: "" });
  expect(await stored("g/k")).toBe(after);
});

test("a prefix is deleted under one guard, and not under two", async () => {
  await unwrap(client.config.put("g/k", "old"));
  const resultWith = async (guards: string) => [
    (await run(`del g/ --prefix --yes ${guards}`)).status,
    await stored("g/k"),
  ];
  expect(await resultWith(`${heldA} ${heldB}`)).toEqual([2, "old"]);
  expect(await resultWith(heldA)).toEqual([0, undefined]);
});

test("put and del have the same results with two guards as with one", async () => {
  const resultsWith = async (guards: string) => {
    const results = [];
    for (const line of [
      "put k 0.10 --create -m why -o json",
      "put k 2 --create",
      "put k 2 --lease 999",
      "put k 2 --if-revision 1",
      "put k text --type text/plain --ttl 1h",
      "put k 12345678901234567890 --type application/json",
      "del k --if-revision 1",
      "del k -o json",
      "del k",
      "del k --if-revision 1",
      "del k --ignore-missing",
    ]) {
      const { status, stdout } = await run(`${line} ${guards}`);
      const { contentType, comment, leaseId } = (await client.config.get("k")).value ?? {};
      const text = (await client.config.getText("k")).value?.text;
      const output = stdout.replace(/(evision\D+)\d+/g, "$1");
      results.push({ line, status, output, text, contentType, comment, isLeased: !!leaseId });
    }
    return results;
  };
  expect(await resultsWith(`${heldA} ${heldB}`)).toEqual(await resultsWith(heldA));
});

test("a prefix is deleted only if no key is newer than any --if-revision", async () => {
  const { modRevision: at } = await unwrap(client.config.put("p/k", 1));
  const statusWith = async (...limits: number[]) =>
    (await run(`del p/ --prefix --yes --if-revision ${limits.join(" --if-revision ")}`)).status;
  expect([await statusWith(at - 1, at + 1, at), await statusWith(at, at - 1)]).toEqual([4, 4]);
  expect(await statusWith(at + 1, at)).toBe(0);
});

test.each([
  ["put fresh 1 --create --if-revision 7", "cannot be used with option '--if-revision"],
  ["put fresh 1 --ttl 1m --ttl 1h", "--ttl is repeated"],
  ["rollout start fresh 1 --steps 5 --label a=1 --label a=3", "--label is repeated"],
])("`%s` is rejected, because one flag would be ignored", async (line, message) => {
  await expect(run(line)).rejects.toThrow(message);
  expect(await stored("fresh")).toBeUndefined();
});

test.each([
  ["put fresh 1 --string --type application/json", "--string cannot be used"],
  ["request propose fresh 1 --drop-rollout", "needs --amend"],
])("`%s` exits with 2, because one flag would be ignored", async (line, message) => {
  expect(await run(line)).toMatchObject({ status: 2, stderr: expect.stringContaining(message) });
});

test("a mismatch names the key's revision, as with one guard", async () => {
  await unwrap(client.config.put("m", 1));
  for (const line of ["put m 2 --create", "del m --if-revision 1", "put none 1 --if-revision 1"])
    expect(await run(`${line} ${heldA} ${heldB}`)).toEqual(await run(`${line} ${heldA}`));
});

const needsTransaction = expect.stringContaining("Several --if-held are checked in a transaction");

test.each([
  ["large", `${'"'.repeat(600_000)} --type text/plain`],
  ["deep", "[".repeat(101) + "]".repeat(101)],
])(
  "a value that is too %s for a transaction is written under one guard only",
  async (key, value) => {
    const refused = await run(`put ${key} ${value} ${heldA} ${heldB}`);
    expect([refused.status > 0, refused.stderr]).toEqual([true, needsTransaction]);
    expect(await run(`put ${key} ${value} --create ${heldB}`)).toMatchObject({ status: 0 });
  },
);

test("without read:config, only a write that tests no key can have two guards", async () => {
  const { on, principal } = await startGuardedApi();
  onTestFinished(() => on.stop());
  const token = await principal([
    { kind: "config", verbs: ["write", "delete"], prefix: "k" },
    { kind: "lock", verbs: ["read", "acquire"], prefix: "own/" },
  ]);
  const holder = createClient({ endpoints: [on.url], token });
  onTestFinished(holder.close);
  const hold = async (name: string) =>
    `${name}@${(await unwrap(holder.locks.acquire(name, { ttlMs: 600_000 }))).fence}`;
  const [a, b] = [await hold("own/a"), await hold("own/b")];
  const under = (line: string, ...guards: string[]) => {
    const [name, ...args] = [line, ...guards].join(" --if-held ").split(" ");
    return runInProcess([on.url], name, [...args, "--token", token]);
  };
  const denied = { status: 8, stderr: needsTransaction };

  for (const line of ["put k 1 --create", "del k"]) {
    expect(await under(line, a, b)).toMatchObject(denied);
    expect(await under(line, b)).toMatchObject({ status: 0 });
  }
  expect(await under("put foreign 1", a, b)).toMatchObject(denied);
  expect(await under("put k 1 --create", a, a)).toMatchObject({ status: 0, stderr: "" });
  expect(await under("put k 2", a, b)).toMatchObject({ status: 0, stderr: "" });
});
