import { expect, test } from "vitest";
import { riskOf } from "../../../openapi/postgres/query-arguments.ts";

test.each([
  ["DO $body$ BEGIN COMMIT; END $body$", "none"],
  ["SELECT E'', '; END'", "none"],
  ["SELECT 'unterminated; COMMIT", "none"],
  ["SELECT $$unterminated; COMMIT", "none"],
  ["PREPARE mine AS SELECT 1 AS rollback; SELECT", "none"],
  ["SELECT 'C:\\'", "none"],
  ["SELECT 'C:\\', '; END'", "unknown"],
  [" ; /* a /* b */ c */ commit ; -- done", "commit"],
  ["PREPARE/**/ TRANSACTION 'mine'", "commit"],
  ["ROLLBACK\nWORK TO s; SELECT", "rollback"],
  ["SELECT; abort;", "rollback"],
  ["ROLLBACK /* TO s */; SELECT", "escape"],
  ["SELECT E'\\\\'; END", "unknown"],
])("the risk of %j is %s", (text, risk) => {
  for (const statement of [text, { text }, { cursor: { text } }])
    expect(riskOf([statement])).toBe(risk);
});

test.each([
  ["SELECT E'\\\\'; END", "escape", "escape"],
  ["SELECT 'C:\\'; END", "escape", "none"],
  ["SELECT 'it\\'s'; END", "none", "escape"],
  ["SELECT E'a' -- b\n'\\''; END", "escape", "escape"],
])("the risk of %j is %s with conforming strings, and %s without", (text, on, off) => {
  expect([riskOf([text], "on"), riskOf([text], "off")]).toEqual([on, off]);
});

test("a literal may have millions of escapes", () => {
  expect(riskOf([`SELECT E'${"a\\n".repeat(6_000_000)}; END'`])).toBe("none");
});
