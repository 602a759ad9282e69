import { expect, test } from "vitest";
import { jsonAsWritten } from "../../../../../src/core/base/exact-json.ts";
import { readDocument } from "../../../../../src/tools/shared/documents/document.ts";
import { withStoredTypes } from "../../../../../src/tools/shared/documents/stored-types.ts";

test.each([
  [".env", "A=false", "true", "false"],
  [".env", "A=1.10", "50", "1.10"],
  [".env", "A=12345678901234567890", "50", "12345678901234567890"],
  [".env", "A='[1]'", "[]", "[1]"],
  [".env", "A=null", "null", "null"],
  [".env", "A=50", '"40"', '"50"'],
  [".env", "A=007", "50", '"007"'],
  [".env", "A=true", "50", '"true"'],
  [".env", "A=", "true", '""'],
  ["a.properties", "A=2", "1", "2"],
  ["a.ini", "[A]\nport=2\nnew=3", '{"port":1}', '{"port":2,"new":"3"}'],
  ["a.yaml", 'apiVersion: v1\nkind: ConfigMap\ndata: {A: "2"}', "1", "2"],
  ["a.yaml", 'A: "2"', "1", '"2"'],
])("in %s, %j over the stored %s becomes %s", (name, text, stored, expected) => {
  const document = readDocument(text, { name, warn: () => {} }).value;
  const entries = withStoredTypes(
    document,
    new Map([["A", { value: jsonAsWritten.parse(stored) }]]),
  );
  expect(jsonAsWritten.stringify(entries.get("A").value)).toBe(expected);
});
