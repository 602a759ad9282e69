import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { replaceFile } from "../../../../../src/tools/cli/documents/replace-file.ts";
import { parseTemplate } from "../../../../../src/tools/cli/documents/template.ts";

let directory = "";
beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), "keyhold-replace-"));
});
afterEach(() => fs.rmSync(directory, { recursive: true }));
const at = (name: string) => join(directory, name);

test("a file is replaced atomically, keeps its mode and owner, and is left alone if it has the text", () => {
  fs.writeFileSync(at("file"), "old");
  fs.chmodSync(at("file"), 0o666);
  if (process.getuid?.() === 0) fs.chownSync(at("file"), 65534, 65534);
  const { ino, mode, uid, gid } = fs.statSync(at("file"));
  expect([replaceFile(at("file"), "new"), replaceFile(at("file"), "new")]).toEqual([true, false]);
  expect(fs.statSync(at("file"))).toMatchObject({ mode, uid, gid });
  expect(fs.statSync(at("file")).ino).not.toBe(ino);
  expect(fs.readdirSync(directory)).toEqual(["file"]);
});

test("symbolic links are followed, also to a file that does not exist yet, and hard links stay linked", () => {
  fs.symlinkSync("second", at("first"));
  fs.symlinkSync("target", at("second"));
  replaceFile(at("first"), "one");
  expect([fs.readlinkSync(at("first")), fs.readFileSync(at("target"), "utf8")]).toEqual([
    "second",
    "one",
  ]);
  fs.linkSync(at("target"), at("hard"));
  replaceFile(at("first"), "two");
  expect(fs.readFileSync(at("hard"), "utf8")).toBe("two");
});

test('{{ "{{" }} in a template is literal text', () => {
  expect(parseTemplate('a {{ "{{" }} .Name }}')).toEqual({
    ok: true,
    value: { parts: ["a ", "{{", " .Name }}"], keys: [] },
  });
});
