import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../../openapi/client/index.ts";
import { endAll, keyhold, startDev } from "./command.ts";

let directory = "";
let env: Record<string, string> = {};
let admin: KeyholdClient;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "keyhold-files-"));
  const { endpoints: endpoint } = await startDev(1, [
    "--auth",
    "--data-dir",
    join(directory, "data"),
  ]);
  admin = createClient({
    endpoints: [endpoint],
    token: readFileSync(join(directory, "data/n1/admin-token"), "utf8").trim(),
  });
  env = { KEYHOLD_ENDPOINTS: endpoint, XDG_CONFIG_HOME: directory, NO_COLOR: "1" };
  const asAdmin = (...args: string[]) => run(...args, "--token", "@data/n1/admin-token");
  await asAdmin(
    "role",
    "set",
    "team",
    "read,write,delete:config:t/*",
    "read:config:theirs/*",
    "write:lease",
  );
  // Every command below has permissions only on these prefixes.
  env["KEYHOLD_TOKEN"] = (await asAdmin("token", "create", "ci", "--role", "team")).stdout.trim();
}, 120_000);

afterAll(async () => {
  admin.close();
  await endAll();
  rmSync(directory, { recursive: true, force: true });
});

const run = (...args: string[]) => keyhold(args, { env, cwd: directory });
const save = (name: string, content: string) => writeFileSync(join(directory, name), content);
const stored = async (prefix: string) => {
  const page = await admin.config.list({ prefix, limit: 1000 });
  return Object.fromEntries(
    page.value.items.map(({ key, value }) => [key.slice(prefix.length), value]),
  );
};

test("an export can be edited and applied repeatedly, but a stale copy does not undo those edits", async () => {
  await admin.config.put("t/git/a", "one");
  const { stdout: text } = await run("export", "t/git/");
  save("copy.yaml", text);
  for (const value of ["two", "one", "three"]) {
    save("git.yaml", text.replace("a: one", `a: ${value}`));
    expect((await run("apply", "git.yaml")).status).toBe(0);
    expect(await stored("t/git/")).toEqual({ a: value });
  }
  expect((await run("apply", "copy.yaml")).stderr).toContain("Kept t/git/a");
  await admin.config.put("t/git/a", "theirs");
  save("git.yaml", text.replace("a: one", "a: four"));
  expect((await run("apply", "git.yaml")).status).toBe(4);
});

test("the debug variables of the YAML library do not print a file's values", async () => {
  save("secret.yaml", "password: hunter2\n");
  const { status, stdout, stderr } = await keyhold(
    ["apply", "secret.yaml", "--prefix", "t/debug/", "-o", "raw"],
    { env: { ...env, LOG_STREAM: "app", LOG_TOKENS: "1" }, cwd: directory },
  );
  expect([status, stdout + stderr]).toEqual([0, expect.not.stringContaining("hunter2")]);
});

test("extra keys are found under --prefix, and under the prefix of another store's export", async () => {
  await Promise.all([admin.config.put("t/web/old", 1), admin.config.put("t/webs", 1)]);
  save("web.toml", "[db]\nversion = 1.10\n");
  save(
    "other.yaml",
    "store: other\nrevision: 1\nprefix: t/web/\nconfig: {t/web/db/version: 1.10}\n",
  );
  expect((await run("apply", "web.toml", "--prefix", "t/web/", "--flatten")).status).toBe(0);
  expect(await run("diff", "other.yaml", "-o", "raw")).toMatchObject({
    status: 10,
    stdout: "t/web/old\n",
  });
  await run("apply", "web.toml", "--prefix", "t/web/", "--flatten", "--prune");
  expect(await stored("t/web")).toEqual({ "/db/version": 1.1, s: 1 });
  expect((await run("get", "t/web/db/version")).stdout).toBe("1.10\n");
});

test("a dry run reports every rejection, and a large file with one is not written at all", async () => {
  await admin.config.policies.set("t/dry/approved/", {
    approvalRequired: true,
    commentRequired: true,
  });
  await admin.config.policies.set("t/dry/many/", { keysMax: 99 });
  await admin.config.schemas.set("t/dry/typed", { type: "string" });
  const many = Array.from({ length: 100 }, (_, n) => `t/dry/many/${n}`);
  save(
    "dry.yaml",
    [...many, "t/dry/approved/a", "t/dry/typed", "t/dry/../a", "theirs/a"]
      .map((key) => `${key}: 1`)
      .join("\n"),
  );
  const { status, stderr } = await run("apply", "dry.yaml", "--dry-run");
  expect(status).not.toBe(0);
  for (const cause of [
    "approval_required",
    "a comment",
    "prefix_full",
    "schema_violation",
    ".. segment",
    "permission_denied",
  ]) {
    expect(stderr).toContain(cause);
  }
  expect((await run("import", "dry.yaml")).stderr).toContain("Nothing was written.");
  expect(await stored("t/dry/")).toEqual({});
});

test("values that overflow a transaction once they are encoded are still written", async () => {
  const values = { a: '"'.repeat(500_000), b: "x".repeat(1024 * 1024 - 2), c: 1 };
  save("large.json", JSON.stringify(values));
  expect((await run("import", "large.json", "--prefix", "t/large/")).status).toBe(0);
  for (const [name, value] of Object.entries(values))
    expect((await admin.config.get(`t/large/${name}`)).value.value).toBe(value);
});

test.each([
  ["a.json", '{\r\n  "v": 1.10\r\n}\r\n'],
  ["a.conf", "[a]\r\nb"],
])("get prints the bytes that put --file read from %s", async (name, content) => {
  save(name, content);
  await run("put", `t/${name}`, "--file", name);
  expect((await run("get", `t/${name}`)).stdout).toBe(content);
});

test("put --file converts JSON with comments, and rejects a huge file", async () => {
  save("c.json", '\uFEFF{"a": 1.10} // c');
  expect((await run("put", "t/c", "--file", "c.json")).stderr).toContain("Converted");
  expect((await admin.config.getText("t/c")).value.text).toBe('{"a":1.10}');
  truncateSync(join(directory, "c.json"), 2 ** 31);
  expect(await run("put", "t/c", "--file", "c.json")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("1 MiB"),
  });
});

test("put --file converts a text file from UTF-16, and asks about a file that may be binary", async () => {
  const bytes = Buffer.from("\uFEFFłódź", "utf16le");
  for (const name of ["city.TXT", "city.bin"]) writeFileSync(join(directory, name), bytes);
  expect((await run("put", "t/city/txt", "--file", "city.TXT")).stderr).toContain("Converted");
  await run("put", "t/city/string", "--file", "city.bin", "--string");
  expect(await run("put", "t/city/bin", "--file", "city.bin")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("may be text in UTF-16"),
  });
  await run("put", "t/city/bin", "--file", "city.bin", "--type", "application/octet-stream");
  expect(await stored("t/city/")).toEqual({
    txt: "łódź",
    string: "łódź",
    bin: Uint8Array.from(bytes),
  });
});

test("put --file stores text as a JSON string where a schema requires one", async () => {
  await admin.config.schemas.set("t/name", { type: "string" });
  save("name", "dark\r\n");
  await run("put", "t/name", "--file", "name");
  expect(await stored("t/name")).toEqual({ "": "dark" });
});

test("put --ttl writes a key that expires, and leaves no lease behind if it fails", async () => {
  expect((await run("put", "t/ttl/a", "1", "--ttl", "1h", "--if-revision", "1")).status).toBe(4);
  expect((await admin.leases.list()).value.items).toEqual([]);
  expect((await run("put", "t/ttl/a", "1", "--ttl", "2s")).status).toBe(0);
  await expect.poll(() => stored("t/ttl/"), { timeout: 20_000 }).toEqual({});
});

test("- is standard output for a snapshot and a template, and never a file's name", async () => {
  const cwd = mkdtempSync(join(directory, "dash-"));
  const token = ["--token", `@${join(directory, "data/n1/admin-token")}`];
  await admin.config.put("t/dash", "it's $(echo x)");
  const saved = await keyhold(["snapshot", "save", "-", ...token], { env, cwd });
  expect(saved.status).toBe(0);
  save("piped.keyhold", saved.stdout);
  expect((await run("snapshot", "inspect", "piped.keyhold")).status).toBe(0);
  expect(await keyhold(["render", "-", "-o", "-"], { env, cwd, input: "{{ t/dash }}" })).toEqual({
    status: 0,
    stdout: "it's $(echo x)",
    stderr: "",
  });
  expect(await keyhold(["snapshot", "inspect", "-"], { env, cwd })).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("<file> cannot be standard input or output"),
  });
  expect(readdirSync(cwd)).toEqual([]);
});
