import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Replaced } from "../bundle.ts";
import { hasSameTokens, matchesOf, syntaxErrorIn } from "./syntax.ts";

/**
 * Replaces the one occurrence of `find` in `file`. The comparison is by tokens, so formatting and
 * comments do not matter.
 */
export type Edit = { readonly file: string; readonly find: string; readonly replace: string };

/** A deliberate safety bug that the simulator must catch. */
export type Mutant = {
  readonly name: string;
  /** What goes wrong with the bug in place. */
  readonly why: string;
  /** The scenarios in test/simulation that must fail. Default: a seeded run must have a finding. */
  readonly caughtBy?: string;
  /** The simulator runs with `--sdk`, so that most seeds have SDK programs. */
  readonly needsSdk?: true;
  readonly edits: readonly Edit[];
};

export const root = join(import.meta.dirname, "../../..");

/**
 * Returns the edited text of each file, and writes nothing. Throws if an edit no longer applies to
 * the source.
 */
export function edited(edits: readonly Edit[]): Replaced {
  const sources = new Map<string, string>();
  for (const { file, find, replace } of edits) {
    const text = sources.get(file) ?? readFileSync(join(root, file), "utf8");
    const matches = matchesOf(find, text);
    const [match] = matches;
    if (match === undefined || matches.length > 1)
      throw new Error(`${file} has ${matches.length} matches, not one, for: ${find}`);
    if (hasSameTokens(find, replace)) throw new Error(`the edit does not change ${file}: ${find}`);
    sources.set(file, text.slice(0, match.start) + replace + text.slice(match.end));
  }
  // A syntax error would fail every test, and so pass for a caught mutant.
  for (const [file, text] of sources) {
    const syntaxError = syntaxErrorIn(text);
    if (syntaxError !== undefined)
      throw new Error(`${file} does not compile after the edit: ${syntaxError}`);
  }
  return sources;
}
