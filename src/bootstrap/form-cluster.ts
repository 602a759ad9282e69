/**
 * Forms a cluster with the other initial members: exchanges messages with them, and executes what `formation.ts` decides.
 */
import { unreachable } from "../base/assert.ts";
import type { ConfigError } from "../config/config.ts";
import { type NodeId, toNodeId } from "../raft/types.ts";
import type { IdentityRecord } from "../storage/identity-file.ts";
import type { GenesisFailure, InstanceSet } from "../transport/genesis.ts";
import type { ForeignCaller } from "../transport/handshake.ts";
import {
  beginFormation,
  clusterIdOf,
  decide,
  type Formation,
  type FormationPlan,
  genesisResponseOf,
  lockedOn,
  type Obstacle,
  waitingMessage,
  withoutResponse,
  withResponse,
} from "./formation.ts";
import type { BootstrapConfig, BootstrapOptions, BootstrapPorts } from "./ports.ts";

/** This node must not take part, and starting it again cannot help. */
export class NotAdmitted extends Error {
  override readonly name = "NotAdmitted";
  readonly code = "notAdmitted";
}

/** The settings do not fit what the data folder has begun. `exitCode` as of a wrong setting. */
export class SettingContradicted extends Error {
  override readonly name = "SettingContradicted";
  readonly code = "settingContradicted";
  readonly exitCode: ConfigError["exitCode"];

  constructor({ message, exitCode }: Pick<ConfigError, "message" | "exitCode">) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** Milliseconds between two questions: short, so that nodes that start together begin at once; longer when a node is started by hand. */
const askMs = 50;
const askMsLate = 250;
const lateAfterMs = 10_000;
const waitingLogMs = 5000;
/** Milliseconds before the first log line: longer than it takes to start a few processes. */
const firstLogMs = 3000;

/**
 * The folders with which the cluster begins, once all of them are bound to it. Waits for them without a time limit; `options.write` has
 * been called with what was decided, and this node's peer port is free again. Rejects with NotAdmitted, or with the reason of the
 * signal.
 */
export async function formCluster(
  config: BootstrapConfig,
  { standing, instanceId }: Pick<IdentityRecord, "instanceId"> & { readonly standing: Formation["standing"] },
  options: BootstrapOptions & { readonly write: (change: Partial<IdentityRecord>) => void },
): Promise<InstanceSet> {
  const { log, signal, ports } = options;
  let formation = beginFormation(planOf(config, instanceId), standing);
  const others = config.members.filter(({ id }) => id !== config.nodeId);
  let onCaller: (caller: ForeignCaller) => void = () => undefined;
  const closePort =
    others.length === 0
      ? undefined
      : await ports.serveFormation(() => genesisResponseOf(formation), { instanceId, onCaller: (caller) => onCaller(caller) });
  const ended = new AbortController();
  const end = ended.signal;
  const failures = new Map<NodeId, GenesisFailure>();
  try {
    return await new Promise<InstanceSet>((resolve, reject) => {
      const step = () => {
        for (;;) {
          const order = decide(formation);
          switch (order.kind) {
            case "wait":
              return;
            case "lock":
              // Durable when it returns; only then is it sent to another node.
              options.write({ standing: { kind: "locked", set: order.set } });
              formation = lockedOn(formation, order.set);
              break;
            case "open":
              resolve(order.set);
              return;
            case "refuse":
              reject(new NotAdmitted(order.message));
              return;
            default:
              unreachable(order);
          }
        }
      };
      const stepOrFail = () => {
        try {
          step();
        } catch (error) {
          reject(error);
        }
      };
      const abort = () => {
        ended.abort();
        reject(signal.reason);
      };
      signal.addEventListener("abort", abort, { once: true });
      signal.throwIfAborted();
      stepOrFail();
      for (const { id, peerUrl } of others) {
        const peer = toNodeId(id);
        const ask = async () => {
          const answer = await ports.queryPeer(peerUrl, peer);
          if (end.aborted) return;
          if (answer.ok) failures.delete(peer);
          else failures.set(peer, answer.error);
          formation = answer.ok ? withResponse(formation, peer, answer.value) : withoutResponse(formation, peer);
          stepOrFail();
        };
        askAgainAndAgain(ask, { ports, end }).catch(reject);
      }
      // If this node was down since it locked, the other initial members may all have been replaced. Their successors call it.
      const asking = new Set<NodeId>();
      onCaller = ({ id, clusterId, peerUrl }) => {
        const { standing } = formation;
        if (standing.kind !== "locked" || clusterId !== clusterIdOf(config.clusterName, standing.set) || asking.has(id)) return;
        asking.add(id);
        ports.queryPeer(peerUrl, id).then((answer) => {
          asking.delete(id);
          if (end.aborted || !answer.ok || answer.value.kind !== "established") return;
          formation = withResponse(formation, id, answer.value);
          stepOrFail();
        }, reject);
      };
      logWhileWaiting(
        () => {
          const order = decide(formation);
          if (order.kind !== "wait") return;
          const obstacles = order.obstacles.map((obstacle): Obstacle => {
            return failures.get(obstacle.id)?.kind === "unauthorized" ? { ...obstacle, why: "otherSecret" } : obstacle;
          });
          const lastErrors = [...failures].map(([id, { detail }]) => `${id}: ${detail}`).join("; ");
          const cause = waitingMessage(formation, obstacles);
          log.warn(lastErrors === "" ? {} : { lastErrors }, cause);
          options.onWaiting?.(cause);
        },
        { ports, end },
      ).catch(reject);
    });
  } finally {
    ended.abort();
    await closePort?.();
  }
}

function planOf(config: BootstrapConfig, instanceId: string): FormationPlan {
  const members = config.members.map(({ id, peerUrl, apiUrl }) => ({ id: toNodeId(id), peerUrl, apiUrl }));
  return { self: toNodeId(config.nodeId), instanceId, clusterName: config.clusterName, members };
}

/** What a loop needs that goes on until the end. */
type Loop = { readonly ports: Pick<BootstrapPorts, "monotonicMs" | "pause">; readonly end: AbortSignal };

async function askAgainAndAgain(ask: () => Promise<void>, { ports, end }: Loop): Promise<void> {
  const beganMs = ports.monotonicMs();
  while (!end.aborted) {
    await ask();
    await ports.pause(ports.monotonicMs() - beganMs < lateAfterMs ? askMs : askMsLate, end);
  }
}

async function logWhileWaiting(write: () => void, { ports, end }: Loop): Promise<void> {
  await ports.pause(firstLogMs, end);
  while (!end.aborted) {
    write();
    await ports.pause(waitingLogMs, end);
  }
}
