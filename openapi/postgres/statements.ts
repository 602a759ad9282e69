/**
 * Keeps a function's statements inside its transaction. PostgreSQL rejects the function's COMMIT, but
 * that rolls back, and so does its ROLLBACK. Any later statement would commit alone, without a fence.
 * So statements queue here and not in the driver, and each is sent only if the transaction is open.
 */
import {
  type Encoder,
  encoderOf,
  hasAddedMethods,
  type OnReady,
  type PgExtras,
  rowsOf,
  sqlStateOf,
} from "./drivers.ts";
import { copyOf, hasParameters, isCursor, type Risk, riskOf } from "./query-arguments.ts";
import { callbackOf, fail, isSubmittable, type Statement } from "./scoped-client.ts";

const noCommit = "do not commit inside a fenced transaction";
const notOpen = "the fenced transaction has ended";

/**
 * The guard. A commit runs the query of each holdable cursor that is still open, and this query fails.
 * It is open only when needed, because CREATE INDEX CONCURRENTLY on any table waits for its snapshot.
 */
const forbidCommit = (name: string) =>
  `DECLARE ${name} NO SCROLL CURSOR WITH HOLD FOR SELECT concat('${noCommit}')::boolean`;
const readState = `SELECT txid_current_if_assigned()::text AS id, (SELECT name FROM pg_cursors WHERE name = 'keyhold_open') AS guard`;
const findKept = "SELECT 1 FROM pg_cursors WHERE name = 'keyhold_kept'";
type State = { readonly id: string | null; readonly guard: string | null };

/** An SQLSTATE code, from appendix A of PostgreSQL's manual. */
export const failedTransaction = "25P02";

export const endedByWork =
  "The function has ended the transaction itself. It must not commit or roll back, but may use savepoints.";

type Driver = PgExtras & { query(...args: unknown[]): unknown };

/** What a statement has committed, if it turns out to have ended the transaction. */
type Committed = "nothing" | "unknown";

export class Statements {
  /** Of the transaction that has claimed the fences. Unlike a setting, it survives RESET ALL. */
  #transactionId = "";
  /** Set once the function is known to have ended the transaction. */
  ending: { readonly error: Error; readonly committed: Committed } | undefined;
  /** Whether the function has had its COMMIT rejected, or a statement after the ending. */
  hasRejected = false;
  readonly #client: Driver;
  readonly #onProgress: () => void;
  #encode: Encoder | undefined;
  #pending = 0;
  #last: Promise<void> | undefined;
  /** Set if a statement since the last check may have ended the transaction. */
  #unchecked: Committed | undefined;
  /** A cursor or a stream that may still occupy the connection. */
  #stream: Statement | undefined;
  #mayHaveGuard = false;
  #isClosed = false;
  /** For the versions of `pg` that lack `getTransactionStatus`. */
  #lastStatus: string | undefined;
  readonly #onReady: OnReady = ({ status }) => {
    this.#lastStatus = status;
  };

  constructor(client: Driver, onProgress: () => void) {
    this.#client = client;
    this.#onProgress = onProgress;
    client.connection?.prependListener?.("readyForQuery", this.#onReady);
  }

  /** Call it before the transaction begins. */
  async prepare(): Promise<void> {
    if (this.#client.pipeline) this.#encode = await encoderOf(this.#client);
  }

  /** A subclass's methods bypass `send`, so such a client keeps a second guard until the commit. */
  async begun(transactionId: string): Promise<void> {
    this.#transactionId = transactionId;
    if (hasAddedMethods(this.#client)) await this.#client.query(forbidCommit("keyhold_kept"));
  }

  release(): void {
    this.#client.connection?.off?.("readyForQuery", this.#onReady);
  }

  get hasStream(): boolean {
    return this.#stream !== undefined;
  }

  /** Takes the arguments of the driver's `query`, and returns what that would. */
  send(args: readonly unknown[]): unknown {
    const statement = args[0] as Statement | undefined;
    const previous = this.#last;
    const risk = riskOf(args);
    const needsGuard = risk === "commit" || risk === "unknown";
    const canStart = this.#pending++ === 0 && !needsGuard && !this.#needsCheck(args);
    let next = () => {};
    this.#last = new Promise((resolve) => {
      next = () => {
        next = () => {};
        this.#pending--;
        this.#onProgress();
        resolve();
      };
    });
    if (canStart) return this.#start(args, risk, () => next());

    const kept = copyOf(args, this.#encode);
    const result = (async () => {
      try {
        await previous;
        // Without a check, it starts before the previous statement's caller resumes, as in `pg`.
        if (needsGuard) await this.#guard();
        else if (this.#unchecked !== undefined) await this.#check();
        return this.#start(kept, risk, () => next());
      } catch (error) {
        next();
        return this.#fail(kept, error as Error);
      }
    })();
    if (isSubmittable(statement)) return statement;
    return callbackOf(args) === undefined ? result : undefined;
  }

  /** Waits for the statements that the function has not awaited, and updates `ending`. */
  async drain(): Promise<void> {
    if (this.#pending > 0 || this.#client.readyForQuery === false) {
      await this.#last;
      // In this round trip, code that has waited for the last statement tries to send its next one.
      await this.#client.query("");
    }
    await this.#check();
  }

  /** COMMIT alone reports no error if the transaction has failed or ended. The cast does. */
  async commit(): Promise<void> {
    if (hasAddedMethods(this.#client) && rowsOf(await this.#client.query(findKept)).length > 0)
      await this.#client.query("CLOSE keyhold_kept");
    await this.#client.query(
      `SELECT (CASE txid_current_if_assigned() WHEN ${this.#transactionId} THEN 'on' ELSE '${notOpen}' END)::boolean; COMMIT`,
    );
  }

  /** Closes the connection, which rolls back. A ROLLBACK would wait behind the statements. */
  close(): void {
    this.#isClosed = true;
    ignoreErrors(this.#stream);
    this.#client.connection?.stream?.destroy?.();
  }

  /**
   * Two kinds must not wait on an idle connection, and commit nothing while any transaction is open.
   * A cursor ignores a `close` until it is sent, and a caller may change parameters after the call.
   */
  #needsCheck(args: readonly unknown[]): boolean {
    if (this.#unchecked === undefined) return false;
    return !(isCursor(args) || hasParameters(args)) || this.#status() !== "T";
  }

  #start(args: readonly unknown[], risk: Risk, next: () => void): unknown {
    // A method of a subclass sends its statements directly.
    if (this.#status() === "I") this.#end("unknown");
    if (risk === "escape") this.#end("nothing");
    if (this.ending !== undefined) {
      this.hasRejected = true;
      next();
      return this.#fail(args, this.ending.error);
    }

    const statement = args[0] as Statement | undefined;
    const isPipelined =
      this.#client.pipeline &&
      (hasParameters(args) || (!isSubmittable(statement) && risk === "none"));
    if (isPipelined) next();
    const finish = (resume: () => unknown, error?: unknown, result?: unknown): unknown => {
      if (isPipelined) this.#onProgress();
      else this.#record(risk, error, result);
      // The caller resumes only once the guard is closed. A check that fails is repeated later.
      if (!isPipelined && this.#mayHaveGuard) return this.#check().then(next, next).then(resume);
      next();
      return resume();
    };
    try {
      const callback = args.at(-1);
      if (isSubmittable(statement)) this.#stream = statement;
      else if (typeof callback === "function")
        return this.#client.query(...args.slice(0, -1), (error: unknown, result: unknown) => {
          finish(() => callback(error, result), error, result);
        });
      const sent = this.#client.query(...args) as Partial<Promise<unknown>> | undefined;
      // The caller gets a new promise, so that an error that it ignores stays an unhandled rejection.
      if (typeof sent?.then === "function")
        return sent.then(
          (result) => finish(() => result, undefined, result),
          (error) => finish(() => Promise.reject(error), error),
        );
      // Without a result to wait for, the next check queues behind the statement in the driver.
      finish(() => {});
      return sent;
    } catch (error) {
      next();
      throw error;
    }
  }

  #record(risk: Risk, error: unknown, result: unknown): void {
    const isRejected = String(error).includes(noCommit);
    this.hasRejected ||= isRejected;
    if (risk === "unknown" && !isRejected) this.#unchecked = "unknown";
    else if (risk !== "none" || result === undefined) this.#unchecked ??= "nothing";
  }

  /** Updates `ending`, and closes the guard. Returns whether it found the transaction usable. */
  async #check(): Promise<boolean> {
    if (this.#unchecked === undefined) return false;
    const state = await this.#state();
    if (state !== "failed") {
      if (state.id !== this.#transactionId) this.#end(this.#unchecked);
      if (state.guard) await this.#client.query("CLOSE keyhold_open");
      this.#mayHaveGuard = false;
    }
    this.#unchecked = undefined;
    this.#stream = undefined;
    return state !== "failed" && this.ending === undefined;
  }

  /** A failed transaction cannot open a cursor, but its COMMIT rolls back anyway. */
  async #guard(): Promise<void> {
    this.#unchecked ??= "unknown";
    if (!(await this.#check())) return;
    this.#mayHaveGuard = true;
    this.#unchecked = "nothing";
    await this.#client.query(forbidCommit("keyhold_open"));
  }

  async #state(): Promise<State | "failed"> {
    // `pg` reports an error before the status that follows it. This keeps one out of the server's log.
    if (this.#client.readyForQuery === false) await this.#client.query("");
    if (this.#status() === "E") return "failed";
    try {
      return rowsOf(await this.#client.query(readState))[0] as State;
    } catch (error) {
      if (sqlStateOf(error) === failedTransaction) return "failed";
      throw error;
    }
  }

  /** "T" in a transaction, "E" in a failed one and "I" outside, if the driver knows. */
  #status(): string | null | undefined {
    if (!this.#client.readyForQuery) return undefined;
    return this.#client.getTransactionStatus?.() ?? this.#lastStatus;
  }

  #end(committed: Committed): void {
    this.ending ??= { error: new Error(endedByWork), committed };
  }

  #fail(args: readonly unknown[], error: Error): unknown {
    if (this.#isClosed) ignoreErrors(args[0] as Statement | undefined);
    return fail(args, error, this.#client.connection);
  }
}

/** Whether `commit` has failed because the transaction had already ended. */
export function hadEnded(error: unknown): boolean {
  return String(error).includes(notOpen);
}

/** A stream that the function has abandoned has no listener, so its error would crash the process. */
function ignoreErrors(statement: Statement | undefined): void {
  statement?.on?.("error", () => {});
}
