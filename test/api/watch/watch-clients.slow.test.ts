import { once } from "node:events";
import { connect } from "node:net";
import { describe, expect, test, vi } from "vitest";
import { ownApi } from "../../kit/api/call-client.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { until } from "../../kit/until.ts";
import {
  configUnder,
  handshakeWith,
  untilOk,
  useWatchApi,
  websocketHeaders,
} from "./watch-fixture.ts";

const watched = useWatchApi();
const { client, put } = watched;

describe("a slow client", () => {
  test("gets no heartbeat ahead of the changes that it has not received", async () => {
    const small = await startApi({
      watch: { windowPackets: 1, batchesPerPacketMax: 1, progressIntervalMs: 20 },
    });
    try {
      const watcher = await client(small);
      watcher.acknowledges = false;
      await watcher.ask("watch:open", {
        watchId: "s",
        targets: configUnder("slow/"),
        from: "now",
        heartbeat: true,
      });
      await watcher.until(() => watcher.of("watch:progress").length > 0);
      expect(watcher.of("watch:synced")).toEqual([
        expect.objectContaining({ currentForMs: expect.any(Number) }),
      ]);
      await put("slow/1", "1", small);
      const last = await put("slow/2", "1", small);

      // The heartbeats of a second watch show that intervals pass.
      await watcher.ask("watch:open", {
        watchId: "clock",
        targets: configUnder("none/"),
        from: "now",
        heartbeat: true,
      });
      await watcher.until(() => watcher.of("watch:progress", "clock").length >= 2);
      const before = watcher.of("watch:progress", "s").length;
      await watcher.until(() => watcher.of("watch:progress", "clock").length >= 10);
      expect(watcher.of("watch:progress", "s")).toHaveLength(before);

      watcher.socket.emit("watch:ack", { watchId: "s" });
      await watcher.until(() => watcher.of("watch:progress", "s").length > before);
      expect(watcher.of("watch:progress", "s")[before]).toMatchObject({
        revision: last,
        currentForMs: expect.any(Number),
      });
    } finally {
      await small.stop();
    }
  });

  test("gets no more than its window, and the rest as it acknowledges", async () => {
    const small = await startApi({ watch: { windowPackets: 2, batchesPerPacketMax: 1 } });
    try {
      const watcher = await client(small);
      watcher.acknowledges = false;
      const first = await put("slow/0", "1", small);
      const revisions = [first];
      for (let i = 1; i < 6; i++) revisions.push(await put(`slow/${i}`, "1", small));
      await watcher.ask("watch:open", {
        watchId: "s",
        targets: configUnder("slow/"),
        from: { revision: first },
      });
      await watcher.until(() => watcher.batches("s").length >= 2);
      for (let i = 0; i < 5; i++) await watcher.ask("watch:close", { watchId: "barrier" });
      expect(watcher.revisions("s")).toEqual(revisions.slice(0, 2));
      watcher.socket.emit("watch:ack", { watchId: "s" });
      await watcher.until(() => watcher.batches("s").length === 3);
      watcher.acknowledges = true;
      for (let i = 0; i < 2; i++) watcher.socket.emit("watch:ack", { watchId: "s" });
      await watcher.until(() => watcher.of("watch:synced", "s").length === 1);
      expect(watcher.revisions("s")).toEqual(revisions);
    } finally {
      await small.stop();
    }
  });

  test("receives its other watches while one has a full window, and after that one is closed or ended", async () => {
    let nowMs = 0;
    const small = await startApi({
      monotonicMs: () => nowMs,
      watch: { windowBytes: 4_096, slowConsumerMs: 200, progressIntervalMs: 50 },
    });
    try {
      for (const ends of ["closed", "ended"]) {
        const watcher = await client(small);
        watcher.acknowledges = false;
        await watcher.ask("watch:open", {
          watchId: "large",
          targets: configUnder(`${ends}/large/`),
          from: "now",
        });
        await watcher.ask("watch:open", {
          watchId: "other",
          targets: configUnder(`${ends}/other/`),
          from: "now",
        });
        await put(`${ends}/large/a`, JSON.stringify("x".repeat(5_000)), small);
        await watcher.until(() => watcher.batches("large").length === 1);
        const revision = await put(`${ends}/other/a`, "1", small);
        await watcher.until(() => watcher.batches("other").length === 1);
        expect(watcher.of("watch:error")).toEqual([]);
        await put(`${ends}/large/b`, "1", small);
        if (ends === "closed") await watcher.ask("watch:close", { watchId: "large" });
        else
          await until(() => {
            nowMs += 200;
            return watcher.of("watch:error", "large").length === 1;
          });
        const later = await put(`${ends}/other/b`, "1", small);
        await watcher.until(() => watcher.batches("other").length === 2);
        expect(watcher.revisions("other")).toEqual([revision, later]);
      }
    } finally {
      await small.stop();
    }
  });

  test("that never acknowledges is ended with `slow_consumer`, and can resume", async () => {
    let nowMs = 0;
    const small = await startApi({
      monotonicMs: () => nowMs,
      watch: {
        windowPackets: 1,
        batchesPerPacketMax: 1,
        slowConsumerMs: 50,
        progressIntervalMs: 50,
      },
    });
    try {
      const watcher = await client(small);
      watcher.acknowledges = false;
      const first = await put("never/a", "1", small);
      const second = await put("never/b", "1", small);
      await watcher.ask("watch:open", {
        watchId: "n",
        targets: configUnder("never/"),
        from: { revision: first },
      });
      await until(() => {
        nowMs += 50;
        return watcher.of("watch:error", "n").length === 1;
      });
      expect(watcher.of("watch:error", "n")[0]).toMatchObject({ code: "slow_consumer" });
      expect(watcher.revisions("n")).toEqual([first]);
      watcher.acknowledges = true;
      await watcher.ask("watch:open", {
        watchId: "n",
        targets: configUnder("never/"),
        from: { revision: first + 1 },
      });
      await watcher.until(() => watcher.batches("n").length === 2);
      expect(watcher.revisions("n")).toEqual([first, second]);
    } finally {
      await small.stop();
    }
  });
});

describe("output that the kernel has not taken", () => {
  /** The API's clock stands still, so no heartbeat or timeout can resume a watch. */
  async function start(watch = {}) {
    const api = await ownApi({ monotonicMs: () => 0, watch });
    const open = async (prefix: string) => {
      const upgraded = once(api.api.server, "upgrade");
      const watcher = await client(api);
      const [, socket] = await upgraded;
      await watcher.ask("watch:open", { watchId: "w", targets: configUnder(prefix), from: "now" });
      await watcher.until(() => watcher.of("watch:synced").length === 1);
      return { watcher, socket };
    };
    const slow = await open("slow/");
    // A corked socket keeps its output, as if the kernel's buffer were full.
    slow.socket.cork();
    const first = await put("slow/1", "1", api);
    await until(() => slow.socket.writableLength > 0);
    return { api, open, slow, first };
  }

  test("pauses a watch, which resumes without a further change", async () => {
    const { api, open, slow, first } = await start();
    const unsentBytes = slow.socket.writableLength;
    const second = await put("slow/2", "1", api);
    // A new watch is served after those that are synced.
    await open("other/");
    expect(slow.socket.writableLength).toBe(unsentBytes);

    slow.socket.uncork();
    await slow.watcher.until(() => slow.watcher.batches("w").length === 2);
    expect(slow.watcher.revisions("w")).toEqual([first, second]);
  });

  test("pauses other clients at the node's limit, and all of them resume", async () => {
    const { api, slow } = await start({ sendingBytesMax: 1 });
    const others = [await client(api), await client(api), await client(api)];
    for (const other of others)
      await other.ask("watch:open", { watchId: "w", targets: configUnder(""), from: "now" });
    await put("other", "1", api);
    expect(others.flatMap((other) => other.batches("w"))).toEqual([]);
    // The first in line has nothing left to send, and must pass its turn on.
    await others.shift().ask("watch:close", { watchId: "w" });

    slow.socket.uncork();
    for (const other of others) await other.until(() => other.batches("w").length === 1);
  });
});

describe("leases kept alive over a socket", () => {
  test("are renewed in order, and those that ended are distinguished from the others", async () => {
    const lease = await send(watched.api, "POST", "/v1/leases", { body: { ttlMs: 30_000 } });
    const leaseId = lease.body["leaseId"];
    const answer = await (await client()).ask("lease:keepalive", {
      leaseIds: ["l999999", leaseId],
    });
    expect(answer).toEqual({
      ok: true,
      renewals: [
        { leaseId: "l999999", ttlMs: null },
        { leaseId, ttlMs: 30_000 },
      ],
    });
  });

  test("are notified of a grant they waited for, and of a hold they lost", async () => {
    const keeper = await client();
    const lease = await send(watched.api, "POST", "/v1/leases", { body: { ttlMs: 30_000 } });
    const leaseId = String(lease.body["leaseId"]);
    await keeper.ask("lease:keepalive", { leaseIds: [leaseId] });
    const hold = await send(watched.api, "POST", "/v1/locks/notice/a/acquire", {
      body: { ttlMs: 30_000 },
    });
    await send(watched.api, "POST", "/v1/locks/notice/a/acquire?holdMs=0", {
      body: { leaseId, waitMs: 60_000 },
    });
    await send(watched.api, "POST", "/v1/locks/notice/a/release", {
      body: { leaseId: hold.body["leaseId"], fence: hold.body["fence"] },
    });
    await keeper.until(() => keeper.of("lock:granted").length === 1);
    expect(keeper.of("lock:granted")[0]).toMatchObject({ name: "notice/a", leaseId });
    await send(watched.api, "POST", "/v1/locks/notice/a/ask", { body: { reason: "why" } });
    await keeper.until(() => keeper.of("lock:asked").length === 1);
    expect(keeper.of("lock:asked")[0]).toMatchObject({
      name: "notice/a",
      leaseId,
      by: null,
      reason: "why",
    });
    await send(watched.api, "DELETE", "/v1/locks/notice/a/holder");
    await keeper.until(() => keeper.of("lock:lost").length === 1);
    expect(keeper.of("lock:lost")[0]).toMatchObject({
      name: "notice/a",
      leaseId,
      reason: "broken",
      broken: { name: "notice/a", by: "a client at 127.0.0.1", reason: null },
    });
    await send(watched.api, "POST", "/v1/locks/notice/b/acquire", { body: { leaseId } });
    await send(watched.api, "DELETE", `/v1/leases/${leaseId}`);
    await keeper.until(() => keeper.of("lock:lost").length === 2);
    expect(keeper.of("lock:lost")[1]).toMatchObject({
      name: "notice/b",
      leaseId,
      reason: "leaseEnded",
    });
  });

  test("are limited, and one that was counted is not counted again", async () => {
    const small = await startApi({ watch: { leasesPerSocketMax: 2 } });
    try {
      const keeper = await client(small);
      const leaseIds: unknown[] = [];
      for (let i = 0; i < 3; i++) {
        const lease = await send(small, "POST", "/v1/leases", { body: { ttlMs: 30_000 } });
        leaseIds.push(lease.body["leaseId"]);
      }
      for (let i = 0; i < 3; i++)
        expect(
          await keeper.ask("lease:keepalive", { leaseIds: leaseIds.slice(0, 2) }),
        ).toMatchObject({ ok: true });
      expect(await keeper.ask("lease:keepalive", { leaseIds: leaseIds.slice(2) })).toMatchObject({
        ok: false,
      });
      await send(small, "DELETE", `/v1/leases/${String(leaseIds[0])}`);
      await untilOk(() => keeper.ask("lease:keepalive", { leaseIds: leaseIds.slice(2) }));
    } finally {
      await small.stop();
    }
  });

  test("still count, and still bring notices, after another lease or another socket has ended", async () => {
    const api = await ownApi({ watch: { leasesPerSocketMax: 2 } });
    const acquire = async (name: string) =>
      (await send(api, "POST", `/v1/locks/${name}/acquire`, { body: { ttlMs: 60_000 } })).body[
        "leaseId"
      ];
    const [a, b, c] = await Promise.all(["a", "b", "c"].map(acquire));
    const [keeper, leaver] = [await client(api), await client(api)];
    await leaver.ask("lease:keepalive", { leaseIds: [a] });
    await keeper.ask("lease:keepalive", { leaseIds: [a, "l999999"] });
    expect(await keeper.ask("lease:keepalive", { leaseIds: [b, c] })).toMatchObject({
      error: { detail: "One connection can keep at most 2 leases alive." },
    });

    // The end of this watch shows that the node has seen the socket close.
    const { watches } = api.service.status();
    await leaver.ask("watch:open", { watchId: "w", targets: configUnder(""), from: "now" });
    leaver.close();
    await until(() => api.service.status().watches <= watches);
    await send(api, "DELETE", "/v1/locks/a/holder");
    await keeper.until(() => keeper.of("lock:lost").length === 1);
  });

  test("are rejected with a problem when the message is invalid or the cluster has no leader", async () => {
    const keeper = await client();
    for (const message of [
      null,
      {},
      { leaseIds: [] },
      { leaseIds: ["x"] },
      { leaseIds: ["l9999999999999999"] },
    ]) {
      expect(await keeper.ask("lease:keepalive", message)).toMatchObject({
        ok: false,
        error: { code: "invalid_request" },
      });
    }
    watched.api.service.failNext({ kind: "noLeader" });
    expect(await keeper.ask("lease:keepalive", { leaseIds: ["l1"] })).toMatchObject({
      ok: false,
      error: { code: "no_leader" },
    });
  });
});

describe("whatever a client sends", () => {
  test("without a callback, with strange ones, of no known event: the node goes on", async () => {
    const rude = await client();
    const messages: readonly unknown[] = [
      undefined,
      null,
      1,
      "x",
      [],
      {},
      { watchId: "w" },
      { __proto__: null },
      { leaseIds: ["l1"] },
    ];
    for (const event of [
      "watch:open",
      "watch:ack",
      "watch:close",
      "lease:keepalive",
      "hello",
      "watch:events",
      "nonsense",
    ]) {
      for (const message of messages) rude.socket.emit(event, message);
      rude.socket.emit(event);
      rude.socket.emit(event, {}, {}, {});
      rude.socket.emit(event, Buffer.from([1, 2, 3]));
    }
    expect(await rude.ask("watch:close", { watchId: "w" })).toEqual({ ok: true });
    expect((await send(watched.api, "GET", "/livez")).status).toBe(200);
    expect(watched.api.logged.filter((line) => line.level === "error")).toEqual([]);
  });

  test("beyond the limit on a message ends its connection, and only that", async () => {
    const rude = await client();
    const polite = await client();
    rude.socket.emit("watch:open", { watchId: "x".repeat(100_000) });
    await rude.until(() => !rude.socket.connected);
    expect(await polite.ask("watch:close", { watchId: "w" })).toEqual({ ok: true });
  });

  test("an unexpected error ends its connection, and is logged", async () => {
    const watcher = await client();
    watched.api.service.failNext(new Error("unexpected"));
    watcher.socket.emit("lease:keepalive", { leaseIds: ["l1"] });
    await watcher.until(() => !watcher.socket.connected);
    expect(watched.api.logged.at(-1)).toMatchObject({
      level: "error",
      message: "watch message failed",
    });
    watched.api.logged.length = 0;
  });
});

describe("a watch that the node fails to read", () => {
  test("ends with an error, is logged, and the others of its socket go on", async () => {
    const watcher = await client();
    await watcher.ask("watch:open", {
      watchId: "lives",
      targets: configUnder("fails/"),
      from: "now",
    });
    const first = await put("fails/a", "1");
    watched.api.service.failNextWatch(new Error("unexpected"));
    await watcher.ask("watch:open", {
      watchId: "fails",
      targets: configUnder("fails/"),
      from: { revision: first },
    });
    await watcher.until(() => watcher.of("watch:error", "fails").length === 1);
    expect(watcher.of("watch:error", "fails")[0]).toMatchObject({ code: "internal" });
    expect(watched.api.logged.at(-1)).toMatchObject({
      level: "error",
      message: "watch message failed",
    });
    watched.api.logged.length = 0;
    const second = await put("fails/b", "1");
    await watcher.until(() => watcher.batches("lives").length === 2);
    expect(watcher.revisions("lives")).toEqual([first, second]);
    expect(
      await watcher.ask("watch:open", {
        watchId: "fails",
        targets: configUnder("fails/"),
        from: "now",
      }),
    ).toMatchObject({
      ok: true,
    });
  });
});

describe("a lock notice that the node fails to build", () => {
  test("is logged, and later ones still arrive", async () => {
    const own = await startApi();
    try {
      const watcher = await client(own);
      vi.spyOn(own.service, "breakOf").mockImplementationOnce(() => {
        throw new Error("unexpected");
      });
      const lease = await send(own, "POST", "/v1/leases", { body: { ttlMs: 60_000 } });
      const held = await send(own, "POST", "/v1/locks/first/acquire", {
        body: { leaseId: lease.body["leaseId"] },
      });
      await watcher.ask("lease:keepalive", { leaseIds: [lease.body["leaseId"]] });
      await send(own, "DELETE", "/v1/locks/first/holder");
      await send(own, "POST", "/v1/locks/second/acquire", {
        body: { leaseId: lease.body["leaseId"] },
      });
      await send(own, "DELETE", "/v1/locks/second/holder");
      await watcher.until(() => watcher.of("lock:lost").length > 0);
      expect(held.status).toBe(200);
      expect(watcher.of("lock:lost").at(-1)).toMatchObject({ name: "second" });
      const errors = own.logged.filter(({ level }) => level === "error");
      expect(errors).toMatchObject([{ message: "a lock notice failed" }]);
    } finally {
      await own.stop();
    }
  });
});

describe("a node that closes", () => {
  test("does not wait for a client that does not close its connection", async () => {
    const short = await startApi();
    const deaf = connect(short.api.port, "127.0.0.1");
    const closed = new Promise((resolve) => deaf.on("close", resolve));
    deaf.write(`${handshakeWith(short)}${websocketHeaders}\r\n`);
    const answer = await new Promise<Buffer>((resolve) => deaf.once("data", resolve));
    expect(answer.toString()).toMatch(/^HTTP\/1\.1 101 /);
    await short.api.close(20);
    await closed;
    await short.stop();
  });

  test("ends every watch with `shutting_down`, and closes the connections", async () => {
    const short = await startApi();
    const watcher = await client(short);
    await watcher.ask("watch:open", { watchId: "a", targets: configUnder(""), from: "now" });
    await watcher.ask("watch:open", { watchId: "b", targets: configUnder(""), from: "now" });
    await short.stop();
    await watcher.until(() => !watcher.socket.connected);
    expect(
      watcher.of("watch:error").map((message) => [message["watchId"], message["code"]]),
    ).toEqual([
      ["a", "shutting_down"],
      ["b", "shutting_down"],
    ]);
  });

  test("sends a large fleet away in steps", async () => {
    const short = await startApi();
    const request = { watchId: "a", targets: configUnder(""), from: "now", confirm: true };
    const watchers = [];
    for (let i = 0; i < 130; i++) watchers.push(await client(short));
    await Promise.all(watchers.map((watcher) => watcher.ask("watch:open", request)));
    const closed = short.api.close(60_000);
    expect(short.service.status().watches).toBe(30);
    await short.api.watchesEnded();
    await Promise.all(watchers.map((watcher) => watcher.until(() => !watcher.socket.connected)));
    expect(watchers.map((watcher) => watcher.of("watch:error")[0]?.["code"])).toEqual(
      Array(130).fill("shutting_down"),
    );
    await closed;
    await short.stop();
  });

  test("ends a watch that waits for its revision with `shutting_down`", async () => {
    const short = await startApi({ watch: { futureWaitMs: 60_000 } });
    const watcher = await client(short);
    const opening = watcher.ask("watch:open", {
      watchId: "a",
      targets: configUnder(""),
      from: { revision: 9 },
    });
    await watcher.ask("watch:close", { watchId: "barrier" });
    await short.stop();
    expect(await opening).toMatchObject({
      ok: false,
      error: { watchId: "a", code: "shutting_down" },
    });
  });
});

describe("a client that does not read", () => {
  /** As a websocket sends it, with a mask of zeros. */
  function frameOf(text: string): Buffer {
    const payload = Buffer.from(text);
    return Buffer.concat([
      Buffer.from([0x81, 0xfe, payload.length >> 8, payload.length & 0xff, 0, 0, 0, 0]),
      payload,
    ]);
  }

  /** A websocket by hand, which sends `frames` once it is in /watch, and then reads nothing. */
  function mute(of: TestApi, frames: Buffer) {
    const socket = connect(of.api.port, "127.0.0.1", () => {
      socket.write(`${handshakeWith(of)}${websocketHeaders}\r\n`);
    });
    socket.on("error", () => undefined);
    socket.on("data", (chunk: Buffer) => {
      if (chunk.includes('0{"sid"')) socket.write(frameOf("40/watch,"));
      if (!chunk.includes('"hello"')) return;
      socket.pause();
      socket.write(frames);
    });
    return socket;
  }

  test("is disconnected, has kept no more than a packet in memory, and others go on", async () => {
    // With a window that is more than the kernel takes.
    const windowBytes = 32 * 1024 * 1024;
    // They take each other's room, so the shorter time counts.
    const patience = { slowConsumerMs: 200, slowConsumerContendedMs: 200 };
    // Time passes only until those that do not read are cut off: the one that reads may take as
    // long as it needs.
    let nowMs = 0;
    const small = await startApi({
      monotonicMs: () => nowMs,
      watch: { ...patience, sendingBytesMax: 64 * 1024, packetBytesMax: 64 * 1024, windowBytes },
    });
    const mutes: ReturnType<typeof mute>[] = [];
    try {
      for (let i = 0; i < 16; i++)
        await put(`big/${i}`, JSON.stringify("x".repeat(1_000_000)), small);
      const open = `42/watch,["watch:open",${JSON.stringify({ watchId: "w", targets: configUnder("big/"), from: "snapshot" })}]`;
      for (let i = 0; i < 3; i++) mutes.push(mute(small, frameOf(open)));
      const cutOff = () =>
        small.logged.filter(({ fields }) => (fields as { code?: string }).code === "slow_consumer")
          .length;
      for (; cutOff() < 3; nowMs += 20) await new Promise((resolve) => setTimeout(resolve, 20));
      const watcher = await client(small);
      await watcher.ask("watch:open", {
        watchId: "r",
        targets: configUnder("big/"),
        from: "snapshot",
      });
      await watcher.until(() => watcher.of("watch:synced", "r").length === 1);
      expect(watcher.of("watch:snapshot", "r")).toHaveLength(16);
    } finally {
      for (const socket of mutes) socket.destroy();
      await small.stop();
    }
  });

  test("and keeps sending requests is disconnected", async () => {
    const small = await startApi({ watch: { smallBytesMax: 1_000 } });
    const close = frameOf('42/watch,7["watch:close",{"watchId":"w"}]');
    const socket = mute(small, Buffer.alloc(400_000 * close.length, close));
    try {
      const cutOff = () =>
        small.logged.some(({ fields }) => (fields as { code?: string }).code === "slow_consumer");
      while (!cutOff()) await new Promise((resolve) => setTimeout(resolve, 20));
    } finally {
      socket.destroy();
      await small.stop();
    }
  });
});
