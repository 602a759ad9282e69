/**
 * Sends numbers that JavaScript cannot represent through every subcommand that handles values. No
 * digit may change.
 */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { until } from "../../../kit/until.ts";
import { endAll, keyhold, Running } from "./command.ts";

const exact = '{"id":12345678901234567890,"rate":0.12345678901234567890}';
const other = exact.replace("7890,", "7891,");

let cluster: TestCluster;
let directory = "";
let env: Record<string, string> = {};
beforeAll(async () => {
  cluster = await createTestCluster();
  directory = mkdtempSync(join(tmpdir(), "keyhold-exact-"));
  env = { KEYHOLD_ENDPOINTS: cluster.endpoints.join(), XDG_CONFIG_HOME: directory, NO_COLOR: "1" };
});
afterAll(async () => {
  await endAll();
  await cluster.stop();
  rmSync(directory, { recursive: true, force: true });
});

const run = (...args: readonly string[]) => keyhold(args, { env, cwd: directory });
async function outputOf(...args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await run(...args);
  expect([status, stderr], args.join(" ")).toEqual([0, expect.any(String)]);
  return stdout;
}
/** Returns the stored bytes. */
const stored = async (key: string) =>
  (await fetch(`${cluster.endpoints[0]}/v1/config/${key}?raw=true`)).text();
const write = (name: string, text: string) => writeFileSync(join(directory, name), text);
const twoNumbers = /\bid"?: ?12345678901234567890,?\s*"?rate"?: ?0\.12345678901234567890\b/;

test("put, get, ls, diff, history and export print every digit, in every format", async () => {
  const first = (await outputOf("put", "read/a", exact, "-o", "raw")).trim();
  expect(await stored("read/a")).toBe(exact);
  expect(await outputOf("get", "read/a")).toBe(`${exact}\n`);
  for (const subcommand of [
    ["get", "read/a"],
    ["ls", "read/"],
    ["history", "read/a"],
  ])
    for (const form of ["table", "json", "jsonl", "yaml"])
      expect(await outputOf(...subcommand, "-o", form)).toMatch(twoNumbers);
  write("read.yaml", await outputOf("export", "read/"));
  expect((await run("diff", "read.yaml")).status).toBe(0);
  await outputOf("put", "read/a", other);
  const { status, stdout } = await run("diff", "read.yaml", "-o", "json");
  expect([status, stdout]).toEqual([
    10,
    expect.stringMatching(/12345678901234567891[\s\S]*12345678901234567890/),
  ]);
  await outputOf("history", "read/a", "--restore", first);
  expect(await stored("read/a")).toBe(exact);
});

test("apply and import write every digit from YAML and JSON, also across several transactions", async () => {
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

test("edit keeps the other numbers unchanged, and a conflict shows the digit that differs", async () => {
  await outputOf("put", "edited", exact);
  const editor = join(directory, "editor.sh");
  const edit = async (script: string) => {
    writeFileSync(editor, `#!/bin/sh\n${script}\n`);
    chmodSync(editor, 0o755);
    return keyhold(["edit", "edited"], { env: { ...env, EDITOR: editor }, cwd: directory });
  };
  expect((await edit(`sed -i 's/"rate": .*/"rate": 1/' "$1"`)).status).toBe(0);
  expect(await stored("edited")).toBe('{"id":12345678901234567890,"rate":1}');
  const put = `curl -sX PUT ${cluster.endpoints[0]}/v1/config/edited -H 'content-type: application/json' -d '${other}'`;
  const { status, stderr } = await edit(`sed -i s/890,/892,/ "$1"; ${put}`);
  expect([status, stderr]).toEqual([
    4,
    expect.stringMatching(
      /^\.id +12345678901234567890 +12345678901234567891 +12345678901234567892 /m,
    ),
  ]);
});

test("env, render and watch keep every digit", async () => {
  await outputOf("put", "live/value", exact);
  expect(
    await outputOf("env", "live/", "--on-change", "none", "--", "sh", "-c", 'echo "$VALUE"'),
  ).toBe(`${exact}\n`);
  write("a.tmpl", "{{ live/value .id }} {{ live/value }} {{ none | 1e400 }}");
  expect(await outputOf("render", "a.tmpl")).toBe(`12345678901234567890 ${exact} 1e400`);
  const watch = new Running(["watch", "live/", "-o", "jsonl"], { env });
  await until("what is there", 20_000, () => (watch.stdout.includes(exact) ? true : undefined));
  await outputOf("put", "live/value", other);
  await until("the change", 20_000, () => (watch.stdout.includes(other) ? true : undefined));
  await watch.end();
});
