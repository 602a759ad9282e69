/**
 * Runs subcommands inside the test process, against one node.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseEnv } from "node:util";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { parse } from "yaml";
import { createClient, type KeyholdClient } from "../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { moment } from "../../../../src/tools/cli/terminal/flag-values.ts";
import { must } from "../../../openapi/client/test-cluster-clients.ts";
import { runInProcess } from "./in-process.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-everyday-"));
let cluster: TestCluster;
let client: KeyholdClient;
beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints });
});
afterAll(async () => {
  client.close();
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const keyhold = (name: string, ...args: string[]) => runInProcess(cluster.endpoints, name, args);

const valuesUnder = async (prefix: string) =>
  Object.fromEntries(
    (await must(client.config.list({ prefix }))).items.map(({ key, value }) => [key, value]),
  );

/** Returns a time after every earlier write and before every later one. */
async function instant(): Promise<string> {
  const nowMs = Date.now();
  await vi.waitUntil(() => Date.now() > nowMs, { interval: 1 });
  return new Date(nowMs).toISOString();
}

test("cp skips the keys on a lease, and fails if there are no others", async () => {
  const { leaseId } = await must(client.leases.grant({ ttlMs: 600_000 }));
  await must(client.config.put("leased/a/brief", 1, { leaseId }));
  await must(client.config.put("leased/a/lasting", 2));
  await must(client.config.put("leased/b/brief", 3));
  expect(await keyhold("cp", "leased/a/brief", "leased/b/one")).toMatchObject({
    status: 4,
    stderr: expect.stringContaining("cp skips keys on a lease, such as leased/a/brief"),
  });
  expect(await keyhold("cp", "leased/a/", "leased/b/")).toMatchObject({
    status: 0,
    stderr: "Skipped keys on a lease: leased/a/brief.",
  });
  expect(await valuesUnder("leased/b/")).toEqual({ "leased/b/brief": 3, "leased/b/lasting": 2 });
  expect(
    await keyhold("cp", "leased/a/", "leased/c/", "--exclude", "leased/a/brief"),
  ).toMatchObject({ status: 0, stderr: expect.not.stringContaining("lease:") });
});

test("cp of a prefix moves the references that point into it, and no others", async () => {
  const refs = (...keys: string[]) => keys.map((key) => ({ $ref: `keyhold:${key}` }));
  await must(client.config.put("refs/a/app", refs("refs/a/host", "refs/ab", "shared/tls")));
  expect((await keyhold("cp", "refs/a/", "refs/b/")).status).toBe(0);
  expect((await must(client.config.get("refs/b/app"))).value).toEqual(
    refs("refs/b/host", "refs/ab", "shared/tls"),
  );
});

test("cp keeps types and digits, and overwrites only with --force", async () => {
  await must(client.config.put("cp/a/bytes", new Uint8Array([0, 255])));
  await must(client.config.put("cp/a/text", "1.10", { contentType: "text/plain" }));
  await must(
    client.config.put("cp/a/long", new TextEncoder().encode("[12345678901234567890,1.10]"), {
      contentType: "application/json",
    }),
  );
  await must(client.config.put("cp/b/text", "old"));
  expect(await keyhold("cp", "cp/a/", "cp/b/")).toMatchObject({
    status: 4,
    stderr: expect.stringContaining("cp/b/text exists"),
  });
  expect(await keyhold("cp", "cp/a/", "cp/b/", "-f", "--dry-run")).toMatchObject({ status: 0 });
  expect(await valuesUnder("cp/b/")).toEqual({ "cp/b/text": "old" });
  expect(await keyhold("cp", "cp/a/", "cp/b/", "-f")).toMatchObject({ status: 0 });
  expect(await must(client.config.get("cp/b/text"))).toMatchObject({
    value: "1.10",
    contentType: "text/plain",
  });
  expect((await must(client.config.get("cp/b/bytes"))).value).toEqual(new Uint8Array([0, 255]));
  expect((await keyhold("get", "cp/b/long")).stdout.trim()).toBe("[12345678901234567890,1.10]");
  expect((await must(client.config.list({ prefix: "cp/a/", keysOnly: true }))).items).toHaveLength(
    3,
  );
});

test("mv keeps the lease, and moves more keys than one transaction holds", async () => {
  const { leaseId } = await must(client.leases.grant({ ttlMs: 600_000 }));
  await Promise.all(
    Array.from({ length: 70 }, (_, i) => must(client.config.put(`mv/a/${i}`, i, { leaseId }))),
  );
  expect(await keyhold("mv", "mv/a/", "mv/a/deeper/")).toMatchObject({ status: 2 });
  expect(await keyhold("mv", "mv/a/0", "mv/a/")).toMatchObject({ status: 2 });
  expect(await keyhold("mv", "mv/none", "mv/other")).toMatchObject({ status: 3 });
  expect(await keyhold("mv", "mv/a/0", "mv/b/")).toMatchObject({ status: 0 });
  expect(await keyhold("mv", "mv/a/", "mv/b/")).toMatchObject({ status: 0 });
  expect(await valuesUnder("mv/")).toEqual(
    Object.fromEntries(Array.from({ length: 70 }, (_, i) => [`mv/b/${i}`, i])),
  );
  expect(await must(client.config.get("mv/b/69"))).toMatchObject({ leaseId });
});

test("rollout ls lists only rollouts, and mv does not drop one", async () => {
  for (const key of ["flags/a", "flags/b"]) await must(client.config.put(key, "old"));
  await must(client.config.rollouts.start("flags/b", "new", { steps: [{ percent: 5 }] }));
  expect(JSON.parse((await keyhold("rollout", "ls", "-o", "json")).stdout)).toMatchObject([
    { key: "flags/b", percent: 5 },
  ]);
  expect(await keyhold("mv", "flags/b", "flags/c")).toMatchObject({ status: 4 });
});

test("lock ls shows every holder", async () => {
  for (const owner of ["ann", "bob"])
    await must(client.locks.acquire("shared", { ttlMs: 600_000, limit: 2, owner }));
  expect((await keyhold("lock", "ls")).stdout).toMatch(/shared +ann .*\nshared +bob /);
});

test("lock ls and lock show end with the age of each hold", async () => {
  const { fence } = await must(client.locks.acquire("aged", { ttlMs: 600_000, owner: "ann" }));
  const [{ grantedAt }] = (await must(client.locks.inspect("aged"))).holders;
  const now = vi.spyOn(Date, "now").mockReturnValue(Date.parse(grantedAt) + 3 * 3_600_000);
  onTestFinished(() => now.mockRestore());
  const cells = async (subcommand: string) =>
    (await keyhold("lock", subcommand, "aged")).stdout
      .trimEnd()
      .split("\n")
      .map((line) => line.split(/ {2,}/));
  expect(await cells("ls")).toEqual([
    ["LOCK", "HOLDER", "FENCE", "EXPIRES IN", "WAITING", "HELD FOR"],
    ["aged", "ann", `${fence}`, "10 min", "0", "3 h"],
  ]);
  expect((await cells("show")).map((row) => row.slice(-2))).toEqual([
    ["EXPIRES IN", "HELD FOR"],
    ["10 min", "3 h"],
  ]);
  now.mockReturnValue(Date.parse(grantedAt) - 5_000);
  expect((await cells("ls"))[1].at(-1)).toBe("0 ms");
});

test("edit accepts a key that is longer than a file name", async () => {
  const key = "k".repeat(400);
  vi.stubEnv("VISUAL", "echo 2 >");
  expect(await keyhold("edit", key)).toMatchObject({ status: 0 });
  expect((await must(client.config.get(key))).value).toBe(2);
});

test("an unusable token file is named as the cause", async () => {
  const file = join(directory, "token");
  for (const [text, why] of [
    ["\n", "is empty"],
    ["one\ntwo", "must be a single token"],
  ]) {
    writeFileSync(file, text);
    const stderr = expect.stringContaining(`the token file ${file} ${why}`);
    expect(await keyhold("whoami", "--token", `@${file}`)).toMatchObject({ status: 2, stderr });
  }
});

test("render resolves references unless it is told not to, and rejects a broken one", async () => {
  const file = join(directory, "template");
  writeFileSync(file, "{{ web/db }}");
  await must(client.config.put("web/db", { $ref: "keyhold:hosts/db" }));
  expect(await keyhold("render", file)).toMatchObject({
    status: 4,
    stderr: expect.stringContaining("hosts/db"),
  });
  await must(client.config.put("hosts/db", "db1"));
  expect(await keyhold("render", file, "--resolve")).toMatchObject({ status: 0, stdout: "db1" });
  expect((await keyhold("render", file, "--no-resolve")).stdout).toContain("$ref");
});

test("the history of a prefix includes deletions, and a rollback to a time undoes them", async () => {
  await must(client.config.put("past/a", 1));
  await must(client.config.put("past/b", 1));
  const good = await instant();
  await must(client.config.delete("past/a"));
  await must(client.config.put("past/c", 1));
  await must(client.config.put("elsewhere", 1));
  const changes = JSON.parse((await keyhold("history", "past/", "-o", "json")).stdout);
  expect(changes.map(({ kind, key }) => `${kind} ${key}`)).toEqual([
    ...["configPut past/c", "configDeleted past/a", "configPut past/b", "configPut past/a"],
  ]);
  const recent = JSON.parse(
    (await keyhold("history", "past/", "--since", good, "-o", "json")).stdout,
  );
  expect(recent).toEqual(changes.slice(0, 2));
  expect(await keyhold("rollback", "past/", "--to", good)).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/would delete 1 key that did not exist .* pass --yes/),
  });
  expect(await keyhold("rollback", "past/", "--to", good, "--dry-run")).toMatchObject({
    status: 0,
  });
  expect(await valuesUnder("past/")).toEqual({ "past/b": 1, "past/c": 1 });
  expect(await keyhold("rollback", "past/", "--to", good, "--yes")).toMatchObject({ status: 0 });
  expect(await valuesUnder("past/")).toEqual({ "past/a": 1, "past/b": 1 });
});

test("a rollback to a time before the prefix existed deletes nothing, and says how to delete a prefix", async () => {
  await must(client.config.put("young/a", 1));
  expect(await keyhold("rollback", "young/", "--to", "15d")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("keyhold del --prefix"),
  });
  expect(await valuesUnder("young/")).toEqual({ "young/a": 1 });
});

test.each(["2026-02-30", "yesterday", "9999-01-01", "2020-01-01T25:00"])(
  "rollback rejects the time %s",
  async (time) => {
    await expect(keyhold("rollback", "past/", "--to", time)).rejects.toMatchObject({
      code: "commander.invalidArgument",
    });
  },
);

test("after a compaction, rollback accepts only times that the history still covers", async () => {
  await must(client.config.put("_policies/old/", { keptVersionsMax: 0 }));
  await must(client.config.put("old/a", 1));
  const lost = await instant();
  const { modRevision } = await must(client.config.put("old/a", 2));
  await must(client.config.put("elsewhere", 2));
  const covered = await instant();
  await must(client.config.put("old/a", 3));
  await compactAt({ modRevision });
  expect(await keyhold("rollback", "old/", "--to", lost)).toMatchObject({ status: 3 });
  expect((await keyhold("history", "old/")).stderr).toContain("were compacted");
  expect(await keyhold("rollback", "old/", "--to", covered)).toMatchObject({ status: 0 });
  expect(await valuesUnder("old/")).toEqual({ "old/a": 2 });
});

test("a rollback to a time ignores the lost versions of a key created later, and otherwise names the key", async () => {
  await must(client.config.put("_policies/mixed/busy", { keptVersionsMax: 0 }));
  await must(client.config.put("_policies/mixed/pool", { keptVersionsMax: 5 }));
  await must(client.config.put("mixed/pool", 1));
  const known = await instant();
  await must(client.config.put("mixed/pool", 2));
  await must(client.config.put("mixed/busy", 1));
  const lost = await instant();
  await compactAt(await must(client.config.put("mixed/busy", 2)));
  expect(await keyhold("rollback", "mixed/", "--to", lost)).toMatchObject({
    status: 3,
    stderr: expect.stringContaining('"mixed/busy"'),
  });
  expect(await keyhold("rollback", "mixed/", "--to", known, "-y")).toMatchObject({ status: 0 });
  expect(await valuesUnder("mixed/")).toEqual({ "mixed/pool": 1 });
});

async function compactAt({ modRevision }: { modRevision: number }) {
  expect(await keyhold("compact", String(modRevision))).toMatchObject({ status: 0 });
  await vi.waitUntil(
    async () => (await must(client.cluster.status())).compactRevision === modRevision,
    { timeout: 30_000 },
  );
}

test("a compaction erases an overwritten value, unless a policy keeps it", async () => {
  await must(client.config.put("_policies/erased/kept", { keptVersionsMax: 50 }));
  for (const key of ["erased/kept", "erased/pw"]) await must(client.config.put(key, "secret"));
  await must(client.config.put("erased/kept", "rotated"));
  await compactAt(await must(client.config.put("erased/pw", "rotated")));
  expect((await keyhold("history", "erased/pw")).stdout).not.toContain("secret");
  expect((await keyhold("history", "erased/kept")).stdout).toContain("secret");
});

test("the history of a key shows its deletions in the table, and only versions in JSON", async () => {
  for (const value of [1, 2]) {
    for (const key of ["gone/a", "gone/a2"]) await must(client.config.put(key, value));
    for (const key of ["gone/a", "gone/a2"]) await must(client.config.delete(key));
  }
  const lines = (await keyhold("history", "gone/a", "-o", "table")).stdout.trim().split("\n");
  expect(lines.map((line) => line.trim().split(/ +/)[1])).toEqual([
    "VALUE",
    "(deleted)",
    "2",
    "(deleted)",
    "1",
  ]);
  expect(JSON.parse((await keyhold("history", "gone/a", "-o", "json")).stdout)).toMatchObject([
    { value: 2 },
    { value: 1 },
  ]);
});

test("a time of today may have seconds, and the error shows that form", () => {
  const now = vi.spyOn(Date, "now").mockReturnValue(Number.MAX_SAFE_INTEGER);
  onTestFinished(() => now.mockRestore());
  expect(moment("19:50:19").timeMs - moment("19:50").timeMs).toBe(19_000);
  expect(() => moment("19:50:60")).toThrow("9:00:30");
});

test.each([
  ["Europe/Berlin", "2024-02-29", "2024-02-28T23:00:00.000Z"],
  ["Europe/Berlin", "2024-03-31 02:30", "2024-03-31T01:30:00.000Z"],
  ["Europe/Berlin", "2024-10-27T02:30", "2024-10-27T00:30:00.000Z"],
  ["Europe/Berlin", "2024-01-05T24:00Z", "2024-01-06T00:00:00.000Z"],
  ["Europe/Berlin", "2024-01-05T08:00:01.2345678901+0530", "2024-01-05T02:30:01.234Z"],
  ["JST-9", "2024-01-05T08:00", "2024-01-04T23:00:00.000Z"],
  ["", "2024-01-05T08:00", "2024-01-05T08:00:00.000Z"],
])("with TZ=%s, the time %s is %s", (zone, text, instant) => {
  vi.stubEnv("TZ", zone);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(moment(text)).toEqual({ timeMs: Date.parse(instant) });
});

function fileWith(name: string, text: string) {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

test("a prefix without a separator is neither written to nor deleted", async () => {
  const file = fileWith("shop.yaml", "port: 1");
  await must(client.config.put("shopping/cart", 1));
  for (const [cause, name, ...args] of [
    ["keys such as shopport", "import", file, "--prefix", "shop"],
    ["keys such as shopport", "apply", file, "--prefix", "shop"],
    ["other prefixes", "apply", fileWith("slash.yaml", "/port: 1"), "--prefix", "shop", "--prune"],
    ["other prefixes", "apply", file, "--prefix", "_", "--prune"],
    ["other prefixes", "del", "--prefix", "shop"],
    ["other prefixes", "del", "--prefix", "shop", "--propose"],
  ])
    expect(await keyhold(name, ...args)).toEqual({
      status: 2,
      stdout: "",
      stderr: expect.stringContaining(cause),
    });
  expect(await valuesUnder("shop")).toEqual({ "shopping/cart": 1 });
  for (const prefix of ["shop.", "shop_"]) {
    expect((await keyhold("apply", file, "--prefix", prefix, "--prune")).status).toBe(0);
    expect((await keyhold("del", "--prefix", prefix, "--yes")).stdout).toContain("1 key under");
  }
});

test("another store's export creates keys, but overwrites or prunes them only with --force", async () => {
  const heading = "store: earlier\nrevision: 999999\nprefix: back/\nformat: 2\n";
  const file = fileWith("back.yaml", `${heading}config: {back/a: 1, back/b: 1}`);
  await must(client.config.put("back/a", 1));
  expect((await keyhold("apply", file)).status).toBe(0);
  const conflict = (key: string) => ({ status: 4, stderr: expect.stringContaining(`: ${key}.`) });
  await must(client.config.put("back/new", "hotfix"));
  expect(await keyhold("apply", file, "--prune")).toMatchObject(conflict("back/new"));
  await must(client.config.put("back/a", "hotfix"));
  expect(await keyhold("apply", file)).toMatchObject(conflict("back/a"));
  expect(await valuesUnder("back/")).toEqual({
    "back/a": "hotfix",
    "back/b": 1,
    "back/new": "hotfix",
  });
  expect((await keyhold("apply", file, "--prune", "--force")).status).toBe(0);
  expect(await valuesUnder("back/")).toEqual({ "back/a": 1, "back/b": 1 });
});

test("an argument that would be altered is not written, and its explicit forms are", async () => {
  await must(client.config.put("meant/a", { old: 1 }));
  for (const [name, ...args] of [
    ["put", "meant/a", "1234e56"],
    ["put", "meant/a", "1234567890123456789"],
    ["put", "meant/a", "K\uFFFDln", "--string"],
    ["patch", "meant/a", '"{}"'],
    ["patch", "meant/a", '{"city":"K\uFFFDln"}'],
    ["rollout", "start", "meant/a", "1.10", "--steps", "100"],
  ])
    expect((await keyhold(name, ...args)).status, args.join(" ")).toBe(2);
  expect(await keyhold("txn", "--put", "meant/a=1.10")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("may be text or a number"),
  });
  expect(await valuesUnder("meant/")).toEqual({ "meant/a": { old: 1 } });

  await keyhold("put", "meant/a", "1234e56", "--string");
  await keyhold("put", "meant/b", "1.10", "--type", "application/json");
  await keyhold("txn", "--if-value", "meant/b=1.10", "--put", 'meant/c="1.10"');
  expect(await valuesUnder("meant/")).toEqual({
    "meant/a": "1234e56",
    "meant/b": 1.1,
    "meant/c": "1.10",
  });
});

test.each([
  [["--string"], '"1234567890123456789"'],
  [["--type", "application/json"], "1234567890123456789"],
])("put stores a long ID with %j, and get prints every digit", async (flags, text) => {
  expect(await keyhold("put", "long/id", "1234567890123456789", ...flags)).toMatchObject({
    status: 0,
    stderr: "",
  });
  expect((await keyhold("get", "long/id", "-o", "json")).stdout).toContain(`"value": ${text}`);
});

test("apply writes nothing if a text does not fit its key, which stops neither diff nor import", async () => {
  await must(client.config.put("fit/ON", true));
  await must(client.config.put("fit/HOSTS", ["x"]));
  const file = join(directory, "fit.env");
  const run = (name: string) => keyhold(name, file, "--prefix", "fit/");
  writeFileSync(file, "ON=False\nHOSTS=a,b\nNEW=1\n");
  expect(await run("apply")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("nothing was written: fit/HOSTS is a list"),
  });
  expect(await valuesUnder("fit/")).toEqual({ "fit/HOSTS": ["x"], "fit/ON": true });
  expect(await run("diff")).toMatchObject({
    status: 10,
    stderr: "Warning: fit/HOSTS changes its type from a list to text.",
  });
  expect((await run("import")).status).toBe(4);
  expect(await valuesUnder("fit/")).toEqual({ "fit/HOSTS": ["x"], "fit/NEW": "1", "fit/ON": true });

  writeFileSync(file, `ON=False\nHOSTS='["a","b"]'\n`);
  expect((await run("apply")).status).toBe(0);
  expect(await valuesUnder("fit/")).toMatchObject({ "fit/HOSTS": ["a", "b"], "fit/ON": false });
});

test("apply of a YAML file keeps content types, and says which type it changes", async () => {
  await must(client.config.put("kinds/rules", "a: 1\n", { contentType: "application/yaml" }));
  await must(client.config.put("kinds/motd", "old", { contentType: "text/plain" }));
  await must(client.config.put("kinds/port", 80));
  const file = join(directory, "kinds.yaml");
  writeFileSync(file, 'rules: "a: 2\\n"\nmotd: new\nport: http\n');
  expect(await keyhold("apply", file, "--prefix", "kinds/")).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(
      /^Warning: kinds\/port changes its type from a number to text.3 keys/,
    ),
  });
  expect((await must(client.config.list({ prefix: "kinds/" }))).items).toMatchObject([
    { value: "new", contentType: "text/plain" },
    { value: "http", contentType: "application/json" },
    { value: new TextEncoder().encode("a: 2\n"), contentType: "application/yaml" },
  ]);
  expect((await keyhold("diff", file, "--prefix", "kinds/")).status).toBe(0);
});

test("null is an empty variable, and stays null when that file is applied", async () => {
  const values = { "empty/MAP": { a: null }, "empty/NONE": null, "empty/WORD": "null" };
  for (const [key, value] of Object.entries(values)) await must(client.config.put(key, value));
  expect((await keyhold("export", "empty/", "--format", "sh")).stdout).toMatch(/ NONE=''\n/);
  const { stdout } = await keyhold("export", "empty/", "--format", "env");
  expect(parseEnv(stdout)).toEqual({ MAP: '{"a":null}', NONE: "", WORD: "null" });
  const file = join(directory, "empty.env");
  writeFileSync(file, stdout);
  expect((await keyhold("apply", file, "--prefix", "empty/")).status).toBe(0);
  expect(await valuesUnder("empty/")).toEqual(values);
});

test("a dry run checks a new schema against the values that the file leaves unchanged", async () => {
  const keys = Array.from({ length: 40 }, (_, n) => `typed/${n}`);
  await must(client.config.transact({ writes: keys.map((key) => ({ key, value: 1 })) }));
  const values = Object.fromEntries(keys.map((key) => [key, "text"]));
  const file = fileWith(
    "typed.json",
    JSON.stringify({ "_schemas/typed/": { type: "string" }, ...values }),
  );
  expect((await keyhold("apply", file, "--dry-run")).status).toBe(0);
  await must(client.config.put("typed/last", 1));
  expect(await keyhold("apply", file, "--dry-run")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("typed/last"),
  });
});

test("context use fails if KEYHOLD_CONTEXT would overrule it", async () => {
  const context = (variable: string, ...args: string[]) => {
    vi.stubEnv("XDG_CONFIG_HOME", join(directory, "contexts"));
    vi.stubEnv("KEYHOLD_CONTEXT", variable);
    return keyhold("context", ...args);
  };
  await context("", "set", "staging", "http://127.0.0.1:1");
  expect((await context("prod", "use", "staging")).status).toBe(2);
  expect((await context("staging", "use", "staging")).status).toBe(0);
});

test.each(["table", "json", "jsonl", "yaml"])(
  "context ls -o %s shows no password",
  async (format) => {
    const context = (...args: string[]) => {
      vi.stubEnv("XDG_CONFIG_HOME", join(directory, "masked"));
      return keyhold("context", ...args);
    };
    await context("set", "gateway", "https://ann:hunter2@127.0.0.1:1,http://127.0.0.1:2");
    const { stdout } = await context("ls", "-o", format);
    expect(stdout).toMatch(/https:\/\/\*\*\*@127.0.0.1:1.*http:\/\/127.0.0.1:2/s);
    expect(stdout).not.toContain("hunter2");
  },
);

test("an export has the same values in YAML 1.1 and 1.2", async () => {
  const value = { on: ["no", "Off", "y", "12:30", "1_000", "0b1", "2024-01-02", "0o7", true, 5] };
  await must(client.config.put("dialects/a", value));
  const { stdout } = await keyhold("export", "dialects/", "--flat");
  for (const version of ["1.1", "1.2"] as const)
    expect(parse(stdout, { version })).toEqual({ a: value });
});

test("schema set rejects a rule that would not be enforced", async () => {
  const file = fileWith("lax.json", JSON.stringify({ items: { format: "emial" } }));
  const { status, stderr } = await keyhold("schema", "set", "lax/", file);
  expect(status).not.toBe(0);
  expect(stderr).toContain('the format "emial" is unknown');
  expect((await client.config.schemas.get("lax/")).error.code).toBe("key_not_found");
});

test("get of a missing key names ls only if the key looks like a prefix", async () => {
  for (const flags of [[], ["--resolve"]])
    expect((await keyhold("get", "no such/", ...flags)).stderr).toMatch(
      /: keyhold ls 'no such\/'$/,
    );
  expect((await keyhold("get", "no/such")).stderr).toMatch(/\(key_not_found\)$/);
  expect((await keyhold("get", "no/../")).stderr).toMatch(/\(invalid_request\)$/);
});

test("login without single sign-on says how to pass a token", async () => {
  const { status, stderr } = await keyhold("login");
  expect([status, stderr]).toEqual([2, expect.stringContaining("--token, KEYHOLD_TOKEN")]);
});

test.each(["ls", "status", "doctor", "login"])(
  "%s shows the right form of an endpoint without a scheme",
  async (name) => {
    const { status, stderr } = await runInProcess([new URL(cluster.endpoints[0]).host], name, []);
    expect([status, stderr]).toEqual([2, expect.stringContaining("such as http://")]);
  },
);
