import type {
  Command,
  CommandBody,
  CommandError,
  Outcome,
} from "../../../src/core/machine/command.ts";
import {
  definitionOf,
  isAuditedWrite,
  writesOf,
} from "../../../src/core/machine/commands/table.ts";
import type { ConfigVersion } from "../../../src/core/machine/config/entries.ts";
import { isJob14 } from "../../../src/core/machine/jobs/version-14.ts";
import {
  compactedPerRejectionMax,
  compactionWorkMax,
  quotaBytesDefault,
} from "../../../src/core/machine/limits.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import type { MetaRecord } from "../../../src/core/machine/state/records.ts";
import { type TableReader, tableNames } from "../../../src/core/machine/state/tables.ts";
import { requestShareBytes, runGrowthMax } from "../../../src/core/machine/state/usage.ts";
import type { ConfigRecord } from "../../../src/core/machine/types.ts";
import { toRevision } from "../../../src/core/machine/types.ts";
import { membersOf } from "../../../src/core/raft/members.ts";
import type { Entry, NodeId } from "../../../src/core/raft/types.ts";
import { countState, storedVersions } from "../../src/core/machine/questions.ts";
import type { SimNode } from "../world/sim-node.ts";
import type { Finding } from "./finding.ts";

/** Only these commands may be rejected by the quota. All others free space or keep a guarantee. */
const growing: readonly CommandBody["kind"][] = [
  "configPut",
  "configAdd",
  "transaction",
  "leaseGrant",
  "lockAcquire",
  "lockAsk",
  "lockAcquireAll",
  "lockProclaim",
  "rolloutStart",
  "rolloutRaise",
  "reviewPropose",
  "reviewDecide",
  "jobPut",
  "jobStart",
  "jobRetry",
  "jobTrigger",
];
/**
 * An audit log row, and the principal that it may be about. Both are limited by count, so that a
 * full store can still be administered.
 */
const auditedBytes = 500;
/** An upper bound on a write's size without its value. */
const besideValueBytes = 10_000;

const pageBytes = 4_096;
const smallestVersionBytes = 208;
/** The most work that dropping one version takes. */
const workPerStepMax = 32;

type Applied = {
  readonly command: Command | null;
  readonly outcome: Outcome | undefined;
  /** The command was executed now, not deduplicated. */
  readonly executed: boolean;
  /** The number of key versions that the entry wrote. */
  readonly puts: number;
  readonly rowsWritten?: number;
};

/**
 * Checks the quota during the log replay, with rules that are independent of the state machine's:
 * - The quota is the smallest limit that a member has announced.
 * - A write is rejected if and only if it does not fit.
 * - No other command is rejected by the quota or grows the live data.
 * - History is compacted to make space.
 */
export class QuotaAudit {
  readonly findings: Finding[] = [];
  readonly counts = {
    quotaRefusals: 0,
    quotaMoves: 0,
    quotaShrunk: 0,
    overfull: 0,
    roomRegained: 0,
  };
  readonly #tables: TableReader;
  /** The limit that each member has announced. */
  readonly #announced = new Map<NodeId, number>();
  #members: readonly NodeId[];
  #before: MetaRecord;
  #wasRejected = false;
  /** The jobs whose records still have the form of cluster version 14. */
  readonly #oldJobs = new Set<string>();

  constructor(tables: TableReader, members: readonly NodeId[]) {
    this.#tables = tables;
    this.#members = members;
    this.#before = readMeta(tables);
  }

  /** Must be called after each entry, in order. */
  applied(entry: Entry, { command, outcome, executed, puts, rowsWritten = 0 }: Applied): void {
    const before = this.#before;
    const after = readMeta(this.#tables);
    this.#before = after;
    const steps = compactionSteps(before, after, rowsWritten);
    const report = (what: string): void => this.#find(`at ${entry.index} ${what}`);
    this.#checkLimit(entry, { command, before, after, report });
    const body = executed && command !== null ? command.body : null;
    const convertedBytes = this.#convertedBytesOf(body);
    const rejection = outcome === undefined || outcome.ok ? null : outcome.error;
    if (body !== null && rejection?.kind === "quotaExceeded") {
      this.#wasRejected = true;
      this.counts.quotaRefusals++;
      // Versions written with a rejection are rollout steps. They follow it, one revision each.
      checkRejection(rejection, {
        body,
        steps,
        // A rollout step may lift history above its reserve after a rejection that counted none.
        hadExcess: puts === 0 || rejection.used > liveBytes(before),
        after: { ...after, revision: toRevision(after.revision - puts) },
        report,
      });
      if (body.kind === "configPut" && isNoLarger(body, this.#tables.get("config", body.key)))
        report(`a put was refused that makes ${JSON.stringify(body.key)} no larger`);
    } else if (body !== null && mayGrow(body, { outcome, puts })) {
      if (this.#wasRejected) this.counts.roomRegained++;
      this.#wasRejected = false;
      // The result is always remembered for deduplication, and a write that does not grow the live
      // data is always accepted.
      const grew =
        growthOf(before, after) >
        requestShareBytes + adoptedBytesOf(body) + ruleRecordBytesOf(body) + controlBytesOf(body);
      // A command that has compacted all that it may can use the doubled reserve.
      const isBehind = steps >= compactedPerRejectionMax;
      const reserveBytes = isBehind ? after.quotaBytes / 8 : reserveOf(after);
      if (
        grew &&
        after.usedBytes - Math.min(after.pastBytes, reserveBytes) >
          Math.max(after.quotaBytes, 0) + requestShareBytes + ruleRecordBytesOf(body)
      )
        report(`${body.kind} took the state to ${after.usedBytes} of ${after.quotaBytes}`);
    } else if (
      growthOf(before, after) >
      requestShareBytes + auditedBytesOf(body) + controlBytesOf(body) + convertedBytes
    ) {
      report(
        `${body?.kind ?? entry.payload.kind} took what is present from ${liveBytes(before)} to ${liveBytes(after)}`,
      );
    }
    const freeBytes = Math.max(0, after.quotaBytes - liveBytes(after));
    // The result is remembered after the rejection and before history is compacted.
    const pastBytesMax =
      after.rollbacks === undefined
        ? Math.max(freeBytes / 2, reserveOf(after))
        : freeBytes + reserveOf(after);
    if (
      after.pastBytes > pastBytesMax &&
      steps < stepsOfShare(before) &&
      after.compactRevision < after.revision
    )
      report(`the past holds ${after.pastBytes}, where the present leaves ${freeBytes}`);
    if (after.usedBytes > after.quotaBytes) this.counts.overfull++;
  }

  /**
   * Checks at the end that the byte count matches the rows, and is at least the size of their
   * values.
   */
  finish(): void {
    const { usedBytes, pastBytes, appliedIndex } = readMeta(this.#tables);
    const { used, past } = countState(this.#tables, tableNames);
    if (used !== usedBytes || past !== pastBytes)
      this.#find(
        `at ${appliedIndex} ${usedBytes} are counted, ${pastBytes} of them past; the rows weigh ${used}, ${past}`,
      );
    let values = 0;
    for (const [, { value }] of this.#tables.range("config", {})) values += value.byteLength;
    for (const { record } of storedVersions(this.#tables)) values += record.value.byteLength;
    if (usedBytes < values)
      this.#find(`at ${appliedIndex} ${usedBytes} are counted for ${values} of values`);
  }

  /** A job's first command at cluster version 15 converts its record, which then counts for more. */
  #convertedBytesOf(body: CommandBody | null): number {
    if (body === null || !body.kind.startsWith("job") || !("name" in body)) return 0;
    const job = this.#tables.get("jobs", body.name);
    const wasOld = this.#oldJobs.delete(body.name);
    if (job === undefined) return 0;
    if (!isJob14(job)) return wasOld ? runGrowthMax : 0;
    this.#oldJobs.add(body.name);
    return 0;
  }

  #find(detail: string): void {
    this.findings.push({ check: "room in the state", detail });
  }

  #checkLimit(
    { payload }: Entry,
    {
      command,
      before,
      after,
      report,
    }: {
      command: Command | null;
      before: MetaRecord;
      after: MetaRecord;
      report: (what: string) => void;
    },
  ): void {
    if (payload.kind === "membership") {
      this.#members = membersOf(payload.membership);
      for (const id of this.#announced.keys())
        if (!this.#members.includes(id)) this.#announced.delete(id);
    } else if (command?.body.kind === "memberHello") {
      const { id, instanceId, stateBytesMax } = command.body;
      const isOwn = this.#tables.get("nodes", id)?.instanceId === instanceId;
      if (isOwn && this.#members.includes(id)) this.#announced.set(id, stateBytesMax);
    }
    const limit =
      this.#announced.size === 0 ? quotaBytesDefault : Math.min(...this.#announced.values());
    if (after.quotaBytes !== limit)
      report(
        `the limit is ${after.quotaBytes}, the members said ${[...this.#announced.values()].join(", ")}`,
      );
    if (before.quotaBytes === quotaBytesDefault) return;
    if (after.quotaBytes !== before.quotaBytes) this.counts.quotaMoves++;
    if (after.quotaBytes < before.quotaBytes) this.counts.quotaShrunk++;
  }
}

/**
 * Whether the leader's state has the current announced limit of each of `nodes`, which are running
 * members.
 */
export function isLimitAgreed(leader: SimNode, nodes: readonly SimNode[]): boolean {
  const tables = leader.process?.service.inside.tables;
  return nodes.every(
    ({ id, process }) => process?.stateBytesMax === tables?.get("nodes", id)?.stateBytesMax,
  );
}

/**
 * At most this many steps of compaction were taken. A step passes a revision, or moves or drops a
 * version below the window.
 */
function compactionSteps(before: MetaRecord, after: MetaRecord, rowsWritten: number): number {
  const passed = after.compactRevision - before.compactRevision;
  const hasMoved =
    after.cleanedRevision !== before.cleanedRevision ||
    after.keptBytes !== before.keptBytes ||
    after.latestHorizon?.revision !== before.latestHorizon?.revision;
  if (!hasMoved && after.evictedKey === before.evictedKey) return passed;
  return (
    rowsWritten +
    Math.max(0, (before.packedBytes ?? 0) - (after.packedBytes ?? 0)) / smallestVersionBytes
  );
}

/** The fewest steps after which an entry may leave history too large. The next entries go on. */
function stepsOfShare({ compactionPause }: MetaRecord): number {
  return compactionPause === undefined ? compactionWorkMax / workPerStepMax : 0;
}

function checkRejection(
  { used, limit }: Extract<CommandError, { readonly kind: "quotaExceeded" }>,
  {
    body,
    steps,
    hadExcess,
    after,
    report,
  }: {
    body: CommandBody;
    steps: number;
    hadExcess: boolean;
    after: MetaRecord;
    report: (what: string) => void;
  },
): void {
  if (!growing.includes(body.kind)) report(`${body.kind} was refused for want of room`);
  if (limit !== after.quotaBytes)
    report(`a refusal names the limit ${limit}, where ${after.quotaBytes} is in force`);
  const valueBytes = valueBytesOf(body);
  if (used + valueBytes + putsOf(body) * besideValueBytes <= limit)
    report(`${body.kind} of ${valueBytes} was refused at ${used} of ${limit}`);
  if (
    steps < compactedPerRejectionMax &&
    after.compactRevision < after.revision &&
    hadExcess &&
    after.pastBytes > reserveOf(after)
  )
    report(`${body.kind} was refused, and the past from ${after.compactRevision} on was kept`);
}

/** Whether the command may have grown the live data, which it must do within the quota. */
function mayGrow(
  { kind }: CommandBody,
  { outcome, puts }: Pick<Applied, "outcome" | "puts">,
): boolean {
  // A start that fails may still create its job. A run's end may rewrite the key of `locks.once`.
  if (kind === "jobStart" || (["jobFinish", "jobCancel"].includes(kind) && puts > 0)) return true;
  return growing.includes(kind) && outcome?.ok === true;
}

/** A job adopts a run of `locks.once` even in a full store. Its runs are limited by count. */
function adoptedBytesOf(body: CommandBody): number {
  return body.kind === "configPut" && body.key.endsWith("/last-run") ? runGrowthMax : 0;
}

/**
 * A job can be stopped in a full store. Its row may then take one more page, and a cancellation has
 * an audit record for the run, for the trigger and for the retry.
 */
function controlBytesOf(body: CommandBody | null): number {
  if (body?.kind === "jobCancel") return pageBytes + 3 * auditedBytes;
  return body?.kind === "jobPause" || body?.kind === "jobResume" ? pageBytes : 0;
}

/** The one record of an override or of a changed rule. */
function ruleRecordBytesOf(body: CommandBody): number {
  return isAuditedWrite(body) ? auditedBytes : 0;
}

function auditedBytesOf(body: CommandBody | null): number {
  if (body === null) return 0;
  if (definitionOf(body).audited !== true) return ruleRecordBytesOf(body);
  // The record of a role lists the permissions that it has gained and lost.
  if (body.kind === "rolePut" || body.kind === "roleDelete") return 2 * auditedBytes;
  // These may write a token besides the principal.
  const hasToken = ["identityBegin", "identityRecover", "tokenCreate"].includes(body.kind);
  return hasToken ? 2 * auditedBytes : auditedBytes;
}

/** The number of versions that the command may write, and at least 1. */
function putsOf(body: CommandBody): number {
  return Math.max(
    1,
    ...writesOf(body).map((writes) => writes.filter(({ value }) => value !== null).length),
  );
}

function valueBytesOf(body: CommandBody): number {
  if (body.kind === "configPut") return body.value.byteLength;
  if (body.kind !== "transaction") return 0;
  return [...body.writes, ...body.otherwise].reduce(
    (sum, write) => sum + (write.kind === "put" ? write.value.byteLength : 0),
    0,
  );
}

/** Whether the put changes only the value, and does not make it longer. */
function isNoLarger(
  put: Extract<CommandBody, { readonly kind: "configPut" }>,
  present: ConfigRecord | undefined,
): boolean {
  if (present === undefined || put.value.byteLength > present.value.byteLength) return false;
  const beside = (of: Omit<ConfigVersion, "value">) =>
    [of.contentType, of.leaseId, of.author, of.comment].join();
  return beside(put) === beside(present);
}

/** The history that does not count toward the quota. */
function reserveOf({ quotaBytes, rollbacks }: MetaRecord): number {
  return quotaBytes / (rollbacks === undefined ? 16 : 8);
}

/** Without the records of change requests: a full store records a decision, within their share. */
function growthOf(before: MetaRecord, after: MetaRecord): number {
  const bytesOf = (meta: MetaRecord) => liveBytes(meta) - (meta.reviews?.bytes ?? 0);
  return bytesOf(after) - bytesOf(before);
}

function liveBytes({ usedBytes, pastBytes }: MetaRecord): number {
  return usedBytes - pastBytes;
}
