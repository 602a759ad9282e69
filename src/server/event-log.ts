/**
 * This file writes the events of storage and transport to the log of the node. Ends of streams are logged by
 * `stream-log.ts`.
 */
import { unreachable } from "../base/assert.ts";
import type { StorageEvent } from "../storage/storage-event.ts";
import type { TransportEvent } from "../transport/transport.ts";
import type { StreamEnd } from "./stream-log.ts";

/** The logger; pino's is one. */
export type EventLogger = Readonly<Record<"debug" | "info" | "warn" | "error", (fields: object, message: string) => void>>;

const quarantineAdvice =
  "this node is in quarantine and does not vote until a leader has replicated the lost entries to it. The other nodes " +
  "must elect that leader. If they have no quorum, start an undamaged member, or restore a new cluster from a backup";

/** Logs one event of the storage. */
export function logStorage(logger: EventLogger, event: StorageEvent): void {
  switch (event.kind) {
    case "quarantineBegan": {
      const { lostLog, path, damage } = event;
      logger.error({ damage, setAside: path, lostLog }, `moved damaged data aside; ${quarantineAdvice}`);
      break;
    }
    case "snapshotsGivenUp":
      logger.warn(event, "aborted snapshot transfers to other nodes, because they kept the data file from reusing free pages");
      break;
    case "quarantineGoesOn":
      logger.warn({ lostLog: event.lostLog }, `lost log entries are still missing; ${quarantineAdvice}`);
      break;
    case "quarantineEnded":
      logger.info({ lostLog: event.lostLog }, "quarantine ended: this node has recovered the lost entries and votes again");
      break;
    default:
      unreachable(event);
  }
}

/** Logs one event of the transport, except ends of streams (`transportLog`). */
export function logTransport(logger: EventLogger, { kind, ...fields }: Exclude<TransportEvent, StreamEnd>): void {
  switch (kind) {
    case "callerRefused":
      logger.warn(fields, "rejected a request on the peer port");
      break;
    case "frameTooLarge":
      logger.warn(fields, "dropped a peer message that is too large to send");
      break;
    case "outgoingOpened":
    case "incomingOpened":
      logger.debug({ ...fields, stream: kind }, "stream opened");
      break;
    default:
      unreachable(kind);
  }
}
