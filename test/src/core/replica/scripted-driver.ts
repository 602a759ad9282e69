// One driver, n1. The test plays its peers, and its state machine only records what it is given.

import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import type { RaftOptions } from "../../../../src/core/raft/options.ts";
import type { MessageBody } from "../../../../src/core/raft/send.ts";
import type { Entry, Message, NodeId, Payload } from "../../../../src/core/raft/types.ts";
import {
  Driver,
  type DriverOptions,
  type DriverPorts,
} from "../../../../src/core/replica/driver.ts";
import type { EntryResult, StateMachine } from "../../../../src/core/replica/ports.ts";
import type { Batching, NewProposal } from "../../../../src/core/replica/proposals.ts";
import { appliedAt, baseAt } from "../../../contracts/entries.ts";
import { type DurableImage, emptyImage, MemoryStorage } from "../../../contracts/memory-storage.ts";
import { MemoryTables, writeAll } from "../../../contracts/memory-tables.ts";
import { formatEffect } from "../raft/format.ts";
import { entry, index, membershipWith, n1, n2, n3, term } from "../raft/node-fixture.ts";
import { driverOptions } from "./driver-cluster.ts";

export function votersWithAddresses(...voters: NodeId[]) {
  const addresses = Object.fromEntries(voters.map((id) => [id, { peerUrl: id, apiUrl: "" }]));
  return membershipWith({ voters, addresses });
}

/** A command is a word, and its outcome is that word in upper case. A batch is joined with `+`. */
class RecordingMachine implements StateMachine<EntryResult> {
  readonly tables: StagedTables;
  /** Each applied command, and the kind of each other entry. */
  readonly applied: string[] = [];
  readonly buffer = {
    proposals: [] as NewProposal<string>[],
    ready: false,
    take() {
      this.ready = false;
      return this.proposals.splice(0);
    },
  };
  entriesPerStep = Number.POSITIVE_INFINITY;
  validate = (): string | null => null;
  batching = (): Batching | undefined => undefined;
  wantsClockEntry = () => false;
  hasBacklog = () => false;
  versionToPropose = (): number | undefined => undefined;
  publish = () => {};
  restored = () => {};
  caughtUp = () => {};
  expire = () => {};
  close = () => {};

  constructor(tables: StagedTables) {
    this.tables = tables;
  }

  apply(entries: readonly Entry[]): EntryResult[] {
    return entries.slice(0, this.entriesPerStep).map(({ index, term, payload }) => {
      const meta = { ...readMeta(this.tables), appliedIndex: index, appliedTerm: term };
      this.tables.put("meta", "state", meta);
      const word = payload.kind === "command" ? String(payload.command) : payload.kind;
      this.applied.push(word);
      const outcomes = word.toUpperCase().split("+");
      return outcomes.length > 1 ? { outcome: undefined, outcomes } : { outcome: outcomes[0] };
    });
  }
}

type Given = Partial<Omit<DriverOptions, "raft">> & {
  readonly raft?: Partial<RaftOptions>;
  readonly image?: DurableImage;
};

/** Each method runs the driver until it is idle. A tick takes 10 ms. */
export class ScriptedDriver {
  /** The kinds of the messages that were sent before the last flush. */
  flushed: readonly string[] = [];
  readonly driver: Driver;
  readonly machine: RecordingMachine;
  readonly storage: MemoryStorage;
  /** The driver's events. */
  readonly events: string[] = [];
  /** The results of the requests that were made with `request`. */
  readonly results: unknown[] = [];
  readonly snapshotsSent: { to: NodeId; index: number; done(delivered: boolean): void }[] = [];
  /** Whether each received snapshot was installed. */
  readonly snapshotsTaken: boolean[] = [];
  readonly steps: (() => void)[] = [];
  readonly request = {
    deadlineMs: 1_000_000,
    settle: (result: unknown) => void this.results.push(result),
  };
  peers: readonly NodeId[] = [];
  isDiskBlocked = false;
  #nowMs = 0;
  readonly #writes: (() => void)[] = [];
  readonly #sent: Message[] = [];

  /** The only voter, with its no-op applied. */
  static alone(given: Given = {}): ScriptedDriver {
    const node = new ScriptedDriver({ image: emptyImage(votersWithAddresses(n1)), ...given });
    node.tick();
    return node;
  }

  /** Follows n2 in term 1, with an empty log. */
  static follower(given: Given = {}): ScriptedDriver {
    const node = new ScriptedDriver(given);
    node.heartbeat();
    return node;
  }

  /** Leads n2 and n3 in term 1. Both have its no-op. */
  static leader(given: Given = {}): ScriptedDriver {
    const node = new ScriptedDriver(given);
    node.elect();
    node.acknowledge(n2, n3);
    return node;
  }

  constructor({ image = emptyImage(votersWithAddresses(n1, n2, n3)), ...given }: Given = {}) {
    this.storage = new MemoryStorage({ image, schedule: (write) => this.#writes.push(write) });
    this.machine = new RecordingMachine(new StagedTables(this.storage.tables));
    const usual = driverOptions(n1, 1);
    const options = {
      ...usual,
      groupCommitBytesMax: 1_000_000,
      checkpoints: undefined,
      ...given,
      raft: { ...usual.raft, ...given.raft },
    };
    const ports: DriverPorts = {
      disk: this.storage,
      network: {
        send: (message) => this.#sent.push(message),
        flush: () => {
          this.flushed = this.#sent.map(({ kind }) => kind);
        },
        setPeers: (peers) => {
          this.peers = [...peers.keys()];
        },
      },
      snapshots: {
        send: ({ to, meta }, done) =>
          this.snapshotsSent.push({ to, index: meta.lastIncludedIndex, done }),
        settle: (taken) => this.snapshotsTaken.push(taken),
      },
      clock: { monotonicMs: () => this.#nowMs, wallTimeMs: () => 0 },
      eventLoop: { soon: (step) => this.steps.push(step) },
    };
    this.driver = new Driver(options, ports, this.machine, {
      onRoleChanged: ({ role, term }) => this.events.push(`${role} in ${term}`),
      onRemoved: () => this.events.push("removed"),
      onProtocolError: ({ kind }) => this.events.push(kind),
      onFatal: (error) => {
        throw error;
      },
    });
    this.driver.start();
  }

  get status() {
    return this.driver.raft.status;
  }

  /** The messages of this kind since the start. */
  sent(kind: Message["kind"]): string[] {
    return this.#sent
      .filter((message) => message.kind === kind)
      .map((message) => formatEffect({ kind: "send", message }));
  }

  run(): void {
    for (let count = 0; count < 1000; count++) {
      const next = this.steps.shift() ?? (this.isDiskBlocked ? undefined : this.#writes.shift());
      if (next === undefined) return;
      next();
    }
    throw new Error("the driver never becomes idle");
  }

  tick(count = 1): void {
    for (let tick = 0; tick < count; tick++) {
      this.#nowMs += 10;
      this.driver.tick();
      this.run();
    }
  }

  receive(from: NodeId, body: MessageBody, inTerm: number = this.status.currentTerm) {
    const error = this.driver.receive({ from, to: n1, term: term(inTerm), ...body });
    this.run();
    return error;
  }

  heartbeat(inTerm = 1) {
    return this.receive(n2, { kind: "heartbeat", leaderCommit: index(0), round: 0 }, inTerm);
  }

  /** n2 appends these entries, and by default commits them. */
  append(payloads: readonly Payload[], { commits = true } = {}): void {
    const { lastIndex, currentTerm } = this.status;
    this.receive(n2, {
      kind: "appendEntries",
      prevLogIndex: lastIndex,
      prevLogTerm: this.driver.raft.termAt(lastIndex),
      entries: payloads.map((payload, i) => ({
        ...entry(lastIndex + 1 + i, currentTerm),
        payload,
      })),
      leaderCommit: index(commits ? lastIndex + payloads.length : 0),
    });
  }

  /** n2 delivers a snapshot that ends in the current term by default. */
  offerSnapshot(lastIndex: number, lastTerm: number = this.status.currentTerm): void {
    const { currentTerm, membership } = this.status;
    const meta = { ...baseAt(0, lastTerm), lastIncludedIndex: index(lastIndex), membership };
    const tables = new MemoryTables();
    writeAll(tables, [appliedAt(meta)]);
    this.storage.receiveSnapshot({ meta, tables });
    this.driver.snapshotReceived({ from: n2, term: currentTerm, snapshot: meta });
    this.run();
  }

  elect(): void {
    this.receive(n2, { kind: "timeoutNow" });
    this.receive(n2, { kind: "voteResponse", voteGranted: true });
  }

  acknowledge(...followers: NodeId[]): void {
    for (const from of followers)
      this.receive(from, { kind: "appendEntriesAccepted", matchIndex: this.status.lastIndex });
  }

  proposal(word: string): NewProposal<unknown> {
    return { command: Buffer.from(word), isUrgent: false, isBatchable: true, ...this.request };
  }

  propose(...words: string[]): void {
    for (const word of words) this.driver.propose(this.proposal(word));
    this.run();
  }

  read(): void {
    this.driver.readIndex(this.request);
    this.run();
  }

  checkpoint(): void {
    this.driver.requestCheckpoint();
    this.run();
  }
}
