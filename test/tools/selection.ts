import { createHash } from "node:crypto";

/** Lines and columns count from 0. */
type Position = { readonly line: number; readonly column: number };

export type Mutant = {
  readonly fileName: string;
  readonly location: { readonly start: Position; readonly end: Position };
  readonly replacement: string;
  /** The source that is replaced. */
  readonly original: string;
  /** Stays the same when other lines of the file change. */
  readonly name: string;
};

/** The first and the last line of a change, counted from 1. */
export type Lines = readonly [first: number, last: number];

const digest = (...parts: unknown[]): string =>
  createHash("sha256").update(JSON.stringify(parts)).digest("hex");

/** Adds `original` and `name` to the mutants of one file. */
export function named(
  mutants: readonly Omit<Mutant, "original" | "name">[],
  source: string,
): Mutant[] {
  const lines = source.split("\n");
  const counts = new Map<string, number>();
  return mutants.map(({ fileName, location, replacement }) => {
    const { start, end } = location;
    const before = lines.slice(start.line, end.line);
    const original = [...before, lines[end.line].slice(0, end.column)]
      .join("\n")
      .slice(start.column);
    const kind = digest(fileName, lines[start.line].trim(), original, replacement);
    counts.set(kind, (counts.get(kind) ?? 0) + 1);
    const name = digest(kind, counts.get(kind)).slice(0, 10);
    return { fileName, location, replacement, original, name };
  });
}

/** A uniform sample without replacement, in the order given. */
export function sample(mutants: readonly Mutant[], count: number, seed: string): Mutant[] {
  const ranks = mutants.map(({ name }) => digest(seed, name));
  const drawn = new Set([...ranks].sort().slice(0, count));
  return mutants.filter((_, index) => drawn.has(ranks[index]));
}

/** The lines that `git diff --unified=0` adds or changes in one file. */
export function changedLines(diff: string): Lines[] {
  return [...diff.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)]
    .map(([, first, count = "1"]): Lines => [Number(first), Number(first) + Number(count) - 1])
    .filter(([first, last]) => first <= last);
}

export function overlaps({ location }: Mutant, [first, last]: Lines): boolean {
  return location.start.line + 1 <= last && location.end.line + 1 >= first;
}
