/** Each call that stops something, from inside the functions and listeners that it may wait for. */
import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test } from "vitest";
import type { Hold, KeyholdClient } from "../../../openapi/client/index.ts";
import { Replicas } from "./job-replicas.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const ttlMs = 600_000;
let count = 0;

/** The clocks stand still unless a test moves them, so no timeout ends a deadlock. */
function setUp() {
  const name = `own${++count}`;
  const admin = connect();
  const url = String(connect.endpoints()[0]);
  const replicas = new Replicas("2021-03-01T11:59:59Z", { url, name, rerun: true });
  const outcomes = async (job = name) =>
    (await must(admin.jobs.get(job))).runs.map(({ outcome }) => outcome);
  const held = async () => (await must(admin.locks.list({ prefix: `${name}/` }))).items;
  return { name, replicas, outcomes, held };
}

function gate() {
  let open = () => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

type Work = (hold: Hold) => Promise<unknown>;
type Runner = (client: KeyholdClient, name: string, work: Work) => Promise<unknown>;

const { signal } = new AbortController();
const runners = Object.entries<Runner>({
  using: (c, name, work) => c.locks.using(name, { ttlMs }, work),
  "using with a set": (c, name, work) => c.locks.using([name, `${name}2`], { ttlMs }, work),
  lead: (c, name, work) => c.elections.lead(name, { ttlMs }, work),
  join: (c, name, work) => c.groups.join(name, { ttlMs, member: "m" }, work),
  "jobs.run": (c, name, work) => c.jobs.run(name, { ttlMs, tick: 1, rerun: true }, work),
  "jobs.run with a signal": (c, name, work) =>
    c.jobs.run(name, { ttlMs, tick: 1, signal, rerun: true }, work),
  "a guarded update": (c, name, work) =>
    c.locks.using(name, { ttlMs }, (guard) =>
      c.config.update(name, () => work(guard).then(() => 1), { guard }),
    ),
});

const stops = Object.entries<(client: KeyholdClient, hold: Hold) => unknown>({
  shutdown: (client) => client.shutdown(),
  "shutdown with interrupt": (client) => client.shutdown({ interrupt: true }),
  "shutdown without interrupt": (client) => client.shutdown({ interrupt: false }),
  close: (client) => client.close(),
  release: (_, hold) => hold.release(),
  revoke: (client, hold) => client.leases.revoke(hold.leaseId),
});

test.each(runners.flatMap(([of, run]) => stops.map(([call, stop]) => ({ of, run, call, stop }))))(
  "$call returns inside the function of $of, and the lock is freed",
  async ({ run, stop }) => {
    const { name, replicas, held } = setUp();
    const { client } = replicas.connect();
    const events: string[] = [];
    void run(client, `${name}/a`, async (hold) => {
      await stop(client, hold);
      events.push("stopped");
    }).then(() => events.push("ended"));
    await replicas.pass(10);
    expect(events).toEqual(["stopped", "ended"]);
    expect(await held()).toEqual([]);
  },
);

type Form = (stop: () => Promise<void>, client: KeyholdClient, name: string) => unknown;

async function nested(levels: number, call: () => Promise<void>): Promise<void> {
  await (levels === 0 ? call() : nested(levels - 1, call));
}

const forms: [string, Form][] = [
  ["as its result", (stop) => stop()],
  ["after other work", (stop) => nextIteration().then(stop)],
  ["through 50 functions", (stop) => nested(50, stop)],
  ["in Promise.all", (stop) => Promise.all([stop()])],
  ["in Promise.allSettled", (stop) => Promise.allSettled([stop()])],
  [
    "some time after the call",
    async (stop) => {
      const stopped = stop();
      await nextIteration();
      await stopped;
    },
  ],
  ...runners.map(([of, run]): [string, Form] => [
    `inside ${of}`,
    (stop, client, name) => run(client, `${name}/a`, () => stop()),
  ]),
];
const calls = ["stop", "shutdown"] as const;

test.each(calls.flatMap((call) => forms.map(([how, form]) => ({ call, how, form }))))(
  "a job that awaits $call $how succeeds, and another replica runs only the next tick",
  async ({ call, form }) => {
    const { name, replicas, outcomes } = setUp();
    const ada = await replicas.start("ada", {}, (): unknown =>
      form(call === "stop" ? ada.stop : ada.client.shutdown, ada.client, name),
    );
    await replicas.pass(1_010);
    expect(await outcomes()).toEqual(["succeeded"]);
    await replicas.start("bob");
    await replicas.goTo("2021-03-01T13:00:01Z");
    expect(replicas.starts).toEqual(["ada 01T12:00", "bob 01T13:00"]);
    expect([...replicas.reported(), ...replicas.warnings]).toEqual([]);
  },
);

test.each(calls)("%s still waits for a job that calls it without awaiting it", async (call) => {
  const { replicas, outcomes } = setUp();
  const { open, opened } = gate();
  let atExit: Promise<string[]> | undefined;
  const ada = await replicas.start("ada", {}, async () => {
    atExit = (call === "stop" ? ada.stop() : ada.client.shutdown()).then(() => outcomes());
    await opened;
  });
  await replicas.pass(7_000);
  expect(await outcomes()).toEqual(["running"]);
  open();
  expect(await atExit).toEqual(["succeeded"]);
});

test.each(calls)("two jobs that both await %s of everything both succeed", async (call) => {
  const { name, replicas, outcomes } = setUp();
  const { client } = replicas.connect();
  const { open, opened } = gate();
  const names = [`${name}/a`, `${name}/b`];
  const schedules = names.map((job) =>
    client.jobs.schedule(job, { cron: "@hourly", rerun: true }, async (): Promise<void> => {
      await opened;
      await (call === "stop"
        ? Promise.all(schedules.map(({ stop }) => stop()))
        : client.shutdown());
    }),
  );
  await replicas.pass(1_000);
  open();
  await replicas.pass(100);
  expect(await Promise.all(names.map(outcomes))).toEqual([["succeeded"], ["succeeded"]]);
});

test.each(calls)("a job that awaits %s waits for another schedule's run", async (call) => {
  const { name, replicas, outcomes } = setUp();
  const { client } = replicas.connect();
  const [first, second] = [gate(), gate()];
  const other = client.jobs.schedule(name, { cron: "@hourly", rerun: true }, () => second.opened);
  let seen: Promise<string[]> | undefined;
  client.jobs.schedule(`${name}/a`, { cron: "@hourly", rerun: true }, async () => {
    await first.opened;
    await (call === "stop" ? other.stop() : client.shutdown());
    seen = outcomes();
  });
  for (const { open } of [first, second]) {
    await replicas.pass(1_000);
    expect(seen).toBeUndefined();
    open();
  }
  await replicas.pass(200);
  expect(await seen).toEqual(["succeeded"]);
});

test("a job that awaits shutdown succeeds although other work outlasts it, and the client closes", async () => {
  const { name, replicas, outcomes, held } = setUp();
  const { client } = replicas.connect();
  void client.jobs.run(name, { tick: 1, rerun: true }, async () => {
    void client.elections.lead(
      `${name}/a`,
      { ttlMs },
      (hold) => new Promise((resolve) => hold.onState(resolve)),
    );
    await client.shutdown();
  });
  await replicas.pass(6_000);
  expect(await outcomes()).toEqual(["succeeded"]);
  expect(await held()).toEqual([]);
  expect(await client.config.get(name)).toMatchObject({ error: { code: "aborted" } });
});

test("a function under a lock that awaits shutdown leaves a job all of its time", async () => {
  const { name, replicas, outcomes } = setUp();
  const { client } = replicas.connect();
  const { open, opened } = gate();
  void client.jobs.run(name, { ttlMs, tick: 1, rerun: true }, () => opened);
  await replicas.pass(10);
  let atExit: Promise<string[]> | undefined;
  void client.locks.using(`${name}/a`, { ttlMs }, async () => {
    await client.shutdown();
    atExit = outcomes();
  });
  await replicas.pass(6_000);
  expect(atExit).toBeUndefined();
  open();
  await replicas.pass(200);
  expect(await atExit).toEqual(["succeeded"]);
});

test("a stopped schedule reports the tick that its stuck run blocks", async () => {
  const { replicas } = setUp();
  const ada = await replicas.start("ada", { cron: "*/5 * * * * *" }, () => gate().opened);
  await replicas.pass(1_000);
  void ada.stop();
  await replicas.pass(9_000);
  expect(replicas.reported()).toEqual(["ada job_blocked"]);
});

test.each(["onRun", "onError"])("stop and shutdown return inside %s", async (listener) => {
  const { replicas } = setUp();
  let hasReturned = false;
  const stopAll = async (): Promise<void> => {
    await Promise.all([ada.stop(), ada.client.shutdown()]);
    hasReturned = true;
  };
  const job = () => ({ ok: listener === "onRun" });
  const ada = await replicas.start("ada", { [listener]: stopAll }, job);
  await replicas.pass(1_010);
  expect(hasReturned).toBe(true);
});

test.each(["onState", "onReleaseAsked"] as const)(
  "release and shutdown return inside a hold's %s",
  async (listener) => {
    const { name, held } = setUp();
    const client = connect({ requestTimeoutMs: ttlMs });
    const { open, opened } = gate();
    const hold = await must(client.locks.acquire(`${name}/a`, { ttlMs: 6_000 }));
    hold[listener](() => Promise.all([hold.release(), client.shutdown()]).then(open));
    await (listener === "onState" ? hold.release() : connect().locks.askForRelease(hold.name));
    await opened;
    expect(await held()).toEqual([]);
  },
);

test.each(["onChange", "onStatus", "write"] as const)(
  "a live config is disposed of inside its %s",
  async (place) => {
    const { name } = setUp();
    const client = connect({ requestTimeoutMs: ttlMs });
    await must(client.config.put(`${name}/a`, 1));
    const { open, opened } = gate();
    const stopAll = async (): Promise<void> => {
      await live[Symbol.asyncDispose]();
      await client.shutdown();
      open();
    };
    const cache = { read: async () => null, write: stopAll };
    const live = client.config.live(`${name}/`, place === "write" ? { cache } : {});
    if (place !== "write") live[place](stopAll);
    await opened;
    expect(live.status.state).toBe("closed");
  },
);

test("a watch is disposed of inside its own loop", async () => {
  const client = connect({ requestTimeoutMs: ttlMs });
  const watch = client.watch({ prefix: "none/" });
  const kinds: string[] = [];
  for await (const { kind } of watch) {
    await Promise.all([watch[Symbol.asyncDispose](), client.shutdown()]);
    kinds.push(kind);
  }
  expect(kinds).toEqual(["snapshot"]);
});

test("a shutdown keeps the program's stack trace settings", async () => {
  const { name, replicas, held } = setUp();
  const { client } = replicas.connect();
  const before = [Error.stackTraceLimit, Error.prepareStackTrace];
  void client.locks.using(`${name}/a`, { ttlMs }, () => client.shutdown());
  await replicas.pass(10);
  expect(await held()).toEqual([]);
  expect([Error.stackTraceLimit, Error.prepareStackTrace]).toEqual(before);
});
