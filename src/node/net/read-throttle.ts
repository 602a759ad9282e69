import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { ByteBudget } from "../../core/flow/limits.ts";
import { type Priority, Scheduler } from "../../core/flow/scheduler.ts";
import type { Newcomers } from "./newcomers.ts";

export type ReadThrottleLimits = {
  /** Unparsed bytes of all connections. */
  readonly heldBytesMax: number;
  /** Default: `request` for small requests and `bulk` for large ones. */
  readonly priority?: Priority;
};

/** A watch starts with three messages: the upgrade, Socket.IO's CONNECT and `watch:open`. */
const newcomerMessages = 3;
/**
 * A request up to this size, such as a batch of renewals, is never bulk work. It is also how much of
 * anything but a body one task parses.
 */
export const smallRequestBytesMax = 4 * 1024;
const bodyBytesPerTask = 64 * 1024;
const endOfHead = Buffer.from("\r\n\r\n");
const empty = Buffer.alloc(0);

type Connection<Response> = {
  readonly socket: Socket;
  /** The socket's own `push`. */
  readonly push: (chunk: Buffer | null) => boolean;
  readonly read: (size: number) => void;
  /** See `offerChunks`. */
  take: ((chunk: Buffer) => boolean) | undefined;
  mode: "throttled" | "unthrottled" | "discarding";
  /** How many more of its messages count as those of a newcomer. */
  newcomerMessages: number;
  /** The held bytes wait among newcomers. */
  isDeferred: boolean;
  held: Buffer[];
  heldBytes: number;
  /** The end of the stream waits behind the held bytes. */
  isEndHeld: boolean;
  /** The latest response, until it has finished. Responses finish in order. */
  response: Response | undefined;
  /**
   * The latest request, and how much of its `Content-Length` the parser has not seen. An idle
   * connection keeps no request alive.
   */
  request: IncomingMessage | undefined;
  bodyBytes: number;
  bodyBytesLeft: number;
  /** The last bytes that were parsed, in case `endOfHead` spans two chunks. */
  tail: Buffer;
};

/**
 * Sits between the sockets of a server and their HTTP or WebSocket parser. Node.js would parse each
 * 64 KiB read in one piece, which can start two thousand pipelined requests. Here the scheduler
 * decides when bytes are parsed, and a connection's next request waits until the kernel has taken
 * all of the previous response.
 */
export class ReadThrottle<Response extends ServerResponse> {
  readonly #priority: Priority | undefined;
  readonly #scheduler: Scheduler;
  readonly #budget: ByteBudget<Connection<Response>>;
  readonly #connections = new WeakMap<object, Connection<Response>>();
  readonly #scheduled = new Set<Connection<Response>>();
  readonly #newcomers: Newcomers | undefined;

  constructor(
    { heldBytesMax, priority }: ReadThrottleLimits,
    scheduler = processScheduler,
    newcomers?: Newcomers,
  ) {
    this.#newcomers = newcomers;
    this.#priority = priority;
    this.#scheduler = scheduler;
    this.#budget = new ByteBudget(heldBytesMax);
  }

  /** The connections whose bytes wait for the scheduler, other than newcomers. */
  get heldConnections(): number {
    return this.#scheduled.size;
  }

  get status(): { readonly heldBytes: number; readonly evictions: number } {
    return { heldBytes: this.#budget.bytes, evictions: this.#budget.evictions };
  }

  /** Call it once per socket, from the server's `connection` event. */
  attach(socket: Socket): void {
    const connection: Connection<Response> = {
      socket,
      push: socket.push.bind(socket),
      read: socket._read.bind(socket),
      take: undefined,
      mode: "throttled",
      newcomerMessages,
      isDeferred: false,
      held: [],
      heldBytes: 0,
      isEndHeld: false,
      response: undefined,
      request: undefined,
      bodyBytes: 0,
      bodyBytesLeft: 0,
      tail: empty,
    };
    this.#connections.set(socket, connection);
    this.#intercept(connection);
    // Without a `data` listener, the HTTP parser reads from the handle and bypasses the stream.
    socket.on("data", ignore);
    socket.on("resume", () => this.#schedule(connection));
    const leave = this.#newcomers?.add();
    socket.on("close", () => {
      leave?.();
      this.discard(socket);
    });
  }

  /** Call it for every request, before handling it. */
  track(request: IncomingMessage, response: Response): void {
    const connection = this.#connections.get(request.socket);
    if (connection === undefined) return;
    connection.response = response;
    connection.request = request;
    connection.bodyBytes = 0;
    connection.bodyBytesLeft = Number(request.headers["content-length"] ?? 0);
    // A response closes when the kernel has taken all of it.
    response.on("close", () => {
      if (connection.response !== response) return;
      connection.response = undefined;
      if (request.complete) connection.request = undefined;
      this.#schedule(connection);
    });
  }

  /** The newest unfinished response on `socket`. */
  lastResponse(socket: object): Response | undefined {
    return this.#connections.get(socket)?.response;
  }

  /** Whether `socket` has no unparsed bytes and no unfinished response. */
  isIdle(socket: object): boolean {
    const connection = this.#connections.get(socket);
    return connection?.heldBytes === 0 && connection.response === undefined;
  }

  /** Drops everything that `socket` has sent and will send. */
  discard(socket: object): void {
    const connection = this.#connections.get(socket);
    if (connection === undefined) return;
    connection.mode = "discarding";
    this.#intercept(connection);
    connection.held = [];
    connection.heldBytes = 0;
    this.#budget.set(connection, 0);
    this.#scheduled.delete(connection);
  }

  /** Keeps the messages of `socket` out of the queue of newcomers. */
  neverDefer(socket: object): void {
    const connection = this.#connections.get(socket);
    if (connection !== undefined) connection.newcomerMessages = 0;
  }

  /** Offers each chunk that need not wait to `take`. The stream gets those that it declines. */
  offerChunks(socket: object, take: (chunk: Buffer) => boolean): void {
    const connection = this.#connections.get(socket);
    if (connection !== undefined) connection.take = take;
  }

  /** Stops throttling `socket`, because its peer has authenticated. */
  unthrottle(socket: object): void {
    const connection = this.#connections.get(socket);
    if (connection?.mode !== "throttled") return;
    connection.mode = "unthrottled";
    // The parser may be the caller, and it is not reentrant.
    this.#schedule(connection);
  }

  /**
   * The socket's handle delivers through `push`, stops when that returns false, and starts again on
   * `_read`.
   */
  #intercept(connection: Connection<Response>): void {
    const { socket, read } = connection;
    socket.push = (chunk: Buffer | null) => this.#receive(connection, chunk);
    socket._read = (size) => (connection.heldBytes > 0 ? this.#schedule(connection) : read(size));
  }

  #receive(connection: Connection<Response>, chunk: Buffer | null): boolean {
    const isFirst = connection.heldBytes === 0;
    if (chunk === null) {
      connection.isEndHeld = !isFirst;
      return isFirst && connection.push(null);
    }
    if (connection.mode === "discarding" || chunk.length === 0) return true;
    if (isFirst && connection.mode === "unthrottled") {
      // Nothing is held and nothing will be, so later reads bypass the throttle.
      connection.socket.push = connection.push;
      connection.socket._read = connection.read;
      return connection.push(chunk);
    }
    if (isFirst && connection.newcomerMessages > 0) this.#deferIfCrowded(connection, chunk);
    const priority = this.#priorityOf(connection, chunk.length);
    const isInline = isFirst && isReady(connection) && this.#scheduler.admit(priority);
    // A held chunk must go to the stream, because only that restarts a socket that was stopped.
    if (isInline && connection.take?.(chunk) === true) return true;
    connection.held.push(chunk);
    connection.heldBytes += chunk.length;
    const wantsMore = isInline && parseSome(connection);
    if (connection.heldBytes === 0) return wantsMore;
    this.#schedule(connection);
    this.#budget.set(connection, connection.heldBytes);
    // The first to go are connections that pipeline behind an unfinished response.
    for (const { socket } of this.#budget.evict(
      (other, bytes) => bytes + (isReady(other) ? 0 : this.#budget.bytes),
    )) {
      this.discard(socket);
      socket.destroy();
    }
    // Stopping and restarting the socket takes two system calls, and most clients send nothing more
    // before their response.
    return isFirst && chunk.length <= smallRequestBytesMax;
  }

  #deferIfCrowded(connection: Connection<Response>, chunk: Buffer): void {
    const newcomers = this.#newcomers;
    if (newcomers === undefined || isInBody(connection)) return;
    connection.newcomerMessages -= 1;
    if (!newcomers.isCrowded || chunk.length > smallRequestBytesMax) return;
    connection.isDeferred = true;
    newcomers.defer(() => {
      connection.isDeferred = false;
      // The client has given up waiting.
      if (connection.isEndHeld) connection.socket.destroy();
      else if (connection.heldBytes > 0) this.#parseHeld(connection);
    });
  }

  #priorityOf(connection: Connection<Response>, unparsedBytes = connection.heldBytes): Priority {
    const bytes = unparsedBytes + (isInBody(connection) ? connection.bodyBytes : 0);
    return this.#priority ?? (bytes <= smallRequestBytesMax ? "request" : "bulk");
  }

  #schedule(connection: Connection<Response>): void {
    if (connection.heldBytes === 0 || this.#scheduled.has(connection) || !isReady(connection))
      return;
    this.#scheduled.add(connection);
    this.#scheduler.schedule(this.#priorityOf(connection), () => {
      if (this.#scheduled.delete(connection)) this.#parseHeld(connection);
    });
  }

  #parseHeld(connection: Connection<Response>): void {
    parseSome(connection);
    this.#budget.set(connection, connection.heldBytes);
    this.#schedule(connection);
    if (connection.heldBytes > 0 || !connection.isEndHeld) return;
    connection.isEndHeld = false;
    connection.push(null);
    connection.socket.read(0);
  }
}

function ignore(): void {}

function isInBody({ request }: Connection<unknown>): boolean {
  return request?.complete === false;
}

function isReady(connection: Connection<unknown>): boolean {
  const { mode, response, socket, isDeferred } = connection;
  if (isDeferred) return false;
  return (
    (mode === "unthrottled" || response === undefined || isInBody(connection)) && !socket.isPaused()
  );
}

/** Passes one task's worth of held bytes to the parser. Returns whether the stream wants more. */
function parseSome(connection: Connection<unknown>): boolean {
  let wantsMore = true;
  for (let parsed = 0; wantsMore;) {
    const chunk = connection.held[0];
    if (chunk === undefined || !isReady(connection)) break;
    const isBody = isInBody(connection);
    const bytesMax =
      (isBody || connection.mode === "unthrottled" ? bodyBytesPerTask : smallRequestBytesMax) -
      parsed;
    if (bytesMax <= 0) break;
    const length = lengthWithinRequest(
      connection,
      chunk.length > bytesMax ? chunk.subarray(0, bytesMax) : chunk,
    );
    if (length === chunk.length) connection.held.shift();
    else connection.held[0] = chunk.subarray(length);
    connection.heldBytes -= length;
    if (isBody) connection.bodyBytes += length;
    parsed += length;
    wantsMore = connection.push(length === chunk.length ? chunk : chunk.subarray(0, length));
  }
  return wantsMore;
}

/**
 * How much of `bytes` can be parsed without starting a second request. A head and a chunked body
 * both end with `endOfHead`.
 */
function lengthWithinRequest(connection: Connection<unknown>, bytes: Buffer): number {
  const { tail, bodyBytesLeft } = connection;
  connection.tail = empty;
  if (isInBody(connection) && bodyBytesLeft > 0) {
    const length = Math.min(bytes.length, bodyBytesLeft);
    connection.bodyBytesLeft -= length;
    return length;
  }
  const searched = tail.length === 0 ? bytes : Buffer.concat([tail, bytes]);
  const index = searched.indexOf(endOfHead);
  if (index !== -1) return index + endOfHead.length - tail.length;
  const last = bytes[bytes.length - 1];
  if (last === endOfHead[0] || last === endOfHead[1])
    connection.tail = Buffer.from(searched.subarray(1 - endOfHead.length));
  return bytes.length;
}

/**
 * The scheduler of this thread's event loop. Code that the simulator runs receives it as a port
 * instead of importing it.
 */
export const processScheduler = new Scheduler({
  nowMs: () => performance.now(),
  soon: setImmediate,
});
