import { expect, test, vi } from "vitest";
import type { PrincipalCaller } from "../../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import type { Query } from "../../../../src/core/machine/query.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { type Membership, toNodeId } from "../../../../src/core/raft/types.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer, countState } from "./questions.ts";

// Small enough for a test to reach.
vi.mock("../../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../../src/core/machine/limits.ts")>()),
  auditRecordsMax: 70,
}));

const ann: PrincipalCaller = {
  kind: "principal",
  name: "ann",
  credential: { kind: "token", id: "t1" },
};
const origin = { address: "10.0.0.7", requestId: "q-1" };
const digest = "x".repeat(43);

/** A machine with an audit log. `ann` is an admin, as records 1 to 3 show. */
function machine(): MachineFixture {
  const fixture = new MachineFixture();
  fixture.do({ kind: "principalPut", name: "ann", roles: ["admin"] });
  fixture.do({
    kind: "tokenCreate",
    id: "t1",
    principal: "ann",
    digest,
    expiresAtMs: null,
    label: null,
  });
  return fixture;
}

function run(fixture: MachineFixture, body: CommandBody): unknown {
  return fixture.apply({ kind: "command", command: { request: null, caller: ann, origin, body } })
    .outcome;
}

function list(
  fixture: MachineFixture,
  asked: Partial<Extract<Query, { readonly kind: "auditList" }>> = {},
) {
  const all = {
    kind: "auditList",
    before: null,
    after: null,
    principal: null,
    action: null,
    limit: 1_000,
  } as const;
  const page = answer<"auditList">(fixture.tables, { ...all, ...asked });
  return page.ok ? page.value : expect.unreachable(page.error.kind);
}

const told = (fixture: MachineFixture, asked: Parameters<typeof list>[1] = {}) =>
  list(fixture, asked).items.map(({ number, action, target, about }) =>
    [number, action, target, ...about].join(" "),
  );

test("a principal's actions are listed with their origin and time, newest first", () => {
  const fixture = machine();
  fixture.advance(5);
  run(fixture, { kind: "tokenRevoke", id: "t1" });
  run(fixture, {
    kind: "tokenCreate",
    id: "t2",
    principal: "ann",
    digest,
    expiresAtMs: null,
    label: null,
  });
  const [newest, ...others] = list(fixture).items;
  expect(newest).toEqual({
    number: 3,
    action: "tokenCreated",
    target: "t2",
    about: ["ann"],
    principal: "ann",
    tokenId: "t1",
    address: "10.0.0.7",
    requestId: "q-1",
    wallTimeMs: 1_700_000_000_005,
  });
  expect(others.map(({ principal, address }) => [principal, address])).toEqual([
    [null, null],
    [null, null],
  ]);
});

test("each action has one record, and rejected or no-op commands have none", () => {
  const fixture = machine();
  const grants = [{ kind: "config", verbs: ["read"], prefix: "" }] as const;
  run(fixture, { kind: "rolePut", name: "r", grants });
  run(fixture, { kind: "principalPut", name: "bob", roles: ["r"] });
  run(fixture, { kind: "roleDelete", name: "r" });
  run(fixture, {
    kind: "tokenCreate",
    id: "t1",
    principal: "bob",
    digest,
    expiresAtMs: null,
    label: null,
  });
  run(fixture, make.breakLock("free"));
  run(fixture, make.acquire("n"));
  run(fixture, make.breakLock("n"));
  run(fixture, make.put("k", "1"));
  run(fixture, { kind: "principalDelete", name: "bob" });
  run(fixture, { kind: "roleDelete", name: "r" });
  expect(told(fixture).reverse()).toEqual([
    "1 principalPut ann admin",
    "2 tokenCreated t1 ann",
    "3 rolePut r",
    "4 principalPut bob r",
    "5 lockBroken n",
    "6 principalDeleted bob",
    "7 roleDeleted r",
  ]);
});

test("the log records who ends a wait, a hold or a lease of another principal", () => {
  const records = [
    "4 waitCancelled n bob",
    "5 holdReleased n bob",
    "6 leaseRevoked l6 bob m",
    "7 leaseRevoked l1",
  ];
  const fixture = machine();
  fixture.do({ kind: "principalPut", name: "bob", roles: ["admin"] });
  fixture.do(make.lease(10_000));
  fixture.caller = { kind: "principal", name: "bob", credential: { kind: "certificate" } };
  fixture.do(make.acquire("n"));
  fixture.do(make.acquire("n", { waitMs: 1_000 }));
  run(fixture, make.cancel("n", 3));
  run(fixture, make.release("n", "l2", 2));
  fixture.do(make.acquire("m"));
  run(fixture, make.revoke("l6"));
  run(fixture, make.revoke("l1"));
  // Rejected commands, and the caller's own leases.
  run(fixture, make.revoke("l1"));
  fixture.do(make.revoke(fixture.do(make.lease(10_000)).leaseId));
  expect([fixture.revision, told(fixture, { after: 3 }).reverse()]).toEqual([10, records]);
});

test("a retried request is recorded once", () => {
  const fixture = machine();
  fixture.do(make.acquire("n"));
  for (let i = 0; i < 3; i++) fixture.request("r-1", make.breakLock("n"));
  expect(told(fixture)).toEqual([
    "3 lockBroken n",
    "2 tokenCreated t1 ann",
    "1 principalPut ann admin",
  ]);
});

test("a membership change is recorded when it is made, with the caller that requested it", () => {
  const fixture = machine();
  const [n1, n2] = [toNodeId("n1"), toNodeId("n2")];
  const none: Membership = {
    voters: [n1],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses: {},
    removed: [],
  };
  const change = (membership: Partial<Membership>) =>
    fixture.apply({ kind: "membership", membership: { ...none, ...membership } });
  change({});
  run(fixture, { kind: "membershipAsk", ids: [n2] });
  expect(told(fixture, { after: 2 }), "asked for, and not made").toEqual(["3 memberAdded n1"]);
  change({ learners: [n2] });
  change({ voters: [n1, n2], votersOutgoing: [n1] });
  const names = list(fixture, { after: 2 }).items.map(({ action, target, principal }) => [
    action,
    target,
    principal,
  ]);
  expect(names).toEqual([
    ["memberPromoted", "n2", "ann"],
    ["memberAdded", "n2", "ann"],
    ["memberAdded", "n1", null],
  ]);
});

test("the oldest records go, the numbers stay, and the bytes are counted", () => {
  const fixture = machine();
  for (let i = 0; i < 100; i++) fixture.do({ kind: "rolePut", name: `r${i}`, grants: [] });
  const { items } = list(fixture);
  expect([items.length, items[0]?.number, items.at(-1)?.number]).toEqual([70, 102, 33]);
  const { usedBytes: used, pastBytes: past } = readMeta(fixture.tables);
  expect({ used, past }).toEqual(countState(fixture.tables));
});

test("endless lock breaks displace only older lock breaks, never administration", () => {
  const fixture = machine();
  run(fixture, {
    kind: "rolePut",
    name: "one-lock",
    grants: [{ kind: "lock", verbs: ["acquire", "break"], exact: "own" }],
  });
  run(fixture, { kind: "principalPut", name: "eve", roles: ["one-lock"] });
  run(fixture, {
    kind: "tokenCreate",
    id: "t2",
    principal: "eve",
    digest,
    expiresAtMs: null,
    label: null,
  });
  const byAdmins = told(fixture);
  expect(byAdmins.length).toBe(5);
  fixture.caller = { kind: "principal", name: "eve", credential: { kind: "token", id: "t2" } };
  for (let i = 0; i < 200; i++) {
    fixture.do(make.acquire("own"));
    fixture.do(make.breakLock("own"));
  }
  const broken = Array.from({ length: 70 }, (_, i) => `${205 - i} lockBroken own`);
  expect(told(fixture)).toEqual([...broken, ...byAdmins]);
  expect(told(fixture, { principal: "ann" })).toEqual(byAdmins.slice(0, 3));
  const { usedBytes: used, pastBytes: past } = readMeta(fixture.tables);
  expect({ used, past }).toEqual(countState(fixture.tables));
});

test("a list holds administration and broken locks in the order in which they were done, however small its pages", () => {
  const fixture = machine();
  for (let i = 0; i < 68; i++) {
    run(fixture, { kind: "rolePut", name: `r${i}`, grants: [] });
    run(fixture, make.acquire("n"));
    run(fixture, make.breakLock("n"));
  }
  const numbers = (asked: Parameters<typeof list>[1]) =>
    list(fixture, asked).items.map(({ number }) => number);
  const all = Array.from({ length: 138 }, (_, i) => 138 - i);
  expect(numbers({})).toEqual(all);
  const paged: number[] = [];
  for (
    let before: number | null = null;
    before !== 1;
    before = paged.at(-1) ?? expect.unreachable("an empty page")
  )
    paged.push(...numbers({ before, limit: 7 }));
  expect(paged).toEqual(all);
  expect(numbers({ after: 135 })).toEqual([138, 137, 136]);
  expect(numbers({ after: 130, action: "lockBroken" })).toEqual([138, 136, 134, 132]);
});

test("a list comes in pages, from a number on, of one principal and of one kind", () => {
  const fixture = machine();
  for (let i = 0; i < 67; i++) run(fixture, { kind: "rolePut", name: `r${i}`, grants: [] });
  run(fixture, { kind: "roleDelete", name: "r0" });
  const numbers: number[] = [];
  for (let before: number | null = null; ;) {
    const page: ReturnType<typeof list> = list(fixture, { before, limit: 9 });
    numbers.push(...page.items.map(({ number }) => number));
    if (page.next === null) break;
    before = Number(page.next);
  }
  expect(numbers).toEqual(Array.from({ length: 70 }, (_, i) => 70 - i));
  expect(told(fixture, { after: 68 })).toEqual(["70 roleDeleted r0", "69 rolePut r66"]);
  expect(told(fixture, { action: "tokenCreated" })).toEqual(["2 tokenCreated t1 ann"]);
  expect(told(fixture, { principal: "ann" }).length).toBe(68);
});

test("no node keeps an audit log while some members cannot", () => {
  const fixture = MachineFixture.at(1);
  fixture.do(make.acquire("n"));
  fixture.do(make.breakLock("n"));
  expect(told(fixture)).toEqual([]);
});

test.each([
  ["a hold with its own lease", 8, [make.acquire("n")], { fence: 1, endedLeaseId: "l1" }],
  ["a hold of a set", 8, [make.acquireAll(["m", "n"])], { fence: 2, endedLeaseId: "l1" }],
  [
    "a hold on another lease",
    8,
    [make.acquire("m"), make.acquireWith("l1", "n")],
    { fence: 2, endedLeaseId: null },
  ],
  ["a hold", 7, [make.acquire("n")], undefined],
  ["a hold", 5, [make.acquire("n")], undefined],
])(
  "the break of %s at cluster version %i records its reason, and the hold from version 8 on",
  (_, clusterVersion, commands, hold) => {
    const fixture = machine();
    fixture.setMeta({ clusterVersion });
    for (const body of [...commands, { ...make.breakLock("n"), reason: "stuck" }])
      run(fixture, body);
    const [[, record]] = fixture.tables.range("audit", { reverse: true });
    expect([record.about, record.hold]).toEqual([["stuck"], hold && { ...hold, principal: "ann" }]);
  },
);

test("a person is recorded with the display name, and without a token", () => {
  const fixture = machine();
  fixture.caller = { ...ann, credential: { kind: "signOn", groups: [], displayName: "Ann" } };
  fixture.do({ kind: "rolePut", name: "r", grants: [] });
  expect(list(fixture).items[0]).toMatchObject({ principal: "Ann (ann)", tokenId: null });
});

test("a trusted caller that ends a principal's lease is not recorded", () => {
  const fixture = machine();
  run(fixture, make.lease(1_000));
  fixture.do(make.revoke("l1"));
  expect(told(fixture, { after: 2 })).toEqual([]);
});

test("a request for several members is attributed to each of them, and to no other", () => {
  const fixture = machine();
  const ids = ["n1", "n2", "n3"];
  run(fixture, { kind: "membershipAsk", ids });
  expect(fixture.tables.get("audit", "asked")).toMatchObject({ action: "asked", target: "" });
  const none = { votersOutgoing: [], learners: [], learnersNext: [], addresses: {}, removed: [] };
  fixture.apply({ kind: "membership", membership: { ...none, voters: [...ids, "n4"] } });
  expect(list(fixture, { after: 2 }).items.map(({ principal }) => principal)).toEqual([
    null,
    "ann",
    "ann",
    "ann",
  ]);
});
