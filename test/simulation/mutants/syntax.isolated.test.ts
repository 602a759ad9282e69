import { describe, expect, test } from "vitest";
import { hasSameTokens, matchesOf, syntaxErrorIn } from "./syntax.ts";

/** The source text of each match of `piece`. */
const found = (piece: string, source: string): readonly string[] =>
  matchesOf(piece, source).map(({ start, end }) => source.slice(start, end));

describe("a source fragment", () => {
  test("matches across line breaks, comments, quote styles and trailing commas", () => {
    const source = "const a = 1;\nsend(\n  raft, // to whom\n  'x',\n);\n";
    expect(found('send(raft, "x");', source)).toEqual(["send(\n  raft, // to whom\n  'x',\n);"]);
  });
  test("matches a union type that is split over lines", () => {
    expect(
      found('type Role = "leader" | "follower";', 'type Role =\n  | "leader"\n  | "follower";'),
    ).toHaveLength(1);
  });
  test("matches every occurrence, and only whole tokens", () => {
    expect(found("a + b", "x = a + b; y = a+b; z = aa + b; w = a + bb;")).toEqual(["a + b", "a+b"]);
    expect(found("vote", "votes; revote; // vote")).toEqual([]);
  });
  test("does not match inside a string, where whitespace is significant", () => {
    expect(found("a b", 'x = "a b"; y = `a b`;')).toEqual([]);
    expect(found('x = "a b"', 'x = "a  b"')).toEqual([]);
  });
  test("matches after template literals and regular expressions", () => {
    const source =
      // biome-ignore lint/suspicious/noTemplateCurlyInString: the string is source code
      "const t = `a ${f({ b: `${c}` })} /`; const r = /[`'\"]/.test(t) ? x / y : {}; end(t);";
    expect(found("end(t);", source)).toEqual(["end(t);"]);
    expect(found("x / y", source)).toEqual(["x / y"]);
  });
  test("without tokens matches nothing", () => {
    expect(found("// nothing", "// nothing")).toEqual([]);
  });
});

test("fragments that differ only in formatting have the same tokens", () => {
  expect(hasSameTokens("f(a, b)", "f(\n  a,\n  b,\n)")).toBe(true);
  expect(hasSameTokens("f(a, b)", "f(b, a)")).toBe(false);
});

test("a syntax error is reported", () => {
  expect(syntaxErrorIn("const a: number = 1;")).toBe(undefined);
  expect(syntaxErrorIn("const a = (1;")).toContain('Expected ")"');
});
