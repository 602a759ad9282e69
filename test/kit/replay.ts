import { relative } from "node:path";
import type { Reporter, TestModule } from "vitest/node";

/**
 * Decides the cases of property tests, and the order of shuffled tests. The default is fixed, so
 * that a new failure is caused by the change under test.
 */
export const seed = Number(process.env.SEED || 1);
export const isShuffled = Boolean(process.env.SHUFFLE);

/** Prints, for each file that failed, the command that runs it again with the same seed. */
export class ReplayReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const size = process.env.SIZE ? `SIZE=${process.env.SIZE} ` : "";
    const shuffle = isShuffled ? "SHUFFLE=1 " : "";
    for (const module of modules) {
      if (module.state() !== "failed") continue;
      const file = relative(process.cwd(), module.moduleId);
      process.stderr.write(`Replay: ${size}${shuffle}SEED=${seed} npm test -- ${file}\n`);
    }
  }
}
