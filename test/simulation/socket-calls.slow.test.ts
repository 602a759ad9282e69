// Calls and notices on a socket, in virtual time, where a test controls what a node applies at once
// and what its client reads.
import { describe, expect, test } from "vitest";
import { scripted } from "./scripted.ts";
import { simApiLimits } from "./world/sim-api.ts";

/** Three nodes. The socket is connected to the follower `near`, and `rest` calls the leader. */
async function start({ calls = {}, watch = {}, settings = {} } = {}) {
  const apiLimits = {
    ...simApiLimits,
    calls: { ...simApiLimits.calls, ...calls },
    watch: { ...simApiLimits.watch, ...watch },
  };
  const { cluster, runUntil } = scripted(3, 0, {
    tickMs: 100,
    electionTicks: 10,
    apiLimits,
    ...settings,
  });
  const { scheduler, nodes, network } = cluster;
  const until = async (isDone: () => boolean, forMs = 20_000) => {
    scheduler.touched();
    await scheduler.settled();
    expect(await runUntil(isDone, forMs)).toBe(true);
  };
  const pass = (ms: number) => {
    const endMs = scheduler.nowMs + ms;
    return until(() => scheduler.nowMs >= endMs, ms + 1_000);
  };
  await until(() => cluster.leader() !== null);
  await pass(3_000);
  const far = cluster.leader();
  const near = nodes.find((node) => node !== far);

  const connect = () => {
    const socket = near.process.api.connect({ delayMs: () => 1 });
    /** The names of all messages, and "closed". */
    const events: string[] = [];
    const answers = new Map();
    for (const event of [
      "answers",
      "job:changed",
      "lock:lost",
      "lock:asked",
      "watch:snapshot",
      "watch:events",
      "watch:synced",
    ])
      socket.on(event, () => events.push(event));
    const hello = { calls: { connectionId: "" } };
    socket.on("hello", (message) => Object.assign(hello, message));
    socket.onClose(() => events.push("closed"));
    socket.on("answers", (message) => {
      for (const answer of message.answers) answers.set(answer.id, answer);
    });
    let lastId = 0;
    const send = (operation: object) => {
      socket.emit(
        "calls",
        JSON.stringify({ calls: [{ id: ++lastId, timeoutMs: 5_000, operation }] }),
      );
      return lastId;
    };
    const call = async (operation: object) => {
      const id = send(operation);
      await until(() => answers.has(id));
      return answers.get(id);
    };
    const count = (event: string) => events.filter((one) => one === event).length;
    return { socket, hello, events, answers, send, call, count };
  };
  const rest = async (method: string, path: string, body?: unknown, status = /^2/) => {
    const headers = { "content-type": "application/json" };
    const request = new Request(`http://${far.id}:2/v1/${path}`, {
      method,
      headers,
      body: JSON.stringify(body),
    });
    let answer: { status: number; text: string } | undefined;
    void far.process.api.fetch(request).then(async (response) => {
      answer = { status: response.status, text: await response.text() };
    });
    await until(() => answer !== undefined);
    expect(String(answer.status), answer.text).toMatch(status);
    return JSON.parse(answer.text);
  };
  const toNear = (durationMs: number) => ({ from: far.index, to: near.index, durationMs });
  return { ...connect(), connect, network, near, toNear, until, pass, rest };
}

const acquire = (name: string) => ({ operation: "acquireLock", name, ttlMs: 600_000 });
const getJob = (name = "j") => ({ operation: "getJob", name });
const declaration = { schedule: { cron: "0 3 * * *", timeZone: "UTC", nextTick: 1_000 } };

describe("a connection ID that reaches another node", () => {
  const put = { operation: "putConfig", key: "k", value: 1 };

  test("allows writes on its socket, and on no other", async () => {
    const { hello, call, rest, connect } = await start();
    const other = connect();
    expect((await call(put)).status).toBe(400);
    await rest("POST", "batch", { operations: [], connectionId: hello.calls.connectionId });
    expect([(await call(put)).status, (await other.call(put)).status]).toEqual([201, 400]);
  });

  test("does not fail its batch if the socket's node is silent", async () => {
    const { hello, call, rest, near } = await start();
    await call(put);
    near.pause({ durationMs: 60_000, keepsInbound: true });
    const batch = { operations: [put], connectionId: hello.calls.connectionId };
    expect(await rest("POST", "batch", batch)).toMatchObject({ answers: [{ status: 201 }] });
  });
});

describe("lock notices", () => {
  test.each(["acquire", "renewal"])(
    "follow the answer to the %s, even if the node applies the break together with it",
    async (kind) => {
      const { send, rest, pass, network, toNear, events, answers } = await start();
      const held =
        kind === "renewal" && (await rest("POST", "locks/l/acquire", { ttlMs: 600_000 }));
      await pass(200);
      network.clog(toNear(600));
      const id = send(held ? { operation: "keepAliveLease", leaseId: held.leaseId } : acquire("l"));
      await pass(200);
      await rest("POST", "locks/l/ask", {});
      await rest("DELETE", "locks/l/holder");
      await pass(1_000);
      expect(answers.get(id).status).toBe(200);
      expect(events).toEqual(["answers", "lock:asked", "lock:lost"]);
    },
  );

  test("are left out at the limit, toward which ended leases do not count", async () => {
    const { call, rest, pass } = await start({ watch: { leasesPerSocketMax: 1 } });
    const first = { ...acquire("a"), idempotencyKey: "first" };
    expect((await call(first)).notifies).toBe(true);
    const { status, notifies } = await call(acquire("b"));
    expect([status, notifies]).toEqual([200, undefined]);
    await rest("DELETE", "locks/a/holder");
    expect((await call(first)).notifies).toBeUndefined();
    await rest("DELETE", "locks/b/holder");
    await pass(200);
    expect((await call(acquire("c"))).notifies).toBe(true);
  });
});

describe("job:changed", () => {
  test("is sent once for each change of the record or the holder, and not for a command without effect", async () => {
    const { call, rest, pass, count } = await start();
    const noticesOf = async (change: () => Promise<unknown>) => {
      const before = count("job:changed");
      for (const _ of [1, 2]) expect((await call(getJob())).notifies).toBe(true);
      await change();
      await pass(300);
      return count("job:changed") - before;
    };
    const run = { tick: 5, ttlMs: 5_000 };
    const finish = async () => {
      const [{ fence }] = (await rest("GET", "jobs/j")).runs;
      await rest("POST", "jobs/j/finish", { fence, outcome: "failed" });
    };
    const once = { tick: 9, attempt: 1, fence: 999, outcome: "succeeded" };
    expect({
      declared: await noticesOf(() => rest("PUT", "jobs/j", declaration)),
      declaredAgain: await noticesOf(() => rest("PUT", "jobs/j", declaration)),
      otherJob: await noticesOf(() => rest("POST", "jobs/other/start", run)),
      started: await noticesOf(() => rest("POST", "jobs/j/start", run)),
      rejected: await noticesOf(() => rest("POST", "jobs/j/start", run, /409/)),
      expired: await noticesOf(() => pass(6_000)),
      finishedLate: await noticesOf(finish),
      retried: await noticesOf(() => rest("POST", "jobs/j/retry", {})),
      locked: await noticesOf(() => rest("POST", "locks/j/acquire", { ttlMs: 60_000 })),
      ranOnce: await noticesOf(() => rest("PUT", "config/j/last-run", once)),
      removed: await noticesOf(() => rest("DELETE", "jobs/j")),
    }).toEqual({
      declared: 1,
      declaredAgain: 0,
      otherJob: 0,
      started: 1,
      rejected: 0,
      expired: 1,
      finishedLate: 1,
      retried: 1,
      locked: 1,
      ranOnce: 1,
      removed: 1,
    });
  });

  test.each(["cut off", "replaced"])(
    "is sent when the node is %s, and not in a loop",
    async (how) => {
      const { call, pass, count, network, toNear, near } = await start();
      await call(getJob());
      await pass(10_000);
      expect(count("job:changed")).toBe(0);
      if (how === "replaced") near.process.service.setReplacedBy("later");
      else network.cut(toNear(60_000));
      await pass(4_000);
      expect((await call(getJob())).notifies).toBeUndefined();
      await pass(4_000);
      expect(count("job:changed")).toBe(1);
    },
  );

  test("is sent when the node installs a snapshot in place of the change", async () => {
    // With this election timeout, the node stays current while it is cut off.
    const { call, rest, pass, count, network, toNear } = await start({
      settings: { logEntriesMax: 12, electionTicks: 80 },
    });
    await call(getJob());
    network.cut(toNear(6_000));
    await rest("PUT", "jobs/j", declaration);
    for (let value = 0; value < 100; value++) {
      await rest("PUT", "config/k", value);
      await pass(30);
    }
    await pass(10_000);
    expect(count("job:changed")).toBe(1);
    expect((await call(getJob())).status).toBe(200);
  });

  test("has limits for each socket and node, and a closed socket frees its share", async () => {
    const { call, connect, socket } = await start({ calls: { jobsPerSocketMax: 2, jobsMax: 3 } });
    const other = connect();
    const notifies = [];
    for (const name of "abca") notifies.push((await call(getJob(name))).notifies);
    for (const name of "ab") notifies.push((await other.call(getJob(name))).notifies);
    expect(notifies).toEqual([true, true, undefined, true, true, undefined]);
    socket.close();
    expect((await other.call(getJob("b"))).notifies).toBe(true);
  });
});

describe("output", () => {
  const get = { operation: "getConfig", key: "k" };

  test("to a client that pauses is limited, and every call has its answer when it reads again", async () => {
    const { socket, send, call, rest, pass, answers, count } = await start({
      calls: { unsentBytesMax: 12_000 },
      watch: { smallBytesMax: 1_000 },
    });
    await rest("PUT", "config/k", "x".repeat(5_000));
    const { leaseId } = (await call(acquire("l"))).body;
    socket.pause();
    const ids = [];
    for (const operation of [get, get, get, get, get, { operation: "keepAliveLease", leaseId }]) {
      ids.push(send(operation));
      await pass(200);
    }
    socket.resume();
    await pass(200);
    expect(ids.map((id) => answers.get(id)?.status)).toEqual([200, 200, 200, 503, 503, 200]);
    expect(count("closed")).toBe(0);

    socket.pause();
    send(get);
    await pass(12_000);
    expect(count("closed")).toBe(1);
  });

  test("on a slow link alternates between a snapshot, another watch's changes and answers", async () => {
    const { socket, send, rest, pass, events, count } = await start({
      watch: { windowBytes: 1_000_000, windowPackets: 64 },
    });
    for (const key of ["k", ...Array.from({ length: 12 }, (_, n) => `large/${n}`)])
      await rest("PUT", `config/${key}`, "x".repeat(5_000));
    socket.emit("watch:open", {
      watchId: "w",
      targets: [{ kind: "config", key: "small" }],
      from: "now",
    });
    await pass(200);
    // The client reads one large message in each round.
    for (const event of ["answers", "watch:snapshot"]) socket.on(event, () => socket.pause());
    socket.emit("watch:open", {
      watchId: "w1",
      targets: [{ kind: "config", prefix: "large/" }],
      from: "snapshot",
    });
    for (let round = 0; round < 16; round++) {
      send(get);
      await rest("PUT", "config/small", round);
      await pass(200);
      socket.resume();
    }
    for (const event of ["answers", "watch:snapshot", "watch:events"])
      expect(count(event), events.join()).toBeGreaterThanOrEqual(5);
  });
});
