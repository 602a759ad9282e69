import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { parseTemplate, render } from "../../../../src/tools/cli/documents/template.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { until } from "../../../kit/until.ts";
import { runInProcess } from "./in-process.ts";

const nested = (depth: number) => `${'{"e":'.repeat(depth)}7${"}".repeat(depth)}`;
const deep = nested(20_000);
let api: GuardedApi;
let client: KeyholdClient;

const put = (key: string, json: string) =>
  unwrap(client.config.put(key, Buffer.from(json), { contentType: "application/json" }));
const stored = async (key: string) => (await unwrap(client.config.getText(key))).text;

async function run(line: string) {
  const [name, ...args] = line.split(" ");
  const ended = await runInProcess([api.on.url], name, [...args, "--token", api.admin]);
  expect(ended.status, `${line}: ${ended.stderr}`).toBe(0);
  return ended;
}

beforeAll(async () => {
  api = await startGuardedApi();
  await until(
    "the version",
    () => api.on.service.status().clusterVersion >= clusterVersionSupported,
  );
  client = createClient({ endpoints: [api.on.url], token: api.admin });
  await put("odd/deep", deep);
  await put("odd/plain", '"sibling"');
});
afterAll(async () => {
  client.close();
  await api.on.stop();
});

test.each([
  "ls odd/",
  "ls odd/ -o yaml",
  "history odd/",
  "export odd/ --nested",
  "export odd/ --format env",
  "export odd/ --layer other/ --merge deep",
])("%s shows a folder that has a deeply nested value", async (line) => {
  expect((await run(line)).stdout).toContain("sibling");
});

test.each([
  "get odd/deep",
  "ls odd/ -o json",
  "history odd/deep -o jsonl",
  "export odd/ --flat --format json",
])("%s prints the whole of a deeply nested value", async (line) => {
  expect((await run(line)).stdout.replace(/\s/g, "").includes(deep)).toBe(true);
});

test("an export that cannot be applied names only the key that is too deep", async () => {
  expect((await run("export odd/ --flat")).stderr).toContain("of odd/deep is nested too deeply");
});

test.each([101, 126, 127, 20_000])(
  "a value of %i levels survives an export and a move",
  async (depth) => {
    const [folder, value] = [`d${depth}/`, nested(depth)];
    await put(`${folder}k`, value);
    for (const format of ["yaml", "json"]) {
      const file = join(temporaryDirectory(), `export.${format}`);
      const { stdout, stderr } = await run(`export ${folder} --format ${format}`);
      expect(stderr.includes(`${folder}k is nested too deeply`)).toBe(depth > 126);
      writeFileSync(file, stdout);
      await run(`diff ${file}`);
      await run(`apply ${file} --prefix ${format}/`);
      await run(`mv ${format}/${folder} moved/${folder} --force`);
      expect((await stored(`moved/${folder}k`)) === value).toBe(true);
    }
  },
);

test("a deeply nested value can be edited, restored and reviewed", async () => {
  const { modRevision } = await put("edited", deep);
  vi.stubEnv("VISUAL", "sed -i.bak s/7/8/");
  await run("edit edited");
  expect((await stored("edited")) === deep.replace("7", "8")).toBe(true);
  await run(`history edited --restore ${modRevision}`);
  expect((await stored("edited")) === deep).toBe(true);
  const id = (await run("cp edited proposed --propose -o raw")).stdout.trim();
  expect((await run(`request show ${id}`)).stdout).toContain('"e"');
});

test.each([
  ["{{ k .a.b }}", { error: "line 1: k .a.b is null; set a default, such as {{ k .a.b | null }}" }],
  ["{{ k .a.b | null }}", { value: "null" }],
  ["{{ k .a.b | 5 }}", { value: "5" }],
  ["{{ k .a.c }}", { error: expect.stringContaining("k .a.c does not exist") }],
])("the template %s distinguishes a null field from a missing one", (text, expected) => {
  expect(render(parseTemplate(text).value, new Map([["k", { a: { b: null } }]]))).toMatchObject(
    expected,
  );
});
