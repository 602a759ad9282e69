/** Nodes that serve only watches: one over Socket.IO, and one without a network. */
import { createServer } from "node:http";
import { Server, type Socket } from "socket.io";
import { onTestFinished } from "vitest";
import { createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import type {
  ConfigEntry,
  Hello,
  WatchBatch,
  WatchEvent,
  WatchOpen,
  WatchOpenAck,
} from "../../../openapi/generated/types.ts";
import { until } from "../../kit/until.ts";
import { listen } from "./fake-node.ts";
import { socketInMemory } from "./socket-nodes.ts";

/** A `watch:open` that the node received, with the responses that a script can send. */
export type Opened = {
  readonly request: WatchOpen;
  readonly socket: Socket;
  readonly accept: (startRevision: number) => void;
  readonly refuse: (code: string, extra?: object) => void;
  readonly synced: (revision: number) => void;
  readonly progress: (revision: number) => void;
  /** Sends the batches, and by default requests an acknowledgement. */
  readonly events: (batches: readonly WatchBatch[], ask?: { readonly ack?: true }) => void;
  readonly snapshot: (revision: number, config: readonly ConfigEntry[], locks?: object[]) => void;
  readonly fail: (code: string, extra?: object) => void;
};

export type FakeWatchNode = {
  readonly url: string;
  readonly opened: WatchOpen[];
  /** The number of acknowledgements received. */
  acked: number;
  storeId: string;
  /** Sockets that are connected now. */
  readonly connected: () => number;
  readonly close: () => Promise<void>;
};

/**
 * Starts a Socket.IO node that runs `script` for each `watch:open` until the test ends. `count` is
 * the number of opens so far.
 */
export async function startFakeWatchNode(
  script: (opened: Opened, count: number) => void,
): Promise<FakeWatchNode> {
  const http = createServer();
  const io = new Server(http, {
    path: "/v1/socket.io",
    transports: ["websocket"],
    serveClient: false,
  });
  const namespace = io.of("/watch");
  const node: FakeWatchNode = {
    ...(await listen(http, (done) => io.close(done))),
    opened: [],
    acked: 0,
    storeId: "s1",
    connected: () => namespace.sockets.size,
  };
  namespace.on("connection", (socket) => {
    socket.emit("hello", helloOf(node.storeId, 100));
    socket.on("watch:ack", () => {
      node.acked += 1;
    });
    socket.on("watch:confirm", ({ watchId }) => socket.emit("watch:confirmed", { watchId }));
    socket.on("watch:open", (request: WatchOpen, ack: (reply: WatchOpenAck) => void) => {
      node.opened.push(request);
      script(toOpened(socket, request, ack), node.opened.length);
    });
  });
  return node;
}

function helloOf(storeId: string, revision: number): Hello {
  const sizes = { watchesMax: 10, targetsMax: 100, unackedMax: 4, messageBytesMax: 1_000 };
  const limits = { ...sizes, progressMs: 10_000, heartbeatMs: 1_000, confirmMs: 3_000 };
  return { storeId, node: "n1", term: 1, revision, compactRevision: 0, limits };
}

function toOpened(socket: Socket, request: WatchOpen, ack: (reply: WatchOpenAck) => void): Opened {
  const { watchId } = request;
  const error = (code: string, extra: object) =>
    ({ watchId, code, detail: code, ...extra }) as never;
  return {
    request,
    socket,
    accept: (startRevision) => ack({ ok: true, startRevision }),
    refuse: (code, extra = {}) => ack({ ok: false, error: error(code, extra) }),
    synced: (revision) => void socket.emit("watch:synced", { watchId, revision }),
    progress: (revision) => void socket.emit("watch:progress", { watchId, revision }),
    events: (batches, ask = { ack: true }) =>
      void socket.emit("watch:events", { watchId, ...ask, batches }),
    snapshot: (revision, config, locks = []) =>
      void socket.emit("watch:snapshot", {
        watchId,
        ack: true,
        revision,
        config,
        locks,
        leases: [],
      }),
    fail: (code, extra = {}) => void socket.emit("watch:error", error(code, extra)),
  };
}

/** A batch in which `key` took the revision as its value. */
export function putAt(revision: number, key = "a"): WatchBatch {
  return {
    revision,
    wallTimeMs: 1_000 + revision,
    events: [{ kind: "configPut", ...entryAt(revision, key) }],
  };
}

/** A config entry whose value is its revision. */
export function entryAt(revision: number, key = "a"): ConfigEntry {
  return {
    key,
    value: revision,
    contentType: "application/json",
    version: 1,
    createRevision: revision,
    modRevision: revision,
    leaseId: null,
    author: null,
    comment: null,
    updatedAt: "2026-01-01T00:00:00.000Z",
  };
}

/** The writes of one revision. Undefined deletes the key. */
export type Writes = readonly (readonly [key: string, value: unknown])[];

type Follower = { readonly revision: number | null };

/** Serves all its keys to one watch, without a network. */
export class ScriptedNode {
  storeId = "s1";
  revision = 1;
  /** In the order of the last snapshot, then of their creation. */
  stored = new Map<string, ConfigEntry>();
  /** The error code with which it rejects every new watch. */
  rejection: string | undefined;
  /** The environment of the client. */
  readonly environment = { random: () => 0, openSocket: () => this.#openSocket() };
  #watch: Opened | undefined;
  #disconnect = () => {};

  constructor(writes: Writes) {
    this.#apply(writes);
  }

  /** Sends one message with a revision for each element, and resolves when `live` has them. */
  async commit(live: Follower, revisions: readonly Writes[]): Promise<void> {
    this.send(revisions);
    await until(() => live.revision === this.revision);
  }

  /** Like `commit`, without waiting. */
  send(revisions: readonly Writes[]): void {
    const batches = revisions.map((writes) => this.#apply(writes));
    this.#watch?.events(batches, {});
  }

  /** Like `commit`, but `live` misses the revision and gets a new snapshot. */
  async compact(live: Follower, writes: Writes): Promise<void> {
    this.#apply(writes);
    this.#watch?.fail("compacted");
    await until(() => live.revision === this.revision);
  }

  /** Closes the connection, and comes back as `storeId` with only these keys. */
  restart(storeId: string, writes: Writes): void {
    this.storeId = storeId;
    this.stored.clear();
    this.#apply(writes);
    this.#disconnect();
  }

  #apply(writes: Writes): WatchBatch {
    const revision = ++this.revision;
    const events = writes.map(([key, value]) => {
      if (value === undefined) {
        this.stored.delete(key);
        return { kind: "configDeleted", key, revision };
      }
      this.stored.set(key, { ...entryAt(revision, key), value });
      return { kind: "configPut", ...structuredClone(this.stored.get(key)) };
    });
    return { revision, wallTimeMs: 0, events: events as WatchEvent[] };
  }

  #openSocket() {
    const { storeId, revision } = this;
    const emit = (event: string, message: unknown) => socket.isOpen && socket.send(event, message);
    const socket = socketInMemory({
      "watch:confirm": ({ watchId }) => emit("watch:confirmed", { watchId }),
      "watch:open": (request, ack) => {
        const watch = toOpened({ emit } as Socket, request, ack);
        const code = (request.storeId ?? storeId) === storeId ? this.rejection : "store_changed";
        if (code !== undefined) return watch.refuse(code);
        this.#watch = watch;
        this.stored = new Map([...this.stored].sort(([a], [b]) => (a < b ? -1 : 1)));
        watch.accept(this.revision + 1);
        watch.snapshot(this.revision, structuredClone([...this.stored.values()]));
        watch.synced(this.revision);
      },
    });
    this.#disconnect = () => emit("close", "closed");
    queueMicrotask(() => emit("hello", helloOf(storeId, revision)));
    return socket.client;
  }
}

/**
 * Collects what `observe` yields. Its watch gets the first snapshot of locks at
 * revision 1, and each list of events at the next revision. After a compaction it gets the second
 * snapshot at revision 50, and is then denied.
 */
export async function observeLocks(
  observe: (client: KeyholdClient) => AsyncIterable<object>,
  snapshots: readonly [object[], object[]],
  revisions: readonly object[][],
) {
  const node = await startFakeWatchNode((watch, count) => {
    const revision = count === 1 ? 1 : 50;
    watch.accept(revision + 1);
    watch.snapshot(revision, [], snapshots[count - 1]);
    watch.synced(revision);
    if (count > 1) return watch.fail("permission_denied");
    watch.events(revisions.map((events, at) => ({ revision: at + 2, wallTimeMs: 0, events })));
    watch.progress(40);
    watch.fail("compacted");
  });
  const client = createClient(node.url);
  onTestFinished(() => client.close());
  const items = [];
  for await (const item of observe(client)) items.push(item);
  return items;
}
