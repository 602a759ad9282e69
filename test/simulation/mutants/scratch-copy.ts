import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { Replaced } from "../bundle.ts";
import { root } from "./mutant.ts";

type Failure = { readonly file: string; readonly title: string };

/**
 * A temporary copy of the project in which tests run against one mutant at a time. The checkout is
 * never modified.
 */
export class ScratchCopy {
  readonly #directory = mkdtempSync(join(tmpdir(), "keyhold-mutant-"));

  constructor() {
    const filter = (path: string) => !/^(node_modules$|\.simulator-)/.test(basename(path));
    for (const part of ["api", "docs", "openapi", "src", "test", "package.json", "tsconfig.json"]) {
      cpSync(join(root, part), join(this.#directory, part), { recursive: true, filter });
    }
    symlinkSync(join(root, "node_modules"), join(this.#directory, "node_modules"));
  }

  /**
   * Returns the first of `tests` that catches the mutant, or null. Rejects if that test also fails
   * without the mutant.
   */
  async catchInTests(mutated: Replaced, tests: string): Promise<string | null> {
    let failure: Failure | undefined;
    try {
      for (const [file, text] of mutated) writeFileSync(join(this.#directory, file), text);
      failure = await this.#firstFailure(tests);
    } finally {
      for (const file of mutated.keys()) cpSync(join(root, file), join(this.#directory, file));
    }
    if (failure === undefined) return null;
    const pattern = failure.title.replaceAll(/[^\w ]/g, ".");
    if ((await this.#firstFailure(failure.file, "--testNamePattern", pattern)) !== undefined) {
      throw new Error(`"${failure.title}" also fails without the mutant`);
    }
    return `${failure.file}: ${failure.title}`;
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #firstFailure(...filters: string[]): Promise<Failure | undefined> {
    const report = join(this.#directory, "report.json");
    rmSync(report, { force: true });
    const vitest = [
      join(root, "node_modules/vitest/vitest.mjs"),
      "run",
      "--config=test/vitest.config.ts",
      // The other suites need a build.
      ...["unit", "isolated", "slow"].map((name) => `--project=${name}`),
    ];
    const flags = ["--bail=1", "--maxWorkers=1", "--reporter=json", `--outputFile=${report}`];
    const env = { ...process.env, SIZE: "full" };
    const options = { cwd: this.#directory, env, stdio: "ignore", timeout: 300_000 } as const;
    await once(spawn(process.execPath, [...vitest, ...flags, ...filters], options), "close");
    const { testResults, numPassedTests } = JSON.parse(readFileSync(report, "utf8"));
    for (const { name, assertionResults } of testResults) {
      const failed = assertionResults.find(({ status }) => status === "failed");
      if (failed !== undefined)
        return { file: name.slice(name.lastIndexOf("/test/") + 1), title: failed.title };
    }
    if (numPassedTests === 0) throw new Error(`no test ran for: ${filters.join(" ")}`);
    return undefined;
  }
}
