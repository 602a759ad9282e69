/**
 * Builds a simulated machine's processes: the startup phase that finds the cluster, then the
 * service with its virtual-time ports.
 */

import { Scheduler as WorkScheduler } from "../../../src/core/flow/scheduler.ts";
import type { RaftStatus, RaftView } from "../../../src/core/raft/node.ts";
import {
  type Membership,
  type Message,
  toLogIndex,
  toNodeId,
} from "../../../src/core/raft/types.ts";
import type { Disk } from "../../../src/core/replica/ports.ts";
import { KeyholdNode, type NodeEvents, type NodePorts } from "../../../src/core/service/node.ts";
import type { Established } from "../../../src/node/bootstrap/establish.ts";
import { type ProtectionSettings, protectionsOf } from "../../../src/node/settings/protections.ts";
import { CorruptRecord } from "../../../src/node/storage/errors.ts";
import { findMismatch } from "../../../src/node/storage/state-checks.ts";
import type { ClusterInfo } from "../../../src/node/transport/cluster-info.ts";
import { stopServing } from "../../../src/server/stop-serving.ts";
import { memorySchemaChecks } from "../../contracts/memory-schema-checks.ts";
import { addressOf } from "../faults/operators.ts";
import type { DataDirectory } from "./data-directory.ts";
import type { DiskModel } from "./disk-model.ts";
import { messageOf, type NodeWorld, nodeOptions, type Process, settingsOf } from "./node-world.ts";
import { observedService } from "./observed-service.ts";
import type { SimIncarnation } from "./peer-links.ts";
import { openLinks, openTransfer, recordsOf } from "./process-ports.ts";
import { processTimers } from "./process-timers.ts";
import { ServiceCalls } from "./service-calls.ts";
import { limitsWithWindow, SimApi } from "./sim-api.ts";
import type { SimNode } from "./sim-node.ts";
import { Startup } from "./startup.ts";

export type ProcessHost = {
  readonly established: Established;
  /** The machine's incarnation number, and the seed for its settings. */
  readonly number: number;
  readonly seed: number;
  readonly disk: Disk;
  readonly send: (message: Message, process: Process) => void;
  readonly tick: (process: Process, act: () => void, lastAtMs: number) => boolean;
  readonly events: NodeEvents;
};

/**
 * Opens the node's disk and returns whether it is corrupted. The tables and the log must be
 * consistent, whatever the disk lost.
 */
export function findsDamage(node: SimNode, world: NodeWorld<SimNode>): boolean {
  const { disk } = node;
  if (disk.open()) node.counts.takenBack++;
  const fault = findMismatch({ tables: disk.tables, log: disk.bare });
  if (fault !== undefined)
    world.report("the log goes on from the tables", `${node.id}: ${fault.kind}, ${fault.why}`);
  return disk.isCorrupted;
}

/** Creates the process without starting it. Throws if the disk cannot be read. */
export function openProcess(node: SimNode, world: NodeWorld<SimNode>, host: ProcessHost): Process {
  const { options, scheduler } = world;
  const { established } = host;
  const { nodeId, instanceId, incarnationNumber, incarnationId, ancestors, forgotten } =
    established;
  const run: SimIncarnation = {
    nodeId,
    instanceId,
    incarnationNumber,
    incarnationId,
    ancestors,
    forgotten,
    index: node.index,
  };
  const settings = {
    ...nodeOptions({ ...host, software: node.release.software }, options),
    autopilot: world.statefulSet?.autopilotOf(node),
    protections: protectionsOf(protectionSettingsOf(node, world)),
    masterKeyIds: () => (protectionSettingsOf(node, world).encryptionKeyFile ? ["0123abcd"] : []),
  };
  const timers = processTimers({
    scheduler,
    clock: node.clock,
    later: (delayMs, act) => node.later(delayMs, act),
    isAlive: () => process.alive,
    tick: (act, lastAtMs) => host.tick(process, act, lastAtMs),
  });
  const transfer = openTransfer(node, world, {
    incarnationId: run.incarnationId,
    timers,
    process: () => process,
  });
  const workScheduler = new WorkScheduler({
    nowMs: () => node.clock.monotonicMs(),
    soon: (task) => {
      if (!process.alive) return;
      node.later(0, () => {
        if (process.api.isBusy) scheduler.touched();
        task();
      });
    },
  });
  const ports: NodePorts = {
    disk: host.disk,
    snapshots: transfer.snapshots,
    network: { send: (message) => host.send(message, process), setPeers: () => undefined },
    clock: node.clock,
    eventLoop: { soon: (task) => void node.later(0, task) },
    timers,
    scheduler: workScheduler,
    schemas: memorySchemaChecks(),
  };
  const service = new KeyholdNode(settings, ports, host.events);
  const onGone = new Set<() => void>();
  const process: Process = {
    run,
    service,
    ports,
    stateBytesMax: settings.stateBytesMax,
    links: openLinks(node, world, { run, established, process: () => process }),
    calls: new ServiceCalls(node.id, world),
    api: openApi(node, world, {
      service,
      workScheduler,
      number: host.number,
      process: () => process,
      tick: host.tick,
      onGone,
    }),
    alive: true,
    onFatal: host.events.onFatal,
    transfer,
    onGone,
    stop: async (graceMs) => {
      const { api } = process;
      await stopServing({ service, api, timers: api.standIns.ports.timers }, graceMs);
      if (process.alive) transfer.close();
    },
    noteSettled: () => {
      // The API's own calls notify the scheduler when they settle.
      if (process.api.isBusy || !process.api.isListening || process.calls.count > 0)
        scheduler.promised();
    },
  };
  return process;
}

/** They decide what a node publishes and may join. Its simulated disk and API ignore them. */
function protectionSettingsOf(node: SimNode, world: NodeWorld<SimNode>): ProtectionSettings {
  return node.release.protections ?? world.options.protections ?? {};
}

type ApiHost = Pick<ProcessHost, "number" | "tick"> & {
  readonly service: KeyholdNode;
  readonly workScheduler: WorkScheduler;
  readonly process: () => Process;
  readonly onGone: Set<() => void>;
};

/** Creates a process's API, which stays idle until the first request. */
function openApi(node: SimNode, world: NodeWorld<SimNode>, host: ApiHost): SimApi {
  const { service, workScheduler, number, process, tick, onGone } = host;
  const { scheduler, options } = world;
  const hex = (value: number, digits: number) =>
    (value >>> 0).toString(16).padStart(digits, "0").slice(-digits);
  let ids = 0;
  // A continuation from an exited process must not run in its successor.
  const later = (run: () => void): void => {
    if (process().alive) node.later(0, run);
  };
  const touched = (): void => scheduler.touched();
  const touching = (run: () => void) => (): void => {
    touched();
    run();
  };
  return new SimApi({
    service: observedService(service, touched),
    limits: options.apiLimits ?? limitsWithWindow(options.sdk?.callsInFlightMax),
    ports: {
      clock: {
        monotonicMs: () => node.clock.monotonicMs(),
        wallTimeMs: () => node.clock.wallTimeMs(),
      },
      eventLoop: { soon: (run) => later(touching(run)) },
      scheduler: workScheduler,
      timers: processTimers({
        scheduler,
        clock: node.clock,
        later: (delayMs, act) => node.later(delayMs, touching(act)),
        isAlive: () => process().alive,
        // Service calls are checked for lateness at the service's ticks only.
        tick: (act) => tick(process(), touching(act), Number.NEGATIVE_INFINITY),
      }),
      newId: () => {
        ids += 1;
        return `${hex(options.seed, 8)}-${hex(node.index, 4)}-4${hex(number, 3)}-8000-${hex(ids, 12)}`;
      },
      newSecret: () => {
        ids += 1;
        return hex(ids, 43);
      },
      callNode: (call) => world.callNode(node, call),
    },
    hostName: `${node.id}:2`,
    later,
    after: (delayMs, run) => void scheduler.after(delayMs, run),
    nowMs: () => scheduler.nowMs,
    isAlive: () => process().alive,
    onGone,
    touched,
    onInternalError: (error) => {
      if (error instanceof CorruptRecord) process().onFatal(error);
      else
        world.report(
          "assertion in the sources",
          `the API of ${node.id} failed: ${messageOf(error)}`,
        );
    },
  });
}

/**
 * Creates the node's startup phase without beginning it. `onEstablished` receives the seed from
 * which the settings were drawn.
 */
export function openStartup(
  node: SimNode,
  world: NodeWorld<SimNode>,
  host: {
    /** The machine's incarnation number. */
    readonly number: number;
    readonly onEstablished: (established: Established, seed: number) => void;
  },
): Startup {
  const { scheduler, streams, firstMembers, options, statefulSet } = world;
  const seed = streams.proc.integer(1, 0x7fff_ffff);
  return new Startup(node.id, {
    scheduler,
    records: recordsOf(node, world),
    clock: node.clock,
    instanceId: node.directory.instanceId,
    incarnationId: `${node.id}-${node.index}-${host.number}`,
    settings: { ...settingsOf(seed, options), ...protectionSettingsOf(node, world) },
    firstMembers,
    discovery: statefulSet && {
      settings: statefulSet.discoveryOf(node.id),
      ports: (later) => statefulSet.portsOf(node, later),
    },
    // An operator gives a joining node the current members, because none of the initial ones may be
    // left.
    joins: Array.from({ length: options.nodes + options.spares }, (_, index) => {
      const id = toNodeId(`n${index}`);
      return { id, ...addressOf(id) };
    }),
    queryIdentity: (to, answered) => world.queryIdentity(node, to, answered),
    onEstablished: (established) => host.onEstablished(established, seed),
    onRefused: (why) => node.refused(why),
    onEnded: (downMs) => node.crash({ downMs }),
    onBroken: (detail) =>
      world.report("assertion in the sources", `${node.id} does not start: ${detail}`),
  });
}

/**
 * Calls `promiseEnded` when the read lease promises of earlier incarnations have expired on the
 * machine's clock, whose rate may change in the meantime.
 */
export function endPromises(node: SimNode, { earlierPromiseMs, promiseEnded }: Established): void {
  const { clock } = node;
  const endsAtMs = clock.monotonicMs() + earlierPromiseMs;
  const poll = (): void => {
    const leftMs = endsAtMs - clock.monotonicMs();
    if (leftMs > 0) node.later(clock.realMs(leftMs) + 1, poll);
    else promiseEnded();
  };
  poll();
}

/** An established process's response to an identity query. */
export function establishedResponse(
  process: Process,
  directory: DataDirectory,
): ClusterInfo | null {
  const info = unlessDamaged(process, () => process.service.clusterInfo(), undefined);
  return info === undefined || directory.cluster === null
    ? null
    : { kind: "established", clusterId: directory.cluster.clusterId, ...info };
}

/** As in production, any read of corrupted data crashes the process. */
function unlessDamaged<Value>(process: Process, read: () => Value, otherwise: Value): Value {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof CorruptRecord)) throw error;
    process.onFatal(error);
    return otherwise;
  }
}

/** The newest membership that the Raft core knows to be committed. */
export function committedIn({ memberships, commitIndex }: RaftStatus): Membership | null {
  return memberships.findLast(({ index }) => index <= commitIndex)?.membership ?? null;
}

/** The term of an entry as the Raft core sees it, or undefined if its log lacks the entry. */
export function termIn(raft: RaftView, disk: DiskModel, index: number): number | undefined {
  const { baseIndex, durableIndex } = raft.status;
  return index <= baseIndex || index > durableIndex
    ? raft.termAt(toLogIndex(index))
    : disk.bare.term(toLogIndex(index));
}
