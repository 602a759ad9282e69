/** What goes in comes out the same, or a message names the key. */
import { execFileSync } from "node:child_process";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { keyError } from "../../../../../api/contract/key-path.ts";
import type { ConfigItem } from "../../../../../openapi/client/index.ts";
import { exactJson, numberAsWritten } from "../../../../../src/core/base/exact-json.ts";
import { parseFile } from "../../../../../src/node/formats/parse.ts";
import { isFields } from "../../../../../src/node/formats/reading.ts";
import {
  type ExportForm,
  exportText,
  exportWarnings,
} from "../../../../../src/tools/cli/documents/export-text.ts";
import { verbatimFile } from "../../../../../src/tools/cli/documents/values.ts";
import { typedString } from "../../../../../src/tools/cli/redis/redis-entries.ts";
import { rawOf } from "../../../../../src/tools/cli/terminal/output.ts";
import { readDocument } from "../../../../../src/tools/shared/documents/document.ts";
import { sized } from "../../../../kit/size.ts";
import { temporaryDirectory } from "../../../../kit/temporary-directory.ts";
import { lacks, program } from "../../../../programs.ts";

const runs = { numRuns: Number(process.env["RUNS"] ?? sized(50, 150)) };

const pieces = [
  ..."'\"`\\$#=:~!*;&|<>{}[],-? \t\n\ré\u00a0\u0085\u2028\ufeff😀a1",
  ...["$(echo x)", "$HOME", "\\n", "\r\n", "null", "no", "1.10", "---", ": ", " #", "=ls", "<<"],
];
const textOf = (units: readonly string[]) =>
  fc.array(fc.constantFrom(...units), { maxLength: 6 }).map((parts) => parts.join(""));
const text = textOf(pieces);
const digits = fc.constantFrom("1.10", "0.1234567890123456789012", "1e400", "-0.0", "2.5", "1E+2");
const name = fc.constantFrom(
  ...["A", "b", "a.b", "a-b", "a/b", "a/c", "a//", "1", "<<", "__proto__", "x y", "no"],
  ...["store", "revision", "config"],
);
const { json } = fc.letrec((tie) => ({
  json: fc.oneof(
    { maxDepth: 2 },
    textOf([...pieces, "\0", "\ud800"]),
    digits.map(numberAsWritten),
    fc.constantFrom(true, null, 7),
    fc.array(tie("json"), { maxLength: 2 }),
    fc.array(fc.tuple(fc.oneof(name, text), tie("json")), { maxLength: 2 }).map(Object.fromEntries),
  ),
}));
const stored = fc.oneof(
  { weight: 4, arbitrary: json.map((value) => ({ value, contentType: "application/json" })) },
  text.map((value) => ({ value, contentType: "text/plain" })),
  fc.uint8Array({ maxLength: 3 }).map((value) => ({ value, contentType: "application/zip" })),
);
const itemsOf = fc
  .uniqueArray(fc.tuple(name, stored), { minLength: 1, maxLength: 3, selector: ([key]) => key })
  .map((entries) => entries.map(([key, rest]) => ({ key: `p/${key}`, ...rest }) as ConfigItem));

/** A .env file can hold few of the other items without a warning. */
const variables = fc
  .dictionary(fc.constantFrom("A", "B_1", "PORT"), text, { minKeys: 1, maxKeys: 3 })
  .map((values) =>
    Object.entries(values).map(
      ([key, value]) => ({ key: `p/${key}`, value, contentType: "application/json" }) as ConfigItem,
    ),
  );

/** The bytes that `keyhold export p/` writes, if any, and its messages. */
function exported(items: readonly ConfigItem[], form: ExportForm) {
  const named = items.map((item) => ({ ...item, layer: 0, name: item.key.slice(2) }));
  const made = exportText({ storeId: "s", revision: 1, prefix: "p/" }, named, form);
  if (!made.ok) return { bytes: undefined, messages: [made.error] };
  const messages = exportWarnings(named, { ...form, text: made.value });
  return { bytes: Buffer.from(made.value), messages };
}

const comparable = ({ value, contentType = "application/json" }) => [
  contentType,
  value instanceof Uint8Array ? [...value] : exactJson.stringify(value),
];

test.each([
  ["yaml", "revisioned"],
  ["json", "revisioned"],
  ["yaml", "flat"],
  ["json", "flat"],
  ["yaml", "nested"],
  ["json", "nested"],
  ["env", "flat"],
] as const)("an export in %s, %s, is applied as it was stored", async (format, layout) => {
  let unchanged = 0;
  for (const drawn of format === "env" ? [itemsOf, variables] : [itemsOf])
    await fc.assert(
      fc.property(drawn, (items) => {
        const { bytes, messages } = exported(items, { format, layout });
        if (layout === "revisioned") expect(messages).toEqual([]);
        if (bytes === undefined) return void expect(messages[0]).toMatch(/^p\//);
        const flatten = layout === "nested";
        const read = readDocument(bytes, {
          name: `file.${format}`,
          flatten,
          keepNames: true,
          warn: () => {},
        });
        for (const item of items) {
          if (messages.some((message) => message.split(/,? |\. /).includes(item.key))) continue;
          if (item.key.includes(" ") && messages.join().includes(item.key)) continue;
          const back = read.value?.entries.get(
            layout === "revisioned" ? item.key : item.key.slice(2),
          );
          expect(back && comparable(back), item.key).toEqual(comparable(item));
          unchanged += 1;
        }
      }),
      runs,
    );
  expect(unchanged).toBeGreaterThan(runs.numRuns / 10);
});

const fieldName = fc.oneof(
  { weight: 3, arbitrary: name },
  fc.constantFrom("", "0", "10", "-1", "constructor", "toJSON", "$ref", "/", ".", "..", "a\nb"),
  text,
);
const mapOf = (value: fc.Arbitrary<unknown>) =>
  fc.array(fc.tuple(fieldName, value), { maxLength: 3 }).map(Object.fromEntries);
const documents = mapOf(fc.oneof(json, mapOf(fc.oneof(json, mapOf(json)))));

/** Ignores the order of fields, and distinguishes an own `__proto__` from none. */
const structureOf = (value: unknown): unknown =>
  isFields(value)
    ? new Map(Object.entries(value).map(([field, inner]) => [field, structureOf(inner)]))
    : exactJson.stringify(value);

test.each([
  ["json", false],
  ["yaml", false],
  ["json", true],
  ["yaml", true],
] as const)(
  "a flattened document is exported in %s with its structure, or a name is reported (--keep-names: %s)",
  async (format, keepNames) => {
    let same = 0;
    await fc.assert(
      fc.property(documents, (document) => {
        const warnings: string[] = [];
        const warn = (message: string) => warnings.push(message);
        const options = { name: "a.json", flatten: true, keepNames, warn };
        const read = readDocument(exactJson.stringify(document), options);
        if (!read.ok) return void expect(read.error).toMatch(/^has two values for |^is an export/);
        const items = [...read.value.entries].map(
          ([key, { value }]) =>
            ({ key: `p/${key}`, value, contentType: "application/json" }) as ConfigItem,
        );
        // The import rejects an invalid key by its name.
        const hasInvalidKey = items.some(({ key }) => keyError(key) !== null);
        const reported = warnings.filter((message) => message.includes("splits at each slash"));
        const isAtTop = Object.keys(document).some(
          (field) => field.includes("/") || keyError(`p/${field}`) !== null,
        );
        if (keepNames) expect(hasInvalidKey || reported.length > 0).toBe(isAtTop);
        if (hasInvalidKey) return;

        const { bytes } = exported(items, { format, layout: "nested" });
        const back =
          bytes && parseFile(bytes, { name: `a.${format}`, warn: () => {} }).value.documents[0];
        if (reported.length > 0)
          return void expect(structureOf(back)).not.toEqual(structureOf(document));
        expect(structureOf(back)).toEqual(structureOf(document));
        same += 1;
      }),
      { numRuns: runs.numRuns * 2 },
    );
    expect(same).toBeGreaterThan(runs.numRuns / 2);
  },
);

test("--flatten reports a name that it splits, and --keep-names splits none", () => {
  const flatten = (keepNames: boolean) => {
    const warnings: string[] = [];
    const warn = (message: string) => warnings.push(message);
    const options = { name: "a.yaml", flatten: true, keepNames, warn };
    const read = readDocument("pod: {size: 1, notes: {example.org/scrape: a}}", options);
    return [...read.value.entries.keys(), ...warnings];
  };
  expect(flatten(false)).toEqual([
    "pod/size",
    "pod/notes/example.org/scrape",
    expect.stringMatching(/^has the name example.org\/scrape in pod\/notes, .*--keep-names/),
  ]);
  expect(flatten(true)).toEqual(["pod/size", "pod/notes"]);
});

test.skipIf(lacks("bash", "zsh")).each([
  ["sh", "sh"],
  ["sh", "bash"],
  ["sh", "zsh"],
  ["env", "sh"],
  ["env", "bash"],
  ["env", "zsh"],
] as const)("an export with --format %s gives %s the stored values", async (format, shell) => {
  const lines: Buffer[] = [];
  const expected: string[] = [];
  const values = await fc.sample(text, { numRuns: runs.numRuns * 4 });
  for (const value of ["it's $5 off $(echo x)", "it's", ...values]) {
    const item = { key: "p/V", value, contentType: "application/json" } as ConfigItem;
    const { bytes, messages } = exported([item], { format, layout: "flat" });
    if (format === "sh") expect(messages).toEqual([]);
    if (bytes === undefined) {
      expect(messages.at(-1)).toContain("p/V");
      continue;
    }
    lines.push(bytes, Buffer.from(`printf '%s\\0' "$V"\n`));
    expected.push(value);
  }
  // If the quoting is wrong, the values redirect output and run commands.
  const cwd = temporaryDirectory();
  const input = Buffer.concat(lines);
  const printed = execFileSync(program(shell), { input, cwd, env: { HOME: cwd } });
  expect(printed.toString().split("\0").slice(0, -1)).toEqual(expected);
  expect(expected).toContain("it's");
});

const fileName = fc.constantFrom("-", "a", "a.json", "a.txt", "a.pem", "a.conf");
const content = fc.oneof(
  text.map((value) => Buffer.from(value)),
  fc.uint8Array({ maxLength: 4 }).map((value) => Buffer.from(value)),
  fc
    .tuple(json, fc.constantFrom("", "\n", "\r\n", " "))
    .map(([value, end]) => Buffer.from(exactJson.stringify(value) + end)),
);

test("a Redis string is imported with all of its bytes", async () => {
  await fc.assert(
    fc.property(fileName, content, (key, bytes) => {
      const messages: string[] = [];
      const { value } = typedString(key, bytes, (message) => messages.push(message));
      if (messages.length === 0) return void expect(Buffer.from(rawOf(value))).toEqual(bytes);
      expect(messages[0]).toContain(`Read ${key} as JSON`);
      const parsed = JSON.parse(bytes.toString().replace(/^\ufeff+/, ""));
      expect(JSON.parse(exactJson.stringify(value))).toEqual(parsed);
    }),
    { numRuns: runs.numRuns * 4 },
  );
});

test("put --file keeps the bytes of a file, apart from the line break that get prints", async () => {
  await fc.assert(
    fc.property(fileName, content, (file, bytes) => {
      const typed = verbatimFile(file, bytes, undefined);
      fc.pre(typed?.ok === true);
      const { value, contentType } = typed.value;
      const end = contentType === undefined && typeof value === "string" && bytes.at(-1) === 10;
      expect(Buffer.concat([Buffer.from(rawOf(value)), Buffer.from(end ? "\n" : "")])).toEqual(
        bytes,
      );
    }),
    { numRuns: runs.numRuns * 4 },
  );
});

test("a TOML number keeps its digits under any header", async () => {
  const part = fc.constantFrom("1", "2", "1e5", "1-2", "a", '"x]"', "'='", "2024-01-02");
  const path = fc.array(part, { minLength: 1, maxLength: 3 });
  const [dot, brackets] = [fc.constantFrom(".", " . ", ". "), fc.constantFrom(1, 2)];
  await fc.assert(
    fc.property(path, dot, brackets, digits, (parts, between, count, number) => {
      fc.pre(number !== "1e400");
      const header = `${"[".repeat(count)}${parts.join(between)}${"]".repeat(count)}`;
      const toml = `z = 1 # [\n${header}\n3.4 = ${number}\nl = [\n[${number}]\n, { 5.6 = ${number} }]`;
      const read = readDocument(toml, { name: "a.toml", warn: () => {} });
      const values = [...read.value.entries.values()].map(({ value }) => value);
      expect(exactJson.stringify(values)).toContain(
        `{"3":{"4":${number}},"l":[[${number}],{"5":{"6":${number}}}]}`,
      );
    }),
    runs,
  );
});
