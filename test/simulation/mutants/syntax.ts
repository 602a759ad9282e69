/**
 * Finds a TypeScript fragment in a source file by its tokens. Whitespace, comments, quote styles,
 * and the commas and bars that a formatter adds at line breaks are ignored, so that reformatting
 * does not affect a match.
 */
import { transformSync } from "esbuild";
import ts from "typescript";
import { messageOf } from "../../../src/core/base/assert.ts";

type Token = { readonly text: string; readonly start: number; readonly end: number };

/** A range of characters. `end` is exclusive. */
export type Span = { readonly start: number; readonly end: number };

/** Caches scanned sources, because many fragments are searched for in each. */
const sources = new Map<string, readonly Token[]>();

/** Every match of `piece` in `source`, in order. A fragment without tokens matches nothing. */
export function matchesOf(piece: string, source: string): readonly Span[] {
  const wanted = tokensOf(piece);
  const [first] = wanted;
  if (first === undefined) return [];
  const tokens = sources.get(source) ?? tokensOf(source);
  sources.set(source, tokens);
  const matches: Span[] = [];
  for (let from = 0; from + wanted.length <= tokens.length; from++) {
    const last = tokens[from + wanted.length - 1];
    const begins = tokens[from];
    if (begins === undefined || last === undefined) break;
    if (wanted.every(({ text }, i) => tokens[from + i]?.text === text))
      matches.push({ start: begins.start, end: last.end });
  }
  return matches;
}

/** Whether two fragments have the same tokens. */
export function hasSameTokens(one: string, other: string): boolean {
  const [a, b] = [tokensOf(one), tokensOf(other)];
  return a.length === b.length && a.every(({ text }, i) => text === b[i]?.text);
}

/** esbuild's syntax error for `source`, or undefined if it compiles. */
export function syntaxErrorIn(source: string): string | undefined {
  try {
    transformSync(source, { loader: "ts", logLevel: "silent" });
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

function tokensOf(text: string): readonly Token[] {
  const tokens = scan(text);
  return tokens.filter((_, i) => !isOfFormat(tokens, i));
}

const closing = [")", "]", "}", ">"];
const beforeBar = ["=", ":", "<", "(", ",", "=>"];

/** Whether the token is a trailing comma, or a leading bar of a union type. */
function isOfFormat(tokens: readonly Token[], i: number): boolean {
  const text = tokens[i]?.text ?? "";
  if (text === ",") return closing.includes(tokens[i + 1]?.text ?? "");
  return (text === "|" || text === "&") && beforeBar.includes(tokens[i - 1]?.text ?? "");
}

function scan(text: string): readonly Token[] {
  const scanner = ts.createScanner(ts.ScriptTarget.Latest, true, ts.LanguageVariant.Standard, text);
  const tokens: Token[] = [];
  /** For each open template literal, the brace depth within its current expression. */
  const templates: number[] = [];
  let before = ts.SyntaxKind.Unknown;
  for (let kind = scanner.scan(); kind !== ts.SyntaxKind.EndOfFileToken; kind = scanner.scan()) {
    const depth = templates.at(-1);
    if (kind === ts.SyntaxKind.CloseBraceToken && depth === 0) {
      kind = scanner.reScanTemplateToken(false);
      if (kind === ts.SyntaxKind.TemplateTail) templates.pop();
    } else if (kind === ts.SyntaxKind.TemplateHead) templates.push(0);
    else if (kind === ts.SyntaxKind.OpenBraceToken && depth !== undefined)
      templates[templates.length - 1] = depth + 1;
    else if (kind === ts.SyntaxKind.CloseBraceToken && depth !== undefined)
      templates[templates.length - 1] = depth - 1;
    else if (isSlash(kind) && !endsValue(before)) kind = scanner.reScanSlashToken();
    const isText = kind === ts.SyntaxKind.StringLiteral;
    tokens.push({
      text: isText ? JSON.stringify(scanner.getTokenValue()) : scanner.getTokenText(),
      start: scanner.getTokenStart(),
      end: scanner.getTokenEnd(),
    });
    before = kind;
  }
  return tokens;
}

function isSlash(kind: ts.SyntaxKind): boolean {
  return kind === ts.SyntaxKind.SlashToken || kind === ts.SyntaxKind.SlashEqualsToken;
}

/** A slash after a value is a division. Anywhere else it starts a regular expression. */
function endsValue(kind: ts.SyntaxKind): boolean {
  return (
    kind === ts.SyntaxKind.CloseParenToken ||
    kind === ts.SyntaxKind.CloseBracketToken ||
    kind === ts.SyntaxKind.CloseBraceToken ||
    kind === ts.SyntaxKind.Identifier ||
    kind === ts.SyntaxKind.ThisKeyword ||
    kind === ts.SyntaxKind.NumericLiteral ||
    kind === ts.SyntaxKind.BigIntLiteral ||
    kind === ts.SyntaxKind.StringLiteral ||
    kind === ts.SyntaxKind.NoSubstitutionTemplateLiteral ||
    kind === ts.SyntaxKind.TemplateTail
  );
}
