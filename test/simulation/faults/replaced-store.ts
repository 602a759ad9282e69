/**
 * Runs the replacement check on an old cluster and its successor, which share a backup location.
 * In a drill, the old nodes keep running while the successor appears, and must keep serving until a
 * takeover. Otherwise they start checking anew, as after a restart, and must grant no lock. A
 * successor with a location of its own stops them only with a takeover of theirs.
 */
import { type Location, LocationUnavailable } from "../../../src/backup/location.ts";
import { checkedStore } from "../../../src/backup/replaced-store.ts";
import { noVerdict, ReplacementCheck } from "../../../src/backup/replacement-check.ts";
import { type TakeoverPlan, takeOver } from "../../../src/backup/takeover.ts";
import { anyone } from "../../../src/machine/caller.ts";
import type { KeyholdNode } from "../../../src/service/node.ts";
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
  #outage: "unreachable" | "silent" | "readOnly" | null = null;
  #running: readonly ReplacementCheck[] = [];

  constructor(old: Cluster, { report, counts }: { report: Report; counts: Counts }) {
    this.#old = old;
    this.#report = report;
    this.#counts = counts;
  }

  /** Call it before the successor is founded. */
  async begin(): Promise<void> {
    this.#running = this.#newChecks(this.#old, { knowsLocation: false });
    await this.#check(this.#old, this.#running);
  }

  async end(successor: Cluster): Promise<void> {
    const old = this.#old;
    const laterId = membersOf(successor)[0]?.service.position().storeId;
    if (laterId === undefined || this.#running.length === 0) return;
    const random = old.streams.workload;
    const isRehearsal = random.chance(0.5);
    if (isRehearsal && random.chance(0.3)) return this.#endElsewhere(laterId);
    const later = this.#newChecks(successor, { knowsLocation: false });
    await this.#check(successor, later);
    if (isRehearsal) {
      this.#outage = "unreachable";
      await this.#check(old, this.#running);
      this.#outage = "readOnly";
      await this.#check(old, this.#running);
      if (!this.#running.every(({ status }) => status.rivalStores?.includes(laterId)))
        this.#report("recovery", "an old node does not report the store beside its own");
      this.#outage = null;
      await this.#check(old, this.#running);
    }

    this.#outage = random.pick(["unreachable", "silent"] as const);
    for (const check of this.#newChecks(old, { knowsLocation: true })) void check.check();
    await this.#expect(old, null, `while the location is ${this.#outage}`);
    this.#outage = null;

    await this.#check(old, this.#newChecks(old, { knowsLocation: true }));
    if (isRehearsal) await this.#expect(old, null, "after a rehearsal");
    else await this.#expect(old, laterId, "after a restore");
    if (isRehearsal) await this.#takeOver(laterId);
    await this.#check(successor, later);
    await this.#expect(successor, null, "in the later store");
    this.#counts[isRehearsal ? "rehearsalsOutlived" : "oldNodesReplaced"]++;
  }

  async #endElsewhere(laterId: string): Promise<void> {
    const old = this.#old;
    await this.#check(old, this.#running);
    await this.#expect(old, null, "beside a store with another location");
    await this.#takeOver(laterId, membersOf(old)[0]?.service.position().storeId);
  }

  /** The old store must stop, and the takeover must say so first. */
  async #takeOver(laterId: string, from?: string): Promise<void> {
    const old = this.#old;
    const oldId = membersOf(old)[0]?.service.position().storeId;
    const announce = ({ stops }: TakeoverPlan) => {
      if (stops.map(({ storeId }) => storeId).join() !== oldId)
        this.#report("recovery", `a takeover announces that it stops ${JSON.stringify(stops)}`);
    };
    await this.#settled(
      old,
      takeOver(this.#location(), laterId, { wallTimeMs: 0, from, announce }),
    );
    await this.#check(old, this.#running);
    await this.#expect(old, laterId, "after a takeover");
  }

  #newChecks(cluster: Cluster, { knowsLocation }: { knowsLocation: boolean }): ReplacementCheck[] {
    const ignore = (): void => undefined;
    return membersOf(cluster).map(
      ({ service }) =>
        new ReplacementCheck({
          ...checkedStore(service, 10_000),
          location: this.#location(),
          intervalMs: 0,
          // The checks do not repeat here, so the time between two of them is no pause.
          clocksMs: () => [],
          verdict: { ...noVerdict, url: knowsLocation ? "simulated" : "" },
          onVerdict: async ({ replacedBy }) => service.setReplacedBy(replacedBy),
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
        if (this.#outage === "readOnly") throw new LocationUnavailable("access denied");
        this.#files.add(name);
      },
      read: unused,
      remove: unused,
    };
  }

  async #check(cluster: Cluster, checks: readonly ReplacementCheck[]): Promise<void> {
    await this.#settled(cluster, Promise.all(checks.map((check) => check.check())));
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
    if (ended === undefined) this.#report("recovery", "a replacement check or an acquire hangs");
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
