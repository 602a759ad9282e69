// One watch of the Socket.IO protocol as server-sent events, for clients that cannot open a
// WebSocket. It is a session like any other, whose connection is an HTTP response.
import { ok } from "../../../src/core/base/result.ts";
import { ByteBudget } from "../../../src/core/flow/limits.ts";
import type { BodyStream } from "../../contract/reply.ts";
import { onOneLine } from "../../contract/watch.ts";
import { fail } from "../../operations/handler.ts";
import { clientHeader, introductionIn } from "../../watch/connected-clients.ts";
import type { WatchContext } from "../../watch/context.ts";
import type { SharedMessage } from "../../watch/frames.ts";
import { InboundBacklog } from "../../watch/inbound.ts";
import { type WatchClient, watchClientsOf } from "../../watch/watch-clients.ts";
import type { Exchange, Router } from "../router.ts";

export function bindWatchRoute(router: Router, context: WatchContext): void {
  router.bind("openWatch", async (exchange) => {
    // An error status lets a load balancer try another node.
    const confirmed = await context.service.confirmCurrent({ timeoutMs: exchange.timeoutMs });
    if (!confirmed.ok) return fail(confirmed.error, context);
    const stream = new SessionStream(exchange, context);
    return ok({ status: 200, headers: ["Content-Type", "text/event-stream"], body: "", stream });
  });
}

class SessionStream implements BodyStream {
  readonly #context: WatchContext;
  readonly #watchId: string;
  readonly #client: WatchClient;
  readonly #startedAtMs: number;
  readonly #stopKeepalives: () => void;
  #unsent: Uint8Array[] = [];
  /** Whether the kernel has taken all output. */
  #isIdle = true;
  /** Acknowledgements that the session has requested. TCP's flow control replaces the client's. */
  #acksOwed = 0;
  #isOver = false;
  #go: (() => void) | undefined;
  readonly #end = (): void => {
    this.#isOver = true;
    this.#wake();
  };

  constructor({ caller, body, request, response }: Exchange<"openWatch">, context: WatchContext) {
    const { clock, timers, eventLoop } = context.ports;
    this.#context = context;
    this.#watchId = body.watchId;
    this.#startedAtMs = clock.monotonicMs();
    this.#client = watchClientsOf(context).connect({
      caller,
      channel: {
        emit: (event, json) => this.#emit(event, json),
        emitShared: (messages) => {
          for (const message of messages) this.#emitShared(message);
        },
        idle: () => this.#isIdle,
      },
      // The client sends nothing after its request, so it has no backlog.
      backlog: new InboundBacklog({
        budget: new ByteBudget(Number.POSITIVE_INFINITY),
        soon: eventLoop.soon,
        unfinishedBytes: () => 0,
        evict: this.#end,
      }),
      peer: request.socket.remoteAddress ?? "unknown",
      introduction: introductionIn(request.headers[clientHeader]),
      setReading: () => undefined,
      isConnected: () => !response.destroyed,
      disconnect: this.#end,
      destroy: () => void response.destroy(),
    });
    this.#stopKeepalives = timers.every(context.limits.watch.pingIntervalMs, () => {
      if (this.#isIdle) this.#push(Buffer.from(":\n\n"));
    });
    this.#client.greet();
    this.#client.receive("watch:open", body, (json) => {
      this.#emit("watch:open", json);
      if (!(JSON.parse(json) as { readonly ok: boolean }).ok) this.#end();
    });
  }

  /** The response's writer calls this once the kernel has taken the previous chunk. */
  next(): Uint8Array | "" | null {
    if (this.#unsent.length > 0) return Buffer.concat(this.#unsent.splice(0));
    if (this.#isOver) return null;
    this.#isIdle = true;
    this.#client.settled();
    for (; this.#acksOwed > 0; this.#acksOwed--)
      this.#client.receive("watch:ack", { watchId: this.#watchId }, undefined);
    return "";
  }

  whenReady(go: () => void): void {
    this.#go = go;
    if (this.#unsent.length > 0 || this.#isOver) this.#wake();
  }

  close(): void {
    this.#isOver = true;
    this.#unsent = [];
    this.#stopKeepalives();
    this.#client.gone();
  }

  /**
   * Buffers on the way can hold minutes of a stream, and no acknowledgement limits them. So a small
   * message says when it was sent, and the client subtracts its delay from `currentForMs`.
   */
  #emit(event: string, json: string): void {
    const sentAtMs = Math.floor(this.#context.ports.clock.monotonicMs() - this.#startedAtMs);
    this.#push(
      Buffer.from(`event: ${event}\ndata: ${json.slice(0, -1)},"sentAtMs":${sentAtMs}}\n\n`),
    );
    if (event === "watch:error") this.#end();
  }

  #emitShared({ event, head, tail, requestsAck }: SharedMessage): void {
    if (requestsAck) this.#acksOwed += 1;
    // The last byte closes the Socket.IO packet.
    const data = onOneLine(tail.subarray(0, -1));
    this.#push(Buffer.from(`event: ${event}\ndata: ${head}`), data, Buffer.from("\n\n"));
  }

  #push(...parts: readonly Uint8Array[]): void {
    if (this.#isOver) return;
    this.#unsent.push(...parts);
    this.#isIdle = false;
    this.#wake();
  }

  #wake(): void {
    const go = this.#go;
    this.#go = undefined;
    go?.();
  }
}
