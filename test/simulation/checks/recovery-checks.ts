/** What docs/operations/recovery promises about the first state of a new cluster. */
import { isDeepStrictEqual } from "node:util";
import { decodeCommands } from "../../../src/core/codec/command-codec.ts";
import { applyEntries } from "../../../src/core/machine/apply.ts";
import { anyone } from "../../../src/core/machine/caller.ts";
import { liveLease } from "../../../src/core/machine/leases/due.ts";
import { readMeta, writeInitialState } from "../../../src/core/machine/state/meta.ts";
import { StagedTables } from "../../../src/core/machine/state/staged-tables.ts";
import type { TableReader } from "../../../src/core/machine/state/tables.ts";
import { toRevision } from "../../../src/core/machine/types.ts";
import type { Entry } from "../../../src/core/raft/types.ts";
import type { KeyholdNode } from "../../../src/core/service/node.ts";
import { MemoryTables } from "../../contracts/memory-tables.ts";
import type { Report } from "./finding.ts";

/** The state after `entries`, from index 1 on, computed without any node's checkpoint. */
export function stateAfter(
  entries: readonly Entry[],
  start: Parameters<typeof writeInitialState>[1],
): TableReader {
  const tables = new StagedTables(new MemoryTables());
  writeInitialState(tables, start);
  for (const entry of entries) {
    const { payload } = entry;
    const opened =
      payload.kind === "command"
        ? ({ kind: "batch", commands: decodeCommands(payload.command) } as const)
        : payload;
    applyEntries(tables, [{ ...entry, payload: opened }]);
  }
  return tables;
}

/** Keys keep their values and revisions. Leases, their keys, holds and waiters are gone. */
export function checkCarriedOver(lost: TableReader, found: TableReader, report: Report): void {
  const kept = new Map([...lost.range("config", {})].filter(([, row]) => row.leaseId === null));
  const present = new Map(found.range("config", {}));
  for (const key of new Set([...kept.keys(), ...present.keys()])) {
    const [before, after] = [kept.get(key), present.get(key)];
    if (
      before?.modRevision !== after?.modRevision ||
      !isDeepStrictEqual(before?.value, after?.value)
    )
      report("recovery", `${key} has revision ${after?.modRevision}, not ${before?.modRevision}`);
  }

  for (const table of ["leases", "waiters"] as const)
    for (const [key] of found.range(table, { limit: 1 }))
      report("recovery", `${JSON.stringify(key)} is left in ${table}`);
  for (const [name, { holders }] of found.range("locks", {}))
    if (holders.length > 0) report("recovery", `${name} still has a holder`);
  if (readMeta(found).storeId === readMeta(lost).storeId)
    report("one store an id", "the recovered store has the id of the lost one");
}

/** How long the holders of each lock may still be working, by the TTLs of their leases. */
export function workingMsByLock(lost: TableReader): ReadonlyMap<string, number> {
  const { clusterTimeMs } = readMeta(lost);
  return new Map(
    [...lost.range("locks", {})].map(([name, { holders }]) => [
      name,
      Math.max(
        0,
        ...holders.map(({ leaseId }) => liveLease(lost, leaseId, clusterTimeMs)?.ttlMs ?? 0),
      ),
    ]),
  );
}

/** A watch that resumes from the old store fails, whether or not it names that store. */
export function checkOldWatches(lost: TableReader, service: KeyholdNode, report: Report): void {
  const { storeId: oldStoreId, revision } = readMeta(lost);
  for (const [storeId, wanted] of [
    [oldStoreId, "storeChanged"],
    [null, "compacted"],
  ] as const) {
    const opened = service.openWatch({
      caller: anyone,
      targets: [{ kind: "config", prefix: "" }],
      from: toRevision(revision + 1),
      storeId,
      onReady: () => undefined,
    });
    const found = opened.ok ? "opened" : opened.error.kind;
    if (found !== wanted) report("recovery", `an old watch is ${found}, not ${wanted}`);
  }
}
