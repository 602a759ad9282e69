import { describe, expect, onTestFinished, test } from "vitest";
import { ok } from "../../../../src/core/base/result.ts";
import { thisNode } from "../../../../src/core/machine/caller.ts";
import type { LeaseId } from "../../../../src/core/machine/types.ts";
import type { CommandResult } from "../../../../src/core/service/types.ts";
import { Renewals } from "../../../../src/core/service/writes/renewals.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const l1 = "l1" as LeaseId;
const l2 = "l2" as LeaseId;
const l3 = "l3" as LeaseId;
const clock = { monotonicMs: () => 0 };

describe("renewals", () => {
  test("of one step share a command, and each request gets the results for its own leases", () => {
    const renewals = new Renewals({ leaseIdsMax: 10, clock });
    const ends: CommandResult[] = [];
    renewals.add({
      caller: null,
      leaseIds: [l1, l2],
      deadlineMs: 5,
      settle: (end) => ends.push(end),
    });
    renewals.add({ caller: null, leaseIds: [l2], deadlineMs: 9, settle: (end) => ends.push(end) });
    const [shared, ...more] = renewals.take(0);
    expect(more).toEqual([]);
    expect(shared).toMatchObject({ leaseIds: ["l1", "l2"], deadlineMs: 5 });
    const answers = [
      { leaseId: l1, ttlMs: 500 },
      { leaseId: l2, ttlMs: null },
    ];
    shared?.settle({ kind: "applied", outcome: ok({ renewals: answers }) });
    expect(ends).toEqual([
      { kind: "applied", outcome: ok({ renewals: answers }) },
      { kind: "applied", outcome: ok({ renewals: [{ leaseId: l2, ttlMs: null }] }) },
    ]);
    expect(renewals.take(0)).toEqual([]);
  });

  test.each([
    [{ kind: "token", id: "revoked" }, { id: "valid" }],
    [{ kind: "signOn", groups: ["group:ops"] }, { groups: [] }],
  ])("with the credential %j share no command with those that differ in %j", (one, difference) => {
    const renewals = new Renewals({ leaseIdsMax: 10, clock });
    const credentials = [one, { ...one, ...difference }];
    for (const credential of credentials) {
      const caller = { kind: "principal", name: "ada", credential };
      renewals.add({ caller, leaseIds: [l1], deadlineMs: 1, settle: () => {} });
    }
    expect(renewals.take(0).map(({ caller }) => caller.credential)).toEqual(credentials);
  });

  test("that exceed one command are split between requests", () => {
    const renewals = new Renewals({ leaseIdsMax: 2, clock });
    for (const leaseIds of [[l1], [l2], [l1, l2], [l3]])
      renewals.add({ caller: null, leaseIds, deadlineMs: 1, settle: () => {} });
    expect(renewals.take(0).map(({ leaseIds }) => leaseIds)).toEqual([["l1", "l2"], ["l3"]]);
  });

  test("of many callers start together, so that they share a sync", () => {
    const renewals = new Renewals({ leaseIdsMax: 100, clock });
    for (let count = 0; count < 200; count++)
      renewals.add({
        caller: { kind: "principal", name: `app${count}`, credential: { kind: "certificate" } },
        leaseIds: [l1],
        deadlineMs: 100,
        settle: () => {},
      });
    const batches = renewals.take(0);
    expect(batches).toHaveLength(100);
    for (const { settle } of batches.slice(0, 24)) settle({ kind: "noLeader" });
    expect(renewals.ready).toBe(false);
    batches[24].settle({ kind: "noLeader" });
    expect(renewals.take(0)).toHaveLength(25);
  });

  test("do not wait for slow commands in flight: each tick sends one more", () => {
    const renewals = new Renewals({ leaseIdsMax: 1, clock });
    for (let count = 0; count < 7; count++)
      renewals.add({
        caller: null,
        leaseIds: [`l${count}` as LeaseId],
        deadlineMs: 100,
        settle: () => {},
      });
    expect(renewals.take(0)).toHaveLength(4);
    renewals.expire(20);
    expect([renewals.take(20).length, renewals.ready]).toEqual([1, false]);
  });

  test("whose deadline has passed too fail with their command, and not a tick later", () => {
    const renewals = new Renewals({ leaseIdsMax: 10, clock });
    const ends: number[] = [];
    for (const deadlineMs of [5, 9, 11])
      renewals.add({
        caller: null,
        leaseIds: [l1],
        deadlineMs,
        settle: () => ends.push(deadlineMs),
      });
    const [shared] = renewals.take(0);
    renewals.expire(10);
    shared?.settle({ kind: "noLeader" });
    expect(ends).toEqual([5, 9]);
  });

  test("beyond the in-flight limit wait for a free slot or for their deadline", () => {
    const renewals = new Renewals({ leaseIdsMax: 1, clock });
    const ends: string[] = [];
    const add = (leaseId: LeaseId, deadlineMs: number) =>
      renewals.add({
        caller: null,
        leaseIds: [leaseId],
        deadlineMs,
        settle: (end) => ends.push(`${leaseId} ${end.kind}`),
      });
    for (let turn = 0; turn < 3; turn++)
      for (const leaseId of [l1, l2]) add(leaseId, 10 * (turn + 1));
    const first = renewals.take(0);
    expect(first.map(({ leaseIds }) => leaseIds)).toEqual([["l1"], ["l2"], ["l1"], ["l2"]]);
    expect([renewals.ready, renewals.take(0)]).toEqual([false, []]);
    first[0]?.settle({ kind: "outcomeUnknown" });
    expect(renewals.ready).toBe(true);
    expect(renewals.take(29).map(({ leaseIds }) => leaseIds)).toEqual([["l1"]]);
    expect(renewals.take(30)).toEqual([]);
    expect(ends).toEqual(["l1 outcomeUnknown", "l2 noLeader"]);
  });

  test("settle by their own deadline, and are retried in another command while they have time", () => {
    const renewals = new Renewals({ leaseIdsMax: 10, clock });
    const ends: string[] = [];
    for (const [leaseId, deadlineMs] of [[l1, 5] as const, [l2, 9] as const]) {
      renewals.add({
        caller: null,
        leaseIds: [leaseId],
        deadlineMs,
        settle: (end) => ends.push(`${leaseId} ${end.kind}`),
      });
    }
    const [shared] = renewals.take(0);
    expect(shared?.deadlineMs).toBe(5);
    shared?.settle({ kind: "outcomeUnknown" });
    expect(ends).toEqual(["l1 outcomeUnknown"]);
    const [again] = renewals.take(5);
    expect(again).toMatchObject({ leaseIds: [l2], deadlineMs: 9 });
    // The first command may have been applied, whatever happens to the second.
    again?.settle({ kind: "noLeader" });
    expect(ends).toEqual(["l1 outcomeUnknown", "l2 outcomeUnknown"]);
  });

  test("with a short timeout do not cut short those that can wait for a slow commit", () => {
    const renewals = new Renewals({ leaseIdsMax: 10, clock });
    const add = (leaseId: LeaseId, deadlineMs: number) =>
      renewals.add({ caller: null, leaseIds: [leaseId], deadlineMs, settle: () => {} });
    add(l1, 1_000);
    add(l2, 5_000);
    add(l3, 990);
    expect(renewals.take(0)).toMatchObject([
      { leaseIds: [l1, l3], deadlineMs: 990 },
      { leaseIds: [l2], deadlineMs: 5_000 },
    ]);
  });

  test.each([
    { kind: "noLeader" },
    { kind: "applied", outcome: { ok: false, error: { kind: "unauthenticated" } } },
  ])("in one command share its failure %j", (failure) => {
    const renewals = new Renewals({ leaseIdsMax: 10, clock });
    const ends: string[] = [];
    renewals.add({
      caller: null,
      leaseIds: [l1],
      deadlineMs: 1,
      settle: (end) => ends.push(JSON.stringify(end)),
    });
    renewals.take(0)[0]?.settle(failure);
    expect(ends).toEqual([JSON.stringify(failure)]);
  });
});

test("a renewal that never reached a leader is not reported as unknown", () => {
  const [renewals, ends] = [new Renewals({ leaseIdsMax: 10, clock }), []];
  for (const deadlineMs of [5, 9])
    renewals.add({
      caller: null,
      leaseIds: [l1],
      deadlineMs,
      settle: ({ kind }) => ends.push(kind),
    });
  for (const nowMs of [0, 5]) renewals.take(nowMs)[0].settle({ kind: "noLeader" });
  expect(ends).toEqual(["noLeader", "noLeader"]);
});

test("a renewal outlasts an overload of the leader that fails a put", async () => {
  const cluster = new NodeCluster();
  onTestFinished(() => cluster.stop());
  const { node } = cluster.member(0);
  const { options } = node.inside.raft;
  options.applyLagEntriesMax = -1;
  const results = [make.put("k", "1"), make.renew("l1")].map((body) =>
    node.execute(body, { caller: thisNode, requestId: null, timeoutMs: 5_000 }),
  );
  await cluster.tick(10);
  options.applyLagEntriesMax = 1_000;
  await cluster.tick(10);
  expect(await Promise.all(results)).toMatchObject([
    { error: { kind: "overloaded" } },
    { ok: true },
  ]);
});
