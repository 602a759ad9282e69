// Stryker runs this in a copy of the checkout, where mutation.json names the module's tests.
import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";

const { module } = JSON.parse(readFileSync("mutation.json", "utf8"));
const longestMs = new Map<string, number>();

/** The first failure ends a mutant's run, so the quickest files start first. */
class QuickestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    for (const { moduleId } of files) {
      const last = this.ctx.cache.getFileTestResults(`:${relative(".", moduleId)}`);
      const ms = last === undefined || last.failed ? 0 : last.duration;
      longestMs.set(moduleId, Math.max(ms, longestMs.get(moduleId) ?? 0));
    }
    return [...files].sort((a, b) => longestMs.get(a.moduleId) - longestMs.get(b.moduleId));
  }
}

export default defineConfig({
  cacheDir: "tmp/vite",
  test: {
    include: module.tests,
    exclude: [...(module.slow ?? []), "**/*.long.test.ts"],
    isolate: false,
    setupFiles: ["test/kit/seed.ts", "test/kit/fresh-modules.ts", "test/tools/no-shrinking.ts"],
    sequence: { sequencer: QuickestFirst },
    // With CI=true, a missing server fails its tests. Skipped tests would let all mutants survive.
    env: { CI: "true", NODE_EXTRA_CA_CERTS: "" },
    testTimeout: 30_000,
    hookTimeout: 30_000,
    expect: { poll: { timeout: 15_000 } },
  },
});
