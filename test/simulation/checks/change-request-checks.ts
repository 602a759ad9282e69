import { isDeepStrictEqual } from "node:util";
import type { Change, ChangeBatch } from "../../../src/core/machine/change.ts";
import type { CommandBody } from "../../../src/core/machine/command.ts";
import { changeRequestViews } from "../../../src/core/machine/config/change-request-records.ts";
import { stagedRoot } from "../../../src/core/machine/rule-keys.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import type { TableReader } from "../../../src/core/machine/state/tables.ts";
import type { Revision } from "../../../src/core/machine/types.ts";
import type { Finding } from "./finding.ts";
import type { ReplayedEntry } from "./semantics-checks.ts";

type Staged = {
  readonly id: Revision;
  readonly revision: Revision;
  readonly base: Revision | null;
};

/** More than the rows of any request in the simulator. */
const recordBytesMax = 16 * 1024;

/**
 * Follows every staged key through the changes that watches receive. From cluster version 8, an
 * approval replaces only the version that the proposer or the approver saw, and the record of a
 * request says what became of each key.
 */
export class ChangeRequestAudit {
  readonly findings: Finding[] = [];
  readonly counts = { approvalsOutdated: 0, approvalsOfMovedKeys: 0, requestsRefreshed: 0 };
  readonly #tables: TableReader;
  readonly #revisions = new Map<string, Revision>();
  /** By the key that they would change. */
  readonly #staged = new Map<string, Staged>();

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  applied({ body, outcome, batches }: ReplayedEntry): void {
    if (body !== null && outcome?.ok === false && outcome.error.kind === "keysMoved") {
      this.counts.approvalsOutdated++;
      for (const key of outcome.error.keys)
        if (!this.#isUnseen(key, body)) this.#find(`${key} had not moved, and failed an approval`);
    }
    if (body?.kind === "reviewPropose" && body.seen !== undefined && outcome?.ok === true) {
      this.counts.requestsRefreshed++;
      for (const { key } of body.changes)
        if (this.#isUnseen(key, body)) this.#find(`a refresh passed over a change to ${key}`);
    }
    for (const batch of batches) this.#follow(batch, body);
  }

  #follow({ revision, changes }: ChangeBatch, body: CommandBody | null): void {
    for (const change of changes) {
      if (!("key" in change) || !change.key.startsWith(stagedRoot)) continue;
      const key = change.key.slice(stagedRoot.length);
      const before = this.#staged.get(key);
      const id =
        change.kind === "configPut" ? (change.record.metadata?.review?.id ?? revision) : undefined;
      const outcome = id === undefined ? outcomeOf(change) : "replaced";
      if (before !== undefined && before.id !== id && outcome !== "amended") {
        if (outcome === "approved") this.#checkApproval(key, body);
        this.#checkRecord(key, before, outcome);
      }
      if (id === undefined) this.#staged.delete(key);
      else {
        const staged = { id, revision, base: this.#revisions.get(key) ?? null };
        this.#staged.set(key, staged);
        this.#checkRecord(key, staged, undefined);
      }
    }
    for (const change of changes) {
      if (change.kind === "configPut") this.#revisions.set(change.key, revision);
      if (change.kind === "configDeleted") this.#revisions.delete(change.key);
    }
  }

  /** Whether the key is at another revision than the command, or else the proposal, expects. */
  #isUnseen(key: string, body: CommandBody | null): boolean {
    const named = body !== null && "seen" in body ? body.seen : undefined;
    const seen = named?.find((one) => one.key === key);
    const expected = seen === undefined ? this.#staged.get(key)?.base : seen.revision;
    return expected !== (this.#revisions.get(key) ?? null);
  }

  #checkApproval(key: string, body: CommandBody | null): void {
    if (this.#isUnseen(key, body)) this.#find(`an approval overwrote an unseen change to ${key}`);
    else if (this.#isUnseen(key, null)) this.counts.approvalsOfMovedKeys++;
  }

  #checkRecord(key: string, staged: Staged, outcome: string | undefined): void {
    const { id, revision, base } = staged;
    const [candidate] = changeRequestViews(this.#tables, { id, before: null });
    const view = candidate?.read();
    const { reviews, quotaBytes } = readMeta(this.#tables);
    const mayBeDropped =
      outcome !== undefined && (reviews?.bytes ?? 0) + recordBytesMax > quotaBytes / 16;
    if (!view && mayBeDropped) return;
    const row = view?.keys.find((one) => one.key === key);
    const found = [view?.head.revision, row && (row.outcome ?? "pending"), row?.base];
    const wanted = [revision, outcome ?? "pending", base];
    if (!isDeepStrictEqual(found, wanted))
      this.#find(`the record of ${key} in request ${id} says ${found} instead of ${wanted}`);
    const isDecided = view?.keys.every((one) => one.outcome !== undefined);
    if (isDecided !== (view?.head.decision !== undefined))
      this.#find(`the decision of request ${id} does not match its keys`);
  }

  #find(detail: string): void {
    this.findings.push({ check: "change requests", detail });
  }
}

function outcomeOf(change: Change): string {
  return (change.kind === "configDeleted" && change.review?.state) || "withdrawn";
}
