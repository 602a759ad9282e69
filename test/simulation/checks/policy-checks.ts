import type { Command, Outcome } from "../../../src/core/machine/command.ts";
import { compactionWorkMax, transactionWritesMax } from "../../../src/core/machine/limits.ts";
import { valueBytesPerRow } from "../../../src/core/machine/state/draft.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import type { TableReader } from "../../../src/core/machine/state/tables.ts";
import { valueBytesOf } from "../../../src/core/machine/types.ts";
import type { Key } from "../../src/core/machine/naive-records.ts";
import { breachOf, NaiveRetention, protectedBy } from "../../src/core/machine/naive-rules.ts";
import type { Finding } from "./finding.ts";
import type { ReplayedEntry } from "./semantics-checks.ts";

/**
 * The prefix of the keys that have a policy. Clients write them with unconditional transactions and
 * without leases.
 */
export const policyPrefix = "ruled/";

/** The most work that compacting one change of a small value takes. */
const workPerChangeMax = 8;

/**
 * Checks the log replay against naive models: a policy rejects a transaction exactly when it must,
 * and history is compacted as the retention window, the pins and the operators require.
 */
export class PolicyAudit {
  readonly findings: Finding[] = [];
  readonly counts = { approvals: 0, policyRefusals: 0, historyPinned: 0 };
  readonly #tables: TableReader;
  readonly #retention = new NaiveRetention();
  #keys: readonly Key[] = [];
  #usedBytes = 0;
  /** Commands that may still compact nothing, after a large revision. */
  #pause = 0;
  /** The number of changes of each revision. */
  readonly #sizes = new Map<number, number>();
  /** The bytes of each key's value, and of the values that each revision replaced or deleted. */
  readonly #valueBytes = new Map<string, number>();
  readonly #endedBytes = new Map<number, number>();

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  applied(
    { body, outcome, changes, batches, nowMs }: ReplayedEntry,
    caller: Command["caller"],
  ): void {
    for (const batch of batches) this.#noteSizes(batch);
    if (body !== null && outcome !== undefined) this.#checkOutcome({ body, caller }, outcome);
    for (const change of changes) {
      if (!("key" in change) || !change.key.includes(policyPrefix)) continue;
      this.#keys = [
        ...this.#keys.filter(({ key }) => key !== change.key),
        ...("record" in change ? [change] : []),
      ];
    }
    if (body !== null && outcome?.ok === true) this.#retention.note(body, nowMs);
    this.#checkFloor(nowMs, outcome);
  }

  #noteSizes({ revision, changes }: ReplayedEntry["batches"][number]): void {
    let ended = 0;
    for (const change of changes) {
      if (change.kind !== "configPut" && change.kind !== "configDeleted") continue;
      ended += this.#valueBytes.get(change.key) ?? 0;
      this.#valueBytes.set(change.key, "record" in change ? valueBytesOf(change.record) : 0);
    }
    this.#sizes.set(revision, changes.length);
    this.#endedBytes.set(revision, ended);
  }

  #checkOutcome({ body, caller }: Pick<Command, "body" | "caller">, outcome: Outcome): void {
    if (body.kind !== "transaction" || !body.writes.some(({ key }) => key.startsWith(policyPrefix)))
      return;
    const refusal =
      outcome.ok || outcome.error.kind === "quotaExceeded" ? undefined : outcome.error.kind;
    // `change-request-checks.ts` checks approvals of keys that have moved.
    if (refusal === "unauthenticated" || refusal === "keysMoved") return;
    const wanted = body.writes
      .filter((write) => write.kind === "put" || this.#keys.some(({ key }) => key === write.key))
      .map((write) => ({
        key: write.key,
        isConditional: false,
        ...(write.kind === "put" && { version: write }),
      }));
    const breach = breachOf(this.#keys, wanted, caller?.name ?? null)?.kind;
    if (refusal !== undefined) this.counts.policyRefusals++;
    if (outcome.ok && wanted.some(({ key }) => protectedBy(this.#keys, key)))
      this.counts.approvals++;
    if (refusal === breach) return;
    const detail = `${caller?.name} wrote ${wanted.map(({ key }) => key)}: ${refusal ?? "allowed"} instead of ${breach ?? "allowed"}`;
    this.findings.push({ check: "policies", detail });
  }

  #checkFloor(nowMs: number, outcome: Outcome | undefined): void {
    const { revision, compactRevision, usedBytes, quotaBytes } = readMeta(this.#tables);
    const retention = this.#retention;
    const isPaused = this.#pause-- > 0;
    let work = 0;
    for (let passed = retention.floor + 1; passed <= compactRevision; passed++) {
      const size = this.#sizes.get(passed) ?? 0;
      work += size * workPerChangeMax + (this.#endedBytes.get(passed) ?? 0) / valueBytesPerRow;
      if (size > 2 * transactionWritesMax)
        this.#pause = Math.ceil(size / transactionWritesMax) >> 1;
    }
    retention.slide({ revision, nowMs });
    // Revisions with many changes or large values use up an entry's share, and the next entries go on.
    if (isPaused || work >= compactionWorkMax)
      retention.floor = Math.min(retention.floor, compactRevision);
    // When space may be short, more history is compacted. `quota-checks.ts` checks that case.
    const mayBeShort =
      2 * (this.#usedBytes + usedBytes) > quotaBytes ||
      (outcome?.ok === false && outcome.error.kind === "quotaExceeded");
    if (mayBeShort ? compactRevision < retention.floor : compactRevision !== retention.floor)
      this.findings.push({
        check: "retention",
        detail: `at ${revision} history ends at ${compactRevision}, not at ${retention.floor}`,
      });
    if (retention.isHeld && !mayBeShort) this.counts.historyPinned++;
    [retention.floor, this.#usedBytes] = [compactRevision, usedBytes];
  }
}
