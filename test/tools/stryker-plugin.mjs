// Stryker takes ranges of source, and mutates all that lies within one. This plugin keeps it from
// running the mutants that were not chosen, and records each result as it arrives.
import { appendFileSync, readFileSync } from "node:fs";
import { relative } from "node:path";
import { declareValuePlugin, PluginKind } from "@stryker-mutator/api/plugin";

const keyOf = ({ fileName, location: { start, end }, replacement }, origin = 0) =>
  JSON.stringify([
    relative(".", fileName),
    [start.line, start.column, end.line, end.column].map((count) => count - origin),
    replacement,
  ]);

const { mutants, resultsFile } = JSON.parse(readFileSync("mutation.json", "utf8"));
const chosen = new Map(mutants.map((mutant) => [keyOf(mutant), mutant]));
let done = 0;

const verdict = (mutant) =>
  chosen.has(keyOf(mutant)) ? { status: "passed" } : { status: "compileError", reason: "" };

export const strykerPlugins = [
  declareValuePlugin(PluginKind.Checker, "chosen", {
    init: async () => undefined,
    check: async (group) => Object.fromEntries(group.map((mutant) => [mutant.id, verdict(mutant)])),
  }),
  declareValuePlugin(PluginKind.Reporter, "chosen", {
    onMutantTested(result) {
      // Unlike a mutant, a result counts lines and columns from 1.
      const mutant = chosen.get(keyOf(result, 1));
      if (mutant === undefined) return;
      const line = JSON.stringify({
        ...mutant,
        status: result.status,
        reason: result.statusReason?.slice(0, 400),
        testsReaching: result.coveredBy?.length ?? 0,
        testsRun: result.testsCompleted,
        durationMs: Math.round(result.duration ?? 0),
      });
      appendFileSync(resultsFile, `${line}\n`);
      done += 1;
      if (done % 25 === 0) process.stdout.write(`  ${done} of ${chosen.size}\n`);
    },
  }),
];
