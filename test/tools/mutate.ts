/** `make mutate`. Exits with 1 if a mutant survives, and with 2 if it could not run. */
import { existsSync, globSync, mkdirSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { dirname, join, relative } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../src/core/base/assert.ts";
import { coreFilesOf, coreModules, moduleOf, root, sourcesAt } from "./core.ts";
import { offlineLauncher } from "./offline.ts";
import { changedLines, type Lines, type Mutant, overlaps, sample } from "./selection.ts";
import { git, mutantsOf, type Result, readResults, runMutants } from "./stryker.ts";

const usage = `Choose the mutants with one or more of these:
  FILES="src/core/raft/log.ts src/core/raft/step.ts:40-60"   files, lines or directories (default: the core)
  SINCE=main                                       the lines changed since a commit
  SAMPLE=300 SEED=7                                a random sample
  MUTANTS=name,name                                mutants that an earlier run printed
TESTS= replaces the module's own tests with files, directories or globs. WORKERS= mutants run at a time.
BUDGET= limits the tests of one mutant to those that take that many seconds together.`;

const resultsFile = join(root, "dist/mutation/results.jsonl");
const wholeFile: Lines = [1, Number.POSITIVE_INFINITY];
const outcomes: Readonly<Record<string, string>> = {
  Killed: "failed a test",
  RuntimeError: "threw outside a test",
  Timeout: "timed out",
  Survived: "survived",
  NoCoverage: "never ran",
  Ignored: "skipped (outside any test)",
};

const text = { type: "string", default: "" } as const;
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    since: text,
    sample: text,
    seed: text,
    only: text,
    tests: text,
    workers: text,
    budget: text,
  },
});
/** Explains why a change or a name was not found. */
const scope = `Only ${positionals.join(", ") || "the core"} was searched; FILES= names other code.`;

try {
  await main();
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n`);
  process.exitCode = 2;
}

async function main(): Promise<void> {
  const workers = values.workers ? count("WORKERS", values.workers) : availableParallelism();
  const budgetMs = values.budget ? 1000 * count("BUDGET", values.budget) : undefined;
  const tests = values.tests.split(/\s+/).filter(Boolean).flatMap(testsAt);
  const chosen = await choose();
  if (chosen.length === 0) {
    if (!values.since) throw new Error("The chosen lines have no mutants.");
    return print(`Nothing ran, because no added or changed line has a mutant. ${scope}`);
  }

  const launcher = offlineLauncher(chosen.map(({ fileName }) => fileName));
  mkdirSync(dirname(resultsFile), { recursive: true });
  writeFileSync(resultsFile, "");
  for (const [name, mutants] of Map.groupBy(chosen, ({ fileName }) => moduleOf(fileName).name)) {
    const own = moduleOf(mutants[0].fileName);
    const module = tests.length > 0 ? { ...own, tests, slow: [] } : own;
    print(`${name}: ${mutants.length} mutants, after one run of its tests without any`);
    await runMutants(module, mutants, {
      workers: Math.min(workers, mutants.length),
      budgetMs,
      resultsFile,
      launcher,
    });
  }

  const results = readResults(resultsFile);
  report(results);
  if (results.length !== chosen.length)
    throw new Error(`Stryker reported ${results.length} of ${chosen.length} mutants.`);
}

async function choose(): Promise<Mutant[]> {
  if (positionals.length === 0 && !values.since && !values.sample && !values.only)
    throw new Error(usage);
  const size = values.sample ? count("SAMPLE", values.sample) : undefined;
  const targets = positionals.length === 0 ? coreModules.flatMap(coreFilesOf) : positionals;

  const byName = new Map<string, Mutant>();
  for (const { file, lines } of targets.flatMap(parseTarget)) {
    const changes = values.since ? changesOf(file) : [wholeFile];
    if (changes.length === 0) continue;
    for (const mutant of await mutantsOf(file))
      if (overlaps(mutant, lines) && changes.some((change) => overlaps(mutant, change)))
        byName.set(mutant.name, mutant);
  }

  const names = values.only ? [...new Set(values.only.split(","))] : [...byName.keys()];
  const unknown = names.filter((name) => !byName.has(name));
  if (unknown.length > 0)
    throw new Error(
      `No such mutant: ${unknown.join(", ")}. A name changes with its line. ${scope}`,
    );
  const mutants = names.map((name) => byName.get(name));
  if (size === undefined) return mutants;
  print(`Drawing from ${mutants.length} mutants with SEED=${values.seed}`);
  return sample(mutants, size, values.seed);
}

function parseTarget(target: string): { file: string; lines: Lines }[] {
  const [, given, first, last = first] = /^(.*?)(?::(\d+)(?:-(\d+))?)?$/.exec(target);
  const path = relative(root, given);
  if (!/^(api|openapi|src)(\/[^.]*(\.ts)?)?$/.test(path) || !existsSync(join(root, path)))
    throw new Error(`${given} is not a .ts file or a directory in api, openapi or src.`);
  const lines: Lines = first === undefined ? wholeFile : [Number(first), Number(last)];
  if (lines[0] > lines[1]) throw new Error(`${target} ends before it starts.`);
  return sourcesAt(path).map((file) => ({ file, lines }));
}

function testsAt(pattern: string): string[] {
  const files = globSync([pattern, join(pattern, "**/*.test.ts")]).filter((file) =>
    /(?<!\.deploy|\.long)\.test\.ts$/.test(file),
  );
  if (files.length === 0)
    throw new Error(`TESTS: ${pattern} matches no test file. Deploy and long tests do not count.`);
  return files.map((file) => relative(root, file));
}

function changesOf(file: string): Lines[] {
  const diff = git("diff", "--unified=0", "--no-color", "--no-ext-diff", values.since, "--", file);
  return git("ls-files", "--", file) === "" ? [wholeFile] : changedLines(diff);
}

function count(name: string, value: string): number {
  if (!/^[1-9]\d*$/.test(value)) throw new Error(`${name} must be a positive integer: ${value}`);
  return Number(value);
}

function report(results: readonly Result[]): void {
  const brief = (code: string): string => code.replaceAll(/\s+/g, " ").slice(0, 160);
  const missed = results
    .filter(({ status }) => status === "Survived" || status === "NoCoverage")
    .sort(
      (a, b) =>
        a.fileName.localeCompare(b.fileName) || a.location.start.line - b.location.start.line,
    );
  for (const {
    fileName,
    location,
    name,
    status,
    original,
    replacement,
    testsRun,
    testsReaching,
  } of missed) {
    const part = testsRun < testsReaching ? ` ${testsRun} of its ${testsReaching} tests` : "";
    print(`\n${fileName}:${location.start.line + 1} ${outcomes[status]}${part} (${name})`);
    print(`  - ${brief(original)}\n  + ${brief(replacement)}`);
  }

  print("");
  for (const [name, group] of Map.groupBy(results, ({ fileName }) => moduleOf(fileName).name)) {
    const counts = Object.entries(
      Object.groupBy(group, ({ status }) => outcomes[status] ?? status),
    );
    print(`${name}: ${counts.map(([outcome, { length }]) => `${length} ${outcome}`).join(", ")}`);
  }
  print(
    `The tests missed ${missed.length} of ${results.length}. See ${relative(root, resultsFile)}.`,
  );
  if (missed.length > 0) process.exitCode = 1;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
