// Wraps Stryker's Vitest runner. It runs the tests that reach a mutant in batches, the most
// promising first, in a process that has the sources loaded already.
import { readFileSync, writeFileSync } from "node:fs";
import { declareFactoryPlugin, PluginKind } from "@stryker-mutator/api/plugin";
import { strykerPlugins as vitestPlugins } from "@stryker-mutator/vitest-runner";
import { batchesOf } from "./selection.ts";
import { WarmPool } from "./warm-pool.mjs";

const { budgetMs } = JSON.parse(readFileSync("mutation.json", "utf8"));
/** Only one of Stryker's workers runs the tests without a mutant, and all need their durations. */
const durationsFile = "tmp/durations.json";
const timedOut = /^(Test|Hook) timed out|not within \d+ ms/;

class Runner {
  #vitest;
  #durationsMs;
  /** A file that mocks a module discards all loaded modules, so it gets a process of its own. */
  #pools = { plain: new WarmPool(), mocking: new WarmPool() };
  /** For each source file, the batches that have caught its mutants. */
  #catches = new Map();

  constructor(vitest) {
    this.#vitest = vitest;
  }

  capabilities() {
    return this.#vitest.capabilities();
  }

  init() {
    return this.#vitest.init();
  }

  dispose() {
    for (const pool of Object.values(this.#pools)) pool.discard();
    return this.#vitest.dispose();
  }

  async dryRun(options) {
    const result = await this.#vitest.dryRun(options);
    const durations = (result.tests ?? []).map(({ id, timeSpentMs }) => [id, timeSpentMs]);
    writeFileSync(durationsFile, JSON.stringify(durations));
    return result;
  }

  async mutantRun(options) {
    this.#durationsMs ??= new Map(JSON.parse(readFileSync(durationsFile, "utf8")));
    const source = options.activeMutant.fileName;
    const catches = this.#catches.get(source) ?? [];
    const tests = options.testFilter ?? [...this.#durationsMs.keys()];
    const beganMs = performance.now();
    let leftMs = budgetMs ?? Number.POSITIVE_INFINITY;
    let nrOfTests = 0;

    for (const batch of batchesOf(source, tests, this.#durationsMs, catches)) {
      if (batch.costMs > leftMs && nrOfTests > 0) continue;
      leftMs -= batch.costMs;
      nrOfTests += batch.tests.length;
      const result = await this.#runBatch(batch, options);
      if (result.status === "survived") continue;

      this.#catches.set(source, [...catches, batch.name]);
      const duration = performance.now() - beganMs;
      if (result.status !== "killed") return { ...result, duration };
      const reason = `${result.killedBy[0]}: ${result.failureMessage}`;
      if (timedOut.test(result.failureMessage)) return { status: "timeout", reason, duration };
      return { ...result, failureMessage: reason, nrOfTests, duration };
    }
    return { status: "survived", nrOfTests, duration: performance.now() - beganMs };
  }

  async #runBatch({ file, tests }, options) {
    const mocksModules = /\bvi\.(do)?mock\(/i.test(readFileSync(file, "utf8"));
    const pool = this.#pools[mocksModules ? "mocking" : "plain"];
    const run = async (testFilter, activeMutant = options.activeMutant) => {
      const usualMs = testFilter.map((id) => this.#durationsMs.get(id) ?? 0);
      const { ctx } = this.#vitest;
      Object.assign(ctx.projects[0].config, {
        isolate: mocksModules,
        pool: pool.name,
        poolRunner: pool,
        testTimeout: 10_000 + 5 * Math.max(...usualMs),
      });

      // An endless loop also blocks the timer of its test.
      let stuck;
      const timer = setTimeout(
        () => {
          stuck = { status: "timeout", reason: `${file} did not end` };
          pool.abort();
        },
        usualMs.reduce((sum, ms) => sum + 5 * ms, 70_000),
      );
      const result = await this.#vitest.mutantRun({ ...options, testFilter, activeMutant });
      clearTimeout(timer);
      return stuck ?? result;
    };

    const result = await run(tests);
    if (result.status === "survived") return result;

    // A test that timed out is still running.
    if (result.status === "timeout" || timedOut.test(result.failureMessage)) pool.discard();

    // A test can also fail because an earlier mutant has damaged the process, because the machine
    // is busy, or because it needs the tests before it. Then it fails without the mutant too.
    const control = await run(result.killedBy ?? tests, { id: "none" });
    const isMutantsFault = control.status === "survived";
    if (isMutantsFault && result.status !== "error") return result;

    pool.discard();
    const wholeFile = [...this.#durationsMs.keys()].filter((id) => id.startsWith(`${file}#`));
    const inNewProcess = await run(isMutantsFault ? tests : wholeFile);
    if (inNewProcess.status !== "survived") pool.discard();
    return inNewProcess;
  }
}

const [{ factory }] = vitestPlugins;
const createRunner = (injector) => new Runner(factory(injector));
createRunner.inject = factory.inject;

export const strykerPlugins = [declareFactoryPlugin(PluginKind.TestRunner, "warm", createRunner)];
