import type { ServerResponse } from "node:http";
import type { Logger } from "../../src/core/base/logger.ts";
import { ByteBudget } from "../../src/core/flow/limits.ts";
import type { BodyParts, BodyStream } from "../contract/reply.ts";
import type { ApiPorts } from "../ports.ts";

export type ResponseLimits = {
  /** Bytes of all responses that the kernel has not taken yet. */
  readonly sendingBytesMax: number;
  /** A response up to this size never waits. Probes, write results and errors are smaller. */
  readonly smallBytesMax: number;
  /** A client that reads nothing for this long is disconnected. */
  readonly slowReaderMs: number;
  /** Replaces `slowReaderMs` while other responses wait for space. */
  readonly slowReaderContendedMs: number;
};

type Body = string | Uint8Array;
type Ports = Pick<ApiPorts, "timers" | "scheduler">;
type Unsent = { readonly response: ServerResponse; idleMs: number };

/**
 * The size of one write. A client that reads less than this in `slowReaderMs` is treated as reading
 * nothing.
 */
const chunkBytes = 64 * 1024;
/** What a generated response reserves for its next part. */
const partBytes = 256 * 1024;
const checkIntervalMs = 250;
/**
 * Small responses never wait, so at this multiple of the budget the oldest unread responses are
 * evicted.
 */
const overdraftFactor = 2;

/**
 * Writes response bodies, and limits the memory of those that clients have not read. A read whose
 * response does not fit is not kept: its route calls `waitForRoom` and then builds the response
 * again. The head must be written before any `write` method is called.
 */
export class BodyWriter {
  readonly #limits: ResponseLimits;
  readonly #logger: Pick<Logger, "warn">;
  readonly #ports: Ports;
  readonly #budget: ByteBudget<Unsent>;
  #disconnects = 0;
  /** Stops the timer. */
  readonly close: () => void;

  constructor(limits: ResponseLimits, logger: Pick<Logger, "warn">, ports: Ports) {
    this.#limits = limits;
    this.#logger = logger;
    this.#ports = ports;
    this.#budget = new ByteBudget(limits.sendingBytesMax);
    this.close = ports.timers.every(checkIntervalMs, () => this.#disconnectSlowReaders());
  }

  get status(): { readonly bytes: number; readonly disconnects: number } {
    return { bytes: this.#budget.bytes, disconnects: this.#disconnects };
  }

  /** `wasWoken` is true right after `waitForRoom` has resolved with true. */
  hasRoom(body: Body, wasWoken: boolean): boolean {
    return Buffer.byteLength(body) <= this.#limits.smallBytesMax || this.hasRoomForLarge(wasWoken);
  }

  hasRoomForLarge(wasWoken: boolean): boolean {
    return this.#budget.hasRoom && (wasWoken || !this.#budget.isContended);
  }

  /**
   * Resolves with false on timeout or disconnect. After true, the caller may write a body of any
   * size and must call `wakeNext`.
   */
  waitForRoom(response: ServerResponse, timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const settle = (hasRoom: boolean): void => {
        cancelTimer();
        response.off("close", giveUp);
        this.#budget.cancelWait(wake);
        resolve(hasRoom);
      };
      const giveUp = (): void => settle(false);
      const wake = (): void => settle(true);
      const cancelTimer = this.#ports.timers.after(Math.max(0, timeoutMs), giveUp);
      response.once("close", giveUp);
      this.#budget.wait(wake);
    });
  }

  wakeNext(): void {
    this.#budget.wakeNext();
  }

  write(response: ServerResponse, body: Body | undefined): void {
    if (
      body === undefined ||
      response.req.method === "HEAD" ||
      Buffer.byteLength(body) <= chunkBytes
    ) {
      response.end(body);
      if (response.writableLength > 0) this.#track(response)(response.writableLength);
      return;
    }
    const bytes = typeof body === "string" ? Buffer.from(body) : body;
    const hold = this.#track(response);
    const writeFrom = (start: number): void => {
      hold(bytes.byteLength);
      const end = start + chunkBytes;
      if (end >= bytes.byteLength) response.end(bytes.subarray(start));
      else
        response.write(
          bytes.subarray(start, end),
          (error) => error || response.destroyed || writeFrom(end),
        );
    };
    writeFrom(0);
  }

  /**
   * Writes `first`, then generates each part of `rest` in a scheduled task once the kernel has
   * taken the previous one.
   */
  writeParts(response: ServerResponse, first: Body, rest: BodyParts): void {
    response.once("close", () => rest.close());
    if (response.req.method === "HEAD") return void response.end();
    const hold = this.#track(response);
    const send = (part: Body): void => {
      hold(Math.max(partBytes, Buffer.byteLength(part)));
      writeNow(response, part, () => {
        hold(partBytes);
        this.#ports.scheduler.schedule("stream", task);
      });
    };
    const task = (): boolean => {
      if (response.destroyed) return false;
      const part = rest.next();
      if (!part.ok) {
        this.#logger.warn({ why: part.error }, "response aborted");
        response.destroy();
      } else if (part.value === null) response.end();
      else if (part.value !== "") send(part.value);
      return part.ok && part.value === "";
    };
    send(first);
  }

  /** Like `writeParts`, for a stream that may be idle. An idle stream reserves nothing. */
  writeStream(response: ServerResponse, stream: BodyStream): void {
    response.once("close", () => stream.close());
    if (response.req.method === "HEAD") return void response.end();
    const hold = this.#track(response);
    const schedule = (): void => {
      hold(0);
      this.#ports.scheduler.schedule("stream", task);
    };
    const task = (): void => {
      if (response.destroyed) return;
      const part = stream.next();
      if (part === null) response.end();
      else if (part === "") stream.whenReady(schedule);
      else {
        hold(part.byteLength);
        writeNow(response, part, schedule);
      }
    };
    response.flushHeaders();
    task();
  }

  /**
   * Returns a function that sets how many bytes `response` holds. Each call also counts as progress
   * by its client.
   */
  #track(response: ServerResponse): (bytes: number) => void {
    const { socket } = response.req;
    const unsent: Unsent = { response, idleMs: 0 };
    let isClosed = false;
    const onClose = (): void => {
      isClosed = true;
      socket.off("close", onClose);
      this.#budget.set(unsent, 0);
    };
    // A response that never got to write to its connection emits no `close` of its own.
    response.once("close", onClose);
    socket.once("close", onClose);
    return (bytes) => {
      if (isClosed) return;
      unsent.idleMs = 0;
      this.#budget.set(unsent, bytes);
      const oldest = this.#budget.evict(() => 0, overdraftFactor * this.#budget.bytesMax);
      this.#disconnect(oldest, "too many response bytes are unread");
    };
  }

  /**
   * Counts checks rather than time, so that a pause of this process does not make its clients look
   * slow.
   */
  #disconnectSlowReaders(): void {
    const timeoutMs = this.#budget.isContended
      ? this.#limits.slowReaderContendedMs
      : this.#limits.slowReaderMs;
    const all = [...this.#budget.holders()];
    for (const unsent of all) unsent.idleMs += checkIntervalMs;
    const slow = all.filter(({ idleMs }) => idleMs > timeoutMs);
    this.#disconnect(slow, `nothing was read for ${timeoutMs} ms`);
    this.#budget.wakeNext();
  }

  #disconnect(slow: readonly Unsent[], reason: string): void {
    if (slow.length === 0) return;
    this.#disconnects += slow.length;
    this.#logger.warn(
      {
        code: "slow_consumer",
        peer: slow[0]?.response.req.socket.remoteAddress ?? "unknown",
        connections: slow.length,
      },
      `disconnected clients that do not read their responses: ${reason}`,
    );
    for (const { response } of slow) {
      // After an ordinary close the kernel keeps megabytes for each such client, which starves peer
      // connections.
      try {
        response.req.socket.resetAndDestroy();
      } catch {
        // A TLS socket cannot be reset.
        response.req.socket.destroy();
      }
    }
  }
}

/**
 * Makes the system call within the current task, where the scheduler can measure it. Node.js would
 * defer it to the next tick.
 */
function writeNow(response: ServerResponse, part: Body, onSent: () => void): void {
  response.cork();
  response.write(part, (error) => error || onSent());
  response.uncork();
}
