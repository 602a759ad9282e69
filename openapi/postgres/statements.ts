/**
 * Keeps a function's statements inside its transaction. PostgreSQL rejects the function's COMMIT, but
 * that rolls back, and so does its ROLLBACK. Any later statement would commit alone, without a fence.
 * So statements queue here and not in the driver, and each is sent only if the transaction is open.
 */
import { failingQuery, filterCommits, noCommit } from "./commit-filter.ts";
import {
  type Encoder,
  encoderOf,
  hasAddedMethods,
  type OnReady,
  type PgExtras,
  rowsOf,
  sqlStateOf,
} from "./drivers.ts";
import {
  type Conforming,
  copyOf,
  endingIn,
  hasParameters,
  isCursor,
  mayFreeze,
  outlineOf,
  type Risk,
  riskOf,
  textOf,
} from "./query-arguments.ts";
import { callbackOf, fail, isSubmittable, type Statement } from "./scoped-client.ts";

const notOpen = "the fenced transaction has ended";

/**
 * The guard. A commit runs the query of each holdable cursor that is still open, and this query fails.
 * It is open only when needed, because CREATE INDEX CONCURRENTLY on any table waits for its snapshot.
 */
const forbidCommit = `DECLARE keyhold_open NO SCROLL CURSOR WITH HOLD FOR ${failingQuery}`;
const readState = `SELECT pg_current_xact_id_if_assigned()::text AS id, current_setting('standard_conforming_strings') AS conforming,
  (SELECT name FROM pg_cursors WHERE name = 'keyhold_open') AS guard`;
/** A syntax error only if standard_conforming_strings is off. */
const probe = "SELECT '\\'";
/** What Keyhold itself sends after the function has ended the transaction. A tracer may add comments. */
const harmless = new Set(["", "ROLLBACK", readState, probe].map(outlineOf));
type State = {
  readonly id: string | null;
  readonly conforming: Conforming;
  readonly guard: string | null;
};

// SQLSTATE codes, from appendix A of PostgreSQL's manual.
export const failedTransaction = "25P02";
const syntaxError = "42601";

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
  /** Whether SQL may have reached PostgreSQL unread. */
  hasUnread = false;
  readonly #client: Driver;
  readonly #onProgress: () => void;
  #encode: Encoder | undefined;
  #pending = 0;
  #last: Promise<void> | undefined;
  /** Set if a statement since the last check may have ended the transaction. */
  #unchecked: Committed | undefined;
  /** A cursor or a stream that may still occupy the connection. */
  #stream: Statement | undefined;
  /** Whether the guard stays open between statements. */
  #keepsGuard = false;
  /** Whether the guard may still be as one statement needed it. */
  #mustResetGuard = false;
  /** The statement for which the guard was opened, until the next check. */
  #guarded: { readonly text: unknown; readonly conforming: Conforming } | undefined;
  /** Whether the filter has passed a ROLLBACK, or a COMMIT that the guard turns into one. */
  #hasSentEnding = false;
  #removeFilter: (() => void) | undefined;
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

  /** A subclass's methods bypass `send`. Where no filter sees them, the guard stays open. */
  async begun(transactionId: string): Promise<void> {
    this.#transactionId = transactionId;
    this.#removeFilter = filterCommits(this.#client, (text) => this.#rejects(text));
    this.#keepsGuard = this.#removeFilter === undefined && hasAddedMethods(this.#client);
    this.hasUnread = this.#keepsGuard;
    if (this.#keepsGuard) await this.#client.query(forbidCommit);
  }

  release(): void {
    this.#removeFilter?.();
    this.#client.connection?.off?.("readyForQuery", this.#onReady);
  }

  get hasStream(): boolean {
    return this.#stream !== undefined;
  }

  /** Takes the arguments of the driver's `query`, and returns what that would. */
  send(args: readonly unknown[]): unknown {
    const statement = args[0] as Statement | undefined;
    const previous = this.#last;
    let risk = riskOf(args);
    const needsGuard = risk === "commit" || risk === "unknown";
    const needsNoGuard = this.#keepsGuard && mayFreeze(args);
    const canStart =
      this.#pending++ === 0 && !needsGuard && !needsNoGuard && !this.#needsCheck(args);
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
        if (needsGuard) risk = await this.#guard(kept);
        else if (needsNoGuard) await this.#setGuard(false);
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
    this.#removeFilter?.();
    if (this.#keepsGuard) await this.#setGuard(false);
    await this.#client.query(
      `SELECT (CASE pg_current_xact_id_if_assigned() WHEN '${this.#transactionId}'::xid8 THEN 'on' ELSE '${notOpen}' END)::boolean; COMMIT`,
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

    this.hasUnread ||= risk === "unknown";
    const statement = args[0] as Statement | undefined;
    const isPipelined =
      this.#client.pipeline &&
      this.#guarded === undefined &&
      (hasParameters(args) || (!isSubmittable(statement) && risk === "none"));
    if (isPipelined) next();
    const finish = (resume: () => unknown, error?: unknown, result?: unknown): unknown => {
      if (isPipelined) this.#onProgress();
      else this.#record(risk, error, result);
      // The caller resumes only once the guard is reset. A check that fails is repeated later.
      if (!isPipelined && this.#mustResetGuard) return this.#check().then(next, next).then(resume);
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
    // CLOSE ALL closes the guard too.
    else if (this.#keepsGuard && [result].flat().some((one) => Object(one).command === "CLOSE"))
      this.#unchecked ??= "nothing";
  }

  /** Stops an unguarded COMMIT, and each statement after an ending, which would commit alone. */
  #rejects(text: string | undefined): boolean {
    const guarded = this.#guarded;
    const ending = text === undefined ? undefined : endingIn(text, guarded?.conforming);
    const isRejected = this.#hasSentEnding
      ? text === undefined || !harmless.has(outlineOf(text))
      : ending === "commit" && text !== guarded?.text;
    this.#hasSentEnding ||= ending !== undefined;
    if (isRejected) {
      this.hasRejected = true;
      this.#end(this.#unchecked ?? "unknown");
    }
    return isRejected;
  }

  /** Updates `ending`, and opens or closes the guard. Returns the state, if it has read one. */
  async #check(wantsGuard = this.#keepsGuard): Promise<State | undefined> {
    if (this.#unchecked === undefined) return undefined;
    const state = await this.#state();
    if (state !== "failed") {
      if (state.id !== this.#transactionId) this.#end(this.#unchecked);
      else if (wantsGuard !== Boolean(state.guard))
        await this.#client.query(wantsGuard ? forbidCommit : "CLOSE keyhold_open");
      this.#mustResetGuard = wantsGuard !== this.#keepsGuard;
    }
    this.#unchecked = undefined;
    this.#stream = undefined;
    this.#guarded = undefined;
    return state === "failed" ? undefined : state;
  }

  /** Lasts until the next check. A failed transaction opens no cursor, but cannot commit either. */
  async #setGuard(isOpen: boolean): Promise<State | undefined> {
    this.#unchecked ??= "unknown";
    const state = await this.#check(isOpen);
    this.#unchecked = "nothing";
    return state;
  }

  /** Opens the guard for a statement, and returns its risk under the session's current setting. */
  async #guard(args: readonly unknown[]): Promise<Risk> {
    const conforming = (await this.#setGuard(true))?.conforming ?? (await this.#probeConforming());
    this.#guarded = { text: textOf(args), conforming };
    return riskOf(args, conforming);
  }

  /** A failed transaction shows no setting, but it parses a statement before it rejects it. */
  async #probeConforming(): Promise<Conforming> {
    try {
      await this.#client.query(probe);
    } catch (error) {
      const state = sqlStateOf(error);
      if (state !== syntaxError && state !== failedTransaction) throw error;
      // Until the status follows, `pg` would queue the next statement, and the filter see it too late.
      if (this.#client.readyForQuery === false) await this.#client.query("");
      if (state === syntaxError) return "off";
    }
    return "on";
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
