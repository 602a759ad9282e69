import { relative } from "node:path";
import type { Reporter, TestModule } from "vitest/node";

/**
 * Decides the order of tests and the cases of property tests. The default is fixed, so that a new
 * failure is caused by the change under test.
 */
export const seed = Number(process.env.SEED || 1);

/** Prints, for each file that failed, the command that runs it again with the same seed. */
export class ReplayReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const size = process.env.SIZE ? `SIZE=${process.env.SIZE} ` : "";
    for (const module of modules) {
      if (module.state() !== "failed") continue;
      const file = relative(process.cwd(), module.moduleId);
      process.stderr.write(
        `Replay: ${size}SEED=${seed} npx vitest run --config test/vitest.config.ts ${file}\n`,
      );
    }
  }
}
