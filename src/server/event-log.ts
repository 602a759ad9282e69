/** Logs the events of the storage, and changes in this node's vote and in the health of its state. */

import { unreachable } from "../core/base/assert.ts";
import type { Logger } from "../core/base/logger.ts";
import type { TransferEvent } from "../core/replica/snapshots/snapshot-transfer.ts";
import { noSnapshotSpace } from "../core/service/cluster/readiness.ts";
import type { NodeStatus } from "../core/service/types.ts";
import type { StorageEvent } from "../node/storage/options.ts";

const quarantineAdvice =
  "this node is in quarantine and does not vote until a leader has replicated the lost entries to it. The other nodes " +
  "must elect that leader. If they have no quorum, start an undamaged member, or restore a new cluster from a backup";

export function logTransfer(logger: Logger, event: TransferEvent): void {
  const { kind: transfer, ...fields } = event;
  if (event.kind === "sendingInterrupted")
    logger.warn({ ...fields, transfer }, "snapshot transfer interrupted; retrying");
  else if ("reason" in event && event.reason !== null)
    logger.warn({ ...fields, transfer }, "snapshot transfer failed");
  else logger.info({ ...fields, transfer }, "snapshot transfer");
}

export function logStorage(logger: Logger, event: StorageEvent): void {
  switch (event.kind) {
    case "quarantineBegan": {
      const { lostLog, path, damage } = event;
      logger.error(
        { damage, setAside: path, lostLog },
        `moved damaged data aside; ${quarantineAdvice}`,
      );
      break;
    }
    case "divergenceUnrecorded":
      logger.error(
        { why: event.why },
        "failed to mark the diverged state; do not restart this node until it is ready again",
      );
      break;
    case "snapshotsGivenUp":
      logger.warn(
        event,
        "aborted snapshot transfers to other nodes, because they kept the data file from reusing free pages",
      );
      break;
    case "snapshotLacksSpace":
      logger.warn({ dataDir: event.directory }, noSnapshotSpace);
      break;
    case "checkpointSlow":
      logger.warn(
        { waitedMs: event.waitedMs },
        "a checkpoint is slow; check the disk. If it hangs, a leader transfers leadership",
      );
      break;
    case "quarantineGoesOn":
      logger.warn(
        { lostLog: event.lostLog },
        `lost log entries are still missing; ${quarantineAdvice}`,
      );
      break;
    case "quarantineEnded":
      logger.info(
        { lostLog: event.lostLog },
        "quarantine ended: this node has recovered the lost entries and votes again",
      );
      break;
    default:
      unreachable(event);
  }
}

/** Returns a function to call periodically with `NodeStatus.voteWithheld`. It logs each change. */
export function voteLog(logger: Logger): (cause: string | null) => void {
  let logged: string | null = null;
  return (cause) => {
    if (cause === logged) return;
    logged = cause;
    if (cause === null) logger.info({}, "this node votes again");
    else logger.warn({}, `this node does not vote: ${cause}`);
  };
}

type StateHealth = Pick<NodeStatus, "stateMismatch" | "diverged"> & { readonly repairs: number };

/**
 * Returns a function to call periodically. It logs each change. A repair can begin and end between
 * two calls.
 */
export function mismatchLog(logger: Logger): (now: StateHealth) => void {
  let logged: StateHealth = { stateMismatch: null, diverged: false, repairs: 0 };
  return (now) => {
    const { stateMismatch, diverged, repairs } = now;
    if (stateMismatch !== logged.stateMismatch) {
      if (stateMismatch === null) logger.info({}, "this node's state is no longer in dispute");
      else
        logger.error(
          stateMismatch,
          "this node's state differs from the leader's; run keyhold doctor to find the corrupt replica",
        );
    }
    if (repairs > logged.repairs)
      logger.warn(
        {},
        "a snapshot has replaced the state that a majority contradicted; the old state is in damaged-* in the data directory",
      );
    if (diverged && !logged.diverged)
      logger.error(
        {},
        "a majority contradicts this node's state; it votes, but serves no client until it has a snapshot from the leader",
      );
    logged = now;
  };
}
