import { describe, expect, test } from "vitest";
import { thisNode } from "../../../../src/core/machine/caller.ts";
import { commandSize } from "../../../../src/core/machine/commands/table.ts";
import {
  changeRequestKeptMs,
  changeRequestStepsMax,
  changeRequestsDecidedMax,
} from "../../../../src/core/machine/limits.ts";
import { runQuery } from "../../../../src/core/machine/reads/run-query.ts";
import { deletionType } from "../../../../src/core/machine/rule-keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { tableNames } from "../../../../src/core/machine/state/tables.ts";
import { bytes, certified, MachineFixture, make } from "./machine-fixture.ts";
import { countState } from "./questions.ts";

const none = { kind: "none" } as const;
const json = (key: string, text: string) => ({
  ...make.put(key, text),
  contentType: "application/json",
});

function proposal(keys: readonly string[], more = {}) {
  const changes = keys.map((key) => ({
    key,
    value: bytes("2"),
    contentType: "application/json",
    comment: null,
    precondition: none,
  }));
  return { kind: "reviewPropose", changes, comment: null, rollout: null, amends: null, ...more };
}

function decision(state: string, revision: number, keys: readonly string[], more = {}) {
  const changes = keys.map((key) => ({ key, value: state === "approved" ? bytes("2") : null }));
  const size = keys.length;
  return { kind: "reviewDecide", state, revision, size, reason: null, changes, ...more };
}

function records(machine: MachineFixture, id: number | null = null) {
  const query = { kind: "changeRequestList", id, before: null, limit: 100 };
  const context = { caller: thisNode, wallTimeMs: 0, elapsedMs: 0 };
  return runQuery(machine.tables, query, context).result.value.items;
}

const upgrade = (machine: MachineFixture) => machine.apply({ kind: "clusterVersion", version: 8 });
const textOf = (machine: MachineFixture, key: string) =>
  Buffer.from(machine.tables.get("config", key)?.value ?? []).toString();

/** Each stages the value 2 for `k`, and returns the command that approves it. */
const paths = {
  "a request": (machine) => decision("approved", machine.do(proposal(["k"])).revision, ["k"]),
  "a plain staged key": (machine) =>
    decision("approved", machine.do(json("_staged/k", "2")).modRevision, ["k"]),
  "a transaction": (machine) => {
    machine.do(make.put("_staged/k", "2"));
    return make.transaction([], { k: "2", "_staged/k": null });
  },
};
const moves = {
  changed: { existed: true, commands: [json("k", "9")], isMoved: true },
  "rewritten with its value": { existed: true, commands: [json("k", "1")], isMoved: true },
  deleted: { existed: true, commands: [make.remove("k")], isMoved: true },
  created: { existed: false, commands: [json("k", "9")], isMoved: true },
  "given a rollout": { existed: true, commands: [make.rollout("k", "9")], isMoved: true },
  "created and deleted": {
    existed: false,
    commands: [json("k", "9"), make.remove("k")],
    isMoved: false,
  },
  "left alone": { existed: true, commands: [json("other", "9")], isMoved: false },
};

describe.each(Object.entries(paths))("the approval of %s", (_, stage) => {
  const prepare = (version: number, { existed, commands }) => {
    const machine = MachineFixture.at(version);
    if (existed) machine.do(json("k", "1"));
    const approval = stage(machine);
    for (const command of commands) machine.do(command);
    return { machine, approval };
  };

  test.each(Object.entries(moves))("whose key was %s fails if that is a move", (_, move) => {
    for (const stagedAt of [7, 8]) {
      const { machine, approval } = prepare(stagedAt, move);
      upgrade(machine);
      const { revision } = machine;
      const outcome = machine.run(approval);
      expect(outcome.error).toEqual(
        move.isMoved ? { kind: "keysMoved", keys: ["k"], count: 1 } : undefined,
      );
      expect(machine.revision).toBe(revision + (move.isMoved ? 0 : 1));
    }
  });

  test("overwrites a moved key and leaves no record at cluster version 7", () => {
    const { machine, approval } = prepare(7, moves.changed);
    machine.do(approval);
    expect(textOf(machine, "k")).toBe("2");
    expect([records(machine), readMeta(machine.tables).reviews]).toEqual([[], undefined]);
  });

  test("replaces a moved key only at the revision that the approver names", () => {
    const { machine, approval } = prepare(8, moves.changed);
    const naming = (revision: number) =>
      approval.kind === "transaction"
        ? {
            ...approval,
            conditions: [{ kind: "key", key: "k", precondition: make.modRevision(revision) }],
          }
        : { ...approval, seen: [{ key: "k", revision }] };
    machine.do(json("k", "10"));
    machine.run(naming(3));
    expect(textOf(machine, "k")).toBe("10");
    machine.do(naming(4));
    expect(textOf(machine, "k")).toBe("2");
    expect(records(machine)[0].keys).toEqual([
      { key: "k", deletes: false, base: 1, outcome: "approved", overwrote: 4 },
    ]);
  });
});

test("a deletion is noticed after history has forgotten it", () => {
  const machine = new MachineFixture();
  machine.do(json("k", "1"));
  const approval = paths["a request"](machine);
  machine.do(make.remove("k"));
  machine.do({ kind: "historyCompact", revision: machine.revision });
  for (let i = 0; i < 10; i++) machine.tick();
  expect([...machine.tables.range("history", {})]).toEqual([]);
  expect(machine.run(approval).error?.kind).toBe("keysMoved");
});

test("a write that follows the staged key in its own revision is a move", () => {
  const machine = new MachineFixture();
  machine.do(json("k", "1"));
  const { revision } = machine.do(make.transaction([], { "_staged/k": "2", k: "9" }));
  expect(records(machine)[0].keys).toMatchObject([{ base: 1 }]);
  expect(machine.run(decision("approved", revision, ["k"])).error?.kind).toBe("keysMoved");
  machine.do(decision("approved", revision, ["k"], { seen: [{ key: "k", revision }] }));
});

test("a refresh does not make a request complete that has lost a key", () => {
  const machine = new MachineFixture();
  const { revision } = machine.do(proposal(["a", "b"]));
  machine.do(make.remove("_staged/b"));
  // Once history has dropped the staged version of `b`, a node finds only `a`.
  const refresh = proposal(["a"], { amends: { revision, keys: ["a"] }, seen: [] });
  expect(machine.run(refresh).error).toMatchObject({ cause: "incomplete" });
});

test("a proposed rollout does not start on a moved key", () => {
  const machine = new MachineFixture();
  machine.do(json("k", "1"));
  const { revision } = machine.do(proposal(["k"], { rollout: make.rollout("k", "").plan }));
  machine.do(json("k", "9"));
  expect(machine.run(decision("approved", revision, ["k"])).error?.kind).toBe("keysMoved");
});

test("a range delete does not approve the deletion of a moved key", () => {
  const machine = new MachineFixture();
  for (const name of ["ann", "bob"]) machine.do({ kind: "principalPut", name, roles: ["admin"] });
  machine.caller = { kind: "principal", name: "ann", credential: { kind: "certificate" } };
  machine.do(json("prod/k", "1"));
  machine.do({ ...make.put("_staged/prod/k", "null"), contentType: deletionType });
  machine.do(json("prod/k", "9"));
  machine.do(json("_policies/prod/", '{"approvalRequired":true}'));
  machine.caller = { ...machine.caller, name: "bob" };
  expect(machine.run(make.removeRange("")).error?.kind).toBe("approvalRequired");
});

test("the error names the first moved keys and counts all", () => {
  const machine = new MachineFixture();
  const keys = [..."abcdefghijkl"];
  const { revision } = machine.do(proposal(keys));
  for (const key of keys.slice(1)) machine.do(json(key, "9"));
  const seen = [{ key: "b", revision: 2 }];
  expect(machine.run(decision("approved", revision, keys, { seen })).error).toEqual({
    kind: "keysMoved",
    keys: [..."cdefghij"],
    count: 10,
  });
});

test("a record has the first step and the latest ones, and only the last amendment's keys", () => {
  const machine = new MachineFixture();
  let [keys, { revision }] = [["k0"], machine.do(proposal(["k0"]))];
  for (let i = 1; i <= 40; i++) {
    ({ revision } = machine.do(proposal([`k${i}`], { amends: { revision, keys } })));
    keys = [`k${i}`];
  }
  machine.do(decision("rejected", revision, keys, { reason: "no" }));
  const [{ head, keys: recorded, steps }] = records(machine, 1);
  expect(head).toMatchObject({ revision: 41, size: 1, decision: { state: "rejected" } });
  expect(recorded).toEqual([{ key: "k40", deletes: false, base: null, outcome: "rejected" }]);
  expect(steps).toHaveLength(changeRequestStepsMax);
  expect([steps[0], steps[1], steps.at(-1)]).toMatchObject([
    { action: "proposed", revision: 1 },
    { action: "amended", revision: 12 },
    { action: "rejected", revision: 42, comment: "no" },
  ]);
});

test.each([
  ["a put", (_) => make.put("_staged/k", "3"), "replaced"],
  ["a delete", (_) => make.remove("_staged/k"), "withdrawn"],
  ["a range delete", (_) => make.removeRange("_staged/"), "withdrawn"],
  ["the end of its lease", (lease) => make.revoke(lease), "withdrawn"],
])("%s of a staged key decides its request", (_, command, state) => {
  const machine = new MachineFixture();
  const { leaseId: lease } = machine.do(make.lease(10_000));
  const { modRevision: id } = machine.do(make.put("_staged/k", "2", { lease }));
  machine.do(command(lease));
  expect(records(machine, id)[0].head.decision.state).toBe(state);
});

test("a request from cluster version 7 keeps its id and its first step when it is amended", () => {
  const machine = MachineFixture.at(7);
  const { id, revision } = machine.do(proposal(["a"], { comment: "old" }));
  upgrade(machine);
  const amended = machine.advance(5).do(proposal(["b"], { amends: { revision, keys: ["a"] } }));
  machine.do(decision("approved", amended.revision, ["b"]));
  const [{ head, steps, keys }] = records(machine, id);
  expect(steps.map(({ action }) => action)).toEqual(["proposed", "amended", "approved"]);
  expect(head.updatedAtMs - head.createdAtMs).toBe(5);
  expect(keys.map(({ key }) => key)).toEqual(["b"]);
});

describe("a decided record is dropped", () => {
  const decideOne = (machine: MachineFixture) =>
    machine.do(decision("rejected", machine.do(proposal(["k"])).revision, ["k"])).id;

  test("after its time, with all of its bytes, while a pending one stays", () => {
    const machine = new MachineFixture();
    const pending = machine.do(proposal(["waits"])).id;
    const pendingBytes = readMeta(machine.tables).reviews?.bytes;
    const first = decideOne(machine);
    const second = decideOne(machine.advance(1));
    const idsAfter = (ms: number) => {
      machine.advance(ms).tick();
      return records(machine).map(({ id }) => id);
    };
    expect(idsAfter(changeRequestKeptMs - 1)).toEqual([second, first, pending]);
    expect(idsAfter(1)).toEqual([second, pending]);
    expect(idsAfter(1)).toEqual([pending]);
    const { reviews, usedBytes } = readMeta(machine.tables);
    expect(reviews).toMatchObject({ bytes: pendingBytes, decided: 0 });
    expect(usedBytes).toBe(countState(machine.tables, tableNames).used);
  });

  test("when records exceed their share of the quota", () => {
    const machine = new MachineFixture();
    machine.tables.put("meta", "state", { ...readMeta(machine.tables), quotaBytes: 160_000 });
    const ids = Array.from({ length: 100 }, () => decideOne(machine));
    const kept = records(machine).map(({ id }) => id);
    expect(readMeta(machine.tables).reviews?.bytes).toBeLessThanOrEqual(10_000);
    expect(kept.length).toBeGreaterThan(5);
    expect(kept.toReversed()).toEqual(ids.slice(-kept.length));
  });

  test("when there are too many", () => {
    const machine = new MachineFixture();
    machine.tables.put("meta", "state", { ...readMeta(machine.tables), quotaBytes: 2 ** 31 });
    for (let i = 0; i < changeRequestsDecidedMax + 2; i++) machine.do(make.put("_staged/k", "1"));
    expect([records(machine, 1).length, records(machine, 2).length]).toEqual([0, 1]);
  });
});

const changing = (change, more = {}) =>
  proposal([], { changes: [{ ...proposal(["k"]).changes[0], ...change }], ...more });
const rollout = { ...make.rollout("k", "").plan, healthKey: "health" };

test.each([
  ["of one JSON value", changing({}), undefined],
  ["at the size limit", changing({ value: bytes("1".repeat(65_536)) }), undefined],
  ["above the size limit", changing({ value: bytes("1".repeat(65_537)) }), "incomplete"],
  ["of text", changing({ contentType: "text/plain" }), "incomplete"],
  ["of a rule", changing({ key: "_policies/k" }), "incomplete"],
  ["of two keys", proposal(["k", "l"]), "incomplete"],
])("the approval of a rollout %s is checked", (_, { changes }, cause) => {
  const machine = new MachineFixture();
  for (const key of ["k", "l", "health"]) machine.do(json(key, "true"));
  const { revision } = machine.do(proposal([], { changes, rollout }));
  const { error } = machine.run(
    decision("approved", revision, [], { changes, size: changes.length }),
  );
  expect(error).toEqual(cause && { kind: "reviewConflict", cause, key: null });
});

test.each([
  ["proposing a schema for it", () => changing({ key: "_schemas/health", value: bytes("{}") })],
  ["approving a rollout that depends on it", (revision) => decision("approved", revision, ["k"])],
])("a key must be readable for %s", (_, commandOf) => {
  for (const mayRead of [false, true]) {
    const machine = new MachineFixture();
    for (const key of ["k", "health"]) machine.do(json(key, "true"));
    const { revision } = machine.do(changing({}, { rollout }));
    const grants = ["k", "_staged/", ...(mayRead ? ["health"] : [])].map((prefix) => ({
      kind: "config",
      verbs: ["read", "write", "delete"],
      prefix,
    }));
    machine.do({ kind: "rolePut", name: "ann", grants });
    machine.do({ kind: "principalPut", name: "ann", roles: ["ann"] });
    machine.caller = certified("ann");
    expect(machine.run(commandOf(revision)).error?.kind).toBe(
      mayRead ? undefined : "permissionDenied",
    );
  }
});

test.each([false, true])(
  "a request counts as a precondition, and records that it deletes: %s",
  (deletes) => {
    const machine = new MachineFixture();
    for (const prefix of ["k", "_staged/"])
      machine.do(json(`_policies/${prefix}`, '{"preconditionRequired":true}'));
    const { revision } = machine.do(changing(deletes ? { contentType: deletionType } : {}));
    expect(records(machine, revision)).toMatchObject([{ keys: [{ key: "k", deletes }] }]);
    machine.do(
      decision(
        "approved",
        revision,
        ["k"],
        deletes ? { changes: [{ key: "k", value: null }] } : {},
      ),
    );
    expect(textOf(machine, "k")).toBe(deletes ? "" : "2");
  },
);

test("a proposal weighs as much as its values, and never takes a store above its quota", () => {
  expect(commandSize(changing({ value: new Uint8Array(9_000) }))).toBeGreaterThan(9_000);
  const results = new Set();
  for (let quotaBytes = 100; quotaBytes < 20_000; quotaBytes += 200) {
    const machine = new MachineFixture();
    machine.setMeta({ quotaBytes });
    results.add(machine.run(proposal(["k"], { comment: "c".repeat(1_000) })).ok);
    expect(readMeta(machine.tables).usedBytes).toBeLessThanOrEqual(quotaBytes);
  }
  expect([...results]).toEqual([false, true]);
});

test.each([
  [6, undefined],
  [7, "withdrawn"],
])("at cluster version %i, deleting one's proposal records it as %s", (version, state) => {
  const machine = MachineFixture.at(version);
  machine.do(json("_staged/k", "2"));
  machine.do(make.remove("_staged/k"));
  expect(machine.batches.at(-1).changes[0].review?.state).toBe(state);
});
