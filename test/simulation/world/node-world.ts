import type { CallNode, NodeCall } from "../../../api/ports.ts";
import type { Membership, NodeId, Role, Term } from "../../../src/core/raft/types.ts";
import { type CheckpointLimits, checkpointLimits } from "../../../src/core/replica/checkpointer.ts";
import type { ProtocolError } from "../../../src/core/replica/driver.ts";
import type { KeyholdNode, NodeOptions, NodePorts } from "../../../src/core/service/node.ts";
import type { SoftwareVersion } from "../../../src/core/service/version-check.ts";
import { windowBytesDefault } from "../../../src/core/service/writes/write-window.ts";
import type { Established } from "../../../src/node/bootstrap/establish.ts";
import { storeIdOf } from "../../../src/node/bootstrap/formation.ts";
import type { ClusterInfo, FirstMember } from "../../../src/node/transport/cluster-info.ts";
import type { Report } from "../checks/finding.ts";
import type { Invariants } from "../checks/invariants.ts";
import type { RunOptions } from "../faults/plan.ts";
import { stateBytesOf } from "../faults/quota-pressure.ts";
import type { DirectoryCluster } from "./data-directory.ts";
import type { NetworkModel } from "./network-model.ts";
import type { Envelope, PeerLinks, SimIncarnation } from "./peer-links.ts";
import type { RandomStreams } from "./random.ts";
import type { Scheduler } from "./scheduler.ts";
import type { ServiceCalls } from "./service-calls.ts";
import type { SimApi } from "./sim-api.ts";
import type { SimTransfer } from "./sim-transfer.ts";
import type { SnapshotLink } from "./snapshot-link.ts";
import type { StatefulSet } from "./stateful-set.ts";
import type { StreamDialer } from "./stream-dialer.ts";
import type { Trace } from "./trace.ts";

/** One process on a simulated machine. */
export type Process = {
  readonly run: SimIncarnation;
  /** Its inbound and outbound peer streams. */
  readonly links: PeerLinks;
  readonly service: KeyholdNode;
  /** The state size limit that it announces. */
  readonly stateBytesMax: number;
  /** The API in front of the service. */
  readonly api: SimApi;
  /** Its pending service calls. */
  readonly calls: ServiceCalls;
  alive: boolean;
  /** Crashes the process after it has read corrupted data. */
  readonly onFatal: (error: unknown) => void;
  readonly ports: NodePorts;
  readonly transfer: SimTransfer;
  /** Called when the process exits. */
  readonly onGone: Set<() => void>;
  /** Stops as on SIGTERM: every pending call gets a response. */
  readonly stop: (graceMs: number) => Promise<void>;
  /** Called after each step, so that promises it may have settled run before the next event. */
  readonly noteSettled: () => void;
};

/** Reported when a node's role, term or leader changes. */
export type RoleChange = {
  readonly role: Role;
  readonly term: Term;
  readonly leaderId: NodeId | null;
};

export type NodeWorld<Node> = {
  readonly scheduler: Scheduler;
  readonly streams: RandomStreams;
  readonly trace: Trace;
  readonly options: RunOptions;
  readonly membership: Membership;
  readonly firstMembers: readonly FirstMember[];
  /** Set if the nodes share one configuration and discover their cluster. */
  readonly statefulSet?: StatefulSet;
  readonly network: () => NetworkModel<Envelope>;
  readonly invariants: () => NodeChecks;
  /** Observes the verdicts of replica comparisons. Stale nodes have none. */
  readonly divergence?:
    | { onMarked(node: Node): void; onInstalled(node: Node, wasMarked: boolean): void }
    | undefined;
  readonly report: Report;
  /** The node has read so much that its main thread is blocked for `durationMs`. */
  readonly onBusy: (node: Node, durationMs: number) => void;
  readonly onRole: (node: Node, change: RoleChange) => void;
  /**
   * Whether faulty peers have sent messages. If so, the protocol errors that they cause are
   * expected.
   */
  readonly hasFaultyPeers: () => boolean;
  /** Queries the identity of the machine at a node's address. */
  readonly queryIdentity: (
    from: Node,
    to: NodeId,
    answered: (answer: ClusterInfo | null) => void,
  ) => void;
  /** The node has formed or joined its cluster. */
  readonly onOpen: (node: Node, cluster: DirectoryCluster) => void;
  /** The node was permanently rejected. */
  readonly onRefused: (node: Node, why: string) => void;
  /** Sends a request from the API of `from` to another node's API. */
  readonly callNode: (from: Node, call: NodeCall) => ReturnType<CallNode>;
  /**
   * True for stale nodes: they connect to peers, but their messages are dropped
   * (`faults/stale-nodes.ts`).
   */
  readonly isMuted: boolean;
  readonly link: () => SnapshotLink;
  readonly calls: () => StreamDialer;
  /** Whether fault injection is still active. */
  readonly injectsFaults: () => boolean;
};

/** The checks that observe each step of a node. Stale nodes use `noChecks`. */
export type NodeChecks = Pick<
  Invariants,
  | "beforeLogWrite"
  | "afterLogWrite"
  | "afterTablesWrite"
  | "afterInstall"
  | "afterCrash"
  | "afterQuarantine"
  | "afterEvent"
  | "onSend"
>;

const nothing = (): void => undefined;

export const noChecks: NodeChecks = {
  beforeLogWrite: nothing,
  afterLogWrite: nothing,
  afterTablesWrite: nothing,
  afterInstall: nothing,
  afterCrash: nothing,
  afterQuarantine: nothing,
  afterEvent: nothing,
  onSend: nothing,
};

/**
 * The ratio of the longest election timeout to the plan's, in runs where nodes have different ones.
 */
export const slowestElections = 3;

type Timing = {
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
};

/**
 * Operators change settings one node at a time. Read leases depend on the timing, so with them each
 * process draws its own.
 */
function timingOf(seed: number, options: Pick<RunOptions, keyof Timing | "readLeases">): Timing {
  const { tickMs, electionTicks, heartbeatTicks } = options;
  if (!options.readLeases) return { tickMs, electionTicks, heartbeatTicks };
  switch (Math.floor(seed / 4) % 6) {
    case 0:
      return { tickMs, electionTicks: slowestElections * electionTicks, heartbeatTicks };
    case 1:
      return {
        tickMs: tickMs / 2,
        electionTicks: 2 * slowestElections * electionTicks,
        heartbeatTicks: 2 * heartbeatTicks,
      };
    default:
      return { tickMs, electionTicks, heartbeatTicks };
  }
}

/** The settings of one process. Read leases may be switched off and on across restarts. */
export function settingsOf(
  seed: number,
  options: RunOptions,
): Timing & { readonly readLeases: boolean } {
  return { ...timingOf(seed, options), readLeases: seed % 4 !== 0 && options.readLeases };
}

/** The options of one process, as `start-node.ts` derives them from its configuration. */
export function nodeOptions(
  process: {
    readonly established: Established;
    readonly seed: number;
    readonly software: SoftwareVersion;
  },
  options: RunOptions,
): NodeOptions {
  const { established, seed } = process;
  const {
    nodeId: id,
    instanceId,
    incarnationId,
    clusterId,
    first,
    leasePromiseMs,
    earlierPromiseMs,
  } = established;
  const timing = timingOf(seed, options);
  return {
    clusterId,
    instanceId,
    recentBatchesMax: 20,
    recentBytesMax: 10_000,
    stateBytesMax: stateBytesOf(options.stateBytesMax, Math.floor(seed / 4)),
    driver: {
      raft: {
        id,
        incarnationId,
        seed,
        tickMs: timing.tickMs,
        electionTicks: timing.electionTicks,
        heartbeatTicks: timing.heartbeatTicks,
        messageBytesMax: options.messageBytesMax,
        inFlightMessagesMax: options.inFlightMessagesMax,
        inFlightBytesMax: 1_000_000,
        uncommittedBytesMax: 1_000_000,
        applyBytesMax: options.applyBytesMax,
        applyLagEntriesMax: 5000,
        leasePromiseMs,
        earlierPromiseMs,
      },
      storeId: storeIdOf(clusterId),
      software: process.software,
      firstInstances: first,
      forwardBytesMax: options.messageBytesMax,
      renewalsPerCommandMax: 100,
      pendingReadsMax: 1000,
      firstReadId: (seed % 2 ** 27) * 1_000_000,
      readTicksMax: Math.ceil(timing.electionTicks / 3),
      checkpoints: checkpointLimitsOf(options),
      logEntriesMax: options.logEntriesMax,
      logEntriesKept: Math.floor(options.logEntriesMax / 2),
      logBytesMax: 200 * options.logEntriesMax,
      logBytesCeiling: 2000 * options.logEntriesMax,
      pendingProposalsMax: 1000,
      pendingBytesMax: 1_000_000,
      stateCheckIntervalMs: options.stateCheckIntervalMs ?? 0,
      pastRowsMax: options.pastRowsMax,
      windowBytesMax: options.windowBytesMax ?? windowBytesDefault,
    },
  };
}

/**
 * A third of the runs checkpoint the state almost with every log write, a third every 500 ms, and a
 * third as production does.
 */
function checkpointLimitsOf({ seed }: Pick<RunOptions, "seed">): CheckpointLimits {
  const changeAgeMsMax = [0, 500, checkpointLimits.changeAgeMsMax][seed % 3] ?? 0;
  return {
    ...checkpointLimits,
    changeAgeMsMax,
    rowsMax: seed % 2 === 0 ? 50 : checkpointLimits.rowsMax,
  };
}

export function noCounts() {
  const deaths = {
    crashes: 0,
    crashesAtWrite: 0,
    crashesAtRecord: 0,
    quarantines: 0,
    takenBack: 0,
    removals: 0,
  };
  const states = { snapshotsSent: 0, snapshotsLost: 0 };
  return {
    ...deaths,
    ...states,
    restarts: 0,
    upgrades: 0,
    refused: 0,
    pauses: 0,
    inputsDropped: 0,
    steppedDown: 0,
  };
}

/** An error's stack trace, or its message if it has none. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/**
 * Reports a protocol error unless it is expected. Correct nodes cause one only if they are not
 * members yet or any more. Non-members and faulty peers cause the other expected errors.
 */
export function reportProtocolError(
  world: Pick<NodeWorld<never>, "report" | "hasFaultyPeers">,
  id: NodeId,
  fault: ProtocolError,
): void {
  if (
    fault.kind === "messageRefused" &&
    ["notMember", "removed", "notForThisNode"].includes(fault.reason)
  )
    return;
  const ofFaultyPeers = ["secondLeader", "notLeader", "beyondOwnLog", "fallingTime"];
  if (
    fault.kind === "messageRefused" &&
    ofFaultyPeers.includes(fault.reason) &&
    world.hasFaultyPeers()
  )
    return;
  world.report(
    "honest members raise no protocol fault",
    `${id} objects to what it hears: ${JSON.stringify(fault)}`,
  );
}
