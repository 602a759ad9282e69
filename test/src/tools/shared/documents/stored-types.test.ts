import { expect, test } from "vitest";
import { jsonAsWritten } from "../../../../../src/core/base/exact-json.ts";
import { readDocument } from "../../../../../src/tools/shared/documents/document.ts";
import {
  typeChanges,
  withStoredTypes,
} from "../../../../../src/tools/shared/documents/stored-types.ts";

function over(stored: object, name: string, text: string, isExport = false) {
  const document = readDocument(text, { name, warn: () => {} }).value;
  const before = { contentType: "application/json", ...stored };
  const { entries, misfit } = withStoredTypes({ ...document, isExport }, new Map([["A", before]]));
  const after = entries.get("A");
  return { after, misfit, changes: typeChanges([{ key: "A", before, after }]) };
}
const json = (text: string) => ({ value: jsonAsWritten.parse(text) });

test.each([
  [".env", "A=false", "true", "false"],
  [".env", "A=False", "true", "false"],
  [".env", "A=0", "true", "false"],
  [".env", "A=TRUE", "false", "true"],
  [".env", "A=1", "false", "true"],
  [".env", "A=0", "50", "0"],
  [".env", "A=1.10", "50", "1.10"],
  [".env", "A=12345678901234567890", "50", "12345678901234567890"],
  [".env", "A='[1]'", "[]", "[1]"],
  [".env", "A=null", "null", "null"],
  [".env", "A=", "null", "null"],
  [".env", "A=hunter2", "null", '"hunter2"'],
  [".env", "A=50", '"40"', '"50"'],
  [".env", "A=False", '"True"', '"False"'],
  ["a.properties", "A=2", "1", "2"],
  ["consul.json", '[{"key":"A","flags":0,"value":"MA=="}]', "true", "false"],
  [
    "a.ini",
    "[A]\nport=2\ntls=0\nnew=3",
    '{"port":1,"tls":true}',
    '{"port":2,"tls":false,"new":"3"}',
  ],
  ["a.yaml", 'apiVersion: v1\nkind: ConfigMap\ndata: {A: "2"}', "1", "2"],
])("in %s, %j over the stored %s becomes %s", (name, text, stored, expected) => {
  const { after, ...said } = over(json(stored), name, text);
  expect(jsonAsWritten.stringify(after.value)).toBe(expected);
  expect(said).toEqual({ misfit: undefined, changes: [] });
});

test.each([
  [".env", "A=007", "50", "A is a number"],
  [".env", "A=true", "50", "A is a number"],
  [".env", "A=null", "50", "A is a number"],
  [".env", "A=", "true", "A is a boolean"],
  [".env", "A=10", "true", "A is a boolean"],
  [".env", "A=a,b", '["x"]', "A is a list"],
  [".env", "A=[]", "{}", "A is a map"],
  ["a.ini", "[A]\ntls=maybe", '{"tls":true}', "A .tls is a boolean"],
])("in %s, %j does not fit the stored %s", (name, text, stored, cause) => {
  expect(over(json(stored), name, text).misfit).toContain(cause);
});

test.each([
  ['A: "2"', "1", "its type from a number to text"],
  ["A:", '"x"', "its type from text to null"],
  ["A: {a: 1, on: off}", '{"a":2,"on":true}', "the type of a field from a boolean to text"],
])("the YAML %j over the stored %s changes %s", (text, stored, change) => {
  expect(over(json(stored), "a.yaml", text)).toMatchObject({
    misfit: undefined,
    changes: [`A changes ${change}.`],
  });
});

const bytes = (text: string) => new TextEncoder().encode(text);
const yaml = { value: bytes("a: 1"), contentType: "application/yaml" };

test.each([
  ['A: "a: 2"', yaml, "a: 2"],
  ['A: "a: 1"', yaml, yaml.value],
  ["A: !!binary AAE=", { value: bytes("\0"), contentType: "image/png" }, Buffer.from([0, 1])],
  ["A: new", { value: "old", contentType: "text/html" }, "new"],
  ["A: [2]", { value: [1], contentType: "application/geo+json" }, [2]],
])("%j keeps the content type of %j", (text, stored, value) => {
  expect(over(stored, "a.yaml", text)).toEqual({
    after: { value, contentType: stored.contentType },
    changes: [],
  });
});

test.each([
  ["a map", "A: {a: 2}", false],
  ["the text of an export", 'A: "a: 2"', true],
])("%s replaces a YAML value with JSON, and the plan says so", (_, text, isExport) => {
  expect(over(yaml, "a.yaml", text, isExport).changes).toEqual([
    "A changes its content type from application/yaml to application/json.",
  ]);
});
