/**
 * Runs subcommands inside the test process, against one node.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { parse } from "yaml";
import { createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import { moment } from "../../../src/cli/terminal/flag-values.ts";
import { createTestCluster, type TestCluster } from "../../../src/server/test-cluster.ts";
import { must } from "../../openapi/client/test-cluster-clients.ts";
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

test("cp says that the copy of a key with a lease does not expire", async () => {
  const { leaseId } = await must(client.leases.grant({ ttlMs: 600_000 }));
  await must(client.config.put("leased/a", 1, { leaseId }));
  expect(await keyhold("cp", "leased/a", "leased/b")).toMatchObject({
    status: 0,
    stderr: expect.stringContaining("do not expire"),
  });
  expect(await must(client.config.get("leased/b"))).toMatchObject({ leaseId: null });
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
  expect(Object.keys(await valuesUnder("cp/a/"))).toHaveLength(3);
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

test("render resolves references only on request, and rejects a broken one", async () => {
  const file = join(directory, "template");
  writeFileSync(file, "{{ web/db }}");
  await must(client.config.put("web/db", { $ref: "keyhold:hosts/db" }));
  expect(await keyhold("render", file, "--resolve")).toMatchObject({
    status: 4,
    stderr: expect.stringContaining("hosts/db"),
  });
  await must(client.config.put("hosts/db", "db1"));
  expect(await keyhold("render", file, "--resolve")).toMatchObject({ status: 0, stdout: "db1" });
  expect((await keyhold("render", file)).stdout).toContain("$ref");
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
  expect(await keyhold("rollback", "past/", "--to", good)).toMatchObject({ status: 0 });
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
  expect(await keyhold("rollback", "mixed/", "--to", known)).toMatchObject({ status: 0 });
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

function fileWith(name: string, text: string) {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

test("a prefix without a separator gets a warning, and is never pruned", async () => {
  const file = fileWith("shop.yaml", "port: 1");
  await must(client.config.put("shopping/cart", 1));
  expect(await keyhold("apply", file, "--prefix", "shop", "--prune")).toMatchObject({
    status: 2,
    stdout: "",
  });
  expect((await must(client.config.get("shopping/cart"))).value).toBe(1);
  expect((await keyhold("import", file, "--prefix", "shop", "-n")).stderr).toContain(
    "keys such as shopport",
  );
  const separated = await keyhold("apply", file, "--prefix", "shop.", "--prune");
  expect(separated).toMatchObject({ status: 0, stderr: expect.not.stringContaining("Warning") });
});

test("an export has the same values in YAML 1.1 and 1.2", async () => {
  const value = { on: ["no", "Off", "y", "12:30", "1_000", "0b1", "2024-01-02", "0o7", true, 5] };
  await must(client.config.put("dialects/a", value));
  const { stdout } = await keyhold("export", "dialects/", "--flat");
  for (const version of ["1.1", "1.2"] as const)
    expect(parse(stdout, { version })).toEqual({ a: value });
});

test("schema set warns about rules that are not enforced", async () => {
  const properties = {
    a: { $ref: "#/definitions/n", maximum: 5, description: "a count" },
    b: { items: { format: "emial" } },
    c: { format: "cuid", pattern: "^c" },
    d: { format: "email" },
  };
  const warnings = async ($schema: string) => {
    const file = fileWith(
      "lax.json",
      JSON.stringify({ $schema, properties, definitions: { n: { type: "integer" } } }),
    );
    const { status, stderr } = await keyhold("schema", "set", "lax/", file);
    expect(status).toBe(0);
    return stderr.match(/(?<=has |unknown format )"\w+"/g);
  };
  expect(await warnings("http://json-schema.org/draft-07/schema#")).toEqual([
    '"maximum"',
    '"emial"',
  ]);
  expect(await warnings("https://json-schema.org/draft/2020-12/schema")).toEqual(['"emial"']);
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
