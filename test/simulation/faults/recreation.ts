import { type LeaseId, parseLeaseId } from "../../../src/core/machine/types.ts";
import { storeIdOf } from "../../../src/node/bootstrap/formation.ts";
import type { Finding } from "../checks/finding.ts";
import type { NamedRequest } from "../clients/client-port.ts";
import { replaceResources } from "../clients/fenced-resources.ts";
import type { Records } from "../clients/records.ts";
import type { WatchClient } from "../clients/watcher.ts";
import type { Client } from "../clients/workload.ts";
import type { Cluster } from "../world/cluster.ts";

type World = {
  readonly before: Cluster;
  readonly again: Cluster;
  readonly clients: readonly Client[];
  readonly watchers: readonly WatchClient[];
  readonly records: Records;
};

const operationsPerSecond = 15;
const crashes = 2;
/** Each old request is retried this many times, through random nodes. */
const repeats = 2;
/** The number of old leases whose renewal is sent to the new store. */
const oldLeasesMax = 10;

/**
 * The second phase of a run: all data directories are wiped and a new cluster forms at the same
 * addresses. Clients and watches keep the old store's id and position. Their old request and lease
 * ids must not be accepted by the new store.
 */
export class Recreation {
  repeated = 0;
  oldLeasesRefused = 0;
  readonly #world: World;
  readonly #findings: Finding[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Wipes the old cluster, starts the new one, and runs clients for `forMs`. */
  begin(forMs: number): void {
    const { before, again, clients, watchers, records } = this.#world;
    const { scheduler } = again;
    const random = again.streams.checks;
    const leases = records.locks
      .flatMap((event) => (event.kind === "granted" ? (parseLeaseId(event.leaseId) ?? []) : []))
      .slice(-oldLeasesMax);
    for (const list of [
      records.operations,
      records.locks,
      records.answers,
      records.reads,
      records.routes,
    ])
      list.length = 0;
    replaceResources(records);
    for (const watcher of watchers) watcher.clearRecords();
    for (const client of clients) client.forget();
    const named = again.clients.named;
    before.end();
    for (const node of again.nodes.slice(0, again.spareFrom)) node.start();
    again.calls.streams.dial();
    for (let left = (operationsPerSecond * forMs) / 1000; left > 0; left--) {
      const client = random.pick(clients);
      scheduler.after(random.between(0, forMs), () =>
        client.operate(random.integer(0, 0x7fff_ffff)),
      );
    }
    for (let left = crashes; left > 0; left--) {
      const node = random.pick(again.living);
      scheduler.after(random.between(0, forMs), () =>
        node.crash({ downMs: random.magnitude(1, 500) }),
      );
    }
    for (const leaseId of leases)
      scheduler.after(random.between(0, forMs), () => this.#renew(leaseId));
    for (const request of named)
      for (let left = repeats; left > 0; left--)
        scheduler.after(random.between(0, forMs), () => this.#repeat(request));
  }

  /** The findings that only a re-created cluster can produce. */
  findings(): readonly Finding[] {
    const { before, again } = this.#world;
    const [old, present] = [before.cluster, again.cluster];
    if (old !== null && old.clusterId === present?.clusterId)
      this.#findings.push({
        check: "one store an id",
        detail: `the cluster that was made again is ${old.clusterId}, as the one before`,
      });
    return this.#findings;
  }

  /** In the new store, this lease id belongs to another client. */
  #renew(leaseId: LeaseId): void {
    const { before, again } = this.#world;
    const node = again.streams.checks.integer(0, again.spareFrom - 1);
    const oldStore = storeIdOf(before.cluster?.clusterId ?? "");
    again.clients.renewIn(
      oldStore,
      leaseId,
      { node, requestId: null, timeoutMs: 1000 },
      (answer) => {
        if (answer.kind !== "ok") return;
        if (answer.value === "store_changed") this.oldLeasesRefused++;
        else {
          const detail = `${leaseId} of the old store was answered ${answer.value ?? "renewed"} by the new one`;
          this.#findings.push({ check: "one store an id", detail });
        }
      },
    );
  }

  /** The request was first sent to the old store, so its outcome must be unknown. */
  #repeat({ body, requestId }: NamedRequest): void {
    const { again } = this.#world;
    const random = again.streams.checks;
    const node = random.integer(0, again.spareFrom - 1);
    again.clients.execute(body, { node, requestId, timeoutMs: 1000 }, (answer) => {
      if (answer.kind === "unknown") this.repeated++;
      if (answer.kind === "ok" || answer.kind === "refused")
        this.#findings.push({
          check: "one store an id",
          detail: `${requestId}, named at the old store, was answered ${answer.kind} by the new one`,
        });
    });
  }
}
