import { describe, expect, onTestFinished, test } from "vitest";
import { anyone, type Caller } from "../../../../src/core/machine/caller.ts";
import { toTerm } from "../../../../src/core/raft/types.ts";
import { Proposals } from "../../../../src/core/replica/proposals.ts";
import type { CommandBody } from "../../../../src/core/service/service.ts";
import { WriteWindow } from "../../../../src/core/service/writes/write-window.ts";
import { NodeCluster } from "./node-cluster.ts";

describe("with 16 large writes on each of three nodes", () => {
  const options = { caller: anyone, requestId: null, timeoutMs: 5_000 };
  const entry = { key: "k", contentType: "text/plain", leaseId: null, comment: null };
  const put = (bytes: number): CommandBody => ({
    ...entry,
    kind: "configPut",
    value: new Uint8Array(bytes),
    precondition: { kind: "none" },
    author: null,
  });
  const transaction = (bytes: number): CommandBody => ({
    kind: "transaction",
    conditions: [],
    writes: [{ ...entry, kind: "put", value: new Uint8Array(bytes) }],
    otherwise: [],
  });

  test.each([
    ["a renewal", "puts", put],
    ["a renewal", "transactions", transaction],
    ["a small put", "puts", put],
  ] as const)(
    "%s follows at most one of the %s of each node, and all succeed",
    async (what, _kind, large) => {
      const cluster = new NodeCluster({
        windowBytesMax: 20_000,
        logEntriesMax: 1_000,
        logBytesMax: 10_000_000,
      });
      onTestFinished(() => cluster.stop());
      await cluster.tick(50);
      const { node } = cluster.member(1);
      const granting = node.execute<"leaseGrant">(
        { kind: "leaseGrant", ttlMs: 2_000, owner: null },
        options,
      );
      await cluster.tick(1);
      const granted = await granting;
      const leaseIds = [granted.ok ? granted.value.leaseId : expect.unreachable()];
      const order: string[] = [];
      const write = async (index: number, name: string, body: CommandBody) => {
        const result = await cluster.member(index).node.execute(body, options);
        order.push(result.ok ? name : result.error.kind);
      };

      const writes = Array.from({ length: 48 }, (_, index) =>
        write(index % 3, "large", large(19_000)),
      );
      writes.push(
        write(1, what, what === "a renewal" ? { kind: "leaseRenew", leaseIds } : put(10)),
      );
      await cluster.tick(1);
      await Promise.all(writes);

      expect(order.filter((name) => name !== what)).toEqual(Array(48).fill("large"));
      // The leader can commit one more of its own while the request is forwarded and its result
      // returns.
      expect(order.indexOf(what)).toBeLessThanOrEqual(4);
    },
  );
});

/** A window of 6,400 bytes in front of real `Proposals`. The test decides when each is applied. */
function fixture() {
  const proposals = new Proposals<never>("run");
  const status = { leaderId: "n1" as string | null };
  const proposed: string[] = [];
  const results: Record<string, string> = {};
  let nowMs = 0;
  const propose: Proposals<never>["add"] = (proposal, release) => {
    proposals.add(proposal, release);
    proposed.push(Buffer.from(proposal.command).toString().trim());
    proposals.take(1);
    proposals.placed([proposed.length], toTerm(1));
  };
  const driver = {
    propose,
    tables: { get: () => undefined },
    raft: { status },
    isCheckpointBehind: false,
  };
  const window = new WriteWindow(driver as never, { monotonicMs: () => nowMs }, 6_400);
  return {
    window,
    driver,
    proposals,
    status,
    proposed,
    results,
    add(
      name: string,
      { bytes = 6_000, timeoutMs = 1_000, isPatient = undefined, caller = anyone as Caller } = {},
    ) {
      const settle = ({ kind }: { readonly kind: string }) =>
        void Object.assign(results, { [name]: kind });
      const command = Buffer.from(name.padEnd(bytes));
      window.add(
        { command, isUrgent: false, deadlineMs: nowMs + timeoutMs, settle },
        { body: { kind: "configPut" }, caller, isPatient },
      );
    },
    apply: (name: string) => proposals.applied(proposed.indexOf(name) + 1, {} as never),
    advance(ms: number) {
      nowMs += ms;
      window.expire(nowMs);
      proposals.expire(nowMs);
    },
  };
}

test("principals are served round-robin", () => {
  const { add, apply, proposed } = fixture();
  for (const name of ["a1", "a2", "a3", "a4", "b1", "b2"])
    add(name, { caller: { kind: "principal", name: name.charAt(0), credential: { kind: "jwt" } } });
  for (const name of proposed) apply(name);
  expect(proposed).toEqual(["a1", "a2", "b1", "a3", "b2", "a4"]);
});

test("small writes have a window of their own", () => {
  const { add, apply, proposed } = fixture();
  add("large");
  for (let index = 0; index < 100; index++) add(`small${index}`, { bytes: 100 });
  expect(proposed.length).toBe(1 + 64);
  apply("small0");
  expect(proposed.slice(1 + 64)).toEqual(["small64"]);
});

test.each([
  ["n1", "overloaded"],
  [null, "noLeader"],
])(
  "with leader %s, writes that have waited for most of their timeout fail as %s and are never proposed",
  (leaderId, kind) => {
    const { add, advance, apply, status, proposed, results } = fixture();
    status.leaderId = leaderId;
    advance(5_000);
    add("first");
    add("heavy");
    add("light", { bytes: 200 });
    advance(749);
    expect(results).toEqual({});
    advance(1);
    expect(results).toEqual({ heavy: kind, light: kind });
    apply("first");
    add("later", { bytes: 6_400 });
    expect(proposed).toEqual(["first", "later"]);
  },
);

test("a patient write waits beyond its timeout while the queue moves, and fails when it stands still", () => {
  const { add, advance, apply, results } = fixture();
  for (const name of ["a", "b", "c", "d", "e"]) add(name, { isPatient: true });
  add("hurried");
  for (const name of ["a", "b", "c"]) {
    advance(700);
    apply(name);
  }
  expect(results).toEqual({ a: "applied", b: "applied", c: "applied", hurried: "overloaded" });
  advance(1_000);
  expect(results).toMatchObject({ d: "outcomeUnknown", e: "overloaded" });
});

test.each(["it is applied", "a new term begins", "it is taken to be lost"])(
  "a write that timed out counts until %s",
  (event) => {
    const { add, advance, apply, proposals, proposed, results } = fixture();
    add("hurried", { timeoutMs: 10 });
    add("next", { timeoutMs: 5_000 });
    advance(10);
    expect([results, proposed]).toEqual([{ hurried: "outcomeUnknown" }, ["hurried"]]);
    if (event === "it is applied") apply("hurried");
    else if (event === "a new term begins") proposals.termApplied(toTerm(2));
    else advance(2_000);
    expect(proposed).toEqual(["hurried", "next"]);
  },
);

test("large writes wait while the checkpoint is behind, and small ones do not", () => {
  const { add, advance, apply, driver, proposed } = fixture();
  for (const name of ["a", "b"]) add(name);
  driver.isCheckpointBehind = true;
  apply("a");
  add("small", { bytes: 10 });
  advance(10);
  expect(proposed).toEqual(["a", "small"]);
  driver.isCheckpointBehind = false;
  advance(10);
  expect(proposed).toEqual(["a", "small", "b"]);
});

test("a write that the leader rejects makes space, and closing fails those that wait", () => {
  const { add, window, proposals, proposed, results } = fixture();
  for (const name of ["a", "b", "c"]) add(name);
  proposals.refused([1], { reason: "applyLag", max: 1 });
  window.close();
  expect([results, proposed]).toEqual([{ a: "overloaded", c: "shuttingDown" }, ["a", "b"]]);
});
