import { BaseSequencer, type TestSpecification } from "vitest/node";
import { mocksModules } from "./mocks-modules.ts";

/**
 * Small files that run for long. Without the durations of an earlier run, as in CI, Vitest starts
 * the largest files first, and these would run last, beside idle cores.
 */
const slow = [
  "test/client/examples.test.ts",
  "test/cluster/kill.test.ts",
  "test/fuzz/fuzz.test.ts",
  "test/machine/access/oracle.test.ts",
  "test/simulation/schedules.test.ts",
  "test/simulation/seeds.test.ts",
  "test/api/rest.test.ts",
];

/**
 * A file that mocks a module makes its worker discard all loaded and optimized code. That costs
 * least before the worker has any, so these files come first.
 */
function rankOf({ project, moduleId }: TestSpecification): number {
  if (project.config.isolate) return 2;
  if (mocksModules(moduleId)) return 0;
  return slow.some((path) => moduleId.endsWith(path)) ? 1 : 2;
}

/** Decides the order in which test files start. Files of one rank keep Vitest's order. */
export class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const ranked = (await super.sort(files)).map((file) => ({ file, rank: rankOf(file) }));
    return ranked.sort((a, b) => a.rank - b.rank).map(({ file }) => file);
  }
}
