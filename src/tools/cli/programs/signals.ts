/**
 * Receives the signals that the CLI relays to a program.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, constants as fileConstants, openSync } from "node:fs";
import { constants } from "node:os";

const stopRequests: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGQUIT"];
const relayed: readonly NodeJS.Signals[] = [...stopRequests, "SIGHUP", "SIGUSR1", "SIGUSR2"];

/** Whether the CLI has a controlling terminal, wherever its standard streams are redirected. */
export function hasTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", fileConstants.O_RDONLY | fileConstants.O_NONBLOCK));
    return true;
  } catch {
    return false;
  }
}

/** Resolves with the child's exit code, or 128 plus the number of the signal that killed it. */
export function exitCodeOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve) => {
    child.once("exit", (code, signal) =>
      resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])),
    );
  });
}

/** The signal that an exit code stands for. A shell reports its last command's in the same way. */
export function signalOf(exitCode: number): string | undefined {
  return Object.entries(constants.signals).find(([, number]) => number === exitCode - 128)?.[0];
}

/** Relays the CLI's signals to the current program until it is closed. */
export class SignalRelay {
  /** The program that gets the signals. While there is none, every signal is a stop request. */
  program: { signal(name: NodeJS.Signals, reachedOurGroup?: boolean): void } | undefined;
  readonly #stop = new AbortController();
  /**
   * Aborted at the first stop request, with the signal's name as its reason. No program may be
   * started after that.
   */
  readonly stopped: AbortSignal = this.#stop.signal;
  readonly #listeners = new Map<NodeJS.Signals, () => void>();
  #witness: Witness | undefined;
  /**
   * The exit codes of witnesses that no signal has matched yet. A busy process can handle its
   * signals in any order, so a witness may have died of a signal that is handled later.
   */
  readonly #witnessed = new Set<number | undefined>();
  #lastWitnessEnded: Promise<unknown> = Promise.resolve();

  constructor() {
    for (const name of relayed) this.#listeners.set(name, () => void this.#relay(name));
    if (hasTerminal()) this.#witness = startWitness();
    else {
      this.#listeners.set("SIGWINCH", () => this.program?.signal("SIGWINCH"));
      // Suspending only the CLI would stop the renewals and leave the program running.
      this.#listeners.set("SIGTSTP", () => {});
    }
    for (const [name, listener] of this.#listeners) process.on(name, listener);
  }

  /** Restores the default handling of signals. */
  close(): void {
    for (const [name, listener] of this.#listeners) process.off(name, listener);
    void this.#witness?.();
  }

  async #relay(name: NodeJS.Signals): Promise<void> {
    const { program } = this;
    if (program === undefined || stopRequests.includes(name)) this.#stop.abort(name);
    const witness = this.#witness;
    if (witness === undefined) return program?.signal(name);
    this.#witness = startWitness();
    const ended = witness();
    this.#lastWitnessEnded = this.#lastWitnessEnded.then(async () => {
      this.#witnessed.add(await ended);
    });
    await this.#lastWitnessEnded;
    program?.signal(name, this.#witnessed.delete(128 + constants.signals[name]));
  }
}

/** Ends the witness and resolves with its exit code. */
type Witness = () => Promise<number | undefined>;

/**
 * On a terminal the program shares our process group, so Ctrl-C reaches it directly, and many
 * programs treat a second SIGINT as "abort now". Node.js does not say who sent a signal. An idle
 * process in the group does: it dies only of signals that were sent to the whole group.
 */
function startWitness(): Witness {
  const child = spawn("/bin/sh", ["-c", "trap 'exit 131' QUIT; read -r line"], {
    stdio: ["pipe", "ignore", "ignore"],
    env: {},
  });
  const ended = new Promise<number | undefined>((resolve) => {
    child.on("error", () => resolve(undefined));
    void exitCodeOf(child).then(resolve);
  });
  return () => {
    child.stdin.destroy();
    return ended;
  };
}
