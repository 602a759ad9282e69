// Runs whole nodes in memory. Time, messages and disk writes advance under the test's control.
// Snapshots arrive immediately.

import { at } from "../../../../src/core/base/assert.ts";
import { Scheduler } from "../../../../src/core/flow/scheduler.ts";
import { type Membership, type Message, toNodeId } from "../../../../src/core/raft/types.ts";
import { KeyholdNode, type NodeOptions } from "../../../../src/core/service/node.ts";
import { softwareVersion } from "../../../../src/core/service/version-check.ts";
import { MemoryHub } from "../../../contracts/memory-network.ts";
import { memorySchemaChecks } from "../../../contracts/memory-schema-checks.ts";
import {
  emptyImage,
  type MemorySnapshot,
  MemoryStorage,
} from "../../../contracts/memory-storage.ts";
import { driverOptions } from "../replica/driver-cluster.ts";

const tickMs = 10;

export type Member = {
  readonly node: KeyholdNode;
  /** While set, the node is partitioned and its clock stands still. */
  away: boolean;
  /** Selects the messages to and from this node that are lost. Its clock keeps running. */
  loses: (message: Message) => boolean;
  /** The number of snapshots that it has received. */
  snapshots: number;
  /** While set, snapshots for this node fail. */
  losesSnapshots: boolean;
  /** Starts a new process on the same disk. Writes in flight are lost. */
  readonly restart: () => void;
  readonly tick: () => void;
  /** Runs one task or completes one disk write. Returns false if none is due. */
  readonly stepOnce: () => boolean;
};
type Place = Member & {
  readonly takeSnapshot: (snapshot: MemorySnapshot) => void;
};

type DriverLimits = Omit<NodeOptions["driver"], "raft">;

/**
 * Three nodes at the newest cluster version, with the first as the leader. By default their logs
 * are compacted after twenty entries.
 */
export class NodeCluster {
  readonly #hub = new MemoryHub();
  readonly #places: Place[];
  readonly #limits: Partial<DriverLimits>;

  /**
   * `limits` override `driverOptions`. Their `software` selects an older cluster version. With
   * `isLone`, there is one node, which has taken no step yet.
   */
  constructor(limits: Partial<DriverLimits> = {}, { isLone = false } = {}) {
    this.#limits = limits;
    const voters = (isLone ? ["n1"] : ["n1", "n2", "n3"]).map(toNodeId);
    const addresses = Object.fromEntries(
      voters.map((id) => [id, { peerUrl: `memory:${id}`, apiUrl: "" }]),
    );
    const genesis: Membership = {
      voters,
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      addresses,
      removed: [],
    };
    this.#places = voters.map((_id, index) => this.#placeOf(index, genesis));
    if (isLone) return;
    const [first] = this.#places;
    for (let tick = 0; tick < 40 && first?.node.inside.raft.status.role !== "leader"; tick += 1) {
      first?.tick();
      this.#settle();
    }

    const { supported } = limits.software ?? softwareVersion;
    const isOlder = ({ node }: Place) => node.status().clusterVersion < supported;
    for (let tick = 0; this.#places.some(isOlder); tick += 1) {
      if (tick > 100) throw new Error("the cluster did not reach its newest version");
      this.#tickOnce();
    }
  }

  /** The leader comes first. */
  member(index: number): Member {
    return at(this.#places, index);
  }

  /** Advances time and runs everything that follows, including promise callbacks. */
  async tick(count: number): Promise<void> {
    for (let tick = 0; tick < count; tick += 1) {
      this.#tickOnce();
      await Promise.resolve();
    }
  }

  stop(): void {
    for (const { node } of this.#places) node.stop();
  }

  #tickOnce(): void {
    for (const place of this.#places) if (!place.away) place.tick();
    this.#settle();
  }

  #settle(): void {
    let isBusy = true;
    for (let steps = 0; isBusy; steps += 1) {
      if (steps > 100_000) throw new Error("the cluster does not come to rest");
      isBusy = this.#places.filter((place) => place.stepOnce()).length > 0;
      isBusy = this.#hub.deliverOne() || isBusy;
    }
  }

  #placeOf(
    index: number,
    genesis: Membership,
    { image, run } = { image: emptyImage(genesis), run: 1 },
  ): Place {
    const id = at(genesis.voters, index);
    const due: (() => void)[] = [];
    const ticks: (() => void)[] = [];
    let nowMs = 0;
    const disk = new MemoryStorage({ image, schedule: (complete) => due.push(complete) });
    const line = this.#hub.open(id, {
      onMessage: (message) => place.away || place.loses(message) || place.node.receive(message),
      onUnreachable: (peer) => place.node.unreachable(peer),
    });
    const unexpected = (what: unknown) => {
      throw what instanceof Error ? what : new Error(JSON.stringify(what));
    };
    const node = new KeyholdNode(
      {
        clusterId: "c-test",
        instanceId: `instance-${id}`,
        recentBatchesMax: 100,
        recentBytesMax: 100_000,
        stateBytesMax: 100_000_000,
        driver: { ...driverOptions(id, run), ...this.#limits },
      },
      {
        disk,
        network: {
          send: (message) => place.away || place.loses(message) || line.send(message),
          setPeers: (peers) => line.setPeers(peers),
        },
        snapshots: {
          send: ({ to, term, meta }, done) => {
            const receiver = at(this.#places, genesis.voters.indexOf(to));
            if (receiver.losesSnapshots) return done(false);
            receiver.takeSnapshot(disk.snapshot(meta));
            receiver.node.snapshotReceived({ from: id, term, snapshot: meta });
            done(true);
          },
          settle: (taken) => {
            if (!taken) disk.discardSnapshot();
          },
          progress: () => ({ sending: [], receiving: null }),
        },
        schemas: memorySchemaChecks(),
        clock: { monotonicMs: () => nowMs, wallTimeMs: () => 0 },
        eventLoop: { soon: (turn) => void due.push(turn) },
        scheduler: new Scheduler({ nowMs: () => nowMs, soon: (task) => void due.push(task) }),
        timers: {
          every: (_ms, act) => {
            ticks.push(act);
            return () => void ticks.splice(0);
          },
          // Long enough that nothing times out during a test.
          after: () => () => undefined,
        },
      },
      {
        onRoleChanged: () => undefined,
        onRemoved: () => undefined,
        onForeignInstance: () => undefined,
        onProtocolError: unexpected,
        onRequestFailed: unexpected,
        onFatal: unexpected,
      },
    );
    const place: Place = {
      node,
      away: false,
      loses: () => false,
      snapshots: 0,
      losesSnapshots: false,
      restart: () => {
        node.stop();
        const next = this.#placeOf(index, genesis, {
          image: disk.crash({ writesUnderWay: "lost" }),
          run: run + 1,
        });
        this.#places[index] = Object.assign(next, { losesSnapshots: place.losesSnapshots });
      },
      tick: () => {
        nowMs += tickMs;
        for (const tick of ticks) tick();
      },
      stepOnce: () => {
        const next = due.shift();
        next?.();
        return next !== undefined;
      },
      takeSnapshot: (snapshot) => {
        place.snapshots += 1;
        disk.receiveSnapshot(snapshot);
      },
    };
    node.start();
    return place;
  }
}
