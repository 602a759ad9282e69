import { ok, type Result } from "../../base/result.ts";
import type { Scheduler } from "../../flow/scheduler.ts";
import { isTrusted } from "../../machine/caller.ts";
import type { ChangeBatch } from "../../machine/change.ts";
import type { Guard } from "../../machine/command.ts";
import { queryPermissions } from "../../machine/identity/permissions.ts";
import type { ConfigEntry, Query, QueryError, QueryResults } from "../../machine/query.ts";
import { leaseLeftMs } from "../../machine/reads/lookups.ts";
import { runQuery } from "../../machine/reads/run-query.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import type { LeaseId } from "../../machine/types.ts";
import type { Clock } from "../../replica/ports.ts";
import type { Authorizer } from "../authorization.ts";
import type { ReadOptions } from "../types.ts";
import { EntryCache } from "./entry-cache.ts";

/** A high estimate of the time to serialize and send a row, and a byte in it. */
const msPerRow = 0.008;
const msPerByte = 8e-6;

type AppliedState = {
  readonly tables: TableReader;
  readonly appliedAtMs: number;
};

type Ports = {
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, "charge">;
  readonly authorizer: Pick<Authorizer, "granted">;
};

/** Runs queries against the newest applied state. It must be notified of every change. */
export class StateReader {
  readonly #state: AppliedState;
  readonly #ports: Ports;
  readonly #cache = new EntryCache();

  constructor(state: AppliedState, ports: Ports) {
    this.#state = state;
    this.#ports = ports;
  }

  /** Runs a query, and charges the scheduler for the work of sending the result. */
  run<Kind extends Query["kind"]>(
    query: Extract<Query, { readonly kind: Kind }>,
    { caller, onRead }: Pick<ReadOptions, "caller" | "onRead">,
  ): Result<QueryResults[Kind], QueryError> {
    onRead?.(readMeta(this.#state.tables).revision);
    const anyQuery: Query = query;
    const key = anyQuery.kind === "config" && anyQuery.revision === null ? anyQuery.key : null;
    const cached = key === null ? undefined : this.#cache.get(key);
    const { clock, scheduler, authorizer } = this.#ports;
    // Another caller may have cached the entry, so check permissions. TypeScript cannot infer that
    // `key` implies a config query.
    if (
      cached !== undefined &&
      (isTrusted(caller) || authorizer.granted(caller, queryPermissions(anyQuery)).ok)
    )
      return ok(cached as QueryResults[Kind]);
    const elapsedMs = Math.max(0, clock.monotonicMs() - this.#state.appliedAtMs);
    const { result, cost } = runQuery<Kind>(this.#state.tables, query, {
      caller,
      elapsedMs,
      wallTimeMs: clock.wallTimeMs(),
    });
    scheduler.charge(cost.rows * msPerRow + cost.bytes * msPerByte);
    if (key !== null && result.ok && result.value !== null)
      this.#cache.keep(result.value as ConfigEntry);
    return result;
  }

  /** See `KeyholdService.remainingMs`. */
  remainingMs(leaseId: LeaseId, holds: readonly Guard[]): number {
    const { tables, appliedAtMs } = this.#state;
    return Math.max(
      0,
      Math.floor(
        leaseLeftMs(tables, leaseId, holds) - (this.#ports.clock.monotonicMs() - appliedAtMs),
      ),
    );
  }

  publish(batches: readonly ChangeBatch[]): void {
    this.#cache.publish(batches);
  }

  stateReplaced(): void {
    this.#cache.stateReplaced();
  }
}
