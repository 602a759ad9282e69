import { setImmediate as settled } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { createClient, type WatchSocket } from "../../../openapi/client/index.ts";
import { putAt } from "./fake-watch-node.ts";
import { ManualClock } from "./manual-clock.ts";

type Connection = {
  readonly endpoint: string;
  request?: unknown;
  send: (event: string, message: object) => Promise<void>;
};

/**
 * A client of two nodes, in virtual time. The nodes accept every watch, and then send only what the
 * test does.
 */
function start(limits: object = { heartbeatMs: 1_000 }) {
  const clock = new ManualClock();
  const connections: Connection[] = [];
  const openSocket = ({ endpoint }: { readonly endpoint: string }): WatchSocket => {
    const handlers = new Map<string, (payload: never) => void>();
    const connection: Connection = {
      endpoint,
      send: (event, message) => {
        handlers.get(event)?.({ watchId: "w", ...message } as never);
        return settled();
      },
    };
    connections.push(connection);
    queueMicrotask(() => void connection.send("hello", { storeId: "s1", limits }));
    return {
      emit: (name, request, onAck) => {
        if (name === "watch:open") connection.request = request;
        onAck?.({ ok: true, startRevision: 1 });
      },
      on: (name, handler) => void handlers.set(name, handler),
      onClose: () => undefined,
      close: () => handlers.clear(),
    };
  };
  const client = createClient({
    endpoints: ["http://a", "http://b"],
    environment: { clock, openSocket, random: () => 0 },
  });
  onTestFinished(() => client.close());
  return {
    client,
    clock,
    connections,
    async send(event: string, message: object) {
      await settled();
      await connections.at(-1)?.send(event, message);
    },
    async pass(ms: number) {
      for (let passedMs = 0; passedMs < ms; passedMs += 50) {
        clock.advance(50);
        await settled();
      }
    },
  };
}

test("a live config is away when its last heartbeat runs out, keeps its values, and resumes on another node", async () => {
  const { client, connections, send, pass } = start();
  const config = client.config.live("");
  await send("watch:synced", { revision: 1, currentForMs: 4_500 });
  await send("watch:events", { batches: [putAt(2)] });
  await pass(1_000);
  await send("watch:progress", { revision: 2, currentForMs: 4_200 });
  await pass(4_150);
  expect(config.status.state).toBe("live");
  await pass(50);
  expect([config.status.state, config.value]).toEqual(["away", { a: 2 }]);

  await pass(300);
  expect(connections).toMatchObject([
    { endpoint: "http://a" },
    { endpoint: "http://b", request: { from: { revision: 3 }, heartbeat: true } },
  ]);
  expect(config.status.state).toBe("away");
  await send("watch:synced", { revision: 2, currentForMs: 4_500 });
  expect(config.status.state).toBe("live");
});

test("a watch that receives a backlog without heartbeats is away, and stays on its node", async () => {
  const { client, connections, send, pass } = start();
  const config = client.config.live("");
  await send("watch:synced", { revision: 1, currentForMs: 4_500 });
  for (let revision = 2; revision < 10; revision++) {
    await pass(1_000);
    await send("watch:events", { batches: [putAt(revision)] });
  }
  await send("watch:progress", { revision: 9, currentForMs: 0 });
  expect(config.status.state).toBe("away");
  await send("watch:progress", { revision: 9, currentForMs: 4_000 });
  expect([config.status.state, connections.length]).toEqual(["live", 1]);
});

test("a consumer that is busy is away, but does not take its node for silent", async () => {
  const { client, connections, send, pass } = start();
  const states: string[] = [];
  const items = client
    .watch({ prefix: "", from: "now", onStatus: (state) => states.push(state) })
    [Symbol.asyncIterator]();
  void items.next();
  await send("watch:synced", { revision: 1, currentForMs: 4_500 });
  void items.next();
  await send("watch:events", { batches: [putAt(2)] });
  await send("watch:progress", { revision: 2, currentForMs: 4_500 });
  await pass(10_000);
  expect(states).toEqual(["live", "away"]);
  void items.next();
  await pass(500);
  expect(states, "a heartbeat that waited in the queue has run out").toEqual(["live", "away"]);
  await send("watch:progress", { revision: 2, currentForMs: 4_500 });
  expect([states, connections.length]).toEqual([["live", "away", "live"], 1]);
});

test("a client that was paused reads its socket before it leaves the node", async () => {
  const { client, clock, connections, send, pass } = start();
  const config = client.config.live("");
  await send("watch:synced", { revision: 1, currentForMs: 4_500 });
  clock.skip(10_000);
  clock.advance(0);
  await send("watch:progress", { revision: 1, currentForMs: 4_500 });
  await pass(1_000);
  expect([config.status.state, connections.length]).toEqual(["live", 1]);
});

test.each(["elections", "groups"] as const)(
  "%s.observe reports when its last item may be out of date",
  async (api) => {
    const { client, send, pass } = start();
    const states: string[] = [];
    void (async () => {
      for await (const _ of client[api].observe("x", { onStatus: (state) => states.push(state) }));
    })();
    await send("watch:synced", { revision: 1, currentForMs: 4_500 });
    await send("watch:error", { code: "recovering", detail: "not current" });
    await pass(50);
    await send("watch:synced", { revision: 1, currentForMs: 4_500 });
    expect(states).toEqual(["live", "away", "live"]);
  },
);
