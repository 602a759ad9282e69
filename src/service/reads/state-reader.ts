/**
 * This file answers queries from the newest state of a node, and tells the scheduler what each cost.
 */

import { ok, type Result } from "../../base/result.ts";
import type { Scheduler } from "../../flow/scheduler.ts";
import { isTrusted } from "../../machine/caller.ts";
import type { ChangeBatch } from "../../machine/change.ts";
import type { Guard } from "../../machine/command.ts";
import { queryPermissions } from "../../machine/identity/permissions.ts";
import type { ConfigEntry, Query, QueryAnswers, QueryRefusal } from "../../machine/query.ts";
import { measuredAnswer } from "../../machine/reads/answer.ts";
import { leaseLeftMs } from "../../machine/reads/lookups.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { MetaRecord } from "../../machine/state/records.ts";
import type { TableReader } from "../../machine/state/tables.ts";
import type { LeaseId } from "../../machine/types.ts";
import type { LogIndex } from "../../raft/types.ts";
import type { Clock } from "../../replica/ports.ts";
import type { Authorizer } from "../authorization.ts";
import type { ReadOptions } from "../types.ts";
import { EntryCache } from "./entry-cache.ts";

/** A high estimate of the time to serialize and send a row, and a byte in it. */
const msPerRow = 0.008;
const msPerByte = 8e-6;

/** The newest state, its last entry, and when that was applied, on the monotonic clock. */
type Newest = { readonly tables: TableReader; readonly appliedIndex: LogIndex; readonly appliedAtMs: number };

type PresentPorts = {
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, "charge">;
  readonly authorizer: Pick<Authorizer, "rights">;
};

/** What is asked of the present of one node. It must be told of every change. */
export class StateReader {
  readonly #newest: Newest;
  readonly #ports: PresentPorts;
  readonly #hot = new EntryCache();
  /** The counters at `appliedIndex`: every answer shows some of them. */
  #counters: { readonly appliedIndex: LogIndex; readonly meta: MetaRecord } | undefined;

  constructor(newest: Newest, ports: PresentPorts) {
    this.#newest = newest;
    this.#ports = ports;
  }

  /** The counters of the state. */
  get meta(): MetaRecord {
    const { tables, appliedIndex } = this.#newest;
    if (this.#counters?.appliedIndex !== appliedIndex) this.#counters = { appliedIndex, meta: readMeta(tables) };
    return this.#counters.meta;
  }

  /** Answers, and charges the scheduler for the work that will follow. */
  answer<Kind extends Query["kind"]>(
    query: Extract<Query, { readonly kind: Kind }>,
    { caller, onMade }: Pick<ReadOptions, "caller" | "onMade">,
  ): Result<QueryAnswers[Kind], QueryRefusal> {
    onMade?.(this.meta.revision);
    const asked: Query = query;
    const key = asked.kind === "config" && asked.revision === null ? asked.key : null;
    const hot = key === null ? undefined : this.#hot.get(key);
    const { clock, scheduler, authorizer } = this.#ports;
    // What is remembered may have been read for others. A query with a key asks for an entry; tsc cannot carry that through.
    if (hot !== undefined && (isTrusted(caller) || authorizer.rights(caller, queryPermissions(asked)).ok))
      return ok(hot as QueryAnswers[Kind]);
    const elapsedMs = Math.max(0, clock.monotonicMs() - this.#newest.appliedAtMs);
    const { result, cost } = measuredAnswer<Kind>(this.#newest.tables, query, {
      caller,
      elapsedMs,
      wallTimeMs: clock.wallTimeMs(),
    });
    scheduler.charge(cost.rows * msPerRow + cost.bytes * msPerByte);
    if (key !== null && result.ok && result.value !== null) this.#hot.keep(result.value as ConfigEntry);
    return result;
  }

  /** See `KeyholdService.remainingMs`. */
  remainingMs(leaseId: LeaseId, holds: readonly Guard[]): number {
    const { tables, appliedAtMs } = this.#newest;
    return Math.max(0, Math.floor(leaseLeftMs(tables, leaseId, holds) - (this.#ports.clock.monotonicMs() - appliedAtMs)));
  }

  publish(batches: readonly ChangeBatch[]): void {
    this.#hot.publish(batches);
  }

  stateReplaced(): void {
    this.#hot.stateReplaced();
    this.#counters = undefined;
  }
}
