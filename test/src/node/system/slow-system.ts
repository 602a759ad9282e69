import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectRoot } from "../../../kit/project-root.ts";
import { lacks, program } from "../../../programs.ts";

/** A delay that lasts until its rule is replaced or cleared. */
export const forever = 1e9;

/** For `describe.skipIf`. */
export function lacksSlowSystem(): boolean {
  return process.platform !== "linux" || lacks("cc");
}

/**
 * A stand-in for the resolver and for slow disks, for the processes that start with `environment`.
 * Every name resolves to 127.0.0.1 at once unless a rule says otherwise. Rules take effect
 * immediately, also for calls that are already waiting.
 */
export class SlowSystem {
  readonly directory = mkdtempSync(join(tmpdir(), "keyhold-slow-"));
  readonly environment = {
    LD_PRELOAD: join(this.directory, "slow-system.so"),
    SLOW_SYSTEM_RULES: join(this.directory, "rules"),
    SLOW_SYSTEM_HELD: join(this.directory, "held"),
  };
  readonly #rules = new Map<string, string>();

  constructor() {
    const source = join(projectRoot(), "test/src/node/system/slow-system.c");
    execFileSync(program("cc"), [
      "-shared",
      "-fPIC",
      "-o",
      this.environment.LD_PRELOAD,
      source,
      "-ldl",
    ]);
    this.clear();
  }

  /**
   * Names that contain `text` get `answer` after `delayMs`: an address, `unknown` (ENOTFOUND) or
   * `timeout` (EAI_AGAIN).
   */
  name(text: string, delayMs: number, answer = "127.0.0.1"): void {
    this.#rules.set(`name ${text}`, `${delayMs} ${answer}`);
    this.#save();
  }

  /** Each open, write and sync of a path that contains `text` takes `delayMs`. */
  file(text: string, delayMs: number): void {
    this.#rules.set(`file ${text}`, `${delayMs} -`);
    this.#save();
  }

  /** How many calls for a name or path that contains `text` were delayed since `clear`. */
  held(text: string): number {
    const subjects = readFileSync(this.environment.SLOW_SYSTEM_HELD, "utf8").split("\n");
    return subjects.filter((subject) => subject.includes(text)).length;
  }

  clear(): void {
    this.#rules.clear();
    this.#save();
    writeFileSync(this.environment.SLOW_SYSTEM_HELD, "");
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true });
  }

  #save(): void {
    const path = this.environment.SLOW_SYSTEM_RULES;
    writeFileSync(`${path}.new`, [...this.#rules].map((rule) => `${rule.join(" ")}\n`).join(""));
    renameSync(`${path}.new`, path);
  }
}
