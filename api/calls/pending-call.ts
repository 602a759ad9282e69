import { traceIdOf } from "../http/request-headers.ts";
import type { CallSource } from "../http/responder.ts";
import { isUrgent } from "../limits/admission.ts";
import type { CallSocket } from "../watch/context.ts";
import type { Call } from "./call-message.ts";
import type { JobRead } from "./job-subscriptions.ts";

/** Each kind has its own limit, so that a renewal is never rejected because of other calls. */
export type Kind = "ordinary" | "urgent" | "longPoll";

/** Of an invalid call, only the id is known. */
export type Identified = Pick<Call, "id"> & Partial<Call>;

export class LongPoll extends AbortController {
  readonly holdMs: number;

  constructor(holdMs: number) {
    super();
    this.holdMs = holdMs;
  }
}

/** A call on a socket, from its admission to its answer. */
export type PendingCall = {
  readonly call: Call;
  readonly kind: Kind;
  readonly receivedAtMs: number;
  readonly job: JobRead | undefined;
  readonly poll: LongPoll | undefined;
  /** What its message counts as while the node sheds load, until the last of its calls has ended. */
  load: { running: number; readonly leave: () => void } | undefined;
};

export function kindOf({ operation, holdMs = 0 }: Call): Kind {
  if (isUrgent(operation.operation)) return "urgent";
  const waits = holdMs > 0 && "waitMs" in operation && (operation.waitMs ?? 0) > 0;
  return waits ? "longPoll" : "ordinary";
}

export function sourceOf({ id, traceparent }: Identified, socket: CallSocket): CallSource {
  const handshake = socket.handshake();
  return {
    ...handshake,
    // A client may choose the handshake's ID, and the audit log limits its length.
    requestId: `${handshake.requestId.slice(0, 100)}.${id}`,
    traceId:
      traceparent === undefined ? handshake.traceId : traceIdOf({ headers: { traceparent } }),
  };
}
