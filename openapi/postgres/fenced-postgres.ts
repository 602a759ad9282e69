/**
 * PostgreSQL transactions that check the fencing token. They need this table:
 *
 * `CREATE TABLE keyhold_fences (name text PRIMARY KEY, store_id text NOT NULL, fence bigint NOT NULL, claimed_at timestamptz NOT NULL)`
 *
 * @module
 */
import {
  anything,
  callback,
  checkArguments,
  kind,
  object,
  required,
  withChecks,
  write,
} from "../client/arguments/arguments.ts";
import { WorkCalls } from "../client/base/unseen.ts";
import type { WorkFailed } from "../client/errors.ts";
import {
  err,
  failureIn,
  KeyholdError,
  ok,
  type Result,
  type Succeeded,
  unwrap,
} from "../client/result.ts";
import {
  type Claimant,
  type ClaimError,
  type ClaimOptions,
  claim,
  claimantOf,
  type FencedHold,
  missingTableIn,
} from "./claim.ts";
import {
  beginningTagOf,
  type OpenTransaction,
  type PgExtras,
  type SqlTag,
  sqlStateOf,
  tagOf,
} from "./drivers.ts";
import { fail, scopedClient } from "./scoped-client.ts";
import { endedByWork, failedTransaction, hadEnded, Statements } from "./statements.ts";

export type { ClaimError, ClaimOptions, FencedHold, SqlTag };

/** The part of a `pg` client that is used. */
export type PostgresClient = {
  query(text: string, values?: string[]): Promise<{ readonly rows: readonly unknown[] }>;
};

/** The part of a client from a `pg` pool that is used. */
export type PostgresPoolClient = PostgresClient & {
  on(event: "error", listener: (error: Error) => void): unknown;
  off(event: "error", listener: (error: Error) => void): unknown;
  release(destroy?: boolean): void;
};

/** The part of a `pg` pool that is used. */
export type PostgresPool<Client> = {
  /** Distinguishes a pool from a single client, which also has `connect`. */
  readonly totalCount: number;
  connect(): Promise<Client>;
  /** Never called. TypeScript infers `Client` only if the overloads match those of `pg`. */
  connect(callback: never): void;
};

/**
 * The errors of a fenced transaction. After all but `outcome_unknown`, nothing was committed, unless
 * the work ended the transaction with SQL that Keyhold cannot read. It reads all SQL that passes
 * through the `connection` of `pg`. With another driver, it reads only the text given to `query`.
 */
export type FencedTransactionError =
  | ClaimError
  /** The work returned a failure, so the transaction was rolled back. `cause` is that error. */
  | WorkFailed
  /**
   * PostgreSQL was unreachable, rejected the claim or the commit, or lost the connection before the
   * commit. Or the work ended the transaction, or left a cursor open. `cause` is the error, which is
   * a `LockLostError` if the hold was lost during the work.
   */
  | { readonly code: "postgres_failed"; readonly detail: string; readonly cause: unknown }
  /**
   * The commit was not confirmed, and may have taken effect. Or the work ended the transaction with
   * SQL that could not be checked. `cause` is the error.
   */
  | { readonly code: "outcome_unknown"; readonly detail: string; readonly cause: unknown };

/** Options of `transaction`. */
export type FencedTransactionOptions = ClaimOptions & {
  /** Default: the database's `default_transaction_isolation`. */
  readonly isolation?: "read committed" | "repeatable read" | "serializable";
};

/** Transactions that are guarded by a fencing token. */
export type FencedPostgres<Client> = {
  /**
   * Runs `work` in a transaction that commits only if no later holder has claimed any of the hold's
   * locks. It succeeds, with the value of `work`, only if the transaction has committed. `work`
   * runs at most once, and must send its statements through the client that it is given. That
   * client cannot be released, and rejects statements once `work` has settled. Such a statement
   * fails the transaction, unless the commit has already been sent. So does a COMMIT or a ROLLBACK
   * from `work`. The client is a new object in each transaction.
   *
   * If `work` throws, the transaction rolls back and the call rejects with that error. If it returns
   * a failed `Result`, the transaction rolls back and the call fails with `work_failed`.
   *
   * If the connection or the hold is lost, the call fails with `postgres_failed`. After a lost hold,
   * it does not wait for `work`. It rejects with a TypeError for a shared lock.
   *
   * No statement, and no pause between two statements, may take longer than the hold's TTL, unless
   * `statementTimeoutMs` gives statements another limit. Once `work` has settled, the call closes a
   * connection that does not respond for that limit plus one TTL.
   *
   * @example
   * ```ts
   * const db = fencedPostgres(new Pool());
   * await using hold = await unwrap(client.locks.acquire("stock/17", { ttlMs: 15_000 }));
   * await unwrap(db.transaction(hold, (tx) => tx.query("UPDATE stock SET count = 12 WHERE id = 17")));
   * ```
   */
  transaction<Value>(
    hold: FencedHold,
    work: (client: Client) => Value | Promise<Value>,
    options?: FencedTransactionOptions,
  ): Promise<Result<Succeeded<Value>, FencedTransactionError>>;
};

const isolationLevels = ["read committed", "repeatable read", "serializable"];
const isolationLevel = kind(`one of: ${isolationLevels.join(", ")}`, (given) =>
  isolationLevels.includes(given as string),
);
/** PostgreSQL's timeouts are 32-bit integers, and 0 would turn them off. */
const timeoutMsMax = 2 ** 31 - 1;
const statementTimeoutMs = kind(
  `an integer from 1 to ${timeoutMsMax}`,
  (given) => Number.isInteger(given) && Number(given) >= 1 && Number(given) <= timeoutMsMax,
);
const claimParameters = {
  hold: anything,
  transaction: anything,
  options: object({ statementTimeoutMs }),
};
const transactionParameters = {
  hold: anything,
  work: required(callback),
  options: object({ isolation: isolationLevel, statementTimeoutMs }),
};

/**
 * Wraps a `pg` pool so that PostgreSQL checks fencing tokens. Each lock's highest token is a row of
 * the table `keyhold_fences`, so your own tables need no change.
 *
 * @example
 * ```ts
 * const db = fencedPostgres(new Pool());
 * await using hold = await unwrap(client.locks.acquire("stock/17", { ttlMs: 15_000 }));
 * const sold = await db.transaction(hold, (tx) => tx.query("UPDATE stock SET count = count - 1 WHERE id = 17"));
 * console.log(sold.ok ? "committed" : sold.error.detail);
 * ```
 */
export function fencedPostgres<Client extends PostgresPoolClient>(
  pool: PostgresPool<Client>,
): FencedPostgres<Client> {
  if (typeof pool?.totalCount !== "number")
    throw new TypeError("fencedPostgres needs a pg Pool. For a single client, use claimFence.");
  const methods: FencedPostgres<Client> = {
    async transaction(hold, work, options) {
      const claimant = claimantOf(hold, options);
      const connected = await pool.connect().then(ok, notCommitted);
      if (!connected.ok) return connected;

      const session = new Session(connected.value, claimant);
      try {
        const claimed = await session.begin(options?.isolation);
        return claimed.ok ? await session.finish(work) : claimed;
      } finally {
        session.release();
      }
    },
  };
  return withChecks(methods, { transaction: write(transactionParameters) }, "fencedPostgres.");
}

/**
 * Fences a transaction that you have opened. Call it first, before any read and outside any
 * savepoint. `transaction` is the `pg` client, the transaction of TypeORM, Knex, Prisma or
 * postgres.js, or a template tag that runs a statement in the transaction and returns its rows:
 * `(...query) => sql(...query).execute(tx)` for Kysely, and `(...query) => tx.execute(sql(...query))`
 * for Drizzle. postgres.js must be version 4.4 or later, and version 3 gets a TypeError.
 *
 * It rejects on every failure, so that the transaction rolls back: with a `KeyholdError` whose
 * cause is a `ClaimError`, with a TypeError for a shared lock or outside a transaction, or with the
 * driver's own error. Afterwards no statement, and no pause between two statements, may take longer
 * than the hold's TTL, unless `statementTimeoutMs` gives statements another limit. It cannot end your
 * transaction if the hold is lost later, so call it again, with the same options, between the steps
 * of long work.
 *
 * @example
 * ```ts
 * await using hold = await unwrap(client.locks.acquire("stock/17", { ttlMs: 15_000 }));
 * const tx = await new Pool().connect();
 * try {
 *   await tx.query("BEGIN");
 *   await claimFence(hold, tx);
 *   await tx.query("UPDATE stock SET count = 12 WHERE id = 17");
 *   await tx.query("COMMIT");
 * } finally {
 *   tx.release(true); // Closes the connection, which rolls back after a failure.
 * }
 * ```
 */
export async function claimFence(
  hold: FencedHold,
  transaction: OpenTransaction,
  options?: ClaimOptions,
): Promise<void> {
  const claimant = claimantOf(hold, options);
  checkArguments("claimFence", claimParameters, hold, transaction, options);
  const sql = tagOf(transaction);
  try {
    // Outside a transaction, a claim would succeed and protect nothing. This statement fails there,
    // and otherwise takes only the table lock that the claim takes anyway.
    await sql`LOCK TABLE keyhold_fences IN ROW EXCLUSIVE MODE`;
  } catch (cause) {
    if (sqlStateOf(cause) === noTransaction)
      throw new TypeError("claimFence must run inside a transaction", { cause });
    const missing = missingTableIn(cause);
    throw missing === undefined ? cause : new KeyholdError(missing);
  }
  unwrap(await claim(claimant, sql));
}

// SQLSTATE codes, from appendix A of PostgreSQL's manual.
const noTransaction = "25P01";
const idleTimeout = "25P03";
const serializationFailure = "40001";
const cancelled = "57014";
/** A pooler or a proxy that has lost its server sends these. */
const uncertain = /^(08|40003)/;

/** A cursor, a stream and a queue of statements continue without a call that would check the hold. */
const checkIntervalMs = 100;
/** After a throw, a wait for a cursor or a stream can save only the connection, so it is short. */
const streamCloseMs = 1_000;

type Failed = Result<never, FencedTransactionError>;

/** One transaction on a connection from the pool. */
class Session<Client extends PostgresPoolClient> {
  readonly #client: Client & PgExtras;
  readonly #hold: Claimant;
  readonly #statements: Statements;
  #claimedAtMs = 0;
  #phase: "working" | "settled" | "committing" = "working";
  #thrown: { readonly error: unknown } | undefined;
  /** Counted in checks, so that a pause of this process does not use up the limit. */
  #waitedMs = 0;
  /** Set if the function has sent a statement after it settled. */
  #late: Error | undefined;
  /** Ends the call without waiting for the function or the driver. */
  #giveUp: (outcome: Failed | Promise<never>) => void = () => {};
  /** Why the connection cannot be used again. */
  #broken: unknown;
  /** `pg` emits a connection's errors, and one without a listener would crash the process. */
  readonly #onError = (error: unknown) => {
    this.#broken ??= error;
  };

  constructor(client: Client, hold: Claimant) {
    this.#hold = hold;
    this.#client = client;
    this.#statements = new Statements(client, () => {
      this.#waitedMs = 0;
    });
    client.on("error", this.#onError);
  }

  /** Leaves the transaction open only if it succeeds. */
  async begin(isolation?: string): Promise<Result<unknown, FencedTransactionError>> {
    for (;;) {
      try {
        await this.#statements.prepare();
        const begin = isolation ? `BEGIN ISOLATION LEVEL ${isolation}` : "BEGIN";
        const claimed = await claim(this.#hold, beginningTagOf(this.#client, begin));
        if (claimed.ok) await this.#statements.begun(claimed.value);
        else await this.#rollBack();
        return claimed;
      } catch (cause) {
        const isUsable = await this.#rollBack();
        // Another claim has committed since the snapshot was taken, so this one needs a new snapshot.
        if (isUsable && sqlStateOf(cause) === serializationFailure) continue;
        const missing = missingTableIn(cause);
        return missing === undefined ? notCommitted(cause) : err(missing);
      }
    }
  }

  /** Runs `work`, and commits or rolls back. */
  async finish<Value>(
    work: (client: Client) => Value | Promise<Value>,
  ): Promise<Result<Succeeded<Value>, FencedTransactionError>> {
    this.#claimedAtMs = performance.now();
    const timer = setInterval(() => {
      if (this.#phase !== "committing" && this.#checkHold() !== undefined) return;
      if (this.#phase !== "working") this.#checkWait();
    }, checkIntervalMs);
    // After a loss, `work` may never settle: closing a cursor waits for the closed connection.
    const outcome = await new Promise<Result<Succeeded<Value>, FencedTransactionError>>(
      (resolve, reject) => {
        this.#giveUp = resolve;
        this.#run(work).then(resolve, reject);
      },
    ).finally(() => clearInterval(timer));
    if (outcome.ok || !this.#statements.hasUnread) return outcome;
    const detail = outcome.error.detail.replace(
      /^Nothing was committed/,
      "$&, unless SQL that Keyhold cannot read has ended the transaction",
    );
    return err({ ...outcome.error, detail });
  }

  release(): void {
    // The pool may hand the connection to its next user at once.
    this.#statements.release();
    this.#client.release(this.#broken !== undefined);
    this.#client.off("error", this.#onError);
  }

  async #run<Value>(
    work: (client: Client) => Value | Promise<Value>,
  ): Promise<Result<Succeeded<Value>, FencedTransactionError>> {
    const calls = new WorkCalls();
    let value: Value;
    try {
      value = await calls.run(() =>
        work(scopedClient(this.#client, (...args) => this.#query(args))),
      );
    } catch (error) {
      this.#thrown = { error };
      const cause = this.#explained(this.#broken ?? error);
      await this.#settle();
      // A statement that is rejected behind Keyhold's own ROLLBACK must not replace the error.
      const { ending, hasRejected } = this.#statements;
      const isUsable = this.#broken === undefined && (await this.#rollBack());
      if (isUsable && !hasRejected && ending?.committed !== "unknown") throw error;
      return this.#failure(cause);
    }
    await this.#settle();
    this.#checkHold();
    if (this.#broken !== undefined) return this.#failure(this.#explained(this.#broken));
    // After a rejected statement, a commit would keep half of the work, as of `forEach(async …)`.
    if (this.#late !== undefined || this.#statements.ending !== undefined) {
      await this.#rollBack();
      return this.#failure(this.#late);
    }

    const failure = failureIn(value) ?? calls.takeUnseen(value);
    if (failure !== undefined) {
      await this.#rollBack();
      return err({ ...failure, detail: `Nothing was committed: ${failure.detail}` });
    }

    this.#phase = "committing";
    try {
      await this.#statements.commit();
      return ok(value as Succeeded<Value>);
    } catch (cause) {
      return commitFailure(this.#explained(cause), await this.#rollBack());
    }
  }

  async #settle(): Promise<void> {
    this.#phase = "settled";
    if (this.#broken === undefined) await this.#statements.drain().catch(this.#onError);
    this.#waitedMs = 0;
  }

  #query(args: readonly unknown[]): unknown {
    if (this.#phase !== "working")
      this.#late = new Error(
        "The fenced transaction has ended. Await every statement inside its function.",
      );
    const error = this.#late ?? this.#checkHold();
    return error ? fail(args, error, this.#client.connection) : this.#statements.send(args);
  }

  /** Ends the transaction if the hold is lost, and returns that loss. */
  #checkHold(): Error | undefined {
    const loss = this.#hold.loss();
    if (loss === undefined) return undefined;
    this.#close(loss);
    this.#giveUp(this.#failure(loss, `the hold of ${this.#hold.name} is lost: ${loss.message}`));
    return loss;
  }

  /**
   * No timeout of PostgreSQL covers an open cursor or a silent network, and the lock is renewed for as
   * long as this call lasts. The added TTL lets PostgreSQL report a slow statement first.
   */
  #checkWait(): void {
    const { hasStream } = this.#statements;
    const { statementTimeoutMs, ttlMs } = this.#hold;
    const limitMs = this.#thrown && hasStream ? streamCloseMs : statementTimeoutMs + ttlMs;
    this.#waitedMs += checkIntervalMs;
    if (this.#waitedMs <= limitMs) return;

    const cause = new Error(
      hasStream
        ? `A cursor or a stream was still open ${limitMs} ms after the function had returned. Close it inside the function.`
        : `PostgreSQL did not respond within ${limitMs} ms, which is a statement's time limit plus the hold's TTL.`,
    );
    this.#close(cause);
    if (this.#phase === "committing") this.#giveUp(commitFailure(cause, false));
    else if (this.#thrown === undefined || this.#statements.ending)
      this.#giveUp(this.#failure(cause));
    else this.#giveUp(Promise.reject(this.#thrown.error));
  }

  #close(cause: Error): void {
    this.#broken ??= cause;
    this.#statements.close();
  }

  /** The failure of a transaction whose commit was not sent. An ending by the function came first. */
  #failure(cause: unknown, why?: string): Failed {
    const { ending } = this.#statements;
    if (ending === undefined) return notCommitted(cause, why);
    return ending.committed === "nothing"
      ? notCommitted(ending.error, endedByWork)
      : unknown(`${endedByWork} Some of its writes may have been committed.`, ending.error);
  }

  /** Adds the limit to the message of a timeout. Callers rely on the error's class and fields. */
  #explained(error: unknown): unknown {
    const { statementTimeoutMs, ttlMs } = this.#hold;
    const state = sqlStateOf(error);
    // A stricter timeout and a cancellation have the same code.
    const isTimeout =
      state === idleTimeout ||
      (state === cancelled && performance.now() - this.#claimedAtMs >= statementTimeoutMs);
    if (!isTimeout) return error;
    const { message, stack } = error as Error;
    const rule =
      state === idleTimeout
        ? `no pause between statements may outlast the hold's TTL of ${ttlMs} ms. Raise ttlMs`
        : `no statement may outlast ${statementTimeoutMs} ms. Raise statementTimeoutMs, which defaults to the hold's TTL,`;
    const longer = `${message}. In a fenced transaction, ${rule} for longer work.`;
    return Object.assign(error as Error, {
      message: longer,
      stack: stack?.replace(message, () => longer),
    });
  }

  /** Returns whether the connection still works. */
  async #rollBack(): Promise<boolean> {
    await this.#client.query("ROLLBACK").catch(this.#onError);
    return this.#broken === undefined;
  }
}

/**
 * A failed commit has certainly rolled back only if PostgreSQL has said so. An error that ends the
 * session may come after the commit took effect, unless the session was idle.
 */
function commitFailure(cause: unknown, isUsable: boolean): Failed {
  const state = sqlStateOf(cause);
  if (hadEnded(cause)) return unknown(endedByWork, cause);
  if (state === failedTransaction)
    return notCommitted(cause, "a statement failed, and the function did not throw its error");
  if (state === idleTimeout || (isUsable && state !== undefined && !uncertain.test(state)))
    return notCommitted(cause);
  return unknown(
    `PostgreSQL did not confirm the commit, which may have taken effect: ${cause}`,
    cause,
  );
}

function notCommitted(cause: unknown, why = String(cause)): Failed {
  return err({ code: "postgres_failed", detail: `Nothing was committed: ${why}`, cause });
}

function unknown(detail: string, cause: unknown): Failed {
  return err({ code: "outcome_unknown", detail, cause });
}
