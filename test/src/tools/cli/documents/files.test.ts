import { describe, expect, test } from "vitest";
import type { ConfigItem } from "../../../../../openapi/client/index.ts";
import { Layers } from "../../../../../openapi/client/live/layers.ts";
import { ExactNumber } from "../../../../../src/core/base/exact-json.ts";
import { environmentOf } from "../../../../../src/tools/cli/documents/environment.ts";
import { exportText } from "../../../../../src/tools/cli/documents/export-text.ts";
import { parseTemplate, render } from "../../../../../src/tools/cli/documents/template.ts";
import {
  inUtf8,
  typedArgument,
  typedFile,
  verbatimFile,
} from "../../../../../src/tools/cli/documents/values.ts";
import { readDocument as read } from "../../../../../src/tools/shared/documents/document.ts";

const readDocument = (text: string, name = "-", flatten = false) =>
  read(text, { name, flatten, warn: () => {} });
const documentText = (origin, items, form = {}) => {
  const named = items.map((one) => ({
    ...one,
    layer: 0,
    name: one.key.slice(origin.prefix.length),
  }));
  const text = exportText(origin, named, { format: "yaml", layout: "revisioned", ...form });
  return text.ok ? text.value : text.error;
};

describe("a value on the command line", () => {
  test.each([
    ["dark", "dark"],
    ["20", 20],
    ["true", true],
    ['"20"', "20"],
    ['{"a":[1]}', { a: [1] }],
    ["a b", "a b"],
    ["", ""],
    ["1.5", 1.5],
    ["0.50", new ExactNumber("0.50")],
    ["2.0", new ExactNumber("2.0")],
    ["1e6", new ExactNumber("1e6")],
    ["1234e+56", new ExactNumber("1234e+56")],
    ['"1234e56"', "1234e56"],
    ["0234e56", "0234e56"],
    ["1.10.2", "1.10.2"],
    ["9007199254740991", 9007199254740991],
    ['"1234567890123456789"', "1234567890123456789"],
    ["01234567890123456789", "01234567890123456789"],
    ["0.1234567890123456789", new ExactNumber("0.1234567890123456789")],
  ])("%s", (text, value) => {
    expect(typedArgument(text)).toEqual({ ok: true, value: { value } });
  });

  test("a number that JavaScript would round is kept as it is written", () => {
    const text = '{"id":12345678901234567890}';
    const value = { id: new ExactNumber("12345678901234567890") };
    expect(typedArgument(text)).toEqual({ ok: true, value: { value } });
    expect(typedFile("a.json", Buffer.from(text), undefined)).toEqual({
      ok: true,
      value: { value, contentType: "application/json" },
    });
  });

  test.each([
    ["1234e56", "or the number with e+ for its exponent"],
    ["3.10", "or the number without its last zero"],
    ["9007199254740992", "may be an ID or a number"],
    ["-1234567890123456789", "may be an ID or a number"],
    ["K\uFFFDln", "is not UTF-8"],
  ])("%s is rejected", (text, cause) => {
    expect(typedArgument(text).error).toContain(cause);
  });

  test("a hash is rejected in a pipe too, but not in a JSON file", () => {
    const bytes = Buffer.from("1234e56\n");
    expect(verbatimFile("-", bytes, undefined).error).toContain("may be text or a number");
    expect(verbatimFile("a.json", bytes, undefined).ok).toBe(true);
  });

  test("malformed JSON is rejected", () => {
    for (const text of ['{"a":', "[1,", '"x'])
      expect(typedArgument(text).error, text).toContain("looks like JSON but is not valid");
  });
});

describe("a file's content type comes from its extension, or else from its content", () => {
  const bytes = Uint8Array.of(0xff, 0xfe);
  test.each([
    ["a.json", '{"a":1}\n', { value: { a: 1 }, contentType: "application/json" }],
    ["a.txt", "20\n", { value: "20\n", contentType: "text/plain" }],
    ["-", "20\n", { value: 20 }],
    ["-", "dark\n", { value: "dark" }],
  ])("%s with %j", (name, text, typed) => {
    expect(typedFile(name, Buffer.from(text), undefined)).toEqual({ ok: true, value: typed });
  });

  test("bytes stay bytes, and an invalid .json file is rejected", () => {
    expect(typedFile("-", bytes, undefined)).toEqual({ ok: true, value: { value: bytes } });
    expect(typedFile("a.json", Buffer.from("{"), undefined).error).toContain(
      "a.json is not valid JSON",
    );
  });
});

test.each([
  ["-", "dark\n", { value: "dark" }],
  ["-", "dark", { value: "dark" }],
  ["token", "dark", { value: "dark", contentType: "text/plain" }],
  ["a.conf", "a\r\nb\r\n", { value: "a\r\nb\r\n", contentType: "text/plain" }],
  ["a.yaml", "x\n\n", { value: "x\n\n", contentType: "text/plain" }],
  ["a.ini", "[a]\nb=1\n", { value: "[a]\nb=1" }],
  ["a.json", "{ }\n", { value: Buffer.from("{ }\n"), contentType: "application/json" }],
])("put --file stores %s with %j so that get can reproduce it", (name, text, typed) => {
  expect(verbatimFile(name, Buffer.from(text), undefined)).toEqual({ ok: true, value: typed });
});

describe("an export", () => {
  const item = (key: string, value: unknown, contentType = "application/json") =>
    ({ key, value, contentType, modRevision: 1, leaseId: null }) as ConfigItem;

  test("round-trips JSON, text and bytes", () => {
    const items = [
      item("a/yes", "yes"),
      item("a/number", "0123"),
      item("a/null", null),
      item("a/list", [1, { b: "x\ny" }]),
      item("a/text", "20", "text/plain"),
      item("a/bytes", Uint8Array.of(0, 255), "application/octet-stream"),
    ];
    const exportedFrom = { storeId: "5e1", revision: 7, prefix: "a/" };
    const read = readDocument(documentText(exportedFrom, items));
    expect(read).toEqual({
      ok: true,
      value: {
        exportedFrom,
        entries: new Map<string, object>([
          ["a/yes", { value: "yes" }],
          ["a/number", { value: "0123" }],
          ["a/null", { value: null }],
          ["a/list", { value: [1, { b: "x\ny" }] }],
          ["a/text", { contentType: "text/plain", value: "20" }],
          ["a/bytes", { contentType: "application/octet-stream", value: Uint8Array.of(0, 255) }],
        ]),
      },
    });
  });

  test("keeps every digit of its numbers, in any YAML notation", () => {
    const items = ["12345678901234567890", "1e400"].map((text) =>
      item(text, new ExactNumber(text)),
    );
    const read = readDocument(documentText({ storeId: "5e1", revision: 7, prefix: "" }, items));
    expect(read.ok && [...read.value.entries.values()]).toEqual(
      items.map(({ value }) => ({ value })),
    );
    const messages = readDocument(
      "{a: +012345678901234567890, b: 0xffffffffffffffff, c: .5, d: 007., e: 0o17, f: -1.50, g: '0x1'}",
    );
    expect(messages.ok && [...messages.value.entries.values()].map(({ value }) => value)).toEqual([
      ...["+012345678901234567890", new ExactNumber("18446744073709551615")],
      ...[0.5, "007.", 15, new ExactNumber("-1.50"), "0x1"],
    ]);
  });

  test("with a missing header field is rejected, and header fields are never read as keys", () => {
    const text = documentText({ storeId: "5e1", revision: 7, prefix: "a/" }, [item("a/b", 1)]);
    for (const name of ["store", "revision", "prefix"]) {
      const read = readDocument(text.replace(new RegExp(`^${name}:.*\n`, "m"), ""));
      expect(read, name).toEqual({ ok: false, error: expect.stringContaining("export again") });
    }
    const emptied = readDocument(text.replace(/^ +a\/b.*\n/m, ""));
    expect(emptied).toEqual({
      ok: true,
      value: { exportedFrom: { storeId: "5e1", revision: 7, prefix: "a/" }, entries: new Map() },
    });
    const own = readDocument("{store: berlin, config: {a: 1}}");
    expect(own.ok && [...own.value.entries.keys()], "keys that only sound alike").toEqual([
      "store",
      "config",
    ]);
  });

  test("rejects numbers that JSON cannot represent, and keeps strings that look like them", () => {
    for (const text of ["{a: .inf}", "{a: [-.INF]}", "{a: .nan}"]) {
      expect(readDocument(text), text).toEqual({
        ok: false,
        error: expect.stringContaining("cannot be represented in JSON"),
      });
    }
    const kept = readDocument(
      documentText({ storeId: "5e1", revision: 7, prefix: "" }, [item("a", ".inf")]),
    );
    expect(kept.ok && kept.value.entries.get("a")).toEqual({ value: ".inf" });
  });

  test("any other object is read as keys and values, and a list or invalid YAML is rejected", () => {
    expect(readDocument('{"a/b": {"c": 1}}')).toEqual({
      ok: true,
      value: { exportedFrom: undefined, entries: new Map([["a/b", { value: { c: 1 } }]]) },
    });
    for (const text of ["[1]", "text", "a: b: c", ""])
      expect(readDocument(text).error, text).toContain(
        text === "a: b: c" ? "is not valid YAML" : "contains no keys",
      );
  });

  const origin = { storeId: "5e1", revision: 7, prefix: "a/" };

  test.each([
    ["yaml", "flat"],
    ["yaml", "nested"],
    ["json", "flat"],
    ["json", "nested"],
  ])("in %s, %s, is read back without its prefix", (format, layout) => {
    const values = { "db/<<": [{}], "db/zip": "007", "db/v": new ExactNumber("1.10"), off: null };
    const items = Object.entries(values).map(([key, value]) => item(`a/${key}`, value));
    const back = readDocument(documentText(origin, items, { format, layout }), `a.${format}`, true);
    expect(
      back.ok &&
        Object.fromEntries([...back.value.entries].map(([key, { value }]) => [key, value])),
    ).toEqual(values);
  });

  test("as .env quotes what needs it, and names a value that it cannot hold", () => {
    const items = [item("a/db/port", 80), item("a/http_proxy", "a #b\nc"), item("a/Q", "it's")];
    expect(documentText(origin, items, { format: "env" })).toBe(
      "DB_PORT=80\nhttp_proxy='a #b\nc'\nQ=\"it's\"\n",
    );
    for (const value of ["a\r", `it's "x"`])
      expect(documentText(origin, [item("a/Q", value)], { format: "env" })).toContain(
        "a/Q has a carriage return",
      );
  });

  test("of release 0.1 keeps a stored field named <<, and is marked as having respelled numbers", () => {
    const old = readDocument(
      "store: s\nrevision: 1\nprefix: a\nconfig:\n  a:\n    <<:\n      b: 1\n",
    );
    expect(old.value).toMatchObject({
      hasRespelledNumbers: true,
      entries: new Map([["a", { value: { "<<": { b: 1 } } }]]),
    });
  });

  test("cannot nest a key under one that has a value", () => {
    expect(
      documentText(origin, [item("a/b", 1), item("a/b/c", 2)], { layout: "nested" }),
    ).toContain("a/b/c cannot be nested");
  });
});

describe("config as environment variables", () => {
  const variablesOf = (prefix: string, values: ReadonlyMap<string, unknown>) => {
    const made = environmentOf(new Layers([prefix]).merge(values).names.values());
    return made.ok ? { ok: true, value: made.value.variables } : made;
  };

  test("a name is the rest of the key in upper case", () => {
    const values = new Map<string, unknown>([
      ["web/db/pool-size", 20],
      ["web/NAME", "a b"],
      ["web/2x", { a: 1 }],
    ]);
    expect(variablesOf("web/", values)).toEqual({
      ok: true,
      value: { DB_POOL_SIZE: "20", NAME: "a b", _2X: '{"a":1}' },
    });
  });

  test("a key that is a variable name also keeps that name, and a PEM file is text", () => {
    const values = Object.entries({
      "w/Log__Level": 1,
      "w/proxy": "a",
      "w/PROXY": "b",
      "w/CERT": Buffer.from("x\n"),
    });
    const value = { Log__Level: "1", LOG_LEVEL: "1", proxy: "a", PROXY: "b", CERT: "x\n" };
    expect(variablesOf("w/", new Map(values))).toEqual({ ok: true, value });
  });

  test.each([
    [
      "two keys for one name",
      [
        ["w/a-b", 1],
        ["w/a/b", 2],
      ],
      "w/a-b and w/a/b both map to the variable A_B",
    ],
    [
      "bytes",
      [["w/a", Uint8Array.of(1)]],
      "w/a has a binary value, which an environment variable cannot hold",
    ],
    [
      "no name is left",
      [["w/", 1]],
      "w/ has no variable name after the prefix; use a shorter prefix",
    ],
  ] as const)("refused: %s", (_, entries, error) => {
    expect(variablesOf("w/", new Map<string, unknown>(entries))).toEqual({ ok: false, error });
  });
});

describe("a template", () => {
  const values = new Map<string, unknown>([
    ["app/theme", "dark"],
    ["pool", { size: 20, hosts: ["a", "b"], none: null }],
  ]);
  const rendered = (text: string) => {
    const template = parseTemplate(text);
    return template.ok ? render(template.value, values) : template;
  };

  test.each([
    ["theme {{ app/theme }}!", "theme dark!"],
    ["{{pool .size}} {{ pool .hosts.1 }} {{ pool .hosts }}", '20 b ["a","b"]'],
    ['{{ pool .other | "none" }} {{ gone | {"a":1} }}', 'none {"a":1}'],
    ["no places: { { } }", "no places: { { } }"],
  ])("%s", (text, result) => {
    expect(rendered(text)).toEqual({ ok: true, value: result });
  });

  test.each([
    [
      "\n{{ gone }}",
      'line 2: gone does not exist; create it, or set a default with {{ gone | "..." }}',
    ],
    [
      "{{ pool .toString }}",
      'line 1: pool .toString does not exist; create it, or set a default with {{ pool .toString | "..." }}',
    ],
    ["{{ a | b }}", "line 1: the default b is not valid JSON; put a string in double quotes"],
    [
      "{{ a b }}",
      'line 1: invalid placeholder {{ a b }}; expected {{ key .field | default }}, or {{ "{{" }} for literal braces',
    ],
  ])("rejects %j", (text, error) => {
    expect(rendered(text)).toEqual({ ok: false, error });
  });
});

test("a file is parsed as JSON for the same content types as in a node", () => {
  const bytes = Buffer.from("[1]");
  const valueAs = (type: string) => typedFile("file", bytes, type).value.value;
  expect(valueAs("application/json-seq")).toBe(bytes);
  expect(valueAs("application/geo+json-seq")).toBe(bytes);
  expect(valueAs("model/gltf+json")).toEqual([1]);
  expect(valueAs("Application/JSON ; charset=utf-8")).toEqual([1]);
});

const latin1 = Buffer.from("Köln", "latin1");
test.each([
  ["-", Buffer.from("\uFEFF8080\r\n"), { value: Buffer.from("8080\r\n") }],
  ["a.csv", Buffer.from("\uFEFFa,b"), { value: Buffer.from("\uFEFFa,b") }],
  [".env.production", Buffer.from("\uFEFFA=1", "utf16le"), { value: Buffer.from("A=1") }],
  ["-", Buffer.from("\uFEFF1", "utf16le"), { error: expect.stringContaining("--string") }],
  ["a.yaml", latin1, { error: expect.stringContaining("Save it as UTF-8") }],
  ["a.png", latin1, { value: latin1 }],
])("case %#: put converts, keeps or rejects the encoding of %s", (name, bytes, result) => {
  expect(inUtf8(name, bytes, { contentType: undefined, isText: false })).toMatchObject(result);
});
