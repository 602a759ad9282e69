import type { Caller, Origin } from "../../src/core/service/service.ts";
import { traceIdOf } from "../http/request-headers.ts";
import type { CallSource } from "../http/responder.ts";
import { isUrgent } from "../limits/admission.ts";
import type { OperationCall } from "../rest/batches/batch-operations.ts";
import type { CallSocket } from "../watch/context.ts";
import type { Call } from "./call-message.ts";
import type { JobRead } from "./job-subscriptions.ts";

/** Each kind has its own limit, so that a renewal is never rejected because of other calls. */
export type Kind = "ordinary" | "urgent" | "longPoll";

/** Of an invalid call, only the id is known. */
export type Identified = Pick<Call, "id"> & Partial<Call>;

/** What the calls of one socket share. `isWanted` is false once the socket has closed. */
export type Carrier = { readonly socket: CallSocket; readonly isWanted: () => boolean };

class LongPoll extends AbortController {
  readonly holdMs: number;

  constructor(holdMs: number) {
    super();
    this.holdMs = holdMs;
  }
}

/** A call on a socket, from its admission to its answer. Its operation reads its options here. */
export class PendingCall implements OperationCall {
  readonly call: Call;
  readonly kind: Kind;
  readonly receivedAtMs: number;
  readonly job: JobRead | undefined;
  readonly poll: LongPoll | undefined;
  readonly isWanted: () => boolean;
  readonly isPatient = false;
  /** These two are set when it starts, because its message may have a token to check first. */
  caller: Caller;
  timeoutMs = 0;
  readonly #socket: CallSocket;

  constructor(
    call: Call,
    { socket, isWanted }: Carrier,
    receivedAtMs: number,
    job: JobRead | undefined,
  ) {
    this.call = call;
    this.kind = kindOf(call);
    this.receivedAtMs = receivedAtMs;
    this.job = job;
    this.poll = this.kind === "longPoll" ? new LongPoll(call.holdMs ?? 0) : undefined;
    this.isWanted = isWanted;
    this.caller = socket.caller;
    this.#socket = socket;
  }

  origin(): Origin {
    const { address, requestId } = sourceOf(this.call, this.#socket);
    return { address, requestId };
  }

  traceId(): string | undefined {
    return sourceOf(this.call, this.#socket).traceId;
  }

  onRead(): void {
    this.job?.onRead();
  }
}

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
