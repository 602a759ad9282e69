import { MinimalReporter, type TestModule, type TestSpecification } from "vitest/node";

/** Prints a line for each twentieth of the files, and otherwise only failures and the summary. */
export class ProgressReporter extends MinimalReporter {
  #files = 0;
  #done = 0;
  #failed = 0;
  #startedMs = 0;

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files);
    this.#files = files.length;
    this.#done = 0;
    this.#failed = 0;
    this.#startedMs = performance.now();
  }

  override onTestModuleEnd(module: TestModule): void {
    super.onTestModuleEnd(module);
    this.#done += 1;
    if (module.state() === "failed") this.#failed += 1;
    if (this.#done % Math.ceil(this.#files / 20) !== 0 && this.#done !== this.#files) return;

    const seconds = Math.round((performance.now() - this.#startedMs) / 1000);
    const failures = this.#failed === 0 ? "" : `, ${this.#failed} failed`;
    this.log(`${this.#done} of ${this.#files} files after ${seconds} s${failures}`);
  }
}
