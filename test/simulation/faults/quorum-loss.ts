/**
 * Loses all nodes but one at a random moment of a run, and founds a new cluster from what is left.
 * The survivor's disk is copied at that moment and recovered after the run, so that the old cluster
 * still goes through every check. It stands for a lost majority that kept issuing fencing tokens.
 * The production logic either recovers from the survivor's log, or restores from its checkpoint.
 * The new cluster must also reject the renewals and the watches of the old one.
 */

import { assert, at } from "../../../src/core/base/assert.ts";
import { restoreState } from "../../../src/core/machine/restore.ts";
import { parseLeaseKey } from "../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import { StagedTables } from "../../../src/core/machine/state/staged-tables.ts";
import {
  type TableReader,
  type TableWrite,
  tableNames,
} from "../../../src/core/machine/state/tables.ts";
import type { LeaseId } from "../../../src/core/machine/types.ts";
import { firstRevision } from "../../../src/node/backup/first-revision.ts";
import { replayLog } from "../../../src/node/backup/recover-cluster.ts";
import { clusterIdOf, storeIdOf } from "../../../src/node/bootstrap/formation.ts";
import type { IdentityRecord } from "../../../src/node/storage/identity-file.ts";
import { emptyHistory } from "../../../src/node/storage/incarnation-history.ts";
import { type MemoryTables, writeAll } from "../../contracts/memory-tables.ts";
import type { Report } from "../checks/finding.ts";
import {
  checkCarriedOver,
  checkOldWatches,
  stateAfter,
  workingMsByLock,
} from "../checks/recovery-checks.ts";
import { Cluster } from "../world/cluster.ts";
import { calmDisk, type DiskImage } from "../world/disk-model.ts";
import { ImageLog } from "../world/image-log.ts";
import { calmNetwork } from "../world/network-model.ts";
import { clusterName } from "../world/startup.ts";
import { StateHash } from "../world/state-hash.ts";
import type { Trace } from "../world/trace.ts";
import type { RunOptions } from "./plan.ts";
import { ReplacedStore } from "./replaced-store.ts";

type World = { readonly options: RunOptions; readonly trace: Trace; readonly report: Report };

/** Exceeds the longest TTL and lock delay of any client, and several elections. */
const grantedWithinMs = 120_000;
const retryMs = 200;
const locksMax = 6;

export class QuorumLoss {
  readonly counts = {
    recoveries: 0,
    restores: 0,
    entriesRecovered: 0,
    oldHoldersOutwaited: 0,
    rehearsalsOutlived: 0,
    oldNodesReplaced: 0,
  };
  readonly #old: Cluster;
  readonly #world: World;
  #survivor: { readonly identity: IdentityRecord; readonly disk: DiskImage } | null = null;

  constructor(old: Cluster, world: World) {
    this.#old = old;
    this.#world = world;
    const { quorumLoss } = world.options;
    if (quorumLoss !== undefined) old.scheduler.after(quorumLoss.atMs, () => this.#copySurvivor());
  }

  /** Call it once the old cluster has passed its checks. */
  async recover(): Promise<void> {
    if (this.#survivor === null) return;
    const { options, trace, report } = this.#world;
    const { identity, disk } = this.#survivor;
    const isRestore = options.quorumLoss?.procedure === "restore";
    if (isRestore && readMeta(disk.tables).storeId === "") return;
    trace.log(this.#old.scheduler.nowMs, `a new cluster is founded from ${identity.nodeId}`);
    this.counts[isRestore ? "restores" : "recoveries"]++;

    const lost = this.#expectedState(disk, isRestore);
    if (!isRestore) {
      const log = new ImageLog(disk.base);
      if (disk.entries.length > 0) log.replaceFrom(disk.entries);
      this.counts.entriesRecovered += log.lastIndex - readMeta(disk.tables).appliedIndex;
      change(disk.tables, (staged) => replayLog(staged, { identity, log }));
      const [found, wanted] = [readMeta(disk.tables).appliedIndex, log.lastIndex];
      if (found !== wanted) report("recovery", `it applied ${found} of ${wanted} entries`);
    }
    const replaced = new ReplacedStore(this.#old, { report, counts: this.counts });
    await replaced.begin();
    const cluster = this.#found(disk.tables, isRestore ? 3 : 1);
    checkCarriedOver(lost, disk.tables, report);
    await this.#acquireLocks(cluster, lost);
    await this.#renewOldLeases(cluster, lost);
    for (const { process } of cluster.nodes)
      if (process !== null) checkOldWatches(lost, process.service, report);
    await replaced.end(cluster);
    cluster.end();
  }

  /** Recovery rejects a directory that is quarantined, corrupt, diverged or without data. */
  #copySurvivor(): void {
    const usable = this.#old.living.filter(
      ({ directory, disk, quarantined }) =>
        directory.cluster !== null &&
        disk.bare.lastIndex > 0 &&
        !(quarantined || disk.isCorrupted || disk.isDiverged),
    );
    if (usable.length === 0) return;
    const { identity, disk } = at(
      usable,
      this.#world.options.seed % usable.length,
    ).directory.image();
    if (identity !== undefined) this.#survivor = { identity, disk };
  }

  #expectedState({ base, entries, tables }: DiskImage, isRestore: boolean): TableReader {
    const { invariants, membership, cluster } = this.#old;
    assert(cluster !== null, "a survivor belongs to no cluster");
    const committed = invariants.committedEntries();
    return stateAfter(
      isRestore
        ? committed.slice(0, readMeta(tables).appliedIndex)
        : [...committed.slice(0, base.lastIncludedIndex), ...entries],
      { storeId: storeIdOf(cluster.clusterId), membership, instances: cluster.first },
    );
  }

  /** Converts `tables` in place, and starts a cluster whose data directories hold the result. */
  #found(tables: MemoryTables, nodes: number): Cluster {
    const { options, trace, report } = this.#world;
    const cluster = new Cluster(
      {
        ...options,
        seed: (options.seed ^ 0x3c6e_f372) >>> 0,
        // The current release writes the new store, so all nodes must run it.
        versions: [],
        nodes,
        spares: 0,
        clockRates: [],
        network: calmNetwork,
        disk: calmDisk,
        stateBytesMax: 2 ** 30,
        wire: false,
      },
      { trace, report },
    );
    const { membership } = cluster;
    const instances = Object.fromEntries(
      cluster.nodes.map(({ id, directory }) => [id, directory.instanceId]),
    );
    const clusterId = clusterIdOf(clusterName, instances);
    // Fencing tokens must rise even if the operator's clock says 1970.
    const wallTimeMs = options.seed % 2 === 0 ? 0 : at(cluster.nodes, 0).clock.wallTimeMs();
    const revision = firstRevision({ known: readMeta(tables).revision, wallTimeMs });
    const store = { storeId: storeIdOf(clusterId), membership, instances, revision, wallTimeMs };
    change(tables, (staged) => restoreState(staged, { ...store, delaysLocks: true }));

    const { appliedIndex, appliedTerm, clusterTimeMs } = readMeta(tables);
    const position = { lastIncludedIndex: appliedIndex, lastIncludedTerm: appliedTerm };
    cluster.invariants.beginAt(position);
    for (const { id: nodeId, directory } of cluster.nodes) {
      directory.disk.load({
        base: { ...position, clusterTimeMs, membership },
        entries: [],
        tables,
        hash: hashOf(tables),
        hardState: { currentTerm: appliedTerm, votedFor: null, lostLog: null },
      });
      directory.identity = {
        nodeId,
        instanceId: directory.instanceId,
        history: emptyHistory,
        leasePromiseMs: 0,
        standing: { kind: "established", clusterId, genesis: membership, first: instances },
      };
    }
    cluster.endFaults(new Set(cluster.nodes.map(({ index }) => index)));
    for (const node of cluster.nodes) node.start();
    cluster.calls.streams.dial();
    return cluster;
  }

  /**
   * New clients acquire the old locks while a node restarts. Each must get its lock, but only after
   * the old holder's TTL, and with a token above every revision of the old cluster.
   */
  async #acquireLocks(cluster: Cluster, lost: TableReader): Promise<void> {
    const { report } = this.#world;
    const { scheduler, clients, nodes } = cluster;
    const random = cluster.streams.workload;
    const oldRevision = Math.max(
      ...this.#old.nodes.map(({ disk }) => readMeta(disk.tables).revision),
    );
    const wanted = new Map([["unused", 0], ...[...workingMsByLock(lost)].slice(0, locksMax)]);
    const acquire = (name: string, workingMs: number): void => {
      const lease = { kind: "own", ttlMs: 1000 } as const;
      clients.execute<"lockAcquire">(
        { kind: "lockAcquire", name, lease, waitMs: 0, owner: null, limit: 1 },
        { node: random.pick(nodes).index, requestId: null, timeoutMs: 1000 },
        (answer) => {
          if (answer.kind !== "ok" || answer.value.kind !== "granted") {
            clients.after(retryMs, () => acquire(name, workingMs));
            return;
          }
          wanted.delete(name);
          const { fence } = answer.value;
          if (workingMs > 0) this.counts.oldHoldersOutwaited++;
          if (fence <= oldRevision)
            report("recovery", `${name} has token ${fence}, the old store reached ${oldRevision}`);
          if (scheduler.nowMs < workingMs)
            report("recovery", `${name} is granted after ${scheduler.nowMs} of ${workingMs} ms`);
        },
      );
    };
    for (const [name, workingMs] of wanted) acquire(name, workingMs);
    let hasCrashed = false;
    scheduler.after(random.between(0, 3000), () => {
      random.pick(nodes).crash({ downMs: 100 });
      hasCrashed = true;
    });

    // Later checks call into the processes, and would wait forever for one that has crashed.
    await runUntil(cluster, () => wanted.size === 0 && hasCrashed && cluster.leader() !== null);
    if (wanted.size > 0)
      report("recovery", `no client can acquire ${[...wanted.keys()].join(", ")}`);
  }

  /** Old holders renew through the API, naming their store as the SDK does. */
  async #renewOldLeases(cluster: Cluster, lost: TableReader): Promise<void> {
    const { report } = this.#world;
    const { clients, nodes, streams } = cluster;
    const leases = new Set(
      [...lost.range("leases", { limit: locksMax })].map(([key]) => parseLeaseKey(key)),
    );
    const renew = (leaseId: LeaseId): void => {
      const call = { node: streams.workload.pick(nodes).index, requestId: null, timeoutMs: 1000 };
      clients.renewIn(readMeta(lost).storeId, leaseId, call, (answer) => {
        if (answer.kind !== "ok") {
          clients.after(retryMs, () => renew(leaseId));
          return;
        }
        leases.delete(leaseId);
        if (answer.value !== "store_changed")
          report("recovery", `the old lease ${leaseId} gets ${answer.value ?? "renewed"}`);
      });
    };
    for (const leaseId of leases) renew(leaseId);

    await runUntil(cluster, () => leases.size === 0);
    if (leases.size > 0) report("recovery", "the renewal of an old lease gets no response");
  }
}

async function runUntil({ scheduler }: Cluster, isDone: () => boolean): Promise<void> {
  const untilMs = scheduler.nowMs + grantedWithinMs;
  while (!isDone() && scheduler.next(untilMs)) if (scheduler.hasPromises) await scheduler.settled();
}

/** Runs `steps` and writes their changes after each one, as a recovery may. */
function change(tables: MemoryTables, steps: (staged: StagedTables) => Iterable<unknown>): void {
  const staged = new StagedTables(tables);
  const write = (): void => {
    writeAll(tables, staged.freeze());
    staged.settle();
  };
  for (const _ of steps(staged)) write();
  write();
}

function hashOf(tables: TableReader): StateHash {
  const hash = new StateHash();
  for (const table of tableNames)
    for (const [key, record] of tables.range(table, {}))
      hash.update({ table, key, record } as TableWrite);
  return hash;
}
