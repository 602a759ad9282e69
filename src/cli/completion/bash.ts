/**
 * Bash passes a completion function the line as typed and inserts the replies verbatim, so unquoting and quoting are up to us.
 */
import { isPlainWord } from "../terminal/shell.ts";

/**
 * Returns bash's replies for `line`, the command up to the cursor. `replaced` is the end of the line that bash will overwrite. It
 * can be less than the last word, because bash also splits at `:`, `=` and an opening quote.
 */
export async function bashReplies(
  { line, replaced }: { readonly line: string; readonly replaced: string },
  complete: (words: readonly string[]) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const { words, quote } = parse(line.slice(0, line.length - replaced.length));
  const kept = words.at(-1) ?? "";
  const endings = (await complete(parse(line).words.slice(1))).map((word) => word.slice(kept.length));
  if (quote === "") return endings.map((ending) => ending.replace(/./gu, (char) => (isPlainWord(char) ? char : `\\${char}`)));
  // Readline adds and drops quotes around a reply, so one that has to leave the open quote cannot be inserted safely.
  return endings.filter((ending) => !(quote === "'" ? /'/ : /["$`\\!]/).test(ending));
}

/** Splits an unfinished command into unquoted words, without expanding anything. `quote` is the quote left open, if any. */
function parse(line: string): { readonly words: readonly string[]; readonly quote: string } {
  const words: string[] = [];
  let word: string | undefined;
  let quote = "";
  for (let at = 0; at < line.length; at++) {
    const char = line.charAt(at);
    if (quote === "" && /[ \t\n]/.test(char)) {
      if (word !== undefined) words.push(word);
      word = undefined;
      continue;
    }
    word ??= "";
    if (char === quote) quote = "";
    else if (quote === "" && /['"]/.test(char)) quote = char;
    else word += char === "\\" && quote !== "'" ? line.charAt(++at) : char;
  }
  return { words: [...words, word ?? ""], quote };
}
