import { describe, expect, test, vi } from "vitest";
import { readLock } from "../../../../src/core/machine/locks/locks.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

vi.mock(import("../../../../src/core/machine/limits.ts"), async (importOriginal) => ({
  ...(await importOriginal()),
  queueLengthMax: 200 as 10_000,
}));

const terms = { ttlMs: 1_000_000, waitMs: 1_000_000 };

/** Each caller's name is its owner and its request ID. */
function start(clusterVersion?: number) {
  const machine = new MachineFixture(undefined, clusterVersion);
  const ask = (owner: string, [name, ...others]: readonly string[], more = {}) => {
    const body = make.acquire(name, { ...terms, owner, ...more });
    return machine.request(owner, others.length === 0 ? body : { ...body, others });
  };
  const release = (name: string) => {
    const [{ leaseId, fence }] = readLock(machine.tables, name).holders;
    machine.do(make.release(name, leaseId, fence));
  };
  const holders = (names = ["a", "b"]) =>
    names.map((name) => readLock(machine.tables, name).holders[0]?.owner ?? "-").join(" ");
  const after = (ms: number) => {
    machine.advance(ms).tick();
    return holders();
  };
  /** Queues sets for a and b, of which the first gets a. */
  const queueSets = (owners: readonly string[], more = {}) => {
    ask("a0", ["a"]);
    for (const owner of owners) ask(owner, ["a", "b"], more);
    release("a");
  };
  return { machine, ask, release, holders, after, queueSets };
}

test("a set that is free is granted at once, with its fences in the order of the request", () => {
  expect(start().ask("set", ["b", "a"])).toMatchObject({
    value: { kind: "granted", fence: 1, fences: [1, 2], ticket: null },
  });
});

test("a set is ahead of later callers in a queue that it joins after them", () => {
  const { ask, release, holders } = start();
  for (const owner of ["a1", "b1", "b2"]) ask(owner, [owner[0]]);
  const { ticket } = ask("set", ["b", "a"]).value;
  ask("b3", ["b"]);
  const seen = ["a", "b", "b"].map((name) => {
    release(name);
    return holders();
  });
  expect(seen).toEqual(["set b1", "set b2", "set set"]);
  expect(ask("set", ["b", "a"]).value).toMatchObject({ kind: "granted", ticket, fence: 12 });
  release("b");
  expect(holders()).toBe("- b3");
});

test("a set is found in a queue whose holder came after it", () => {
  const { ask, release, holders } = start();
  ask("a1", ["a"]);
  ask("set", ["a", "b"]);
  ask("b1", ["b"]);
  release("a");
  release("b");
  expect(holders()).toBe("set set");
});

test("a set does not pass an earlier waiter for a lock that is freed in the same revision", () => {
  const { ask, release, holders } = start();
  ask("first", ["a", "b"]);
  ask("b1", ["b"]);
  ask("set", ["a", "b"]);
  release("a");
  expect(holders()).toBe("set b1");
});

test("a whole queue of sets yields after a second to a caller that nests in reverse", () => {
  const { ask, release, holders, after, queueSets } = start();
  ask("outer", ["b"]);
  queueSets(["s1", "s2", "s3"]);
  ask("inner", ["a"]);
  ask("later", ["b"]);
  expect([after(999), after(1)]).toEqual(["s1 outer", "inner outer"]);
  release("a");
  release("b");
  expect(holders()).toBe("s1 s1");
});

test("a set does not keep a later lock from a caller that nests in order", () => {
  const { ask, release, after } = start();
  ask("b1", ["b"]);
  ask("set", ["a", "b"]);
  ask("outer", ["a"]);
  ask("inner", ["b"]);
  release("b");
  expect(after(0)).toBe("outer inner");
});

test("a set that has yielded outlasts holds as long as those that it has seen", () => {
  const { ask, release, holders, after, queueSets } = start();
  ask("b1", ["b"]);
  queueSets(["set"]);
  for (const owner of ["a1", "a2", "b2"]) ask(owner, [owner[0]]);
  expect(after(60_000)).toBe("a1 b1");
  release("b");
  expect(after(1_000)).toBe("a1 b2");
  release("a");
  expect(after(59_000)).toBe("set b2");
  release("b");
  expect(holders()).toBe("set set");
});

test.each([
  ["waitTimeout", (machine) => machine.advance(500).tick()],
  ["waitCancelled", (machine) => machine.do(make.cancel("a", 3))],
  ["leaseGone", (machine) => machine.do(make.breakLock("a"))],
  ["leaseGone", (machine) => machine.do(make.revoke("l3"))],
])("a set that ends with %s frees the locks that it has", (kind, end) => {
  const { machine, ask, holders, queueSets } = start();
  ask("b1", ["b"]);
  queueSets(["set"], { waitMs: 500 });
  ask("a1", ["a"]);
  end(machine);
  expect(holders()).toBe("a1 b1");
  expect(ask("set", ["a", "b"])).toMatchObject({ error: { kind } });
  expect(readLock(machine.tables, "b").queueLength).toBe(0);
});

test.each([
  { clusterVersion: 10, leftMs: 800 },
  { clusterVersion: 11, leftMs: 300 },
])(
  "at cluster version $clusterVersion, a set that changes its queue after 500 of 800 ms has $leftMs ms left",
  ({ clusterVersion, leftMs }) => {
    const { ask, release, after } = start(clusterVersion);
    for (const owner of ["a1", "b1"]) ask(owner, [owner[0]]);
    ask("set", ["a", "b"], { ttlMs: 800 });
    after(500);
    release("a");
    expect([after(leftMs), after(1)]).toEqual(["set b1", "- b1"]);
  },
);

test.each([10, 11])(
  "at cluster version %i, a poll and the last grant each give a set its whole TTL",
  (clusterVersion) => {
    const { ask, release, after, queueSets } = start(clusterVersion);
    ask("b1", ["b"]);
    queueSets(["set"], { ttlMs: 500 });
    after(400);
    ask("set", ["a", "b"]);
    after(500);
    release("b");
    expect([after(500), after(1)]).toEqual(["set set", "- -"]);
  },
);

test("sets that are never renewed hold no lock after two TTLs", () => {
  const { machine, ask, release, holders } = start();
  const names = ["a", "b", "c", "d"];
  // Each lock is freed just before the sets that wait for it would expire.
  for (const [at, name] of names.entries()) ask(name, [name], { ttlMs: 700 * (at + 1) });
  ask("e", ["e"]);
  ask("partial", names, { ttlMs: 800 });
  ask("complete", ["e", "f"], { ttlMs: 800 });
  machine.advance(800).tick();
  release("e");
  expect(holders(["a", "e", "f"])).toBe("partial complete complete");
  for (const ms of [700, 101]) machine.advance(ms).tick();
  expect(holders(["a", "b", "e", "f"])).toBe("- - - -");
});

test("the lease of a waiting set takes no lock by another command", () => {
  const { machine, ask, release } = start();
  for (const owner of ["a1", "b1"]) ask(owner, [owner[0]]);
  const { leaseId } = ask("set", ["a", "b", "c"]).value;
  release("a");
  const joining = { ...make.acquireAll(["a"]), lease: { kind: "existing", leaseId } };
  for (const command of [make.acquireWith(leaseId, "c"), joining])
    expect(machine.run(command)).toMatchObject({ error: { kind: "alreadyHeld" } });
});

test("an acquire of several locks sees that a set has taken one of them during its expiry", () => {
  const { machine, ask } = start();
  // These keep expiry busy.
  for (let lease = 0; lease < 200; lease++) machine.do(make.lease(5_000));
  const { leaseId } = ask("c1", ["c"], { ttlMs: 5_000 }).value;
  machine.do(make.acquireWith(leaseId, "b"));
  ask("set", ["a", "b"]);
  expect(machine.advance(6_000).run(make.acquireAll(["a", "c"]))).toMatchObject({
    error: { kind: "lockHeld", name: "a" },
  });
});

test("a set that moves into a full queue loses its lease", () => {
  const { ask, release, after } = start();
  for (let waiter = 0; waiter <= 200; waiter++) ask(`b${waiter}`, ["b"]);
  ask("a1", ["a"]);
  ask("set", ["a", "b"]);
  release("a");
  expect(after(0)).toBe("- b0");
  expect(ask("set", ["a", "b"])).toMatchObject({ error: { kind: "leaseGone" } });
});

test("the grants of a set take no more of the quota than its wait", () => {
  const { machine, ask, release } = start();
  const current = () => readMeta(machine.tables).usedBytes - readMeta(machine.tables).pastBytes;
  ask("a1", ["a"]);
  ask("set", ["a", ...Array.from({ length: 31 }, (_, number) => "n".repeat(400) + number)]);
  const waiting = current();
  release("a");
  expect(current()).toBeLessThanOrEqual(waiting);
});

test("each entry makes a bounded number of revisions when many large sets get their turn", () => {
  const { machine, ask, release, holders } = start();
  const { leaseId } = machine.do(make.lease(terms.ttlMs));
  const namesOf = (set: number) => Array.from({ length: 32 }, (_, at) => `${set}/${10 + at}`);
  for (let set = 0; set < 60; set++) {
    machine.do(make.acquireWith(leaseId, namesOf(set)[0]));
    ask(`s${set}`, namesOf(set));
  }
  for (const name of ["y", "z"]) ask(name, [name]);
  for (let set = 0; set < 150; set++) ask(`y${set}`, ["y", "z"]);
  release("y");

  const revisions = [() => machine.do(make.revoke(leaseId)), () => machine.advance(1_000).tick()];
  while (revisions.length < 30) revisions.push(() => machine.tick());
  const counts = revisions.map((entry) => {
    const before = machine.revision;
    entry();
    return machine.revision - before;
  });
  expect(Math.max(...counts)).toBeLessThan(300);
  expect(holders(["59/41", "y"])).toBe("s59 -");
});

describe.each(["a", "b", "c"])("a set of a, b and c", (name) => {
  const names = ["a", "b", "c"];
  const only = (owner: string) => names.map((one) => (one === name ? owner : "-")).join(" ");

  test.each([9, 11])(`takes no lock at cluster version %i while ${name} is held`, (version) => {
    const { machine, ask, holders } = start(version);
    ask("other", [name], { limit: 2 });
    expect(machine.run(make.acquireAll(names)).error).toMatchObject({ kind: "lockHeld", name });
    expect(holders(names)).toBe(only("other"));
  });

  test(`takes no lock while ${name} has a lock-delay, and all of them after it`, () => {
    const { machine, ask, holders, after } = start();
    machine.do({ ...make.acquire(name), lockDelayMs: 500 });
    machine.do(make.breakLock(name));
    expect(ask("try", names, { waitMs: 0 }).error).toMatchObject({ name, delayed: true });
    ask("set", names);
    expect(holders(names)).toBe("- - -");
    after(500);
    expect(holders(names)).toBe("set set set");
  });

  test(`is rejected if its lease has ${name} already`, () => {
    const { machine, ask, holders } = start();
    const { leaseId } = ask("own", [name]).value;
    const command = { ...make.acquireAll(names), lease: { kind: "existing", leaseId } };
    expect(machine.run(command).error).toEqual({ kind: "alreadyHeld", leaseId });
    expect(holders(names)).toBe(only("own"));
  });

  test.each(["at once", "after a wait"])(
    `that was granted %s ends as a whole with ${name}`,
    (when) => {
      const { machine, ask, release, holders } = start();
      if (when === "after a wait") ask("other", ["b"]);
      ask("set", names);
      if (when === "after a wait") release("b");
      expect(holders(names)).toBe("set set set");
      machine.do(make.breakLock(name));
      expect([holders(names), readMeta(machine.tables).leaseCount]).toEqual(["- - -", 0]);
    },
  );

  test(`is cancelled under the name ${name}, and not under that of another lock`, () => {
    const { machine, ask } = start();
    ask("other", ["b"]);
    const { ticket } = ask("set", names).value;
    expect(machine.run(make.cancel("d", ticket)).error).toEqual({ kind: "ticketNotFound", ticket });
    machine.do(make.cancel(name, ticket));
    expect(ask("set", names).error).toEqual({ kind: "waitCancelled", ticket });
  });
});

test("a set takes the free locks before the one that it waits for, and yields them last first", () => {
  const { machine, ask, release, holders } = start();
  for (const owner of ["b1", "d1"]) ask(owner, [owner[0]]);
  ask("set", ["e", "c", "a", "d", "b"]);
  release("b");
  expect(holders([..."abcde"])).toBe("set set set d1 -");
  expect(
    machine
      .advance(1_000)
      .tick()
      .map(({ name, reason }) => `${name} ${reason}`),
  ).toEqual(["c released", "b released", "a released"]);
});

test("a set that takes the last position of a queue keeps its lock and then its position", () => {
  const { ask, after, queueSets } = start();
  for (let waiter = 0; waiter < 200; waiter++) ask(`b${waiter}`, ["b"]);
  queueSets(["set"]);
  expect([after(999), after(1)]).toEqual(["set b0", "- b0"]);
  expect(ask("set", ["a", "b"]).value.kind).toBe("queued");
});

test("a set whose wait ends just when it would yield times out", () => {
  const { ask, after, queueSets } = start();
  ask("b1", ["b"]);
  queueSets(["set"], { waitMs: 1_000 });
  expect([after(999), after(1)]).toEqual(["set b1", "- b1"]);
  expect(ask("set", ["a", "b"]).error.kind).toBe("waitTimeout");
});

test("a set's patience grows by twice the time since it first yielded", () => {
  const { ask, release, after, queueSets } = start();
  ask("b1", ["b"]);
  queueSets(["set"]);
  for (const owner of ["a1", "a2", "b2"]) ask(owner, [owner[0]]);
  after(1_000);
  release("b");
  after(300);
  release("a");
  expect([after(1_599), after(1)]).toEqual(["set b2", "a2 b2"]);
});

describe("a lock that a lease has got from its queue", () => {
  /** The lease l1 begins with `first`, waits for b, gets it, and then asks for b and c together. */
  function join({ version = 9, first = make.acquire("a"), limit = 1, waits = true }) {
    const started = start(version);
    const { machine, ask, release } = started;
    machine.do(first);
    if (waits) ask("other", ["b"]);
    machine.do({ ...make.acquireWith("l1", "b", 1_000), limit });
    if (waits) release("b");
    const lease = { kind: "existing", leaseId: "l1" };
    return { ...started, outcome: machine.run({ ...make.acquireAll(["b", "c"]), lease }) };
  }

  test("joins the lease's other locks with its fence, and ends them when it ends", () => {
    const { machine, release, outcome } = join({});
    expect(outcome.value).toEqual({ fences: [5, 7], leaseId: "l1", ttlMs: 10_000 });
    release("b");
    expect([...machine.tables.range("locks", {})]).toEqual([]);
  });

  test.each([
    ["before cluster version 9", { version: 8 }],
    ["if no hold owns the lease", { first: make.lease(10_000) }],
    ["if it is shared", { limit: 2 }],
    ["if it was free after all", { waits: false }],
  ])("does not join others %s", (_, options) => {
    expect(join(options).outcome.error).toEqual({ kind: "alreadyHeld", leaseId: "l1" });
  });
});

test.each([
  [999, "late late c1"],
  [1_000, "late - c1"],
])("a set that joins a queue %i ms after the first set leaves the holders '%s'", (ms, expected) => {
  const { machine, ask, release, holders } = start();
  for (const owner of ["A1", "a1", "c1"]) ask(owner, [owner[0]]);
  ask("first", ["A", "c"]);
  ask("late", ["a", "b", "c"]);
  release("A");
  machine.advance(ms);
  release("a");
  expect(holders(["a", "b", "c"])).toBe(expected);
});
