/**
 * Runs the check of the backup location on an old cluster and its successor. The successor may not
 * use the old cluster's location without a takeover. The old nodes must serve until they see one,
 * also after a restart or an outage of the location, and must then grant no lock.
 */

import { anyone } from "../../../src/core/machine/caller.ts";
import type { KeyholdNode } from "../../../src/core/service/node.ts";
import { noLineage } from "../../../src/node/backup/lineage-file.ts";
import { type Location, LocationUnavailable } from "../../../src/node/backup/location.ts";
import { LocationCheck } from "../../../src/node/backup/location-check.ts";
import { claim } from "../../../src/node/backup/takeover.ts";
import type { Report } from "../checks/finding.ts";
import type { Cluster } from "../world/cluster.ts";
import type { SimNode } from "../world/sim-node.ts";

type Member = { readonly node: SimNode; readonly service: KeyholdNode };
type Counts = { rehearsalsOutlived: number; oldNodesReplaced: number };

const settledWithinMs = 60_000;

export class ReplacedStore {
  readonly #old: Cluster;
  readonly #report: Report;
  readonly #counts: Counts;
  readonly #files = new Set<string>();
  #outage: "unreachable" | "silent" | null = null;
  #oldId: string | undefined;

  constructor(old: Cluster, { report, counts }: { report: Report; counts: Counts }) {
    this.#old = old;
    this.#report = report;
    this.#counts = counts;
  }

  /** Call it before the successor is founded. */
  async begin(): Promise<void> {
    this.#oldId = membersOf(this.#old)[0]?.service.position().storeId;
    await this.#check(this.#old);
  }

  async end(successor: Cluster): Promise<void> {
    const [old, oldId] = [this.#old, this.#oldId];
    const storeId = membersOf(successor)[0]?.service.position().storeId;
    if (storeId === undefined || oldId === undefined) return;
    const random = old.streams.workload;
    const isRehearsal = random.chance(0.5);
    const claimWith = (takeOverFrom: string) =>
      this.#settled(old, claim(this.#location(), { storeId }, { takeOverFrom, wallTimeMs: 0 }));
    if ((await claimWith("")) === undefined)
      this.#report("recovery", "a new store gets the location without a takeover");

    this.#outage = random.pick(["unreachable", "silent"] as const);
    for (const check of this.#newChecks(old)) void check.check();
    await this.#expect(old, null, `while the location is ${this.#outage}`);
    this.#outage = null;
    await this.#check(old);
    await this.#expect(old, null, "after a rehearsal");
    if (isRehearsal) return void this.#counts.rehearsalsOutlived++;

    const blocker = await claimWith(oldId);
    if (blocker !== undefined) this.#report("recovery", `a takeover fails: ${blocker}`);
    await this.#check(old);
    await this.#expect(old, storeId, "after a takeover");
    await this.#check(successor);
    await this.#expect(successor, null, "in the later store");
    this.#counts.oldNodesReplaced++;
  }

  #newChecks(cluster: Cluster): LocationCheck[] {
    const ignore = (): void => undefined;
    return membersOf(cluster).map(
      ({ service }) =>
        new LocationCheck({
          location: this.#location(),
          storeId: service.position().storeId,
          hasState: () => true,
          takeOverFrom: "",
          lineage: noLineage,
          onLineage: async ({ replacedBy }) => service.setReplacedBy(replacedBy),
          logger: { info: ignore, warn: ignore, error: ignore },
          signal: new AbortController().signal,
        }),
    );
  }

  #location(): Location {
    const unused = (): never => {
      throw new Error("the check only lists and creates files");
    };
    return {
      url: "simulated",
      list: async (prefix) => {
        if (this.#outage === "unreachable") throw new LocationUnavailable("no route");
        if (this.#outage === "silent") await new Promise(() => undefined);
        return [...this.#files].flatMap((name) =>
          name.startsWith(prefix) ? [{ name, bytes: 0 }] : [],
        );
      },
      write: async (name) => {
        this.#files.add(name);
      },
      read: unused,
      remove: unused,
    };
  }

  async #check(cluster: Cluster): Promise<void> {
    await this.#settled(
      cluster,
      Promise.all(this.#newChecks(cluster).map((check) => check.check())),
    );
  }

  /** A store that is full, or a node between two leaders, may reject for another reason. */
  async #expect(cluster: Cluster, replacedBy: string | null, when: string): Promise<void> {
    for (const { node, service } of membersOf(cluster)) {
      const lease = { kind: "own", ttlMs: 1000 } as const;
      const name = `beside/${node.id}`;
      const acquiring = service.execute<"lockAcquire">(
        { kind: "lockAcquire", name, lease, waitMs: 0, owner: null, limit: 1 },
        { caller: anyone, requestId: null, timeoutMs: 5000 },
      );
      const result = await this.#settled(cluster, acquiring);
      const named =
        result?.ok === false && result.error.kind === "recovering" ? result.error.replacedBy : null;
      if ((named ?? null) !== replacedBy)
        this.#report("recovery", `${when}, ${node.id} responds with ${JSON.stringify(result)}`);
    }
  }

  async #settled<Value>({ scheduler }: Cluster, work: Promise<Value>): Promise<Value | undefined> {
    let ended: { readonly value: Value } | undefined;
    void work.then((value) => {
      ended = { value };
    });
    const untilMs = scheduler.nowMs + settledWithinMs;
    do await scheduler.settled();
    while (ended === undefined && scheduler.next(untilMs));
    if (ended === undefined)
      this.#report("recovery", "a check of the location or an acquire hangs");
    return ended?.value;
  }
}

/** The running nodes in the leader's membership. A cluster that was wiped has none. */
function membersOf(cluster: Cluster): readonly Member[] {
  const ids = cluster.leader()?.process?.service.memberIds() ?? [];
  return cluster.living.flatMap((node) =>
    node.process !== null && ids.includes(node.id) ? [{ node, service: node.process.service }] : [],
  );
}
