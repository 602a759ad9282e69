/** Compares two texts line by line, and two lines word by word. */
import { diffArrays } from "diff";

export type Line = { readonly number: number; readonly text: string };

/** Two lines side by side. A line that was only added or only removed has one side. */
export type Row = {
  readonly isChanged: boolean;
  readonly before: Line | undefined;
  readonly after: Line | undefined;
};

/** Unchanged rows that are far from every change. */
export type Fold = { readonly rows: readonly Row[] };

export type Piece = { readonly text: string; readonly isChanged: boolean };

// A diff takes time in proportion to the square of the number of edits. Beyond these limits, all
// lines or words from the first difference to the last are marked.
const lineEditsMax = 2_000;
const wordEditsMax = 100;
/** Unchanged lines that are shown on each side of a change. */
const contextLines = 3;

const shortLength = 60;

/** Whether a change can be shown whole in one line. An undefined text is a key that is not set. */
export function isShort(before: string | undefined, after: string | undefined): boolean {
  const fits = (text: string | undefined) =>
    text === undefined ||
    (text.trim() !== "" && text.length <= shortLength && !text.includes("\n"));
  return (before === undefined || before !== after) && fits(before) && fits(after);
}

/** An undefined text has no lines. */
export function rowsOf(before: string | undefined, after: string | undefined): readonly Row[] {
  // A final line break makes an empty last line, which matters only if the other text lacks it.
  const end = [before, after].every((text) => text?.endsWith("\n") ?? true) ? -1 : undefined;
  const [old = [], next = []] = [before, after].map((text) => text?.slice(0, end).split("\n"));
  const rows: Row[] = [];
  let [oldNumber, nextNumber] = [0, 0];
  for (const { isChanged, removed, added } of runsOf(old, next, lineEditsMax)) {
    for (let at = 0; at < Math.max(removed.length, added.length); at++) {
      const [left, right] = [removed[at], added[at]];
      rows.push({
        isChanged,
        before: left === undefined ? undefined : { number: ++oldNumber, text: left },
        after: right === undefined ? undefined : { number: ++nextNumber, text: right },
      });
    }
  }
  return rows;
}

/** Folds each long run of unchanged rows. */
export function folded(rows: readonly Row[]): readonly (Row | Fold)[] {
  const parts: (readonly (Row | Fold)[])[] = [];
  for (let start = 0, end = 0; start < rows.length; start = end) {
    while (end < rows.length && rows[end]?.isChanged === rows[start]?.isChanged) end++;
    const from = start === 0 ? 0 : start + contextLines;
    const to = end === rows.length ? end : end - contextLines;
    if (rows[start]?.isChanged || to - from <= contextLines) parts.push(rows.slice(start, end));
    else parts.push(rows.slice(start, from), [{ rows: rows.slice(from, to) }], rows.slice(to, end));
  }
  return parts.flat();
}

/** Splits each of two lines into the pieces that the other has too, and those that it lacks. */
export function piecesOf(before: string, after: string): readonly [Piece[], Piece[]] {
  const wordsOf = (line: string) => line.match(/[\p{L}\p{N}\p{M}]+|./gsu) ?? [];
  const runs = runsOf(wordsOf(before), wordsOf(after), wordEditsMax);
  const side = (name: "removed" | "added") =>
    runs
      .map((run) => ({ text: run[name].join(""), isChanged: run.isChanged }))
      .filter(({ text }) => text !== "");
  return [side("removed"), side("added")];
}

/** In an unchanged run, `removed` and `added` are equal. */
type Run = { readonly isChanged: boolean; removed: string[]; added: string[] };

function runsOf(old: string[], next: string[], maxEditLength: number): readonly Run[] {
  const shorter = Math.min(old.length, next.length);
  let [head, tail] = [0, 0];
  while (head < shorter && old[head] === next[head]) head++;
  while (head + tail < shorter && old.at(-1 - tail) === next.at(-1 - tail)) tail++;
  const [left, right] = [old.slice(head, old.length - tail), next.slice(head, next.length - tail)];
  const same = (items: string[]): Run => ({ isChanged: false, removed: items, added: items });

  const runs = [same(old.slice(0, head))];
  const changes = diffArrays(left, right, { maxEditLength });
  if (changes === undefined) runs.push({ isChanged: true, removed: left, added: right });
  for (const { added, removed, value } of changes ?? []) {
    const last = runs.at(-1);
    if (!added && !removed) runs.push(same(value));
    else if (added && last?.isChanged) last.added = last.added.concat(value);
    else runs.push({ isChanged: true, removed: removed ? value : [], added: added ? value : [] });
  }
  return [...runs, same(old.slice(old.length - tail))];
}
