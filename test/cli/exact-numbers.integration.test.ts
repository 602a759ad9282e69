/**
 * This file sends a value with numbers that JavaScript cannot hold through every verb that reads or writes values: not a digit may change.
 */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createTestCluster, type TestCluster } from "../../src/server/test-cluster.ts";
import { until } from "../cluster/until.ts";
import { endAll, keyhold, Running } from "./command.ts";

const exact = '{"id":12345678901234567890,"rate":0.12345678901234567890}';
const other = exact.replace("7890,", "7891,");

let cluster: TestCluster;
let folder = "";
let env: Record<string, string> = {};
beforeAll(async () => {
  cluster = await createTestCluster();
  folder = mkdtempSync(join(tmpdir(), "keyhold-exact-"));
  env = { KEYHOLD_ENDPOINTS: cluster.endpoints.join(), XDG_CONFIG_HOME: folder, NO_COLOR: "1" };
});
afterAll(async () => {
  await endAll();
  await cluster.stop();
  rmSync(folder, { recursive: true, force: true });
});

const run = (...args: readonly string[]) => keyhold(args, { env, cwd: folder });
async function outputOf(...args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await run(...args);
  expect([status, stderr], args.join(" ")).toEqual([0, expect.any(String)]);
  return stdout;
}
/** What the node has, byte for byte. */
const stored = async (key: string) => (await fetch(`${cluster.endpoints[0]}/v1/config/${key}?raw=true`)).text();
const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
const twoNumbers = /\bid"?: ?12345678901234567890,?\s*"?rate"?: ?0\.12345678901234567890\b/;

test("put, get, ls, diff, history and export print each digit, in every form", async () => {
  const first = (await outputOf("put", "read/a", exact, "-o", "raw")).trim();
  expect(await stored("read/a")).toBe(exact);
  expect(await outputOf("get", "read/a")).toBe(`${exact}\n`);
  for (const verb of [
    ["get", "read/a"],
    ["ls", "read/"],
    ["history", "read/a"],
  ])
    for (const form of ["table", "json", "jsonl", "yaml"]) expect(await outputOf(...verb, "-o", form)).toMatch(twoNumbers);
  write("read.yaml", await outputOf("export", "read/"));
  expect((await run("diff", "read.yaml")).status).toBe(0);
  await outputOf("put", "read/a", other);
  const { status, stdout } = await run("diff", "read.yaml", "-o", "json");
  expect([status, stdout]).toEqual([10, expect.stringMatching(/12345678901234567891[\s\S]*12345678901234567890/)]);
  await outputOf("history", "read/a", "--restore", first);
  expect(await stored("read/a")).toBe(exact);
});

test("apply and import write each digit, from YAML and from JSON, also one after the other", async () => {
  write("a.yaml", "file/a:\n  id: 12345678901234567890\n  rate: 0.12345678901234567890\n");
  write("b.json", `{"b":${exact}}`);
  await outputOf("apply", "a.yaml");
  await outputOf("import", "b.json", "--prefix", "file/");
  expect([await stored("file/a"), await stored("file/b")]).toEqual([exact, exact]);
  // More than a transaction holds.
  write("many.json", `{${Array.from({ length: 65 }, (_, at) => `"many/${at}":${exact}`).join()}}`);
  await outputOf("apply", "many.json");
  expect(await stored("many/64")).toBe(exact);
  expect(await outputOf("apply", "many.json")).toBe("nothing differs\n");
});

test("an edit leaves the other numbers as they were, and a conflict shows the digit in which two differ", async () => {
  await outputOf("put", "edited", exact);
  const editor = join(folder, "editor.sh");
  const edit = async (script: string) => {
    writeFileSync(editor, `#!/bin/sh\n${script}\n`);
    chmodSync(editor, 0o755);
    return keyhold(["edit", "edited"], { env: { ...env, EDITOR: editor }, cwd: folder });
  };
  expect((await edit(`sed -i 's/"rate": .*/"rate": 1/' "$1"`)).status).toBe(0);
  expect(await stored("edited")).toBe('{"id":12345678901234567890,"rate":1}');
  const put = `curl -sX PUT ${cluster.endpoints[0]}/v1/config/edited -H 'content-type: application/json' -d '${other}'`;
  const { status, stderr } = await edit(`sed -i s/890,/892,/ "$1"; ${put}`);
  expect([status, stderr]).toEqual([
    4,
    expect.stringMatching(/^\.id +12345678901234567890 +12345678901234567891 +12345678901234567892 /m),
  ]);
});

test("programs, files and watchers get each digit", async () => {
  await outputOf("put", "live/value", exact);
  expect(await outputOf("env", "live/", "--on-change", "none", "--", "sh", "-c", 'echo "$VALUE"')).toBe(`${exact}\n`);
  write("a.tmpl", "{{ live/value .id }} {{ live/value }} {{ none | 1e400 }}");
  expect(await outputOf("render", "a.tmpl")).toBe(`12345678901234567890 ${exact} 1e400`);
  const watch = new Running(["watch", "live/", "-o", "jsonl"], { env });
  await until("what is there", 20_000, () => (watch.stdout.includes(exact) ? true : undefined));
  await outputOf("put", "live/value", other);
  await until("the change", 20_000, () => (watch.stdout.includes(other) ? true : undefined));
  await watch.end();
});
