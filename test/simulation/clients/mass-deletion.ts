import type { CommandBody } from "../../../src/core/machine/command.ts";
import { toRevision } from "../../../src/core/machine/types.ts";
import { make } from "../../src/core/machine/machine-fixture.ts";
import type { Report } from "../checks/finding.ts";
import type { Cluster } from "../world/cluster.ts";

/** Writes many small keys, deletes them, and compacts the history once that is in a checkpoint. */
export type MassDeletion = { readonly kind: "massDeletion"; readonly keys: number };

const keysPerTransaction = 50;
/** Longer than a change waits for its checkpoint. */
const checkpointMs = 3200;

/** While nothing fails, no write waits this long because of a compaction. */
const lateMs = 250;
const probeEveryMs = 100;
const probes = 30;

/** Only for runs without failures, because nothing excuses a late write. */
export function deleteInMass(cluster: Cluster, { keys }: MassDeletion, report: Report): void {
  const { clients, counts } = cluster;
  const execute = (body: CommandBody, then: () => void): void =>
    clients.execute(
      body,
      { node: 0, requestId: null, timeoutMs: 1500, skipsApi: true },
      (result) => {
        if (result.kind === "ok") then();
        else if (!cluster.calm) clients.after(200, () => execute(body, then));
      },
    );
  const writeAll = (value: string | null, then: () => void, from = 0): void => {
    const writes = Array.from({ length: keysPerTransaction }, (_, i) => [
      `mass/${from + i}`,
      value,
    ]);
    if (from >= keys) then();
    else
      execute(make.transaction([], Object.fromEntries(writes)), () =>
        writeAll(value, then, from + keysPerTransaction),
      );
  };
  const probe = (): void => {
    let isAcknowledged = false;
    execute(make.put("beside-mass", "v"), () => {
      isAcknowledged = true;
    });
    clients.after(lateMs, () => {
      if (!isAcknowledged && !cluster.calm)
        report(
          "no request stalls the cluster",
          `a write waited ${lateMs} ms for the compaction of ${keys} deleted keys`,
        );
    });
  };
  const compact = (): void => {
    for (let i = 0; i < probes; i++) clients.after(i * probeEveryMs, probe);
    execute(
      { kind: "historyCompact", revision: toRevision(cluster.leader()?.revision ?? 0) },
      () => void counts.massDeletions++,
    );
  };
  writeAll("v", () => writeAll(null, () => clients.after(checkpointMs, compact)));
}
