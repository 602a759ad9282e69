/**
 * Keeps a function's statements inside its transaction. PostgreSQL rejects the function's COMMIT, but
 * that rolls back, and so does its ROLLBACK. Any later statement would commit alone, without a fence.
 * So statements queue here and not in the driver, and each is sent only if the transaction is open.
 */
import {
  type Encoder,
  encoderOf,
  type OnReady,
  type PgExtras,
  rowsOf,
  sqlStateOf,
} from "./drivers.ts";
import {
  cannotEnd,
  copyOf,
  hasParameters,
  isCursor,
  mayCommit,
  mayFreeze,
  textOf,
} from "./query-arguments.ts";
import { callbackOf, fail, isSubmittable, type Statement } from "./scoped-client.ts";

const noCommit = "do not commit inside a fenced transaction";

/** A commit runs the query of each holdable cursor that is still open, and this query fails. */
export const forbidCommit = `DECLARE keyhold_open NO SCROLL CURSOR WITH HOLD FOR SELECT concat('${noCommit}')::boolean`;
/** Unlike COMMIT, this reports an error if the transaction has failed or ended. */
const allowCommit = "CLOSE keyhold_open";

/** CLOSE ALL removes the cursor, and RESET ALL the claim's setting. An ended transaction has neither. */
const readState = `SELECT CASE WHEN EXISTS (SELECT FROM pg_cursors WHERE name = 'keyhold_open') THEN 'guarded'
  WHEN current_setting('keyhold.fenced', true) = 'on' THEN 'unguarded' ELSE 'ended' END AS state`;

// SQLSTATE codes, from appendix A of PostgreSQL's manual.
export const noTransaction = "25P01";
export const failedTransaction = "25P02";
const noCursor = "34000";

export const endedByWork =
  "The function has ended the transaction itself. It must not commit or roll back, but may use savepoints.";

type Driver = PgExtras & { query(...args: unknown[]): unknown };

/** What a statement has committed, if it turns out to have ended the transaction. */
type Committed = "nothing" | "unknown";

export class Statements {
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
    const mustUnguard = mayFreeze(args) && !mayCommit(args);
    const canStart = this.#pending++ === 0 && !mustUnguard && !this.#needsCheck(args);
    let next = () => {};
    this.#last = new Promise((resolve) => {
      next = () => {
        next = () => {};
        this.#pending--;
        this.#onProgress();
        resolve();
      };
    });
    if (canStart) return this.#start(args, () => next());

    const kept = copyOf(args, this.#encode);
    const result = (async () => {
      try {
        await previous;
        // Without a check, it starts before the previous statement's caller resumes, as in `pg`.
        if (mustUnguard) await this.#unguard();
        else if (this.#unchecked !== undefined) await this.#check();
        return this.#start(kept, () => next());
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

  async commit(): Promise<void> {
    try {
      await this.#client.query(`SAVEPOINT keyhold_commit; ${allowCommit}; COMMIT`);
    } catch (error) {
      if (sqlStateOf(error) !== noCursor || !isGuardMissing(error)) throw error;
      // A stored procedure may have closed all cursors, which no command tag shows.
      await this.#client.query("ROLLBACK TO keyhold_commit");
      if ((await this.#state()) !== "unguarded") throw error;
      await this.#client.query("COMMIT");
    }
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
    return mayCommit(args) || !(isCursor(args) || hasParameters(args)) || this.#status() !== "T";
  }

  #start(args: readonly unknown[], next: () => void): unknown {
    // A method of a subclass sends its statements directly.
    if (this.#status() === "I") this.#end("unknown");
    if (this.ending !== undefined) {
      this.hasRejected = true;
      next();
      return this.#fail(args, this.ending.error);
    }

    const statement = args[0] as Statement | undefined;
    const isPipelined =
      this.#client.pipeline &&
      (hasParameters(args) || (!isSubmittable(statement) && cannotEnd(args)));
    if (isPipelined) next();
    const finish = (error?: unknown, result?: unknown) => {
      if (isPipelined) return this.#onProgress();
      this.#record(args, error, result);
      next();
    };
    try {
      const callback = args.at(-1);
      if (isSubmittable(statement)) this.#stream = statement;
      else if (typeof callback === "function")
        return this.#client.query(...args.slice(0, -1), (error: unknown, result: unknown) => {
          finish(error, result);
          callback(error, result);
        });
      const sent = this.#client.query(...args) as Partial<Promise<unknown>> | undefined;
      // The caller gets a new promise, so that an error that it ignores stays an unhandled rejection.
      if (typeof sent?.then === "function")
        return sent.then(
          (result) => {
            finish(undefined, result);
            return result;
          },
          (error) => {
            finish(error);
            throw error;
          },
        );
      // Without a result to wait for, the next check queues behind the statement in the driver.
      finish();
      return sent;
    } catch (error) {
      next();
      throw error;
    }
  }

  /**
   * Reads the command tags in PostgreSQL's response. That of ROLLBACK TO SAVEPOINT is ROLLBACK too, so
   * they only call for a check. "?" stands for tags that are unknown, as after an error.
   */
  #record(args: readonly unknown[], error: unknown, result: unknown): void {
    const results = (Array.isArray(result) ? result : [result]) as { command?: unknown }[];
    const tags = results.map((one) => one?.command ?? "?").join(" ") || "?";
    if (!/COMMIT|ROLLBACK|CLOSE|\?/.test(tags)) return;

    const text = textOf(args);
    const isRejected = String((error as Error | undefined)?.message).includes(noCommit);
    this.hasRejected ||= isRejected;
    // PostgreSQL runs the rest of a string after a ROLLBACK in it, before any check can run.
    const mayHaveContinued = tags.includes("?")
      ? !isRejected && typeof text === "string" && /;\s*\S/.test(text)
      : /ROLLBACK (?!(BEGIN|START)$)/.test(tags);
    const mayHaveCommitted = tags === "?" ? !error && mayCommit(args) : /COMMIT|PREPARE/.test(tags);
    if (mayHaveContinued || mayHaveCommitted) this.#unchecked = "unknown";
    else this.#unchecked ??= "nothing";
  }

  async #check(): Promise<void> {
    if (this.#unchecked === undefined) return;
    const state = await this.#state();
    if (state === "unguarded") await this.#client.query(forbidCommit);
    else if (state !== "guarded" && state !== "failed") this.#end(this.#unchecked);
    this.#unchecked = undefined;
    this.#stream = undefined;
  }

  /** Closes the cursor until the next check, which precedes any statement that may commit. */
  async #unguard(): Promise<void> {
    this.#unchecked ??= "nothing";
    await this.#check();
    if (this.ending !== undefined) return;
    this.#unchecked = "nothing";
    // The statement itself may repair a failed transaction, with ROLLBACK TO.
    await (this.#client.query(allowCommit) as Promise<unknown>).catch((error) => {
      if (sqlStateOf(error) !== failedTransaction) throw error;
    });
  }

  async #state(): Promise<string> {
    // `pg` reports an error before the status that follows it. This keeps one out of the server's log.
    if (this.#client.readyForQuery === false) await this.#client.query("");
    if (this.#status() === "E") return "failed";
    try {
      const [row] = rowsOf(await this.#client.query(readState));
      return (row as { readonly state: string }).state;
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

/** Whether `commit` found no cursor to close. The error of a deferred trigger has a `where`. */
export function isGuardMissing(error: unknown): boolean {
  const state = sqlStateOf(error);
  const isMissing = state === noCursor || state === noTransaction;
  return isMissing && (error as { readonly where?: string }).where === undefined;
}

/** A stream that the function has abandoned has no listener, so its error would crash the process. */
function ignoreErrors(statement: Statement | undefined): void {
  statement?.on?.("error", () => {});
}
