/**
 * Forms a cluster with the other initial members: exchanges messages with them, and executes what
 * `formation.ts` decides.
 */
import { unreachable } from "../../core/base/assert.ts";
import { type NodeId, toNodeId } from "../../core/raft/types.ts";
import type { IdentityRecord } from "../storage/identity-file.ts";
import type { ClusterInfoFailure, InstanceSet } from "../transport/cluster-info.ts";
import type { ForeignCaller } from "../transport/handshake.ts";
import { NotAdmitted } from "./errors.ts";
import {
  type Blocker,
  beginFormation,
  clusterIdOf,
  clusterInfoResponseOf,
  decide,
  type Formation,
  type FormationPlan,
  lockedOn,
  waitingMessage,
  withoutResponse,
  withResponse,
} from "./formation.ts";
import { lockIfBackupsAgree } from "./peer-backups.ts";
import type { BootstrapOptions, BootstrapPorts, BootstrapSettings } from "./ports.ts";

/**
 * Poll quickly at first, so that nodes that start together form at once. Slow down while an
 * operator starts a missing node.
 */
const pollMs = 50;
const slowPollMs = 250;
const slowAfterMs = 10_000;
const waitingLogMs = 5000;
/** Longer than it takes to start a few processes, so that a normal start logs no warning. */
const firstLogMs = 3000;

/**
 * Resolves with the initial members' instance ids once every member has locked on them, and has
 * closed the peer port by then. It has no timeout. Rejects with NotAdmitted, or with the signal's
 * reason.
 */
export async function formCluster(
  settings: BootstrapSettings,
  {
    standing,
    instanceId,
  }: Pick<IdentityRecord, "instanceId"> & { readonly standing: Formation["standing"] },
  options: BootstrapOptions & { readonly write: (change: Partial<IdentityRecord>) => void },
): Promise<InstanceSet> {
  const { log, signal, ports } = options;
  let formation = beginFormation(planOf(settings, instanceId), standing);
  const others = settings.members.filter(({ id }) => id !== settings.nodeId);
  let onCaller: (caller: ForeignCaller) => void = () => undefined;
  const respond = () => ({
    ...clusterInfoResponseOf(formation),
    backups: options.backups?.report(),
  });
  const closePort =
    others.length === 0
      ? undefined
      : await ports.serveFormation(respond, {
          instanceId,
          onCaller: (caller) => onCaller(caller),
        });
  const finished = new AbortController();
  const end = finished.signal;
  const failures = new Map<NodeId, ClusterInfoFailure>();
  try {
    return await new Promise<InstanceSet>((resolve, reject) => {
      const step = () => {
        for (;;) {
          const action = decide(formation);
          switch (action.kind) {
            case "wait":
              return;
            case "lock": {
              const next = lockIfBackupsAgree(action.set, formation.responses, options);
              if (!next.ok) return;
              // Persist before any peer sees it. If A reported S and lost it in a crash, B could
              // open on S while A locks on T.
              options.write({ standing: next.value });
              formation = lockedOn(formation, action.set);
              break;
            }
            case "open":
              resolve(action.set);
              return;
            case "refuse":
              reject(new NotAdmitted(action.message));
              return;
            default:
              unreachable(action);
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
        finished.abort();
        reject(signal.reason);
      };
      signal.addEventListener("abort", abort, { once: true });
      signal.throwIfAborted();
      stepOrFail();
      // Without peers, no response causes the next step.
      if (others.length === 0 && formation.standing.kind === "new")
        poll(async () => stepOrFail(), { ports, end }).catch(reject);
      for (const { id, peerUrl } of others) {
        const peer = toNodeId(id);
        const query = async () => {
          const response = await ports.queryPeer(peerUrl, peer);
          if (end.aborted) return;
          if (response.ok) failures.delete(peer);
          else failures.set(peer, response.error);
          formation = response.ok
            ? withResponse(formation, peer, response.value)
            : withoutResponse(formation, peer);
          stepOrFail();
        };
        poll(query, { ports, end }).catch(reject);
      }
      // If this node was down since it locked, the other initial members may all have been
      // replaced. Their successors call it.
      const querying = new Set<NodeId>();
      onCaller = ({ id, clusterId, peerUrl }) => {
        const { standing } = formation;
        if (
          standing.kind !== "locked" ||
          clusterId !== clusterIdOf(settings.clusterName, standing.set) ||
          querying.has(id)
        )
          return;
        querying.add(id);
        ports.queryPeer(peerUrl, id).then((response) => {
          querying.delete(id);
          if (end.aborted || !response.ok || response.value.kind !== "established") return;
          formation = withResponse(formation, id, response.value);
          stepOrFail();
        }, reject);
      };
      logWhileWaiting(
        () => {
          const action = decide(formation);
          const next =
            action.kind === "lock"
              ? lockIfBackupsAgree(action.set, formation.responses, options)
              : undefined;
          if (next?.ok === false) {
            log.warn({}, next.error.detail);
            options.onWaiting?.(next.error);
          }
          if (action.kind !== "wait") return;
          const blockers = action.blockers.map((blocker): Blocker => {
            return failures.get(blocker.id)?.kind === "unauthorized"
              ? { ...blocker, why: "otherSecret" }
              : blocker;
          });
          const lastErrors = [...failures].map(([id, { detail }]) => `${id}: ${detail}`).join("; ");
          const cause = waitingMessage(formation, blockers);
          log.warn(lastErrors === "" ? {} : { lastErrors }, cause);
          options.onWaiting?.({ reason: "forming", detail: cause });
        },
        { ports, end },
      ).catch(reject);
    });
  } finally {
    finished.abort();
    await closePort?.();
  }
}

function planOf(settings: BootstrapSettings, instanceId: string): FormationPlan {
  const members = settings.members.map(({ id, peerUrl, apiUrl }) => ({
    id: toNodeId(id),
    peerUrl,
    apiUrl,
  }));
  return {
    self: toNodeId(settings.nodeId),
    instanceId,
    clusterName: settings.clusterName,
    members,
  };
}

type Loop = {
  readonly ports: Pick<BootstrapPorts, "monotonicMs" | "pause">;
  readonly end: AbortSignal;
};

async function poll(query: () => Promise<void>, { ports, end }: Loop): Promise<void> {
  const startedMs = ports.monotonicMs();
  while (!end.aborted) {
    await query();
    await ports.pause(ports.monotonicMs() - startedMs < slowAfterMs ? pollMs : slowPollMs, end);
  }
}

async function logWhileWaiting(write: () => void, { ports, end }: Loop): Promise<void> {
  await ports.pause(firstLogMs, end);
  while (!end.aborted) {
    write();
    await ports.pause(waitingLogMs, end);
  }
}
