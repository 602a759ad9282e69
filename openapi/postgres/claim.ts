/** The statement that claims a hold's fencing tokens, which both forms of fencing share. */

import { type Fencing, fencingOf } from "../client/locks/fences.ts";
import { err, ok, type Result } from "../client/result.ts";
import { type AnyTag, rowsOf, sqlStateOf } from "./drivers.ts";

/**
 * The hold of a lock, of several locks, of an election or of a job, or the same fields received
 * from another process.
 */
export type FencedHold = {
  readonly name: string;
  readonly fence: number;
  readonly storeId: string;
  readonly ttlMs: number;
  readonly fences?: ReadonlyMap<string, number>;
};

/** Why a claim was rejected. */
export type ClaimError =
  /**
   * A later holder of the lock `name` has committed with the fence `seen`. Or the hold is known to
   * be lost, and `seen` is its own fence.
   */
  | {
      readonly code: "stale_fence";
      readonly detail: string;
      readonly name: string;
      readonly seen: number;
    }
  /**
   * The lock `name` has a fence from the store `seen`, because the cluster was restored or
   * recreated. `detail` has the SQL that switches to the new store.
   */
  | {
      readonly code: "store_changed";
      readonly detail: string;
      readonly name: string;
      readonly seen: string;
    }
  /** The table `keyhold_fences` is not on the search path. `detail` has the SQL that creates it. */
  | { readonly code: "table_missing"; readonly detail: string };

/** Options of `claimFence`. */
export type ClaimOptions = {
  /**
   * The time limit of each statement after the claim. A stricter `statement_timeout` stays, and a
   * pause between two statements is still limited to the TTL. If the holder is paused, crashes or
   * loses its lock during a statement, the next holder's claim can wait this long. Default: the
   * hold's TTL.
   */
  readonly statementTimeoutMs?: number;
};

export type Claimant = Fencing &
  Pick<FencedHold, "name" | "fence" | "ttlMs"> &
  Required<ClaimOptions>;

type FenceRow = Readonly<Record<"name" | "store" | "fence" | "id", string>>;

const createTable =
  "CREATE TABLE keyhold_fences (name text PRIMARY KEY, store_id text NOT NULL, fence bigint NOT NULL, claimed_at timestamptz NOT NULL)";

/** Throws TypeError for a hold that a "highest fence wins" check cannot protect. */
export function claimantOf(hold: FencedHold, options?: ClaimOptions): Claimant {
  const isComplete =
    typeof hold?.name === "string" &&
    typeof hold.storeId === "string" &&
    [hold.fence, hold.ttlMs].every((number) => Number.isSafeInteger(number) && number > 0);
  if (!isComplete) throw new TypeError("expected a hold, with a name, fence, storeId and ttlMs");
  const fencing = fencingOf(hold);
  if (fencing.objection !== undefined) throw new TypeError(fencing.objection);
  const { name, fence, ttlMs } = hold;
  const statementTimeoutMs = options?.statementTimeoutMs ?? ttlMs;
  return { ...fencing, name, fence, ttlMs, statementTimeoutMs };
}

/**
 * Locks the rows of the hold's locks until the transaction ends, and raises their fences. The
 * transactions of one lock therefore run one at a time, in the order of their fences.
 *
 * - Every row is written, even if its fence stays the same. At repeatable read and above, a claim
 *   then fails if another one has committed since its snapshot, instead of reading old data.
 * - Rows are locked in the order of their names, so that claims cannot deadlock.
 * - The timeouts end the transaction of a paused holder, whether it is idle, runs a statement or
 *   does not read a result. They last for this transaction only, so they are safe in a pooled
 *   session. This statement has already started, so they do not limit its own wait for the rows.
 *   PostgreSQL shows `tcp_user_timeout` in milliseconds without a unit.
 * - The claims of one hold queue for an advisory lock, which no other hold needs. Otherwise each
 *   waiting claim of a paused holder would get the rows in turn, and keep them for a TTL. A claim
 *   that has queued for a tenth of the TTL takes no rows, and only a running process sends it again.
 *   The outer CASE reads the clock after that wait, and is cheaper to plan than a WITH clause.
 * - It returns the transaction's id, which distinguishes it from a later one.
 * - All parameters and results are text, whatever conversions the caller's driver has.
 */
export async function claim(hold: Claimant, sql: AnyTag): Promise<Result<string, ClaimError>> {
  const fences = JSON.stringify(Object.fromEntries(hold.fences));
  const ttl = `${hold.ttlMs}ms`;
  const statementTimeout = `${hold.statementTimeoutMs}ms`;
  const send = (queuedMax: string) => sql`
    INSERT INTO keyhold_fences AS seen (name, store_id, fence, claimed_at)
    SELECT key, ${hold.storeId}::text, value::bigint, now()
    FROM json_each_text(${fences}::text::json)
    WHERE (
      SELECT CASE WHEN ARRAY[
        set_config('tcp_user_timeout', least(nullif(current_setting('tcp_user_timeout'), '0')::int, ${String(hold.ttlMs)}::text::int)::text, true),
        CASE WHEN nullif(current_setting('idle_in_transaction_session_timeout'), '0')::interval <= ${ttl}::text::interval THEN NULL
          ELSE set_config('idle_in_transaction_session_timeout', ${ttl}::text, true) END,
        pg_advisory_xact_lock(hashtextextended(${fences}::text, 'keyhold_fences'::regclass::bigint))::text
      ] IS NOT NULL THEN clock_timestamp() - statement_timestamp() < ${queuedMax}::text::interval END
    )
    ORDER BY key COLLATE "C"
    ON CONFLICT (name) DO UPDATE SET claimed_at = now(), fence = CASE
      WHEN seen.store_id = excluded.store_id THEN greatest(seen.fence, excluded.fence) ELSE seen.fence END
    RETURNING name, store_id AS store, fence::text, pg_current_xact_id()::text AS id,
      CASE WHEN nullif(current_setting('statement_timeout'), '0')::interval <= ${statementTimeout}::text::interval THEN NULL
        ELSE set_config('statement_timeout', ${statementTimeout}::text, true) END AS timeout`;
  let rows = rowsOf(await send(`${hold.ttlMs / 10}ms`));
  // The transaction has the advisory lock now, so it cannot queue again.
  if (rows.length === 0) rows = rowsOf(await send("1 year"));

  const byName = new Map((rows as readonly FenceRow[]).map((row) => [row?.name, row]));
  for (const [name, fence] of hold.fences) {
    const row = byName.get(name);
    if (row === undefined)
      throw new TypeError(`the claim returned no row for ${name}. Rows must be objects.`);
    if (row.store !== hold.storeId) {
      const adopt = `UPDATE keyhold_fences SET store_id = '${hold.storeId}', fence = 0 WHERE store_id = '${row.store}'`;
      const detail = `PostgreSQL has a fence for ${name} from store ${row.store}, and this hold is from store ${hold.storeId}. If ${hold.storeId} is the cluster that clients must use now, run: ${adopt}`;
      return err({ code: "store_changed", detail, name, seen: row.store });
    }
    const seen = Number(row.fence);
    if (seen !== fence) {
      const detail = `Fence ${fence} is stale, because PostgreSQL has seen fence ${seen} for ${name}`;
      return err({ code: "stale_fence", detail, name, seen });
    }
  }

  const loss = hold.loss();
  if (loss === undefined) return ok((rows[0] as FenceRow).id);
  const detail = `Fence ${hold.fence} is stale, because the hold of ${hold.name} is lost: ${loss.message}`;
  return err({ code: "stale_fence", detail, name: hold.name, seen: hold.fence });
}

/** Only for the errors of a claim, because it names no other table. */
export function missingTableIn(error: unknown): ClaimError | undefined {
  if (sqlStateOf(error) !== "42P01") return undefined;
  const detail = `PostgreSQL has no table keyhold_fences on the search path. Add this to your migrations: ${createTable}`;
  return { code: "table_missing", detail };
}
