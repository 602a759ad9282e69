/**
 * Runs every subcommand in every format over a store with marked secrets, and searches its output,
 * its files and its outgoing requests for them. A new subcommand fails the first test until it has a
 * line in one of the tables.
 */
import { chmodSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Redis } from "ioredis";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { Command } from "../../../../src/tools/cli/command.ts";
import { subcommands } from "../../../../src/tools/cli/subcommands.ts";
import { formats } from "../../../../src/tools/cli/terminal/output.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { freePorts } from "../../../kit/ports.ts";
import { hasRedisServer, startRedisServer } from "../../../kit/redis-server.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { until } from "../../../kit/until.ts";
import { endAll, keyhold, Running, startDev } from "./command.ts";
import { runInProcess } from "./in-process.ts";
import { secret as signingSecret, startReceiver } from "./notify/receiver.ts";

/** Every secret starts with these digits, so that a counter and a shortened value have them too. */
const mark = "73915824";
const secret = `${mark}-hush`;

/**
 * Each line with its exit code. `sensitive` means 0 for people and 2 for programs, until a flag
 * chooses. `P/` is the test's prefix, and the other words in capitals are filled in by `seed`.
 */
type Outcome = number | "sensitive";
const lines: Readonly<Record<string, Outcome>> = {
  "lock run P/l -- env": 0,
  "lock ls": 0,
  "lock show P/held": 0,
  "lock ask P/held": 0,
  "lock break P/held": 0,
  "lease ls": 0,
  "lease grant": 0,
  "lease renew LEASE": 0,
  "lease revoke LEASE": 0,
  "elect run P/e -- env": 0,
  "elect proclaim 1": 2,
  "elect leader P/held": 0,
  "job once P/j --rerun --tick 1 -- env": 0,
  "job ls": 0,
  "job show P/secret/password": 3,
  "job pause P/j": 3,
  "job resume P/j": 3,
  "job cancel P/j": 3,
  "job trigger P/j": 3,
  "job retry P/j": 3,
  "job rm P/j": 3,
  "get P/link": 0,
  "get P/link --resolve": "sensitive",
  "put P/secret/password SECRET": 0,
  "put P/secret/password SECRET --create": 4,
  "put P/secret/password SECRET --propose": 0,
  "put P/secret/password {SECRET": 2,
  'put P/secret/password {"a":xSECRET}': 2,
  "put P/secret/password MARKe5": 2,
  "put P/secret/password MARK123456789012": 2,
  "put P/secret/typed SECRET": 2,
  "del P/secret/password": 0,
  "del P/secret/password --propose": 0,
  "del --prefix P/ --dry-run": 0,
  "ls P/": "sensitive",
  "ls _staged/P/": "sensitive",
  "ls P/ --keys": 0,
  "ls P/plain": 0,
  "clients P/": 0,
  "txn --put P/secret/password=SECRET": 0,
  "txn --put P/secret/password=[xSECRET": 2,
  "txn --if-value P/secret/password=MARK --del P/plain": 4,
  'patch P/secret/map {"b":"SECRET"}': 0,
  'patch P/secret/password {"b":"SECRET"} --propose': 0,
  "add P/secret/counter": "sensitive",
  "add P/secret/counter --max 1 -o table": 4,
  "add P/counter": 0,
  "edit P/secret/password": "sensitive",
  "edit P/plain": 0,
  "cp P/secret/password P/open": 2,
  "cp P/secret/password P/secret/copy": 0,
  "mv P/secret/password P/open": 2,
  "mv P/secret/password P/secret/moved": 0,
  "history P/secret/password": "sensitive",
  "history P/secret/rolling": "sensitive",
  "history P/": "sensitive",
  "history P/secret/password --diff FIRST": "sensitive",
  "history P/secret/password --restore FIRST": 0,
  "rollback P/ --to FIRST --dry-run": 0,
  "rollback P/ --to FIRST --yes": 0,
  "rollback P/ --to FIRST --exclude P/secret/map --exclude P/leased --propose": 0,
  "purge P/secret/password --all --yes": 0,
  "member ls": 0,
  "member update nobody --api-url http://127.0.0.1:1": 3,
  "member replace nobody --by other": 3,
  "member promote nobody": 3,
  "member remove nobody": 3,
  "transfer nobody": 4,
  "compact 1": 0,
  "role ls": 0,
  "role set extra read:config:P/*": 0,
  "role grant ann read:lock:P/*": 0,
  "role revoke nobody read:lock:P/*": 3,
  "role rm nobody": 3,
  "principal ls": 0,
  "principal set extra": 0,
  "principal limit ann 5": 0,
  "principal rm nobody": 3,
  "token ls": 0,
  "token create ann": 0,
  "token revoke nobody": 3,
  whoami: 0,
  "can read config P/secret/password": 0,
  audit: 0,
  "completion words --shell bash -- get P/secret/": 0,
  "export P/": "sensitive",
  "export P/ --format json": "sensitive",
  "export P/ --flat": "sensitive",
  "export P/ --nested": "sensitive",
  "export P/secret/ --format env": "sensitive",
  "export P/secret/ --format sh": "sensitive",
  "export P/base/ --layer P/secret/ --merge deep --format sh": "sensitive",
  "export P/base/": 0,
  "diff NEXT --prefix P/": "sensitive",
  "diff EXPORT --prefix P/elsewhere/": "sensitive",
  "apply NEXT --prefix P/": "sensitive",
  "apply NEXT --prefix P/ --dry-run": "sensitive",
  "apply NEXT --prefix P/ --propose": 0,
  "apply EXPORT": 4,
  "apply EXPORT --prefix P/elsewhere/": 2,
  "import VAULT": "sensitive",
  "import EXPORT --prefix P/elsewhere/": 2,
  "schema set P/secret/ SCHEMA": 2,
  "schema check P/secret/ SCHEMA": 2,
  "schema ls": 0,
  "schema get P/secret/typed": 0,
  "schema rm P/secret/typed": 0,
  "policy update P/secret/ --keys 100": 0,
  "policy set P/other/ --keys 100": 0,
  "policy ls": 0,
  "policy get P/secret/": 0,
  "policy rm P/secret/": 0,
  "request propose P/secret/password SECRET": 0,
  "request ls P/": "sensitive",
  "request ls P/ --state all": 0,
  "request show ID": "sensitive",
  "request approve ID ID": 0,
  "request approve ID 1": 4,
  "request reject ID": 0,
  "request withdraw ID --token ANN": 0,
  "request refresh ID ID --token ANN": 0,
  "rollout start P/secret/rolling SECRET --steps 5": 0,
  "rollout ls P/": "sensitive",
  "rollout show P/secret/rolling": "sensitive",
  "rollout raise P/secret/rolling --to 50": 0,
  "rollout raise P/secret/rolling --to 50 --propose": 0,
  "rollout promote P/secret/rolling": 0,
  "rollout promote P/secret/rolling --propose": 0,
  "rollout abort P/secret/rolling": 0,
  "group join P/g m -- env": 0,
  "group ls P/g": 0,
  "barrier P/secret/counter --parties 1": 2,
};

/** These run until they are stopped, or need more than a store. Each has a test below. */
const testedBelow = [
  "status",
  "doctor",
  "watch",
  "notify",
  "bridge redis",
  "import redis",
  "env",
  "render",
  "snapshot save",
  "job run",
];

/** These are a node, or read no key of one. */
const withoutKeys = [
  ...["dev", "server", "config check", "config print", "healthcheck", "ok-to-stop", "member add"],
  ...["snapshot inspect", "snapshot verify", "snapshot restore", "snapshot take-over"],
  ...["recover", "recover-cluster", "certs node", "certs client", "login", "logout"],
  ...["context ls", "context set", "context use", "context rm"],
  ...["completion bash", "completion zsh", "completion fish"],
];

/** Every subcommand that does something, by its words. */
const commands = new Map<string, Command>();
for (const { name, load } of subcommands) {
  const command = new Command(name);
  (await load())(command, subcommands);
  const visit = (one: Command, path: string): void => {
    if (one.commands.length === 0 || one.registeredArguments.length > 0) commands.set(path, one);
    for (const inner of one.commands) visit(inner, `${path} ${inner.name()}`);
  };
  visit(command, name);
}

function nameOf(line: string): string {
  return [...commands.keys()].findLast((name) => `${line} `.startsWith(`${name} `)) ?? line;
}

function hasFlag(line: string, flag: string): boolean {
  return commands.get(nameOf(line))?.options.some(({ long }) => long === flag) === true;
}

let api: GuardedApi;
let client: KeyholdClient;
let ann: { readonly token: string; readonly client: KeyholdClient };
let prefixes = 0;

beforeAll(async () => {
  api = await startGuardedApi();
  await until(
    "the version",
    () => api.on.service.status().clusterVersion >= clusterVersionSupported,
  );
  const connect = (token: string) =>
    createClient({ endpoints: [api.on.url], token, requestTimeoutMs: 60_000 });
  const token = await api.principal(
    [{ kind: "config", verbs: ["read", "write", "delete"], prefix: "" }],
    "ann",
  );
  [client, ann] = [connect(api.admin), { token, client: connect(token) }];
});
afterEach(endAll);
afterAll(async () => {
  client.close();
  ann.client.close();
  await api.on.stop();
});

const put = async (key: string, value: unknown, options = {}) =>
  (await unwrap(client.config.put(key, value, options))).modRevision;

/** Fills a new prefix with a secret in each place that can have one. */
async function seed() {
  const p = `s${++prefixes}/`;
  const [inputs, home] = [temporaryDirectory(), temporaryDirectory()];
  const file = (name: string, content: unknown) => {
    writeFileSync(
      join(inputs, name),
      typeof content === "string" ? content : JSON.stringify(content),
    );
    return join(inputs, name);
  };
  const { leaseId } = await unwrap(client.leases.grant({ ttlMs: 600_000 }));
  const hold = await unwrap(client.locks.acquire(`${p}held`, { ttlMs: 600_000 }));
  await put(`_policies/${p}secret/`, { sensitive: true });
  await put(`_schemas/${p}secret/typed`, { type: "boolean" });
  await Promise.all([
    put(`${p}plain`, "visible"),
    put(`${p}link`, { to: { $ref: `keyhold:${p}secret/password` } }),
    put(`${p}base/PASSWORD`, "default"),
    put(`${p}base/map`, { a: 1, b: 2 }),
    put(`${p}base/theme`, "dark"),
    put(`${p}secret/map`, { a: secret }),
    put(`${p}secret/counter`, Number(`${mark}0`)),
    put(`${p}secret/rolling`, "old"),
    put(`${p}secret/text`, secret, { contentType: "text/plain" }),
  ]);
  const first = await put(`${p}secret/password`, `${secret}-1`);
  await Promise.all([
    put(`${p}secret/password`, secret),
    put(`${p}leased`, 1, { leaseId }),
    unwrap(client.config.rollouts.start(`${p}secret/rolling`, secret, { steps: [{ percent: 5 }] })),
  ]);
  const change = { key: `${p}secret/map`, value: { a: `${secret}-2` } };
  const { id } = await unwrap(ann.client.config.requests.propose([change]));
  const store = await unwrap(client.cluster.storeId());
  const config = { [`${p}secret/password`]: `${secret}-3` };
  const words: Record<string, unknown> = {
    "P/": p,
    SECRET: secret,
    MARK: mark,
    FIRST: first,
    LEASE: leaseId,
    ID: id,
    ANN: ann.token,
    NEXT: file("next.yaml", `secret/password: 0${mark}\nplain: next\n`),
    EXPORT: file("export.json", { store, revision: first, prefix: p, format: 2, config }),
    VAULT: file("vault.json", {
      [`_policies/${p}vault/`]: { sensitive: true },
      [`${p}vault/a`]: secret,
    }),
    SCHEMA: file("schema.json", { type: "null" }),
  };
  const argsOf = (line: string) =>
    line
      .split(" ")
      .map((word) =>
        word.startsWith("/")
          ? word
          : word.replace(new RegExp(Object.keys(words).join("|"), "g"), (name) =>
              String(words[name]),
            ),
      );
  const env = {
    KEYHOLD_ENDPOINTS: api.on.url,
    KEYHOLD_TOKEN: api.admin,
    VISUAL: `cat >>${join(home, "edited")} <`,
    ...Object.fromEntries(
      ["HOME", "TMPDIR", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME"].map((name) => [
        name,
        home,
      ]),
    ),
  };
  const start = (line: string, more = {}) =>
    new Running(argsOf(line), { env: { ...env, ...more }, cwd: home });
  const run = async (line: string) => {
    // A program writes to the real standard output.
    if (line.includes(" -- ")) return start(line).ended();
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
    const [name = "", ...args] = argsOf(line);
    return runInProcess([api.on.url], name, args);
  };
  const files = () =>
    readdirSync(home, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => readFileSync(join(entry.parentPath, entry.name), "utf8"));
  // The number of policies is limited.
  const clear = async () => {
    await hold.release();
    await unwrap(client.config.deletePrefix(`_policies/${p}`));
    await unwrap(client.config.deletePrefix(`_staged/${p}`));
    await unwrap(client.config.deletePrefix(p));
    await unwrap(client.config.deletePrefix(`_schemas/${p}`));
  };
  return { p, home, file, start, run, files, clear };
}

async function seeded() {
  const store = await seed();
  onTestFinished(store.clear);
  return store;
}

/** Runs one line on a new prefix. `text` is all that it has printed or written. */
async function outcomeOf(line: string) {
  const { run, files, clear } = await seed();
  const { status = 0, stdout, stderr } = await run(line);
  await clear();
  return {
    status,
    stdout,
    stderr,
    text: [stdout, stderr, ...files()].join("\n"),
  };
}

test("every subcommand is covered", () => {
  const covered = [...Object.keys(lines).map(nameOf), ...testedBelow, ...withoutKeys];
  expect([...new Set(covered)].sort()).toEqual([...commands.keys()].sort());
});

test.each(Object.entries(lines))("%s shows no secret", async (line, outcome) => {
  const hasFormats = hasFlag(line, "--output") && !line.includes(" -o ");
  for (const format of hasFormats ? formats : [undefined]) {
    const given = format === undefined ? line : `${line} -o ${format}`;
    const { status, stdout, stderr, text } = await outcomeOf(given);
    expect(text, given).not.toContain(mark);
    if (format !== "table") expect(stdout, given).not.toContain("********");

    // `raw` has only names, except where it is the value.
    const needsChoice =
      outcome === "sensitive" &&
      format !== "table" &&
      (format !== "raw" || /^(get|add) /.test(line));
    const success = line.startsWith("diff") ? 10 : 0;
    const expected = needsChoice ? 2 : outcome === "sensitive" ? success : outcome;
    expect.soft(status, `${given}: ${text}`).toBe(expected);
    if (!needsChoice) continue;
    expect([stdout, stderr], given).toEqual(["", expect.stringContaining("Pass --reveal")]);
    expect(await outcomeOf(`${given} --reveal`), given).toMatchObject({
      status: success,
      text: expect.stringContaining(mark),
    });
    if (!hasFlag(line, "--omit-sensitive")) continue;
    const omitted = await outcomeOf(`${given} --omit-sensitive`);
    expect(omitted.text, given).not.toContain(mark);
    expect(omitted, given).toMatchObject({
      status: success,
      text: expect.stringContaining("sensitive"),
    });
  }
});

test("`get` and `env` give a secret to the script that names it, and a table still masks it", async () => {
  const { run } = await seeded();
  for (const line of [
    "get P/secret/password",
    "get P/secret/password --resolve -o json",
    "env P/secret/ -- printenv PASSWORD",
  ])
    expect((await run(line)).stdout, line).toContain(secret);
  expect((await run("get P/secret/password -o table")).stdout).toContain("********");
  await run('put P/public {"$ref":"keyhold:P/plain"}');
  expect((await run("get P/public --resolve")).stdout).toBe("visible\n");
});

test("a write whose output needs a choice is not made", async () => {
  const { run } = await seeded();
  for (const line of ["add P/secret/counter", "apply NEXT --prefix P/ -o json"])
    expect((await run(line)).status).toBe(2);
  expect((await run("get P/secret/counter")).stdout).toBe(`${mark}0\n`);
  expect((await run("get P/plain")).stdout).toBe("visible\n");
});

test("an omitted value is marked, and the other values stay", async () => {
  const { p, run } = await seeded();
  const items = JSON.parse((await run("ls P/ -o json --omit-sensitive")).stdout);
  const itemOf = (name: string) => items.find(({ key }) => key === p + name);
  expect(itemOf("plain").value).toBe("visible");
  expect(itemOf("secret/password").withheld).toBe("sensitive");
  expect(itemOf("secret/password")).not.toHaveProperty("value");
});

test("an export has no earlier layer's value in place of an omitted one", async () => {
  const { run } = await seeded();
  const { stdout } = await run(
    "export P/base/ --layer P/secret/ --merge deep --format env --omit-sensitive",
  );
  expect(stdout).toMatch(/^theme=\W?dark\W?\n$/);
});

test("a proposer who may not read the policies gets no value without --reveal", async () => {
  const { p, run } = await seeded();
  const token = await api.principal([{ kind: "config", verbs: ["write"], prefix: `_staged/${p}` }]);
  const id = (await run(`request propose P/plain SECRET -o raw --token ${token}`)).stdout.trim();
  const show = (flags: string) => run(`request show ${id} --token ${token} ${flags}`);
  expect((await show("-o table")).stdout).toContain("********");
  for (const flags of ["-o json", "-o json --omit-sensitive"])
    expect(await show(flags)).toMatchObject({ status: 8, stdout: "" });
  expect((await show("-o json --reveal")).stdout).toContain(secret);
});

test("a reader of one key, who may not see its policy, still needs --reveal", async () => {
  const { p, run } = await seeded();
  const token = await api.principal([
    { kind: "config", verbs: ["read"], exact: `${p}secret/password` },
  ]);
  expect(await run(`history P/secret/password -o json --token ${token}`)).toMatchObject({
    status: 2,
    stdout: "",
  });
});

describe("apply --prune", () => {
  test("deletes other keys, and names the sensitive ones that it keeps", async () => {
    const { p, run, file } = await seeded();
    const path = file("a.json", { plain: "visible" });
    const pruned = await run(`apply ${path} --prefix P/ --prune --reveal`);
    expect(pruned).toMatchObject({
      status: 0,
      stderr: expect.stringContaining(`Kept ${p}secret/counter`),
    });
    expect((await run("get P/link")).status).toBe(3);
    expect((await run("get P/secret/password")).stdout).toBe(`${secret}\n`);
    expect(await run(`diff ${path} --prefix P/ -o json`)).toMatchObject({
      status: 0,
      stdout: "[]\n",
    });
  });

  test("keeps each policy that masks or requires approval, also without keys, and no other", async () => {
    const { p, run, file } = await seeded();
    await put(`_policies/${p}unused/`, { sensitive: true });
    await put(`_policies/${p}reviewed/`, { approvalRequired: true });
    await put(`_policies/${p}limited/`, { keysMax: 1 });
    const args = `${file("rules.json", { "new/": { keysMax: 2 } })} --prefix _policies/P/ -o raw`;
    for (const line of [`diff ${args}`, `apply ${args} --prune`]) {
      const { stdout, stderr } = await run(line);
      expect(stdout.trim().split("\n").sort()).toEqual([
        `_policies/${p}limited/`,
        `_policies/${p}new/`,
      ]);
      for (const name of ["secret/", "unused/", "reviewed/"])
        expect(stderr).toContain(`keyhold policy rm ${p}${name}`);
    }
    expect((await run("ls P/secret/")).stdout).not.toContain(mark);
  });
});

test.each(["apply", "import", "diff"])(
  "%s rejects an object with secrets, and the mask",
  async (name) => {
    const { run, file } = await seeded();
    const nested = file("nested.json", { secret: { db: secret } });
    const deep = file("deep.json", { secret: { db: { password: secret } } });
    for (const [args, message] of [
      [nested, "--flatten"],
      [`${deep} --reveal`, "--flatten"],
      [file("masked.json", { "secret/password": "********" }), "the mask"],
    ]) {
      const ended = await run(`${name} ${args} --prefix P/`);
      expect(ended).toMatchObject({
        status: 2,
        stdout: "",
        stderr: expect.stringContaining(message),
      });
      expect(ended.stderr).not.toContain(mark);
    }
    expect((await run("get P/secret")).status).toBe(3);
    expect((await run("get P/secret/password")).stdout).toBe(`${secret}\n`);
    const ordinary = file("ordinary.json", {
      stars: "********",
      map: { a: 1 },
      "secret/new": { a: 1 },
    });
    for (const args of [`${nested} --flatten`, ordinary])
      expect((await run(`${name} ${args} --prefix P/`)).status).toBe(name === "diff" ? 10 : 0);
  },
);

test("an export with an object beside a sensitive prefix can be applied", async () => {
  const { p, run, file } = await seeded();
  await put(`${p}secret`, { owner: "ann" });
  const exported = JSON.parse((await run("export P/ --format json --omit-sensitive")).stdout);
  exported.config[`${p}secret`] = { owner: "bob" };
  expect((await run(`apply ${file("all.json", exported)}`)).status).toBe(0);
});

test("a key leaves approval by a copy, but not by a move", async () => {
  const { run } = await seeded();
  await run("policy update P/base/ --needs-approval");
  for (const flags of ["--propose", "--override INC-1", "--dry-run"])
    expect(await run(`mv P/base/theme P/theme ${flags}`), flags).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("would not require approval"),
    });
  expect((await run("cp P/base/theme P/theme")).status).toBe(0);
  await run("policy update P/next/ --needs-approval");
  expect((await run("mv P/base/theme P/next/ --propose")).status).toBe(0);
});

test("a prefix is copied without its secrets, or with them once the destination masks them", async () => {
  const { p, run } = await seeded();
  onTestFinished(async () => void (await client.config.deletePrefix(`to-${p}`)));
  for (const flags of ["--dry-run", "--propose"])
    expect((await run(`cp P/ to-P/ ${flags}`)).status).toBe(2);
  expect((await run("cp P/ to-P/ --exclude P/secret/")).status).toBe(0);
  await run("policy update P/next/ --sensitive");
  expect((await run("cp P/secret/ P/next/")).status).toBe(0);
});

test.each([
  ["{{ P/plain }}", "", 0o644],
  ["{{ P/secret/password }}", "", 0o600],
  ["{{ P/link .to }}", "", 0o600],
  ["{{ map }}", " --layer P/base/ --layer P/secret/ --merge deep", 0o600],
  ["{{ theme }}", " --layer P/base/ --layer P/secret/ --merge deep", 0o644],
  ["{{ P/secret/password }}", " --mode 660", 0o660],
])("render gives a new file with %s%s its mode", async (template, flags, mode) => {
  const { p, home, file, start } = await seeded();
  const path = file("t", template.replace("P/", p));
  const ended = await start(`render ${path} -o out --once${flags}`).ended();
  expect(ended).toEqual({ status: 0, stdout: "", stderr: "" });
  const expected = flags.includes("--mode") ? mode : mode & ~process.umask();
  expect(statSync(join(home, "out")).mode & 0o777).toBe(expected);
});

test("render keeps the mode of an existing file, unless --mode is given", async () => {
  const { p, home, file, start } = await seeded();
  const line = `render ${file("t", `{{ ${p}secret/password }}`)} -o out --once`;
  writeFileSync(join(home, "out"), "", { mode: 0o700 });
  for (const [flags, mode] of [
    ["", 0o700],
    [" --mode 640", 0o640],
  ] as const) {
    await start(line + flags).ended();
    expect(statSync(join(home, "out")).mode & 0o777).toBe(mode);
  }
});

test("render writes a secret into a file that every user can read only with --mode", async () => {
  const { p, home, file, start } = await seeded();
  const out = join(home, "out");
  writeFileSync(out, "");
  chmodSync(out, 0o644);
  const render = (key: string, flags = "-o out") =>
    start(`render ${file("t", `{{ ${p}${key} }}`)} --once ${flags}`).ended();
  expect((await render("plain")).status).toBe(0);
  const plain = readFileSync(out, "utf8");
  expect(await render("secret/password")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("every user can read out"),
  });
  expect([readFileSync(out, "utf8"), statSync(out).mode & 0o777]).toEqual([plain, 0o644]);

  expect((await render("secret/password", "-o /dev/null")).status).toBe(0);
  expect((await render("secret/password", "-o out --mode 644")).status).toBe(0);
  chmodSync(out, 0o640);
  expect((await render("secret/password")).status).toBe(0);
  expect(readFileSync(out, "utf8")).toContain(mark);
});

test("a running render keeps a secret out of a readable file, and writes the next plain value", async () => {
  const { p, home, file, start } = await seeded();
  const out = join(home, "out");
  writeFileSync(out, "");
  chmodSync(out, 0o644);
  unwrap(await client.config.put(`${p}plain`, "first"));
  const running = start(`render ${file("t", `{{ ${p}plain }}`)} -o out`);
  await until(() => readFileSync(out, "utf8") === "first");
  unwrap(await client.config.put(`${p}plain`, { $ref: `keyhold:${p}secret/password` }));
  await until(() => running.stderr.includes("Leaving out unchanged: every user can read out"));
  expect(readFileSync(out, "utf8")).toBe("first");
  unwrap(await client.config.put(`${p}plain`, "last"));
  await until(() => readFileSync(out, "utf8") === "last");
});

test("only its owner can read a snapshot", async () => {
  const { home, start } = await seeded();
  const { status, stdout, stderr } = await start("snapshot save all").ended();
  expect([status, statSync(join(home, "all")).mode & 0o777], stderr).toEqual([0, 0o600]);
  const inspected = await start("snapshot inspect all").ended();
  expect(stdout + stderr + inspected.stdout + inspected.stderr).not.toContain(mark);
});

// These two call each member at its own URL, which only a real node has.
test("status and doctor show no secret", async () => {
  const { endpoints } = await startDev(1, ["--data-dir", temporaryDirectory()]);
  const run = (line: string) => keyhold([...line.split(" "), "--endpoints", endpoints]);
  for (const line of ["policy update a/ --sensitive", `put a/b ${secret}`])
    expect((await run(line)).status).toBe(0);
  for (const line of formats.flatMap((format) => [`status -o ${format}`, `doctor -o ${format}`])) {
    const { status, stdout, stderr } = await run(line);
    expect([0, 10], stderr).toContain(status);
    expect(stdout + stderr).not.toContain(mark);
  }
});

test("a scheduled program gets no secret", async () => {
  const { home, file, start } = await seeded();
  const job = start(
    `job run P/j --rerun --cron @daily -- sh ${file("job.sh", "env >new && mv new ran")}`,
  );
  await until("the job has run", async () => {
    await start("job trigger P/j").ended();
    return existsSync(join(home, "ran"));
  });
  await job.end();
  expect(job.stdout + job.stderr + readFileSync(join(home, "ran"), "utf8")).not.toContain(mark);
});

/** Writes a policy and its first secret at once, so that no older knowledge of the policies will do. */
function addVault(prefix: string) {
  const writes = [
    { key: `_policies/${prefix}vault/`, value: { sensitive: true } },
    { key: `${prefix}vault/a`, value: secret },
  ];
  return unwrap(client.config.transact({ writes }));
}

describe("watch", () => {
  test.each([
    "-o table",
    "-o raw",
    ...["json", "jsonl", "yaml"].map((one) => `-o ${one} --omit-sensitive`),
  ])("%s shows no secret, also under a policy that is newer than the watch", async (flags) => {
    const { p, start } = await seeded();
    const watch = start(`watch P/ --previous ${flags}`);
    await until("the snapshot", () => watch.stdout.includes("secret/text"));
    await put(`${p}secret/password`, "next");
    await addVault(p);
    await put(`${p}last`, 1);
    await until("the last change", () => watch.stdout.includes(`${p}last`));
    expect(watch.stdout + watch.stderr).not.toContain(mark);
  });

  test("for a program fails at its start, or when a policy appears", async () => {
    const { p, start } = await seeded();
    expect(await start("watch P/ --changes -o jsonl").ended()).toMatchObject({
      status: 2,
      stdout: "",
    });
    const revealing = start("watch P/ -o jsonl --reveal");
    await until("the secret", () => revealing.stdout.includes(secret));

    const watch = start("watch P/base/ -o jsonl");
    await until("the snapshot", () => watch.stdout.includes("dark"));
    await addVault(`${p}base/`);
    expect(await watch.ended()).toMatchObject({
      status: 2,
      stdout: expect.not.stringContaining(mark),
    });
  });
});

test.each(["", " --slack"])("notify --values%s sends no secret", async (flags) => {
  const { p, start } = await seeded();
  const { url, requests } = await startReceiver();
  const notifier = start(`notify n${prefixes} P/ --values${flags}`, {
    KEYHOLD_WEBHOOK_URL: url,
    KEYHOLD_WEBHOOK_SECRET: signingSecret,
  });
  await until("the notifier runs", () => notifier.stderr.includes("Sending"));
  await put(`${p}secret/password`, `${secret}-4`);
  await unwrap(client.config.requests.propose([{ key: `${p}secret/text`, value: secret }]));
  await unwrap(client.config.rollouts.promote(`${p}secret/rolling`));
  await addVault(p);
  await put(`${p}plain`, "the-last-one");
  await until("the last change", () => JSON.stringify(requests).includes("the-last-one"));
  expect(JSON.stringify(requests) + notifier.stdout + notifier.stderr).not.toContain(mark);
});

describe.skipIf(!hasRedisServer)("Redis", () => {
  async function withRedis() {
    const [port] = await freePorts(1);
    const server = await startRedisServer({ port });
    const redis = new Redis({ path: server.path });
    const monitor = await redis.monitor();
    const sent: string[] = [];
    monitor.on("monitor", (_, args) => sent.push(args.join(" ")));
    onTestFinished(async () => {
      monitor.disconnect();
      redis.disconnect();
      await server[Symbol.asyncDispose]();
    });
    const store = await seeded();
    const url = `redis://127.0.0.1:${port}`;
    const shows = (key: string, value: unknown) =>
      until(
        `${key} is ${value}`,
        async () =>
          (await redis.get(`keyhold:${key}`)) === (value === null ? null : JSON.stringify(value)),
      );
    const bridge = (flags: string) => store.start(`bridge redis --to ${url} ${flags}`);
    return { ...store, redis, url, sent, shows, bridge };
  }

  test("gets no secret without --reveal, also under a policy that is newer than the bridge", async () => {
    const { p, sent, shows, bridge } = await withRedis();
    expect(await bridge("--prefix P/").ended()).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("--omit-sensitive"),
    });
    const omitting = bridge("--prefix P/ --omit-sensitive");
    await shows(`${p}plain`, "visible");
    await put(`${p}secret/password`, secret);
    await addVault(p);
    await put(`${p}plain`, "the-last-one");
    await until("the last change", () => sent.join().includes("the-last-one"));
    await omitting.end();

    const undecided = bridge("--prefix P/base/");
    await shows(`${p}base/theme`, "dark");
    await addVault(`${p}base/`);
    expect((await undecided.ended()).status).toBe(2);
    expect(sent.join() + omitting.stderr + undecided.stderr).not.toContain(mark);
  });

  test("loses and regains a key as the flags and the policies change", async () => {
    const { p, shows, bridge } = await withRedis();
    const revealing = bridge("--prefix P/ --reveal");
    await shows(`${p}secret/password`, secret);
    await revealing.end();
    bridge("--prefix P/ --omit-sensitive");
    await shows(`${p}secret/password`, null);
    await put(`_policies/${p}plain`, { sensitive: true });
    await shows(`${p}plain`, null);
    await unwrap(client.config.delete(`_policies/${p}plain`));
    await shows(`${p}plain`, "visible");
  });

  test("gets proposals only for a prefix that names them", async () => {
    const { p, redis, shows, bridge } = await withRedis();
    const staged = `_staged/${p}secret/map`;
    const named = bridge("--prefix _staged/ --reveal");
    await shows(staged, { a: `${secret}-2` });
    await named.end();
    // This is how a bridge that mirrored every key has left its mirror.
    await redis
      .multi()
      .hset("keyhold:__meta", "prefix", "")
      .hdel("keyhold:__meta", "omitted")
      .exec();
    bridge("--reveal");
    await shows(staged, null);
    await unwrap(client.config.requests.propose([{ key: `${p}plain`, value: "proposed" }]));
    await put(`${p}last`, 1);
    await shows(`${p}last`, 1);
    expect(await redis.keys("keyhold:_staged/*")).toEqual([]);
  });

  test("an import from it shows no secret", async () => {
    const { redis, url, start } = await withRedis();
    await redis.set("new", secret);
    for (const format of formats) {
      const { status, stdout, stderr } = await start(
        `import redis --from ${url} --prefix P/secret/ --dry-run -o ${format}`,
      ).ended();
      expect(status, stderr).toBe(format === "table" || format === "raw" ? 0 : 2);
      expect(stdout + stderr).not.toContain(mark);
    }
  });
});
