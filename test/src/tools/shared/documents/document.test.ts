import { parseEnv } from "node:util";
import { describe, expect, test } from "vitest";
import { ExactNumber } from "../../../../../src/core/base/exact-json.ts";
import { readDocument } from "../../../../../src/tools/shared/documents/document.ts";

function read(name: string, content: string | Uint8Array, options = {}) {
  const warnings: string[] = [];
  const bytes = typeof content === "string" ? Buffer.from(content) : content;
  const result = readDocument(bytes, {
    name,
    warn: (message) => warnings.push(message),
    ...options,
  });
  if (!result.ok) return { error: result.error };
  return {
    values: Object.fromEntries([...result.value.entries].map(([key, { value }]) => [key, value])),
    warnings,
  };
}

const exact = (text: string) => new ExactNumber(text);
const base64 = (text: string) => Buffer.from(text).toString("base64");
const configMap = "apiVersion: v1\nkind: ConfigMap\ndata:\n  PORT: '80'\n";
const etcd = (fields: object) => JSON.stringify({ header: { cluster_id: 1 }, ...fields });

const samples = [
  [
    ".env.local",
    'export CITY=Köln # home\nKEY="a\nb=\\nc" # x\n',
    { CITY: "Köln", KEY: "a\nb=\nc" },
  ],
  [
    "a.json",
    '// top\n{"city": "Köln", /* x */ "url": "http://a",\n"list": [1,],}',
    { city: "Köln", url: "http://a", list: [1] },
  ],
  [
    "a.yml",
    "a: &a {x: 1, y: 2}\nb:\n  y: Köln\n  <<: [*a, {x: 3}]\n---\n",
    { a: { x: 1, y: 2 }, b: { x: 1, y: "Köln" } },
  ],
  [
    "a.toml",
    'city = "Köln"\n[db]\nport = 5_432\nnote = """\na\nb"""\n',
    { city: "Köln", db: { port: 5432, note: "a\nb" } },
  ],
  [
    "a.ini",
    "; top\ncity = Köln\n[db]\nurl: a;b=c\ncolor = #fff\nl = a\n  b\n",
    { city: "Köln", db: { url: "a;b=c", color: "#fff", l: "a\nb" } },
  ],
  ["a.properties", "! top\ncity Köln\na.b=x: \\u00e9\\\n   y\n", { city: "Köln", "a.b": "x: éy" }],
] as const;

describe.each(samples)("%s", (name, text, values) => {
  const utf16 = (content: string) => Buffer.from(content, "utf16le");
  test.each([
    ["UTF-8", text],
    ["UTF-8 with a byte order mark and CRLF", `\uFEFF${text.replaceAll("\n", "\r\n")}`],
    ["CR line ends", text.replaceAll("\n", "\r")],
    ["UTF-16LE", utf16(`\uFEFF${text}`)],
    ["UTF-16BE", utf16(`\uFEFF${text}`).swap16()],
  ])("is read from %s", (_, content) => {
    expect(read(name, content)).toEqual({ values, warnings: [] });
  });

  test("is rejected in an encoding that would have to be guessed", () => {
    const error = expect.stringContaining("Save it as UTF-8");
    expect(read(name, utf16(text))).toEqual({ error });
    expect(read(name, Buffer.from(text, "latin1"))).toEqual({ error });
  });
});

test("a .env file gives the values that Node.js gives", () => {
  const text =
    'A=b #c#d\nB=\'x\ny#z\'\nC=`it\'s "x"`\nD=\nE=a=b\nF=$A\nA_2="1\n2"\nE=last\nG= # none\n';
  expect(read("web.env", text)).toEqual({ values: { ...parseEnv(text) }, warnings: [] });
});

test.each([
  [
    "a.yml",
    "a: 007\nb: +49\nc: 1.10\nd: 12e5\n010: no\ne: 2024-01-15",
    { a: "007", b: "+49", c: exact("1.10"), d: exact("12e5"), "010": "no", e: "2024-01-15" },
  ],
  ["a.json", '{"a": [1.10, 1.5]}', { a: [exact("1.10"), 1.5] }],
  [
    "a.toml",
    "a = [1.10, 1.5] # it's 2.0\nb = 1979-05-27 07:32:00Z\nc = 9007199254740993\n1.10 = '2.50'",
    {
      a: [exact("1.10"), 1.5],
      b: "1979-05-27 07:32:00Z",
      c: exact("9007199254740993"),
      1: { 10: "2.50" },
    },
  ],
  ["-", '{\n  // c\n  "a": 1\n}', { a: 1 }],
  ["-", "{a: 1}", { a: 1 }],
  ["a.yaml", '{\n  # c\n  "a": b\n}', { a: "b" }],
  ["a.yaml", "a: [/*, //b]", { a: ["/*", "//b"] }],
  ["my.cnf", "[a]\nb=1  ; c", { a: { b: "1" } }],
  [
    "a.yaml",
    `${configMap}binaryData: {B: AP8=}\n---\napiVersion: v1\nkind: Service`,
    { PORT: "80", B: Uint8Array.of(0, 255) },
  ],
  [
    "a.json",
    JSON.stringify(
      [
        ["a/", ""],
        ["a/b", "{}"],
        ["a/c", "1.10"],
      ].map(([key, value]) => ({ key, flags: 0, value: base64(value) })),
    ),
    { "a/b": {}, "a/c": "1.10" },
  ],
  [
    "-",
    etcd({
      kvs: [
        { key: base64("/a"), value: "/w==" },
        { key: base64("b") },
        { key: base64("c"), lease: 7 },
      ],
    }),
    { "/a": Uint8Array.of(255), b: "" },
  ],
])("case %#: %s keeps its values", (name, content, values) => {
  expect(read(name, content).values).toEqual(values);
});

test.each([
  ["a.yml", "a: off", { a: "off" }, ["off in line 1, which was read as text. Write true or false"]],
  [
    "a.yml",
    "a: [1_000, 0b11]",
    { a: ["1_000", "0b11"] },
    ["a number in line 1", "a number in line 1"],
  ],
  ["a.yml", "on: 'off'\nb: !!str no\nc: nope", { on: "off", b: "no", c: "nope" }, []],
  ["a.ini", "a = 1\n\n  2\n; c\n  3\n\nb = 4\n  5", { a: "1\n\n2\n3", b: "4\n5" }, []],
  [
    "my.cnf",
    "[mysqld]\nport=1\nskip-name-resolve # see: DNS\n  quick\nquick",
    { mysqld: { port: "1", "skip-name-resolve": "true", quick: "true" } },
    [],
  ],
  [
    "a.ini",
    'a = 128M  ; limit\nb = x y   ; aligned\nf = /tmp/x\t; log\nc = "x ; y"\nd = p\n  q>=1\n  r==2\ne =\n  A=1',
    { a: "128M", b: "x y", f: "/tmp/x", c: "x ; y", d: "p\nq>=1\nr==2", e: "\nA=1" },
    [],
  ],
  [
    "a.yml",
    "a: [1e6, 1e-5, 1234e+56, '1234e56', 0x1F, .5, 1.10]\nb: 10\u00a0km",
    {
      a: [exact("1e6"), exact("1e-5"), exact("1234e+56"), "1234e56", 31, 0.5, exact("1.10")],
      b: "10\u00a0km",
    },
    [],
  ],
  ["a.json", '{"a": 1234e56}', { a: exact("1234e56") }, []],
  ["a.properties", 'a=1\na="2"\nb=x\\:\\y\nc=1\u00a0m', { a: '"2"', b: "x:y", c: "1\u00a0m" }, []],
  ["a.ini", "log=/a.log ; the log\nsize=5   ; in MB", { log: "/a.log", size: "5" }, []],
  ["a.ini", "a = f[x=1,\n  y=2,\n  z=3]\nb = 4", { a: "f[x=1,\ny=2,\nz=3]", b: "4" }, []],
  ["a.ini", "a =\n  [1, 2]\nb = 3", { a: "\n[1, 2]", b: "3" }, []],
  [
    "a.ini",
    "[DEFAULT]\na = 1\n[s]\nb = %(a)s",
    { DEFAULT: { a: "1" }, s: { b: "%(a)s" } },
    ["not copied", "not expanded"],
  ],
])("case %#: %s warns exactly where other readers disagree", (name, content, values, warnings) => {
  expect(read(name, content)).toEqual({
    values,
    warnings: warnings.map((text) => expect.stringContaining(text)),
  });
});

test("__proto__ is a name like any other", () => {
  for (const [name, text] of [
    ["a.json", '{"__proto__":"1"}'],
    ["a.yml", "__proto__: '1'"],
    ["a.toml", "__proto__='1'"],
    ["a.ini", "__proto__=1"],
    [".env", "__proto__=1"],
  ]) {
    expect(Object.entries(read(name, text).values), name).toEqual([["__proto__", "1"]]);
  }
});

test("--document, --format and --flatten choose what becomes a key", () => {
  expect(
    read("a.yml", "a: 1\n---\nb: {c: {d: [1]}, e: {}}", { document: 2, flatten: true }).values,
  ).toEqual({
    "b/c/d": [1],
    "b/e": {},
  });
  expect(read("-", "A=1", { format: "env" }).values).toEqual({ A: "1" });
  expect(read("-", "a/b: 1\na: {b: 2}", { flatten: true }).error).toContain("two values for a/b");
  expect(read("-", '{"a":1}', { format: "etcd" }).error).toContain("--format etcd");
});

const laughs = Array.from({ length: 40 }, (_, n) => `a${n + 1}: &a${n + 1} [*a${n}, *a${n}]`).join(
  "\n",
);

test.each([
  [".env", "A=1\nPORT\n", "invalid line 2"],
  [".env", 'A="x\nB=1\n', 'no closing " for the value of A'],
  [".env", 'A="x\\"y"', "A quote cannot be escaped"],
  [".env", "A=1\nPASSWORD=abc#123", "# in the value of PASSWORD in line 2"],
  [".env", "COLOR=#fff", "# in the value of COLOR"],
  ["a.yml", "a: {sha: 1234e56}", "may be text or a number in line 1"],
  ["a.yml", "db:\n\u00a0\u00a0host: a", "no-break space in line 2"],
  ["a.yml", "db:\n  host:\u00a0a", "no-break space in line 2"],
  ["a.properties", "a\u00a0= 1", "no-break space"],
  ["a.properties", Uint8Array.of(65, 61, 0x80, 0x35), "Save it as UTF-8"],
  ["a.ini", "password = abc ;def", "; or # in the value of password in line 1"],
  ["a.ini", "command = cd x ; make", "; or # in the value of command"],
  ["a.ini", "command = /bin/a ; /bin/b", "; or # in the value of command"],
  ["a.ini", "ports = 80 ; 443", "; or # in the value of ports"],
  ["a.ini", "separator = ;", "; or # in the value of separator"],
  ["a.ini", "a = 1  ; c\nb = abc ;def", "; or # in the value of b"],
  ["a.ini", "a = 1  # c\nb = cd x ; make", "; or # in the value of b"],
  ["a.ini", '; a = 1  ; c\nb = "x  ; y"\nc =\n  d=1  ; e\nf = cd x ; make', "in the value of f"],
  ["a.ini", "a = 1\n  b = 2", "indented line 2"],
  ["a.ini", "a = f[1],\n  b = 2", "indented line 2"],
  ["a.ini", "a = f[1\n  b = 2", "indented line 2"],
  ["a.ini", "a = 1\n  [b]", "indented line 2"],
  ["my.cnf", "[a]\nb=1\n!includedir /etc/d/", "includes other files in line 3"],
  ["-", etcd({ kvs: [{ key: base64("a") }] }), "without --keys-only"],
  ["a.json", '{"a": tru}', "not valid JSON: invalid symbol in line 1"],
  ["a.json", '{"a": 1,\n"a": 2}', "repeats a in line 2"],
  ["a.json", "// none\n", "contains no keys"],
  ["-", "{a:1}", "no value for a:1"],
  ["-", '{"a": tru}', "not valid JSON"],
  ["a.json", "{'a': None}", "not valid JSON"],
  ["a.json", '{"a": 1,\n"b": NaN}', "has NaN, which cannot be represented in JSON, in line 2"],
  ["a.json", '{"a": -Infinity}', "has -Infinity"],
  ["a.yaml", '{\n  // c\n  "a": 1\n}', "JSON comment in line 2"],
  ["a.yaml", '{"a": 1 // c\n}', "JSON comment in line 1"],
  ["a.properties", Uint8Array.of(97, 61, 0xb3, 0xf3, 0xbf, 107, 111), "Save it as UTF-8"],
  ["a.json", "[".repeat(100_000), "nested too deeply"],
  ["a.yml", `a: ${"[".repeat(100_000)}`, "nested too deeply"],
  ["a.yml", `a0: &a0 x\n${laughs}`, "aliases that expand"],
  ["a.yml", "a: &a [*a]", "has an alias without an anchor"],
  ["a.yml", "a: 1\na: 2", "repeats a in line 2"],
  ["a.yml", "a: !secret x", "an unsupported YAML tag in line 1"],
  ["a.yml", "a: {{ x }}", "in quotes"],
  ["a.yml", "a: 1\n---\na: 2", "has 2 documents"],
  ["a.yml", "apiVersion: v1\nkind: Secret", "Kubernetes Secret"],
  ["a.yml", "```yaml\na: 1\n```", "Markdown code fence"],
  ["a.toml", "a =\u00a01", "no-break spaces"],
  ["a.toml", "a = inf", "cannot be represented in JSON"],
  ["a.toml", "a = 1\nb =", "(line 2)"],
  ["a.ini", "[a]\nb=1\nb=2", "repeats b in line 3"],
  ["a.ini", "[a]\nb=1\nb", "repeats b in line 3"],
  ["a.ini", "[a]\nport 3306", "invalid line 2"],
  ["a.properties", "a=C:\\users", "invalid \\u escape"],
  ["a.properties", "a=1\n#---\na=2", "several documents"],
  ["a.properties", "<<<<<<< HEAD\na=1\n=======\na=2\n>>>>>>> b\n", "merge conflict"],
  ["-", "A=1", "Set --format"],
  ["-", etcd({ kvs: [], more: true }), "without --limit"],
  ["a.env", Buffer.concat([Buffer.from("A=ö\nB="), Uint8Array.of(0xf6)]), "Save it as UTF-8"],
  ["a.env", Uint8Array.of(65, 61, 0xcf, 0xf0, 0xe8, 0xe2), "Save it as UTF-8"],
])("case %#: %s is rejected with its cause", (name, content, cause) => {
  expect(read(name, content).error).toContain(cause);
});
