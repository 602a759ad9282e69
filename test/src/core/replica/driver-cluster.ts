// Runs drivers in memory. Steps, disk writes, messages and snapshot transfers happen one at a time,
// under the test's control.

import { anyone } from "../../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import {
  type Membership,
  type NodeId,
  type Term,
  toNodeId,
} from "../../../../src/core/raft/types.ts";
import type { Network, Snapshots } from "../../../../src/core/replica/ports.ts";
import { Store } from "../../../../src/core/service/store.ts";
import type { CommandResult } from "../../../../src/core/service/types.ts";
import {
  type SoftwareVersion,
  softwareVersion,
} from "../../../../src/core/service/version-check.ts";
import { MemoryHub } from "../../../contracts/memory-network.ts";
import {
  type DurableImage,
  emptyImage,
  type MemorySnapshot,
  MemoryStorage,
} from "../../../contracts/memory-storage.ts";
import { stateHash } from "../machine/state-hash.ts";

/**
 * A snapshot in flight. `Machine.offer` delivers it, and `done` reports the result to the sender.
 */
export type Transfer = {
  readonly from: Machine;
  readonly to: NodeId;
  readonly term: Term;
  readonly snapshot: MemorySnapshot;
  readonly done: (delivered: boolean) => void;
};

type World = {
  readonly hub: MemoryHub;
  readonly membership: Membership;
  readonly transfers: Transfer[];
  readonly software: SoftwareVersion;
};

const limits = {
  logEntriesMax: 20,
  logEntriesKept: 5,
  logBytesMax: 1_000_000_000,
  logBytesCeiling: 10_000_000_000,
};

export class Machine {
  readonly id: NodeId;
  storage: MemoryStorage;
  store: Store;
  /** The events that the store reported, in order. */
  readonly told: string[] = [];
  /** Whether each offered snapshot was installed. */
  readonly settled: boolean[] = [];
  readonly fatal: unknown[] = [];
  /** Blocks disk writes while set. */
  diskStands = false;
  /** While set, the node is partitioned and gets no ticks. */
  away = false;
  onFlush = () => {};
  turns = 0;
  nowMs = 0;
  #writes: (() => void)[] = [];
  #turnsDue: (() => void)[] = [];
  #runs = 0;
  readonly #boot: (software: SoftwareVersion, genesis: Membership) => Store;

  constructor(id: string, world: World) {
    this.id = toNodeId(id);
    this.storage = this.#storageOf(emptyImage(world.membership));
    const snapshots: Snapshots = {
      send: ({ to, term, meta }, done) => {
        world.transfers.push({ from: this, to, term, snapshot: this.storage.snapshot(meta), done });
      },
      settle: (taken) => {
        this.settled.push(taken);
        if (!taken) this.storage.discardSnapshot();
      },
    };
    const line = world.hub.open(this.id, {
      onMessage: (message) => this.away || this.driver.receive(message),
      onUnreachable: (peer) => this.driver.unreachable(peer),
    });
    const network: Network = {
      send: (message) => this.away || line.send(message),
      flush: () => this.onFlush(),
      setPeers: (peers) => line.setPeers(peers),
    };
    const clock = { monotonicMs: () => this.nowMs, wallTimeMs: () => 0 };
    const eventLoop = { soon: (turn: () => void) => void this.#turnsDue.push(turn) };
    this.#boot = (software, genesis) =>
      new Store(
        { ...driverOptions(this.id, ++this.#runs), software, genesis },
        { disk: this.storage, network, snapshots, clock, eventLoop },
        {
          onBatches: (batches) => this.told.push(`${batches.length} published`),
          onRoleChanged: () => undefined,
          onStateReplaced: () => this.told.push("replaced"),
          onRemoved: () => undefined,
          onProtocolError: (fault) => this.told.push(fault.kind),
          onFatal: (error) => this.fatal.push(error),
        },
      );
    this.store = this.#boot(world.software, world.membership);
    this.driver.start();
  }

  /** Restarts the node from its disk with `software`. The node must be idle. */
  restart(software: SoftwareVersion): void {
    this.driver.stop();
    this.#turnsDue = [];
    this.store = this.#boot(software, this.storage.log.base.membership);
    this.driver.start();
  }

  /**
   * Restarts the node as after disk corruption: the state is empty, and only the vote and the lost
   * log's last index survive.
   */
  loseState(genesis: Membership): void {
    const { hardState, log } = this.storage;
    this.driver.stop();
    this.storage.crash({ writesUnderWay: "lost" });
    this.#turnsDue = [];
    this.#writes = [];
    const image = emptyImage(genesis);
    image.hardState = {
      ...hardState,
      lostLog: { lastIndex: log.lastIndex, term: hardState.currentTerm },
    };
    this.storage = this.#storageOf(image);
    this.store = this.#boot(softwareVersion, genesis);
    this.driver.start();
  }

  #storageOf(image: DurableImage): MemoryStorage {
    return new MemoryStorage({ image, schedule: (complete) => this.#writes.push(complete) });
  }

  get driver() {
    return this.store.driver;
  }

  get hash(): string {
    return stateHash(this.driver.tables);
  }

  tick(): void {
    this.nowMs += 10;
    this.driver.tick();
  }

  /** Runs one step or completes one write. Returns false if the node is idle. */
  stepOnce(): boolean {
    const turn = this.#turnsDue.shift();
    if (turn !== undefined) {
      this.turns += 1;
      turn();
      return true;
    }
    return !this.diskStands && this.completeWrite();
  }

  /** Returns false if no write is in flight. */
  completeWrite(): boolean {
    const write = this.#writes.shift();
    write?.();
    return write !== undefined;
  }

  /** Delivers a complete snapshot to this node. */
  offer({ from, term, snapshot }: Pick<Transfer, "from" | "term" | "snapshot">): void {
    this.storage.receiveSnapshot(snapshot);
    this.driver.snapshotReceived({ from: from.id, term, snapshot: snapshot.meta });
  }
}

/** Three nodes at the newest cluster version, with n1 as the leader. */
export class DriverCluster {
  readonly transfers: Transfer[] = [];
  readonly n1: Machine;
  readonly n2: Machine;
  readonly n3: Machine;
  /** The membership before the first entry. */
  readonly genesis: Membership;
  readonly #hub = new MemoryHub();

  /** A cluster that stays at version 1 until the test has registered every node. */
  static unregistered(software: SoftwareVersion = softwareVersion): DriverCluster {
    return new DriverCluster({ software, registers: false });
  }

  constructor({ software = softwareVersion, registers = true } = {}) {
    const voters = ["n1", "n2", "n3"].map(toNodeId);
    const addresses = Object.fromEntries(
      voters.map((id) => [id, { peerUrl: `memory:${id}`, apiUrl: "" }]),
    );
    this.genesis = {
      voters,
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      addresses,
      removed: [],
    };
    const world = { hub: this.#hub, membership: this.genesis, transfers: this.transfers, software };
    this.n1 = new Machine("n1", world);
    this.n2 = new Machine("n2", world);
    this.n3 = new Machine("n3", world);
    for (let tick = 0; tick < 40 && this.n1.driver.raft.status.role !== "leader"; tick++) {
      this.n1.tick();
      this.settle();
    }
    if (!registers) return;

    for (const machine of this.machines) this.register(machine, software.supported);
    if (
      this.machines.some(
        ({ driver }) => readMeta(driver.tables).clusterVersion < software.supported,
      )
    )
      throw new Error("the cluster did not reach its newest version");
  }

  /** Publishes a node's instance and its newest version, as `KeyholdNode` does by itself. */
  register(machine: Machine, version: number): void {
    this.propose(machine, {
      kind: "memberHello",
      id: machine.id,
      instanceId: `of ${machine.id}`,
      version,
      stateBytesMax: 1e9,
    });
    this.tick(3);
  }

  get machines(): readonly Machine[] {
    return [this.n1, this.n2, this.n3];
  }

  /** Runs until nothing more can happen without a tick. */
  settle(): void {
    for (let steps = 0; this.stepOnce(); steps++) {
      if (steps > 100_000) throw new Error("the cluster does not come to rest");
    }
  }

  /** Advances each node once and delivers one message. Returns false if the cluster is idle. */
  stepOnce(): boolean {
    const busy = this.machines.filter((machine) => machine.stepOnce()).length > 0;
    return this.#hub.deliverOne() || busy;
  }

  /** Ticks every connected node, and settles after each tick. */
  tick(count = 1): void {
    for (let tick = 0; tick < count; tick++) {
      for (const machine of this.machines) if (!machine.away) machine.tick();
      this.settle();
    }
  }

  /** Writes keys `from` to `to` at the leader, one entry each. */
  fill(from: number, to: number): void {
    for (let key = from; key <= to; key++) {
      this.put(this.n1, `key-${key}`);
      this.tick();
    }
  }

  /**
   * Partitions n3 until the log is compacted past it, and returns the snapshot that n1 then sends.
   */
  leaveBehind(): Transfer {
    this.n3.away = true;
    this.fill(1, 40);
    this.n3.away = false;
    this.tick(15);
    const transfer = this.transfers.shift();
    if (transfer === undefined) throw new Error("no snapshot was sent");
    return transfer;
  }

  /** Proposes a put. The result is appended to the returned array when it arrives. */
  put(machine: Machine, key: string): CommandResult[] {
    return this.propose(machine, {
      kind: "configPut",
      key,
      value: new TextEncoder().encode(key),
      contentType: "text/plain",
      precondition: { kind: "none" },
      leaseId: null,
      author: null,
      comment: null,
    });
  }

  /** The result is appended to the returned array when it arrives. */
  propose(machine: Machine, body: CommandBody): CommandResult[] {
    const ends: CommandResult[] = [];
    machine.store.propose({
      caller: anyone,
      body,
      request: null,
      deadlineMs: machine.nowMs + 1_000_000,
      settle: (end) => ends.push(end),
    });
    return ends;
  }
}

/** Options that make the log compact early. `run` is the node's incarnation number. */
export function driverOptions(id: NodeId, run: number) {
  return {
    ...limits,
    raft: {
      id,
      incarnationId: `${id}-run-${run}`,
      seed: Number(id.slice(1)),
      tickMs: 10,
      electionTicks: 10,
      heartbeatTicks: 1,
      messageBytesMax: 10_000,
      inFlightMessagesMax: 16,
      inFlightBytesMax: 1_000_000,
      uncommittedBytesMax: 1_000_000,
      applyBytesMax: 10_000,
      applyLagEntriesMax: 1000,
      leasePromiseMs: 0,
      earlierPromiseMs: 0,
    },
    storeId: "test",
    // Checkpoint on every tick, because compaction waits for checkpoints.
    checkpoints: { changeAgeMsMax: 0, rowsMax: 1_000, valueBytesMax: 1_000_000 },
    forwardBytesMax: 10_000,
    renewalsPerCommandMax: 100,
    pendingReadsMax: 100,
    firstReadId: 1,
    readTicksMax: 5,
    pendingProposalsMax: 1000,
    pendingBytesMax: 1_000_000,
  };
}
