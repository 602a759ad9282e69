/**
 * Logs the events of the transport. Failures are rate-limited, because a node reconnects to a dead
 * peer several times a second: each distinct reason is logged once, and then every 30 seconds with
 * a count.
 */
import { unreachable } from "../core/base/assert.ts";
import type { Logger } from "../core/base/logger.ts";
import { LogThrottle } from "../core/flow/log-throttle.ts";
import type { TransportEvent } from "../node/transport/transport.ts";

/** A peer stream closed. Each failed connection attempt also counts as an outgoing one. */
export type StreamEnd = Extract<
  TransportEvent,
  { readonly kind: "outgoingClosed" | "incomingClosed" }
>;

const quietMs = 30_000;
/**
 * An opened stream ends an outage and resets the rate limit, unless the reason was logged within
 * this time.
 */
const flapMs = 5000;
/**
 * Distinct reasons logged for one peer within `quietMs`. They can contain text from an
 * unauthenticated server.
 */
const reasonsMax = 8;
/** Tracked peers: members, and other authenticated callers. */
const peersMax = 256;
/**
 * Failures are not logged this soon after the start, because nodes that start together do not reach
 * each other at once.
 */
const startupGraceMs = 3000;

const secretAdvice =
  "the peer rejected this node because they have different peer secrets: give every node the same KEYHOLD_PEER_SECRET " +
  "(or KEYHOLD_PEER_SECRET_FILE), and restart the nodes whose secret changes";

/**
 * Returns a listener for transport events. Call it when the node starts. `nowMs` is a monotonic
 * clock.
 */
export function transportLog(
  logger: Logger,
  nowMs: () => number = () => performance.now(),
): (event: TransportEvent) => void {
  const startedMs = nowMs();
  const streams = new Map<string, LogThrottle>();
  const seen = new Set<string>();
  const opened = (peer: string) => {
    if (seen.size < peersMax) seen.add(peer);
    for (const kind of ["outgoingClosed", "incomingClosed"]) {
      streams.get(`${kind} ${peer}`)?.forgetBefore(nowMs() - flapMs);
    }
  };
  const closed = (event: StreamEnd) => {
    const { kind, peer, reason } = event;
    const isWrongSecret = event.kind === "outgoingClosed" && event.status === 401;
    const isStarting = !seen.has(peer) && nowMs() - startedMs < startupGraceMs;
    const suppressed =
      isStarting && !isWrongSecret
        ? undefined
        : reasonsOf(streams, `${kind} ${peer}`).note(reason, nowMs());
    const fields = {
      peer,
      reason,
      stream: kind,
      ...(suppressed === undefined || suppressed === 0 ? {} : { suppressed }),
    };
    if (suppressed === undefined) logger.debug(fields, "stream closed");
    else if (isWrongSecret) logger.warn(fields, secretAdvice);
    else logger.info(fields, "stream closed");
  };
  return (event) => {
    switch (event.kind) {
      case "outgoingClosed":
      case "incomingClosed":
        closed(event);
        return;
      case "outgoingOpened":
      case "incomingOpened":
        opened(event.peer);
        logTransport(logger, event);
        return;
      case "livenessFailed":
      case "livenessWorkerFailed":
        if (
          reasonsOf(streams, `${event.kind} ${"peer" in event ? event.peer : ""}`).note(
            event.reason,
            nowMs(),
          ) !== undefined
        )
          logTransport(logger, event);
        return;
      case "livenessOpened":
      case "reachedElsewhere":
      case "callerRefused":
      case "frameTooLarge":
        logTransport(logger, event);
        return;
      default:
        unreachable(event);
    }
  };
}

/** Beyond `peersMax` streams, the least recently closed one is evicted. */
function reasonsOf(streams: Map<string, LogThrottle>, stream: string): LogThrottle {
  const reasons = streams.get(stream) ?? new LogThrottle({ quietMs: quietMs, keysMax: reasonsMax });
  streams.delete(stream);
  streams.set(stream, reasons);
  const oldest = streams.keys().next().value;
  if (streams.size > peersMax && oldest !== undefined) streams.delete(oldest);
  return reasons;
}

/** `transportLog` handles closed streams, which need rate limiting. */
function logTransport(
  logger: Logger,
  { kind, ...fields }: Exclude<TransportEvent, StreamEnd>,
): void {
  switch (kind) {
    case "callerRefused":
      logger.warn(fields, "rejected a request on the peer port");
      break;
    case "frameTooLarge":
      logger.warn(fields, "dropped a peer message that is too large to send");
      break;
    case "livenessFailed":
      logger.warn(
        fields,
        "the liveness connection failed; until it is restored, a blocked event loop can cause an election",
      );
      break;
    case "livenessWorkerFailed":
      logger.error(
        fields,
        "the liveness worker failed; until it has restarted, a blocked event loop can cause an election",
      );
      break;
    case "reachedElsewhere":
      logger.warn(
        fields,
        "a member is unreachable at its peer URL, but responds at the one that it announces; check keyhold member ls",
      );
      break;
    case "livenessOpened":
      logger.info(fields, "liveness connection opened");
      break;
    case "outgoingOpened":
    case "incomingOpened":
      logger.debug({ ...fields, stream: kind }, "stream opened");
      break;
    default:
      unreachable(kind);
  }
}
