import { describe, expect, test } from "vitest";
import { toTicket } from "../../../../src/core/machine/types.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer, ticketState } from "./questions.ts";

const reader = (more: { ttlMs?: number; waitMs?: number } = {}) =>
  make.acquire("a", { limit: 100, ...more });
const writer = (more: { ttlMs?: number; waitMs?: number } = {}) => make.acquire("a", more);
const fences = (fixture: MachineFixture) => {
  const lock = answer(fixture.tables, { kind: "lock", name: "a", queueLimit: 10 });
  return lock.ok ? lock.value.holders.map(({ fence }) => fence) : [];
};

describe("a lock", () => {
  test("is held by readers together, each under a fence of its own, and by a writer alone", () => {
    const fixture = new MachineFixture();
    expect([fixture.do(reader()), fixture.do(reader())]).toMatchObject([
      { fence: 1 },
      { fence: 2 },
    ]);
    expect(fixture.run(writer())).toMatchObject({
      error: { kind: "lockHeld", holder: { fence: 1 } },
    });
    expect(fixture.do(writer({ waitMs: 60_000 }))).toMatchObject({ kind: "queued", ticket: 3 });
    fixture.do(make.release("a", "l1", 1));
    expect(fences(fixture)).toEqual([2]);
    fixture.do(make.release("a", "l2", 2));
    expect(fences(fixture)).toEqual([6]);
    expect(fixture.run(reader())).toMatchObject({ error: { kind: "lockHeld" } });
  });

  test("lets no reader overtake a waiting writer, and grants all of them after it", () => {
    const fixture = new MachineFixture();
    fixture.do(reader());
    fixture.do(writer({ waitMs: 60_000 }));
    expect(fixture.run(reader())).toMatchObject({ error: { kind: "lockHeld", queueLength: 1 } });
    for (let i = 0; i < 2; i++)
      expect(fixture.do(reader({ waitMs: 60_000 }))).toMatchObject({ kind: "queued" });
    fixture.do(make.release("a", "l1", 1));
    fixture.do(make.release("a", "l2", 6));
    expect(fixture.told(7)).toEqual([
      "7 lockReleased",
      "7 leaseEnded",
      "8 lockGranted",
      "9 lockGranted",
    ]);
    expect(fences(fixture)).toEqual([8, 9]);
  });

  for (const { name, end } of [
    { name: "is cancelled", end: (fixture: MachineFixture) => fixture.do(make.cancel("a", 2)) },
    {
      name: "has waited for long enough",
      end: (fixture: MachineFixture) => fixture.advance(1_000).tick(),
    },
    { name: "lost its lease", end: (fixture: MachineFixture) => fixture.do(make.revoke("l2")) },
  ]) {
    test(`lets the readers behind a writer in when that one ${name}`, () => {
      const fixture = new MachineFixture();
      fixture.do(reader());
      fixture.do(writer({ waitMs: 1_000 }));
      for (let i = 0; i < 2; i++) fixture.do(reader({ waitMs: 60_000 }));
      end(fixture);
      expect(fences(fixture)).toHaveLength(3);
      expect(ticketState(fixture.tables, "a", toTicket(3))).toMatchObject({ kind: "granted" });
    });
  }

  test("is granted to the readers behind a writer that stops waiting but keeps its lease", () => {
    const fixture = new MachineFixture();
    fixture.do(reader());
    fixture.do(make.lease(60_000));
    fixture.do(make.acquireWith("l2", "a", 1_000));
    for (let i = 0; i < 2; i++) fixture.do(reader({ waitMs: 60_000 }));
    fixture.do(make.cancel("a", 3));
    expect(fences(fixture)).toHaveLength(3);
  });

  test("with a limit of three is a semaphore, and the smallest limit applies", () => {
    const fixture = new MachineFixture();
    const permit = make.acquire("a", { limit: 3 });
    for (let i = 0; i < 3; i++) fixture.do(permit);
    expect(fixture.run(permit).error?.kind).toBe("lockHeld");
    fixture.do(make.release("a", "l1", 1));
    fixture.do(make.acquire("a", { limit: 3 }));
    fixture.do(make.release("a", "l2", 2));
    expect(fixture.run(make.acquire("a", { limit: 2 })).error?.kind).toBe("lockHeld");
  });

  test("treats a holder with an expired lease as gone", () => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("a", { limit: 2, ttlMs: 500 }));
    fixture.do(make.acquire("a", { limit: 2 }));
    expect(fixture.advance(501).do(make.acquire("a", { limit: 2 }))).toMatchObject({
      kind: "granted",
    });
    expect(fences(fixture)).toHaveLength(2);
  });
});

test.each([0, 1, 2])(
  "the limit of the holder at index %i alone keeps a fourth one out",
  (index) => {
    const fixture = new MachineFixture();
    for (const limit of [4, 4, 4].with(index, 3)) fixture.do(make.acquire("a", { limit }));
    expect(fixture.do(reader({ waitMs: 1_000 })).kind).toBe("queued");
    fixture.do(make.release("a", `l${index + 1}`, index + 1));
    expect(fences(fixture)).toEqual([1, 2, 3, 6].toSpliced(index, 1));
  },
);
