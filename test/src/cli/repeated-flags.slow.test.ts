import { inspect } from "node:util";
import { Command } from "commander";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createClient, unwrap } from "../../../openapi/client/index.ts";
import { addConnectionFlags } from "../../../src/cli/cluster/connection-flags.ts";
import { guardedDelete, guardedPut } from "../../../src/cli/cluster/guarded-writes.ts";
import { subcommands } from "../../../src/cli/subcommands.ts";
import { checkRepeatedFlags } from "../../../src/cli/terminal/repeated-flags.ts";
import { createTestCluster } from "../../../src/server/test-cluster.ts";
import { startGuardedApi } from "../../kit/api/guarded-api.ts";
import { sized } from "../../kit/size.ts";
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
  "each repeated flag of %s collects its values, fails as a condition, or warns",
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
        expect([exitCode, said.splice(0)], label).toEqual([
          keepsOnlyLast && isCondition ? 4 : 0,
          keepsOnlyLast && !isCondition ? [expect.stringContaining(option.long)] : [],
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
  ["rollout", "rollout start --label a=1 --label b=2 --label a=3", ["--label"]],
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
  ["put g/k new", "new", ""],
  ["del g/k", undefined, ""],
  ["del g/ --prefix --yes", undefined, expect.stringContaining("only the last --if-held")],
])("`%s` needs the lock of every --if-held", async (line, after, stderr) => {
  await unwrap(client.config.put("g/k", "old"));
  for (const guards of [`--if-held a@999 ${heldA}`, `${heldB} --if-held b@999`]) {
    const failed = { status: 4, stderr: expect.stringContaining("not_holder") };
    expect([await run(`${line} ${guards}`), await stored("g/k")]).toMatchObject([failed, "old"]);
  }
  expect(await run(`${line} ${heldA} ${heldB}`)).toMatchObject({ status: 0, stderr });
  expect(await stored("g/k")).toBe(after);
});

test("put and del have the same results with two guards as with one", async () => {
  const resultsWith = async (guards: string) => {
    const results = [];
    for (const line of [
      "put k 1.10 --create -m why -o json",
      "put k 2 --create",
      "put k 2 --lease 999",
      "put k 2 --if-revision 1",
      "put k text --type text/plain --ttl 1h",
      "put k 12345678901234567890",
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

test("put warns that --create overrules --if-revision", async () => {
  const stderr = expect.stringContaining("--if-revision is ignored");
  expect(await run("put fresh 1 --create --if-revision 7")).toMatchObject({ status: 0, stderr });
});

test("a mismatch names the key's revision, as with one guard", async () => {
  await unwrap(client.config.put("m", 1));
  for (const line of ["put m 2 --create", "del m --if-revision 1", "put none 1 --if-revision 1"])
    expect(await run(`${line} ${heldA} ${heldB}`)).toEqual(await run(`${line} ${heldA}`));
});

const checkedBefore = { status: 0, stderr: expect.stringContaining("only the last --if-held") };
const notHeld = { status: 4, stderr: expect.stringContaining("not_holder") };

test.each([
  ["large", `${'"'.repeat(600_000)} --type text/plain`],
  ["deep", "[".repeat(101) + "]".repeat(101)],
])("a value that is too %s for a transaction is written under two guards", async (key, value) => {
  expect(await run(`put ${key} ${value} --if-held a@999 ${heldB}`)).toMatchObject(notHeld);
  expect(await run(`put ${key} ${value} --create ${heldA} ${heldB}`)).toMatchObject(checkedBefore);
});

test("a second guard needs only the permission to read its lock", async () => {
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
  const denied = { status: 8, stderr: expect.not.stringContaining("Warning") };

  for (const line of ["put k 1 --create", "del k"]) {
    expect(await under(line, "own/a@999", b)).toMatchObject(notHeld);
    expect(await under(line, a, "own/b@999")).toMatchObject(notHeld);
    expect(await under(line, "foreign@1", b)).toMatchObject(denied);
    expect(await under(line, a, b)).toMatchObject(checkedBefore);
  }
  expect(await under("put foreign 1", a, b)).toMatchObject(denied);
  expect(await under("put k 1 --create", a, a)).toMatchObject({ status: 0, stderr: "" });
  expect(await under("put k 2", a, b)).toMatchObject({ status: 0, stderr: "" });
});

test("a transaction with an unknown outcome is not followed by a single write", async () => {
  const unknown = { ok: false, error: { code: "outcome_unknown" } };
  const transact = async ({ writes }) =>
    writes.length > 0 ? unknown : { ok: true, value: { unmet: null } };
  const write = async () => ({ ok: true, value: {} });
  const unsure = { config: { transact, put: write, delete: write } };
  const guards = ["a", "b"].map((name) => ({ name, fence: 1 }));
  expect(await guardedPut(unsure, "k", 1, { guards })).toEqual(unknown);
  expect(await guardedDelete(unsure, "k", { guards })).toEqual(unknown);
});
