import { createHash } from "node:crypto";
import { basename } from "node:path";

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

/** Tests of one file that run together. A test's ID is `FILE#NAME`. */
type Batch = { name: string; file: string; tests: string[]; costMs: number };

/** About what Vitest needs to start a file whose imports are loaded. */
const startMs = 200;

/**
 * Splits the tests that reach a mutant of `source` by file and by speed. The first failure ends a
 * mutant's run, so cheap batches come first. So do those that share a word with the name of
 * `source`, and those in `catches`, which have caught other mutants of it.
 */
export function batchesOf(
  source: string,
  tests: readonly string[],
  durationsMs: ReadonlyMap<string, number>,
  catches: readonly string[],
): Batch[] {
  const batches = new Map<string, Batch>();
  for (const test of tests) {
    const [file] = test.split("#");
    const ms = durationsMs.get(test) ?? 0;
    const name = ms > 5 * startMs ? test : `${file}#${ms > startMs ? "slower" : "quick"}`;
    const batch = batches.get(name) ?? { name, file, tests: [], costMs: startMs };
    batch.tests.push(test);
    batch.costMs += ms;
    batches.set(name, batch);
  }

  const words = basename(source, ".ts")
    .split(/s?-|s$/)
    .filter(Boolean);
  const rank = ({ name, file, tests, costMs }: Batch): number => {
    const shared = words.filter((word) => basename(file).includes(word)).length;
    const caught = catches.filter((batch) => batch === name).length;
    return costMs / Math.sqrt(tests.length) / (1 + 5 * (shared + caught));
  };
  return [...batches.values()].sort((a, b) => rank(a) - rank(b));
}
