import { unreachable } from "../core/base/assert.ts";
import type { Logger } from "../core/base/logger.ts";
import { LogThrottle } from "../core/flow/log-throttle.ts";
import type { ProtocolError } from "../core/replica/driver.ts";

/** The same error from the same sender is logged once in this time. All are counted. */
const quietMs = 10_000;
/** Limits the tracked senders, because a faulty peer can invent ids. */
const keysMax = 256;

/** The messages of a proposal flush keep the names that operators' logs have for them. */
const loggedKinds: Readonly<Record<string, string>> = {
  flushRequest: "proposeBarrier",
  flushResponse: "proposeBarrierReached",
};

/** Logs and counts the protocol errors that Raft reports. */
export type ProtocolErrorLog = {
  /** `nowMs` is from a monotonic clock. */
  readonly record: (error: ProtocolError, nowMs: number) => void;
  /** Messages rejected since the start. */
  readonly rejectedCount: () => number;
};

/** `retire` is called if this node's committed log conflicts with the cluster's. */
export function protocolErrorLog(to: {
  readonly logger: Logger;
  readonly retire: () => void;
}): ProtocolErrorLog {
  const logThrottle = new LogThrottle({ quietMs, keysMax });
  let rejected = 0;
  const onRejected = (fields: object, suppressed: number | undefined) => {
    rejected += 1;
    if (suppressed !== undefined)
      to.logger.warn({ ...fields, suppressed }, "rejected an invalid Raft message from a peer");
  };
  return {
    rejectedCount: () => rejected,
    record: (error, nowMs) => {
      const { kind, ...fields } = error;
      switch (kind) {
        case "messageRefused":
          onRejected(
            { ...fields, messageKind: loggedKinds[error.messageKind] ?? error.messageKind },
            logThrottle.note(JSON.stringify(fields), nowMs),
          );
          return;
        case "ceilingReached":
          if (logThrottle.note(kind, nowMs) !== undefined)
            to.logger.error(
              fields,
              "the term or the log index has reached its maximum; this node will not start elections",
            );
          return;
        case "logConflict":
          to.logger.error(fields, "the committed log conflicts with the log of the leader");
          to.retire();
          return;
        default:
          unreachable(kind);
      }
    },
  };
}
