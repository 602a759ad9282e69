import { describe, expect, onTestFinished, test } from "vitest";
import { hostEnvironment } from "../../../openapi/client/environment.ts";
import {
  createClient,
  type KeyholdClient,
  type RetryEvent,
  type Watch,
  type WatchItem,
  type WatchOptions,
} from "../../../openapi/client/index.ts";
import type { ClientOptions } from "../../../openapi/client/options.ts";
import { until } from "../../kit/until.ts";
import {
  entryAt,
  type FakeWatchNode,
  putAt,
  startFakeWatchNode as startNode,
} from "./fake-watch-node.ts";
import { ManualClock } from "./manual-clock.ts";

function watch(
  nodes: readonly FakeWatchNode[],
  options: Partial<WatchOptions>,
  clientOptions: Partial<ClientOptions> = {},
) {
  const client = createClient({
    endpoints: nodes.map((node) => node.url),
    environment: { random: () => 0 },
    ...clientOptions,
  });
  onTestFinished(() => client.close());
  return client.watch({ targets: [{ kind: "config", prefix: "" }], ...options });
}

/** Summarizes the first `count` items. */
async function take(items: AsyncIterable<WatchItem>, count: number): Promise<string[]> {
  const reported: string[] = [];
  for await (const item of items) {
    reported.push(
      item.kind === "failed" ? `failed ${item.error.code}` : `${item.kind} ${item.revision}`,
    );
    if (reported.length === count) break;
  }
  return reported;
}

test("an unknown event kind is yielded unchanged, and the watch continues", async () => {
  const unknown = { kind: "configRenamed", key: "a", to: "b" };
  const node = await startNode((session) => {
    session.accept(41);
    session.events([{ revision: 41, wallTimeMs: 0, events: [unknown as never] }, putAt(42)]);
  });
  const events: unknown[] = [];
  for await (const item of watch([node], { from: "now" })) {
    if (item.kind === "events" && events.push(...item.events) === 2) break;
  }
  expect(events).toEqual([unknown, expect.objectContaining({ kind: "configPut" })]);
});

test("the retry hook is called when a watch loses its node", async () => {
  const first = await startNode((session) => {
    session.accept(41);
    session.synced(40);
    session.socket.disconnect(true);
  });
  const second = await startNode((session) => {
    session.accept(41);
    session.events([putAt(41)]);
  });
  const retries: RetryEvent[] = [];
  const items = watch(
    [first, second],
    { from: "now" },
    { hooks: { retry: (event) => retries.push(event) } },
  );
  expect(await take(items, 2)).toEqual(["synced 40", "events 41"]);
  expect(retries).toEqual([
    { operation: "watch", endpoint: first.url, detail: expect.any(String) },
  ]);
});

describe("the stream", () => {
  test("yields a snapshot, synced, then changes, and acknowledges each message once it is consumed", async () => {
    const node = await startNode((session) => {
      session.accept(41);
      session.snapshot(40, [entryAt(3, "a")]);
      session.snapshot(40, [entryAt(4, "b")]);
      session.synced(40);
      session.events([putAt(41), putAt(43)]);
      session.events([putAt(44)]);
      session.progress(50);
    });
    const client = createClient({ endpoints: [node.url] });
    onTestFinished(() => client.close());
    const items = client.watch({ prefix: "a/" })[Symbol.asyncIterator]();
    const reported: unknown[] = [];
    for (let i = 0; i < 6; i++) reported.push(await items.next());
    expect(reported).toMatchObject([
      { value: { kind: "snapshot", revision: 40, config: [{ key: "a" }, { key: "b" }] } },
      { value: { kind: "synced", revision: 40 } },
      {
        value: {
          kind: "events",
          revision: 41,
          wallTimeMs: 1_041,
          events: [{ kind: "configPut", key: "a", value: 41 }],
        },
      },
      { value: { kind: "events", revision: 43 } },
      { value: { kind: "events", revision: 44 } },
      { value: { kind: "progress", revision: 50 } },
    ]);
    expect(node.opened[0]).toEqual({
      watchId: "w",
      confirm: true,
      timeoutMs: 3_000,
      targets: [{ kind: "config", prefix: "a/" }],
      from: "snapshot",
      storeId: "s1",
    });
    await until("the acknowledgements", () => node.acked === 4);
  });

  test("a message is not acknowledged while its last revision is with the consumer", async () => {
    const node = await startNode((session) => {
      session.accept(1);
      session.events([putAt(1), putAt(2)]);
      session.events([putAt(3)]);
    });
    const items = watch([node], { from: "now" })[Symbol.asyncIterator]();
    await items.next();
    await items.next();
    expect(node.acked).toBe(0);
    await items.next();
    await until("the acknowledgement", () => node.acked === 1);
    await items.return?.();
  });

  test("only messages that request it are acknowledged", async () => {
    const node = await startNode((session) => {
      session.accept(1);
      session.events([putAt(1)], {});
      session.events([putAt(2)], {});
      session.events([putAt(3)]);
      session.events([putAt(4)], {});
    });
    const items = watch([node], { from: { revision: 1 } })[Symbol.asyncIterator]();
    for (let i = 0; i < 3; i++) await items.next();
    expect(node.acked).toBe(0);
    await items.next();
    await until("the acknowledgement", () => node.acked === 1);
    await items.return?.();
  });

  test("leaving the loop closes the socket", async () => {
    const node = await startNode((session) => {
      session.accept(1);
      session.events([putAt(1)]);
    });
    expect(await take(watch([node], { from: "now" }), 1)).toEqual(["events 1"]);
    await until("the socket to close", () => node.connected() === 0);
  });

  for (const [what, end] of [
    ["closing the client", (client: KeyholdClient) => client.close()],
    ["closing the watch", (_: KeyholdClient, items: Watch) => items.close()],
  ] as const) {
    test(`${what} closes the socket even while the consumer handles an item, and nothing is yielded afterwards`, async () => {
      const node = await startNode((session) => {
        session.accept(1);
        // Revision 2 is in the same message, and is not yielded either.
        session.events([putAt(1), putAt(2)]);
      });
      const client = createClient({ endpoints: [node.url] });
      onTestFinished(() => client.close());
      const items = client.watch({ prefix: "", from: { revision: 1 } });
      const iterator = items[Symbol.asyncIterator]();
      expect(await iterator.next()).toMatchObject({ value: { kind: "events", revision: 1 } });
      end(client, items);
      await until("the socket to close", () => node.connected() === 0);
      expect(await iterator.next()).toEqual({ value: undefined, done: true });
    });
  }

  test("close ends an iteration that waits, and so does the caller's signal", async () => {
    const node = await startNode((session) => session.accept(1));
    const caller = new AbortController();
    const first = watch([node], { from: "now" });
    const second = watch([node], { from: "now", signal: caller.signal });
    const both = Promise.all([take(first, 9), take(second, 9)]);
    await until("both watches", () => node.opened.length === 2);
    first.close();
    caller.abort();
    expect(await both).toEqual([[], []]);
  });
});

describe("failover", () => {
  test("a node's crash causes no gap and no duplicate", async () => {
    const first = await startNode((session) => {
      session.accept(41);
      session.snapshot(40, []);
      session.synced(40);
      session.events([putAt(41), putAt(42)]);
      session.socket.conn.once("drain", () => session.socket.conn.close());
    });
    const second = await startNode((session) => {
      session.accept(43);
      // This node resends old revisions, and sends synced again.
      session.events([putAt(42), putAt(43)]);
      session.synced(43);
      session.events([putAt(44)]);
    });
    const reported = await take(watch([first, second], {}), 6);
    expect(reported).toEqual([
      "snapshot 40",
      "synced 40",
      "events 41",
      "events 42",
      "events 43",
      "events 44",
    ]);
    expect(second.opened[0]).toMatchObject({ from: { revision: 43 }, storeId: "s1" });
  });

  test("an unreachable node is skipped", async () => {
    const gone = await startNode(() => {});
    await gone.close();
    const live = await startNode((session) => {
      session.accept(1);
      session.events([putAt(1)]);
    });
    expect(await take(watch([gone, live], { from: "now" }), 1)).toEqual(["events 1"]);
  });

  test("a snapshot overtaken by compaction restarts a limited number of times", async () => {
    const node = await startNode((session, count) => {
      session.accept(41);
      session.snapshot(40 + count, [entryAt(3, "a")]);
      if (count < 3) return session.fail("compacted", { compactRevision: 50 });
      session.synced(40 + count);
    });
    expect(await take(watch([node], {}), 2)).toEqual(["snapshot 43", "synced 43"]);
    const hopeless = await startNode((session) => {
      session.accept(41);
      session.fail("compacted", { compactRevision: 50 });
    });
    expect(await take(watch([hopeless], {}), 1)).toEqual(["failed compacted"]);
    expect(hopeless.opened).toHaveLength(8);
  });

  for (const code of ["slow_consumer", "shutting_down", "internal", "rate_limited"]) {
    test(`${code} is followed by a resume after what was delivered`, async () => {
      const node = await startNode((session, count) => {
        session.accept(1);
        session.events([putAt(count)]);
        if (count === 1) session.fail(code);
      });
      expect(await take(watch([node], { from: { revision: 1 } }), 2)).toEqual([
        "events 1",
        "events 2",
      ]);
      expect(node.opened.map(({ from }) => from)).toEqual([{ revision: 1 }, { revision: 2 }]);
    });
  }

  test("a lagging node does not end the watch, because the next one may have the revision", async () => {
    const lagging = await startNode((session) =>
      session.refuse("future_revision", { revision: 5 }),
    );
    const current = await startNode((session) => {
      session.accept(9);
      session.events([putAt(9)]);
    });
    expect(await take(watch([lagging, current], { from: { revision: 9 } }), 1)).toEqual([
      "events 9",
    ]);
  });

  test("a node that accepts the connection and stays silent is abandoned", async () => {
    const mute = await startNode(() => {});
    const live = await startNode((session) => {
      session.accept(1);
      session.events([putAt(1)]);
    });
    const clock = new ManualClock();
    const environment = { clock, random: () => 0 };
    const taken = take(watch([mute, live], { from: "now" }, { environment }), 1);
    await until(() => mute.opened.length === 1);
    clock.advance(4_000);
    await until("the watch has moved", () => {
      clock.advance(0);
      return live.opened.length === 1;
    });
    expect(await taken).toEqual(["events 1"]);
  });
});

describe("failure", () => {
  for (const code of ["compacted", "invalid_request", "limit_reached"]) {
    test(`${code} is yielded as the last item`, async () => {
      const node = await startNode((session) => session.refuse(code, { compactRevision: 30 }));
      const reported: WatchItem[] = [];
      for await (const item of watch([node], { from: { revision: 7 } })) reported.push(item);
      expect(reported).toEqual([
        { kind: "failed", error: { code, detail: code, compactRevision: 30 } },
      ]);
      await until("the socket to close", () => node.connected() === 0);
    });
  }

  test("another store at the same endpoint is store_changed, noticed before anything is opened", async () => {
    const node = await startNode((session) => {
      session.accept(1);
      session.events([putAt(1)]);
      node.storeId = "s2";
      session.socket.conn.once("drain", () => session.socket.conn.close());
    });
    expect(await take(watch([node], { from: "now" }), 9)).toEqual([
      "events 1",
      "failed store_changed",
    ]);
    expect(node.opened).toHaveLength(1);
  });

  test("with resync the watch starts over with a snapshot instead", async () => {
    const node = await startNode((session, count) => {
      if (count === 1) return session.refuse("compacted", { compactRevision: 30 });
      session.accept(51);
      session.snapshot(50, [entryAt(45)]);
      session.synced(50);
      session.events([putAt(51)]);
    });
    const reported = await take(watch([node], { from: { revision: 7 }, resync: true }), 3);
    expect(reported).toEqual(["snapshot 50", "synced 50", "events 51"]);
    expect(node.opened.map(({ from }) => from)).toEqual([{ revision: 7 }, "snapshot"]);
  });

  test("a revision that no node reaches within requestTimeoutMs is future_revision", async () => {
    const node = await startNode((session) => session.refuse("future_revision", { revision: 5 }));
    const options = { requestTimeoutMs: 30, retry: { delayMsMin: 1, delayMsMax: 5 } };
    expect(await take(watch([node], { from: { revision: 900 } }, options), 9)).toEqual([
      "failed future_revision",
    ]);
    expect(node.opened.length).toBeGreaterThan(1);
  });

  test("a watch with neither or both of targets and prefix is a TypeError", () => {
    const client = createClient({ endpoints: ["http://127.0.0.1:1"] });
    expect(() => client.watch({})).toThrow(TypeError);
    expect(() => client.watch({ prefix: "a", targets: [] })).toThrow(TypeError);
  });
});

test("the time for which a watch accepts lagging nodes restarts once a node has served it", async () => {
  let skippedMs = 0;
  const clock = { ...hostEnvironment.clock, monotonicMs: () => performance.now() + skippedMs };
  const node = await startNode((session, count) => {
    if (count % 2 === 1) return session.refuse("future_revision", { revision: 0 });
    session.accept(count / 2);
    session.events([putAt(count / 2)]);
    session.fail("slow_consumer");
  });
  const hooks = {
    retry: () => {
      skippedMs += 1_000;
    },
  };
  const options = { requestTimeoutMs: 1_000, hooks, environment: { clock, random: () => 0 } };
  expect(await take(watch([node], { from: { revision: 1 } }, options), 2)).toEqual([
    "events 1",
    "events 2",
  ]);
});

test("disposing of a watch ends a read that waits", async () => {
  const node = await startNode((session) => session.accept(41));
  const items = watch([node], { from: "now" });
  const taken = take(items, 1);
  await until(() => node.opened.length === 1);
  await items[Symbol.asyncDispose]();
  expect(await taken).toEqual([]);
});
