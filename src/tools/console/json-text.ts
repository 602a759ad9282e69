// Pretty-prints JSON without parsing its values, so that numbers keep all their digits.
import { parsedDepthMax } from "../../core/base/exact-json.ts";

export type Token = {
  readonly kind: "name" | "text" | "number" | "word" | "mark" | "space";
  readonly text: string;
};

const pieces = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
const lineMax = 72;

/** Tokenizes and indents `json`, which must be valid. Short or very deep parts stay on one line. */
export function tokensOf(json: string): readonly Token[] {
  const found = json.match(pieces) ?? [];
  const tokens: Token[] = [];
  let at = 0;
  const space = (text: string) => void tokens.push({ kind: "space", text });

  const value = (indent: string): void => {
    const piece = found[at++] ?? "";
    if (piece !== "{" && piece !== "[") return void tokens.push(tokenOf(piece));
    if (indent.length === 2 * parsedDepthMax) {
      const start = at - 1;
      at = nestedEnd(found, start);
      return void tokens.push({ kind: "mark", text: found.slice(start, at).join("") });
    }
    const close = piece === "{" ? "}" : "]";
    tokens.push({ kind: "mark", text: piece });
    const isShort = isOneLine(found, at - 1);
    const inner = `${indent}  `;
    const pause = isShort ? (piece === "{" ? " " : "") : `\n${inner}`;
    if (found[at] === close) return void tokens.push({ kind: "mark", text: found[at++] ?? "" });
    space(pause);
    while (at < found.length) {
      if (piece === "{") {
        tokens.push(
          { kind: "name", text: found[at++] ?? "" },
          { kind: "mark", text: found[at++] ?? "" },
        );
        space(" ");
      }
      value(inner);
      if (found[at] !== ",") break;
      tokens.push({ kind: "mark", text: found[at++] ?? "" });
      space(isShort ? " " : `\n${inner}`);
    }
    space(isShort ? (piece === "{" ? " " : "") : `\n${indent}`);
    tokens.push({ kind: "mark", text: found[at++] ?? "" });
  };
  value("");
  return tokens;
}

/** Formats `json` like `tokensOf`. Invalid JSON is returned unchanged. */
export function pretty(json: string): string {
  return isJson(json)
    ? tokensOf(json)
        .map(({ text }) => text)
        .join("")
    : json;
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** The position after the array or object at `start`. */
function nestedEnd(found: readonly string[], start: number): number {
  let at = start + 1;
  for (let depth = 1; depth > 0 && at < found.length; at++) {
    if (found[at] === "{" || found[at] === "[") depth += 1;
    else if (found[at] === "}" || found[at] === "]") depth -= 1;
  }
  return at;
}

/** Whether the array or object at `start` has no nesting and fits on one line. */
function isOneLine(found: readonly string[], start: number): boolean {
  let length = 0;
  for (let at = start + 1; at < found.length; at++) {
    const piece = found[at] ?? "";
    if (piece === "}" || piece === "]") return true;
    length += piece.length + 1;
    if (piece === "{" || piece === "[" || length > lineMax) return false;
  }
  return true;
}

function tokenOf(text: string): Token {
  if (text.startsWith('"')) return { kind: "text", text };
  return { kind: /^[-\d]/.test(text) ? "number" : "word", text };
}
