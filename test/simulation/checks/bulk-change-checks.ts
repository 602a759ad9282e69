import { isDeepStrictEqual } from "node:util";
import type { BodyOf, Command, RangeDelete } from "../../../src/core/machine/command.ts";
import { deletionType, policyRoot, stagedRoot } from "../../../src/core/machine/rule-keys.ts";
import type { CheckName, Finding } from "./finding.ts";
import type { ReplayedEntry } from "./semantics-checks.ts";

/** Change requests write the keys under these two prefixes. Only the first has a policy. */
export const reviewedPrefix = "requested/reviewed/";
export const openPrefix = "requested/open/";
const requestedPrefix = "requested/";

/** Values by key. Null stands for a deletion. */
type Writes = ReadonlyMap<string, string | null>;

/**
 * Checks change requests and range deletes during the log replay. It uses only the commands, their
 * results, and the changes that watches receive.
 * - An approval writes all proposed keys in one revision, and any other decision none. Under a
 *   policy, the proposer never approves.
 * - One revision deletes a whole range, or a part its first keys. The last part leaves nothing.
 */
export class BulkChangeAudit {
  readonly findings: Finding[] = [];
  readonly counts = { requestsApproved: 0, requestsAmended: 0, rangeParts: 0, rangeKeysDeleted: 0 };
  readonly #keys = new Set<string>();
  /** The requests that wait, by the revision at which they were staged. */
  readonly #requests = new Map<number, { proposer: string | undefined; writes: Writes }>();

  applied(entry: ReplayedEntry, caller: Command["caller"]): void {
    const { body, outcome, changes } = entry;
    if (body?.kind === "configDeleteRange") this.#checkRange(body, entry);
    if (body?.kind === "reviewDecide") this.#checkDecision(body, entry, caller?.name);
    if (body?.kind === "reviewPropose" && outcome?.ok === true && "revision" in outcome.value) {
      if (body.amends !== null && this.#requests.delete(body.amends.revision))
        this.counts.requestsAmended++;
      const writes = new Map(
        body.changes.map(({ key, value, contentType }) => [
          key,
          contentType === deletionType ? null : Buffer.from(value).toString(),
        ]),
      );
      this.#requests.set(outcome.value.revision, { proposer: caller?.name, writes });
    }
    for (const change of changes) {
      if (change.kind === "configPut") this.#keys.add(change.key);
      if (change.kind === "configDeleted") this.#keys.delete(change.key);
    }
  }

  #checkDecision(
    { state, revision }: BodyOf<"reviewDecide">,
    entry: ReplayedEntry,
    decider: string | undefined,
  ): void {
    const find = (what: string) => this.#find("change requests", `request ${revision} ${what}`);
    const wanted = new Map<string, string | null>();
    if (entry.outcome?.ok === true) {
      const request = this.#requests.get(revision);
      if (request === undefined) find(`was ${state}, though it did not wait`);
      if (state !== "approved" || request === undefined) {
        // A rejection may name only some keys, and the others can then never be approved.
        if (request !== undefined) this.#requests.set(revision, { ...request, writes: new Map() });
      } else {
        this.#requests.delete(revision);
        this.counts.requestsApproved++;
        if (request.writes.size === 0) find("was approved after its rejection");
        const needsReview =
          this.#keys.has(policyRoot + reviewedPrefix) &&
          writesUnder(reviewedPrefix, entry).size > 0;
        if (needsReview && request.proposer === decider)
          find(`was approved by its proposer ${decider}`);
        for (const [key, value] of request.writes) {
          if (value !== null || this.#keys.has(key)) wanted.set(key, value);
          if (writesUnder(stagedRoot, entry).get(stagedRoot + key) !== null)
            find(`left ${key} staged`);
        }
      }
    }
    if (revisionsUnder([requestedPrefix, stagedRoot + requestedPrefix], entry) > 1)
      find("was decided in several revisions");
    const written = writesUnder(requestedPrefix, entry);
    if (!isDeepStrictEqual(written, wanted))
      find(`wrote ${JSON.stringify([...written])} instead of ${JSON.stringify([...wanted])}`);
  }

  /** The keys in these ranges have no leases, so only the command deletes any. */
  #checkRange({ prefix, from, below, inParts }: RangeDelete, entry: ReplayedEntry): void {
    const find = (what: string) => this.#find("range deletes", `the delete of ${prefix} ${what}`);
    const deleted = [...writesUnder(prefix, entry).keys()].sort();
    if (entry.outcome?.ok !== true || !("deleted" in entry.outcome.value)) {
      if (deleted.length > 0) find(`failed and deleted ${deleted.length} keys`);
      return;
    }
    if (revisionsUnder([prefix], entry) > 1) find("took several revisions");
    const result = entry.outcome.value;
    const present = [...this.#keys]
      .filter((key) => key.startsWith(prefix) && key >= from && (below === null || key < below))
      .sort();
    const isPart = result.more === true;
    if (isPart) this.counts.rangeParts++;
    this.counts.rangeKeysDeleted += deleted.length;
    if (isPart && (inParts !== true || deleted.length === 0 || deleted.length === present.length))
      find("reports a part that it must not");
    if (!isDeepStrictEqual(deleted, isPart ? present.slice(0, deleted.length) : present))
      find(`deleted ${deleted.length} keys, where the range had ${present.length}`);
    if (result.deleted !== deleted.length)
      find(`reports ${result.deleted} keys and deleted ${deleted.length}`);
  }

  #find(check: CheckName, detail: string): void {
    this.findings.push({ check, detail });
  }
}

function revisionsUnder(prefixes: readonly string[], { batches }: ReplayedEntry): number {
  return batches.filter((batch) => prefixes.some((prefix) => writesUnder(prefix, batch).size > 0))
    .length;
}

function writesUnder(prefix: string, { changes }: Pick<ReplayedEntry, "changes">): Writes {
  const writes = new Map<string, string | null>();
  for (const change of changes)
    if ("key" in change && change.key.startsWith(prefix))
      writes.set(
        change.key,
        change.kind === "configPut" ? Buffer.from(change.record.value).toString() : null,
      );
  return writes;
}
