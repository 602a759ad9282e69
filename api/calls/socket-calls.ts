// Serves the `calls` of Socket.IO clients. A message is admitted like a batch, and each call is
// executed, counted and logged like a request to its REST route.

import { socketOperations } from "../../openapi/generated/operations.ts";
import { err, ok, type Result } from "../../src/base/result.ts";
import { type Release, Semaphore } from "../../src/flow/limits.ts";
import type { Caller, LeaseId } from "../../src/service/service.ts";
import { authenticateCaller } from "../auth/authenticate.ts";
import type { Schemas } from "../contract/contract.ts";
import {
  invalidRequest,
  type Problem,
  problemReply,
  serviceProblem,
  storeChanged,
} from "../contract/problem.ts";
import type { Reply } from "../contract/reply.ts";
import { socketPath } from "../http/native-classes.ts";
import { traceIdOf } from "../http/request-headers.ts";
import type { CallSource } from "../http/responder.ts";
import { isUrgent, rejectionOf } from "../limits/admission.ts";
import { respondWithinMs } from "../limits/request-timeout.ts";
import type { RouteResult } from "../operations/handler.ts";
import { fullPollMs } from "../operations/long-poll.ts";
import { noteIfRejected } from "../operations/rejected-writes.ts";
import { executeOperation, readsOnly } from "../rest/batches/batch-operations.ts";
import type { CallServer, CallSession, CallSocket, WatchContext } from "../watch/context.ts";
import type { NoticeSink } from "../watch/lock-notices.ts";
import { type Call, compileCallParser } from "./call-message.ts";
import { CallWindows } from "./call-windows.ts";
import { forwardConnectionId, newConnectionId } from "./connection-ids.ts";
import { type JobRead, JobSubscriptions } from "./job-subscriptions.ts";
import { Outbox, positionOf } from "./outbox.ts";

type Context = Omit<WatchContext, "calls">;

/** What all sockets of a node share. */
type Host = {
  readonly context: Context;
  readonly parse: ReturnType<typeof compileCallParser>;
  readonly jobSlots: Semaphore<{ readonly max: number }>;
  readonly sessions: Map<string, SocketCalls>;
  readonly windows: CallWindows;
  callCount: number;
};

export function createCallServer(context: Context): CallServer {
  const host: Host = {
    context,
    parse: compileCallParser(context.contract),
    jobSlots: new Semaphore({ count: { max: context.limits.calls.jobsMax } }),
    sessions: new Map(),
    // Each of these calls may be followed by a release, which no window holds back.
    windows: new CallWindows(context.shedding.backlogMax / 2, context.ports.clock),
    callCount: 0,
  };
  context.metrics.add({ name: "keyhold_socket_calls_total", value: () => host.callCount });
  return {
    open: (socket) => new SocketCalls(socket, host),
    async allowWrites(connectionId, batch) {
      const session = host.sessions.get(connectionId);
      if (session === undefined) await forwardConnectionId(connectionId, batch, context);
      else session.allowWrites();
    },
  };
}

/**
 * A gateway may pass WebSockets for watches, and block the routes that write. So an operation with
 * `needsWritable` needs proof that the client can reach the batch route, which changes keys too.
 */
const notWritable = invalidRequest(
  "This connection may not write config yet. Send its connectionId to POST /v1/batch, and wait for calls:writable.",
  "body/operation",
);
const duplicateId = invalidRequest("A long poll with this id has no answer yet.", "body/id");

/**
 * The share of a request that a call counts as while the node sheds load. Its cost is mostly that of
 * a commit, which it shares. With fewer calls in each commit, the retries of rejected ones would
 * keep the node overloaded.
 */
const callShare = 1 / 8;

/** Each kind has its own limit, so that a renewal is never rejected because of other calls. */
type Kind = "ordinary" | "urgent" | "longPoll";

/** A call that counts as in flight. */
type Pending = {
  readonly call: Call;
  readonly kind: Kind;
  readonly receivedAtMs: number;
  readonly poll: AbortController | undefined;
  readonly job: JobRead | undefined;
};

class SocketCalls implements CallSession {
  readonly #socket: CallSocket;
  readonly #host: Host;
  readonly #context: Context;
  readonly #connectionId: string;
  readonly #outbox: Outbox;
  readonly #jobs: JobSubscriptions;
  readonly #noticeSink: { caller: Caller; readonly send: NoticeSink["send"] };
  readonly #inFlight: Record<Kind, number> = { ordinary: 0, urgent: 0, longPoll: 0 };
  readonly #longPolls = new Map<number, Pending>();
  /** Messages that have arrived and are not handled yet. */
  #queued = 0;
  /** Its part of the node's backlog at its latest message. */
  #ownBacklog = 0;
  #isWritable = false;
  #isClosed = false;
  /** Set once the node has dismissed this client. */
  #onDrained: (() => void) | undefined;

  constructor(socket: CallSocket, host: Host) {
    const { context } = host;
    this.#socket = socket;
    this.#host = host;
    this.#context = context;
    this.#connectionId = newConnectionId(context);
    this.#outbox = new Outbox(socket, () => host.windows.windowBeside(this.#ownBacklog), context);
    this.#jobs = new JobSubscriptions(this.#outbox, host.jobSlots, context);
    this.#noticeSink = {
      caller: socket.caller,
      send: (event, json) => this.#outbox.notice(event, json),
    };
    host.sessions.set(this.#connectionId, this);
  }

  get caller(): Caller {
    return this.#noticeSink.caller;
  }

  greeting(): NonNullable<Schemas["Hello"]["calls"]> {
    const { service, limits } = this.#context;
    const { inFlightMax } = limits.calls;
    return {
      connectionId: this.#connectionId,
      revision: 2,
      position: positionOf(service),
      inFlightMax,
    };
  }

  allowWrites(): void {
    if (!this.#isWritable) this.#socket.writer.send("calls:writable", "{}");
    this.#isWritable = true;
  }

  receive(text: unknown): () => Promise<void> {
    const receivedAtMs = this.#context.ports.clock.monotonicMs();
    this.#countQueued(1);
    return () => {
      this.#countQueued(-1);
      return this.#handle(text, receivedAtMs).catch(this.#socket.failed);
    };
  }

  onWriterIdle(): void {
    this.#outbox.flush();
  }

  drain(onDrained: () => void): void {
    this.#onDrained = onDrained;
    // A full poll does not expect 202. It sees the shutdown by itself, and leaves the lock's queue.
    for (const { call, poll } of this.#longPolls.values())
      if (call.holdMs !== fullPollMs) poll?.abort();
    this.#checkDrained();
  }

  close(): void {
    this.#countQueued(-this.#queued);
    this.#isClosed = true;
    this.#host.sessions.delete(this.#connectionId);
    for (const { poll } of this.#longPolls.values()) poll?.abort();
    this.#jobs.close();
    this.#socket.notices.unregisterAll(this.#noticeSink);
  }

  async #handle(text: unknown, receivedAtMs: number): Promise<void> {
    if (this.#isClosed) return;
    const message = this.#host.parse(text);
    if (message === undefined) return this.#socket.disconnect();
    this.#host.callCount += message.calls.length;

    // This precedes authentication, so that calls that wait for it are limited and can be cancelled.
    const accepted: Pending[] = [];
    for (const { id, unchecked, checked } of message.calls) {
      if (!checked.ok) noteIfRejected(this.#context.service, 400, unchecked["operation"]);
      const pending = checked.ok ? this.#accept(checked.value, receivedAtMs) : checked;
      if (pending.ok) accepted.push(pending.value);
      else this.#reject(checked.ok ? checked.value : { id }, pending.error, receivedAtMs);
    }
    this.#ownBacklog = this.#host.windows.arrived(this.#connectionId, this.#inFlight.ordinary);
    for (const id of message.cancel) this.#longPolls.get(id)?.poll?.abort();
    if (accepted.length === 0) return this.#checkDrained();

    const { token } = message;
    const caller =
      token === undefined ? ok(this.#socket.caller) : await this.#authenticate(token, accepted);
    if (caller.ok) {
      this.#chargeBytes(caller.value, String(text));
      this.#start(accepted, caller.value);
    } else for (const pending of accepted) this.#finish(pending, undefined, caller);
  }

  #accept(call: Call, receivedAtMs: number): Result<Pending, Problem> {
    const { service, limits } = this.#context;
    const { id, operation } = call;
    if (this.#onDrained !== undefined) return err(serviceProblem({ kind: "shuttingDown" }));
    if (call.storeId !== undefined) {
      const { storeId } = service.position();
      if (call.storeId !== storeId) return err(storeChanged(call.storeId, storeId));
    }
    if (socketOperations[operation.operation].needsWritable && !this.#isWritable)
      return err(notWritable);
    if (this.#longPolls.has(id)) return err(duplicateId);
    const kind = kindOf(call);
    const max = kind === "ordinary" ? limits.calls.inFlightMax : limits.calls.exemptMax;
    if (this.#inFlight[kind] >= max)
      return err(serviceProblem({ kind: "overloaded", limit: "callsInFlight", max }));

    this.#inFlight[kind] += 1;
    const poll = kind === "longPoll" ? new AbortController() : undefined;
    const job = operation.operation === "getJob" ? this.#jobs.begin(operation.name) : undefined;
    const pending = { call, kind, receivedAtMs, poll, job };
    if (poll !== undefined) this.#longPolls.set(id, pending);
    return ok(pending);
  }

  async #authenticate(token: string, calls: readonly Pending[]): Promise<Result<Caller, Problem>> {
    const timeoutMs = Math.max(1, Math.min(...calls.map((one) => this.#timeLeftMs(one))));
    // The connection stays tied to the JWT of its handshake, which its watches use.
    const found = await authenticateCaller(`Bearer ${token}`, null, this.#context, timeoutMs);
    if (found.ok) this.#noticeSink.caller = found.value;
    return found;
  }

  /** Like a batch, a message is one request for load shedding. Its long polls are not load. */
  #start(calls: readonly Pending[], caller: Caller): void {
    const { shedding } = this.#context;
    const isShed = shedding.isShedding();
    const share = Math.min(1, calls.length * callShare);
    let leave: Release | undefined;
    let running = 0;
    calls.forEach(async (pending) => {
      try {
        const isLoad = !isShed && pending.kind !== "longPoll";
        if (isLoad && running++ === 0) leave = shedding.enter(share);
        const result = await this.#execute(pending, caller, isShed);
        if (isLoad && --running === 0) leave?.();
        this.#finish(pending, caller, result);
      } catch (error) {
        this.#socket.failed(error);
      }
    });
  }

  #execute(pending: Pending, caller: Caller, isShed: boolean): RouteResult | Promise<RouteResult> {
    const { call, poll, job } = pending;
    const { holdMs = 0 } = call;
    const { operation } = call.operation;
    const timeoutMs = this.#timeLeftMs(pending);
    // A write that started now would time out with an unknown outcome.
    if (timeoutMs <= 0) {
      const max = this.#context.limits.requestTimeoutMs;
      return err(serviceProblem({ kind: "overloaded", limit: "requestTimeoutMs", max }));
    }
    const hasValues = operation === "putConfig" || operation === "runTransaction";
    const delayWithinMs = hasValues ? undefined : timeoutMs;
    const rejection = rejectionOf({ operation, caller, isShed, delayWithinMs }, this.#context);
    if (rejection !== undefined) return rejection.then(err);

    if (registersLease(call) && !this.#isClosed) this.#socket.notices.prepare(this.#noticeSink);
    const options = {
      caller,
      timeoutMs,
      isPatient: false,
      isWanted: this.#isOpen,
      origin: () => {
        const { address, requestId } = this.#sourceOf(call);
        return { address, requestId };
      },
      traceId: () => this.#sourceOf(call).traceId,
      poll: poll && { holdMs, signal: poll.signal },
      onRead: job?.onRead,
    };
    return executeOperation(call.operation, options, this.#context);
  }

  #finish(pending: Pending, caller: Caller | undefined, result: RouteResult): void {
    const { call, kind, job, receivedAtMs } = pending;
    this.#inFlight[kind] -= 1;
    this.#host.windows.note(this.#connectionId, this.#inFlight.ordinary);
    if (kind === "longPoll") this.#longPolls.delete(call.id);
    const reply = result.ok ? result.value : problemReply(result.error);

    if (this.#isClosed) job?.finish(false);
    else if (!this.#outbox.fits(reply, result.ok && readsOnly(call.operation))) {
      job?.finish(false);
      // This is not recorded as a failure, because the client repeats the call over REST.
      const max = this.#context.limits.calls.answerBytesMax;
      const tooLarge = serviceProblem({ kind: "overloaded", limit: "batchAnswerBytes", max });
      this.#outbox.answer(call.id, problemReply(tooLarge));
    } else {
      const notifies =
        job?.finish(result.ok || reply.status === 404) ?? this.#registerLease(call, reply);
      this.#outbox.answer(call.id, reply, notifies);
      this.#chargeBytes(caller, reply.body);
      this.#record(call, reply, { caller, receivedAtMs });
    }
    this.#checkDrained();
  }

  #reject(call: Identified, problem: Problem, receivedAtMs: number): void {
    const reply = problemReply(problem);
    this.#outbox.answer(call.id, reply);
    this.#record(call, reply, { caller: this.caller, receivedAtMs });
  }

  /** Returns whether the socket now gets the notices of the call's lease. */
  #registerLease(call: Call, { status, body }: Reply): boolean {
    if (status !== 200 || !registersLease(call)) return false;
    const { notices } = this.#socket;
    const sink = this.#noticeSink;
    const { leaseId } = JSON.parse(String(body)) as { readonly leaseId: LeaseId };
    const isFull = notices.count(sink) >= this.#context.limits.watch.leasesPerSocketMax;
    return (!isFull || notices.has(leaseId, sink)) && notices.register(leaseId, sink);
  }

  #record(
    call: Identified,
    reply: Reply,
    {
      caller,
      receivedAtMs,
    }: { readonly caller: Caller | undefined; readonly receivedAtMs: number },
  ): void {
    const { contract, responder, ports } = this.#context;
    const { method, template: route } =
      call.operation === undefined ? invalidCall : contract.operation(call.operation.operation);
    const ms = ports.clock.monotonicMs() - receivedAtMs;
    responder.recordCall({ method, route, ms, caller }, reply, () => this.#sourceOf(call));
  }

  #sourceOf({ id, traceparent }: Identified): CallSource {
    const handshake = this.#socket.handshake();
    return {
      ...handshake,
      // A client may choose the handshake's ID, and the audit log limits its length.
      requestId: `${handshake.requestId.slice(0, 100)}.${id}`,
      traceId:
        traceparent === undefined ? handshake.traceId : traceIdOf({ headers: { traceparent } }),
    };
  }

  /** The connection's bytes are metered only for the principal of its handshake. */
  #chargeBytes(caller: Caller | undefined, data: Reply["body"]): void {
    const metered = this.#socket.caller;
    if (
      caller?.kind === "principal" &&
      metered.kind === "principal" &&
      caller.name !== metered.name
    )
      this.#context.rateLimiter.chargeBytes(caller, Buffer.byteLength(data));
  }

  /** A renewal or a release is worth executing even if its answer comes too late. */
  #timeLeftMs({ call, kind, receivedAtMs }: Pending): number {
    const { limits, ports } = this.#context;
    const timeoutMs = respondWithinMs(call.timeoutMs, limits.requestTimeoutMs);
    const leftMs = timeoutMs - Math.floor(ports.clock.monotonicMs() - receivedAtMs);
    return leftMs <= 0 && kind === "urgent" ? timeoutMs : leftMs;
  }

  readonly #isOpen = (): boolean => !this.#isClosed;

  #countQueued(change: number): void {
    if (this.#isClosed) return;
    this.#queued += change;
    this.#context.shedding.countQueued(change);
  }

  #checkDrained(): void {
    if (this.#onDrained === undefined || this.#isClosed) return;
    const { ordinary, urgent, longPoll } = this.#inFlight;
    if (this.#queued + ordinary + urgent + longPoll > 0) return;
    this.#outbox.flush();
    this.#onDrained();
  }
}

/** Of an invalid call, only the id is known. */
type Identified = Pick<Call, "id"> & Partial<Call>;

const invalidCall = { method: "other", template: socketPath };

function kindOf({ operation, holdMs = 0 }: Call): Kind {
  if (isUrgent(operation.operation)) return "urgent";
  const waits = "waitMs" in operation && (operation.waitMs ?? 0) > 0;
  return waits && holdMs > 0 ? "longPoll" : "ordinary";
}

function registersLease({ operation: { operation } }: Call): boolean {
  return (
    operation === "acquireLock" || operation === "acquireLocks" || operation === "keepAliveLease"
  );
}
