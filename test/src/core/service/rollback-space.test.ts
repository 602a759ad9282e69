/** Rollbacks in parts on the real state machine, with a quota of a few megabytes. */
import { expect, test } from "vitest";
import { historyBytesMax } from "../../../../src/core/machine/limits.ts";
import { nextDeadline } from "../../../../src/core/machine/reads/lookups.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { sized } from "../../../kit/size.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";
import { Incident, large, type Shape } from "./rollback-fixture.ts";

function busyNeighbor(machine: MachineFixture): void {
  for (let i = 0; i < 50; i++) machine.do(make.put(`other/${i % 10}`, large));
}

function quietNeighbor(machine: MachineFixture): void {
  for (let i = 0; i < 200; i++) machine.do(make.put(`other/${i}`, large));
}

const shapes: Record<string, [number, Shape]> = {
  "small values": [200, {}],
  "new keys": [200, { good: null }],
  "deleted keys": [200, { bad: [null], before: quietNeighbor }],
  "values of some size": [200, { good: "g".repeat(1_500) }],
  "large values": [200, { good: "g".repeat(12_000) }],
  "keys that were written twice": [200, { bad: ["bad", large] }],
  "keys that were created again": [200, { bad: ["bad", null, large] }],
  "many small new keys": [6_000, { good: null, bad: ["x".repeat(1_500)] }],
  "keys beside a busy folder": [200, { before: busyNeighbor }],
};
/** The share of the quota from which a rollback does not fit, and its error. */
const limits = { "deleted keys": [1, "quotaExceeded"], "large values": [0.75, "compacted"] };
const shares = sized([1], [0.5, 0.6, 0.75, 0.9, 1, 1.2]);

test.each(Object.keys(shapes).slice(0, sized(3, undefined)))(
  "however full the store is, a rollback of %s restores all keys, or none if they do not fit",
  async (name) => {
    const [count, shape] = shapes[name];
    const [limit, error] = limits[name] ?? [Infinity];
    for (const share of count > 1_000 ? [1] : shares) {
      const incident = new Incident(count, shape).filled(share);
      // As on a real node, a part is smaller than the reserve for history.
      incident.bytesMax = 320_000;
      const expected = share >= limit ? error : "done";
      expect(await incident.rollBack({ dryRun: true }), `at ${share}`).toBe(expected);
      expect(await incident.rollBack(), `at ${share}`).toBe(expected);
      expect(incident.bad.length, `at ${share}`).toBe(expected === "done" ? 0 : count);
      expect(incident.meta.rollbacks).toBeUndefined();
    }
  },
);

test.each([
  ["overwritten", {}],
  ["new", { good: null }],
  ["recreated", { bad: ["bad", null, large] }],
])("%s keys are rolled back while another client fills history", async (_, shape) => {
  const incident = new Incident(150, { ...shape, before: busyNeighbor }).filled(0.9);
  const between = () => {
    busyNeighbor(incident.machine);
    const { usedBytes, quotaBytes, compactRevision, revision } = incident.meta;
    expect(usedBytes / quotaBytes).toBeLessThan(9 / 8);
    expect(compactRevision).toBeLessThan(revision);
  };
  expect([await incident.rollBack({ between }), incident.bad]).toEqual(["done", []]);
});

test.each([
  [
    "a policy",
    {
      bad: ["1"],
      before: (machine) => machine.do(make.put("_policies/app/", '{"keptVersionsMax":0}')),
    },
  ],
  ["the default", { bad: Array.from({ length: 40 }, (_, i) => String(i)) }],
])("versions that %s does not keep outlive the window during a rollback", async (_, shape) => {
  const incident = new Incident(70, shape);
  const between = () => {
    incident.machine.setMeta({ historyBytes: 2 * historyBytesMax });
    while (incident.meta.compactRevision < incident.meta.revision) incident.machine.tick();
  };
  expect([await incident.rollBack({ between }), incident.bad]).toEqual(["done", []]);
});

test("compaction keeps up with another client although it must pass over many needed versions", async () => {
  const incident = new Incident(1_000, { bad: ["x".repeat(8_000)] }).filled(0.85);
  incident.bytesMax = 200_000;
  const between = () => {
    for (let i = 0; i < 2; i++) incident.machine.do(make.put(`other/${i}`, large.repeat(3)));
  };
  expect([await incident.rollBack({ between }), incident.bad.length]).toEqual(["done", 0]);
});

test("a burst of writes that outruns compaction does not stop a rollback", async () => {
  const before = (machine) => {
    for (let i = 0; i < 2_000; i++) machine.do(make.put(`old/${i % 200}`, "x"));
  };
  const incident = new Incident(100, { before }).filled(0.7);
  incident.machine.do(make.put("other", large.repeat(8)));
  let fullest = 0;
  const between = () => {
    for (let i = 0; i < 10; i++) incident.machine.do(make.put("other", large.repeat(8)));
    fullest = Math.max(fullest, incident.meta.usedBytes / incident.meta.quotaBytes);
  };
  expect([await incident.rollBack({ between }), incident.bad.length]).toEqual(["done", 0]);
  expect(fullest).toBeGreaterThan(9 / 8);
});

test("if only the first parts fit the quota, nothing is written until it is raised", async () => {
  const shape = { good: "g".repeat(1_500), bad: [null], before: quietNeighbor };
  const incident = new Incident(300, shape).filled(0.96);
  expect(await incident.rollBack({ dryRun: true })).toBe("quotaExceeded");
  expect([await incident.rollBack(), incident.parts]).toEqual(["quotaExceeded", []]);

  // Without the time to check the later parts, it stops at the one that does not fit.
  incident.remainingMs = 74;
  expect([await incident.rollBack(), incident.bad.length]).toEqual(["quotaExceeded", 172]);
  expect([await incident.filled(0.9).rollBack(), incident.bad]).toEqual(["done", []]);
});

test("a rollback that just fits the quota passes, and so does the retry of its first part", async () => {
  const shape = { good: "g".repeat(1_500), bad: [null], before: quietNeighbor };
  const incident = new Incident(128, shape).filled(0.96);
  const fromRevision = incident.machine.revision;
  const first = await incident.part(null, { fromRevision }, "request");
  expect(await incident.part(null, { fromRevision }, "request")).toEqual(first);
  await incident.part(first.value.cursor, { fromRevision });
  expect(incident.bad).toEqual([]);
});

/** A rollback that has stopped after its first part. */
async function interrupted(shape: Shape = {}) {
  const incident = new Incident(100, shape).filled(0.95);
  const fromRevision = incident.machine.revision;
  const retry = () => incident.part(null, { fromRevision }, "request");
  return { incident, machine: incident.machine, retry, first: await retry() };
}

test("an interrupted rollback can be retried and resumed for ten minutes", async () => {
  const { incident, machine, first, retry } = await interrupted({ before: busyNeighbor });
  busyNeighbor(machine.advance(599_999));
  expect(await retry()).toEqual(first);
  const between = () => busyNeighbor(machine.advance(599_999));
  expect([await incident.rollBack({ between }), incident.bad]).toEqual(["done", []]);
});

test("an abandoned rollback frees its history after ten minutes, also on an idle cluster", async () => {
  const { incident, machine } = await interrupted();
  expect(nextDeadline(machine.tables)).toBe(600_000);
  expect(incident.meta.pastBytes).toBeGreaterThan(640_000);
  machine.advance(600_000);
  incident.settle();
  expect(nextDeadline(machine.tables)).toBeUndefined();
  expect(incident.meta.pastBytes).toBeLessThan(640_000);
});

test("a requested compaction erases the versions that a rollback needs", async () => {
  const { incident, machine } = await interrupted();
  machine.do({ kind: "historyCompact", revision: machine.revision });
  incident.settle();
  expect([incident.meta.keptBytes ?? 0, await incident.rollBack()]).toEqual([0, "compacted"]);
});

test("a part is rejected before it costs a needed version, but other clients get the space", async () => {
  const incident = new Incident(100, { good: "g".repeat(60_000) }).filled(0.3);
  const { machine } = incident;
  await incident.part(null, { fromRevision: machine.revision });
  let keys = 0;
  const grow = () => machine.run(make.put(`other/${keys++}`, large)).ok;
  while (incident.meta.usedBytes < 1.11 * incident.meta.quotaBytes) expect(grow()).toBe(true);
  expect([await incident.rollBack(), incident.bad.length]).toEqual(["quotaExceeded", 90]);
  expect(await incident.rollBack({ dryRun: true })).not.toBe("compacted");

  while (grow());
  const { usedBytes, pastBytes, quotaBytes } = incident.meta;
  expect((usedBytes - pastBytes) / quotaBytes).toBeGreaterThan(0.99);
  expect(usedBytes / quotaBytes).toBeLessThan(9 / 8);
});

test("a resumed rollback does not silently leave out a key that was forgotten meanwhile", async () => {
  const before = (machine) => {
    machine.do(make.put("_policies/app/", '{"keptVersionsMax":0}'));
    machine.do(make.put("app/z", "good"));
  };
  const { incident, machine } = await interrupted({ before });
  machine.do(make.remove("app/z"));
  machine.setMeta({ historyBytes: 2 * historyBytesMax });
  while (incident.meta.compactRevision < machine.revision) machine.tick();
  expect(await incident.rollBack()).toBe("compacted");
});

test("only parts that write are tracked, and only those of the latest 64 rollbacks", () => {
  const machine = new MachineFixture();
  const part = (prefix: string, toRevision: number, writes: object, isLast = false) => {
    const rollback = { prefix, toRevision, fromRevision: machine.revision, isLast };
    machine.do({ ...make.transaction([], writes), rollback });
    return readMeta(machine.tables).rollbacks?.map((one) => one.prefix + one.toRevision);
  };
  expect(part("a", 0, {})).toBeUndefined();
  part("a", 0, { a: "" });
  part("a", 1, { a: "" });
  part("b", 0, { b: "" });
  expect(part("a", 0, { a: "" })).toEqual(["a1", "b0", "a0"]);
  expect(part("a", 0, {}, true)).toEqual(["a1", "b0", "a0"]);
  expect(part("a", 0, { a: "" }, true)).toEqual(["a1", "b0"]);
  for (let i = 0; i < 62; i++) part("c", i, { c: "" });
  expect(part("d", 0, { d: "" })[0]).toBe("b0");
});

test("in a store that is more than half full, each part moves about 1 MiB", async () => {
  const incident = new Incident(84).filled(0.55);
  const parts = [10, 10, 10, 10, 10, 10, 10, 10, 4];
  expect([await incident.rollBack(), incident.parts, incident.bad]).toEqual(["done", parts, []]);
});

test("other folders give up their history if all of the largest one's is needed", async () => {
  const write = (machine, count) => {
    for (let i = 0; i < count; i++) machine.do(make.put(`team${i % 40}/key`, large));
  };
  const shape = { good: "g".repeat(60_000), before: (machine) => write(machine, 40) };
  const incident = new Incident(100, shape).filled(0.3);
  await incident.part(null, { fromRevision: incident.machine.revision });
  write(incident.machine, 400);
  // Parts that outrun the search for unneeded versions are rejected, and nothing is lost.
  expect(await incident.rollBack()).toBe("quotaExceeded");
  for (let i = 0; i < 100; i++) incident.machine.tick();
  expect([await incident.rollBack(), incident.bad.length]).toEqual(["done", 0]);
});

test("a lock is granted while compaction drops what an abandoned rollback has kept", async () => {
  const shape = { good: "g", bad: ["bad"], before: quietNeighbor };
  const incident = new Incident(3_000, shape);
  const { machine } = incident;
  await incident.part(null, { fromRevision: machine.revision });
  // History fills the doubled reserve, and consists of many small rows.
  machine.setMeta({ quotaBytes: Math.ceil(incident.meta.usedBytes / 1.12) });
  machine.advance(600_000).tick();
  expect(machine.run(make.acquire("lock")).ok).toBe(true);
  expect(incident.meta.usedBytes / incident.meta.quotaBytes).toBeGreaterThan(17 / 16);
});

test("versions that a rollback does not replace stay in the history of its prefix", async () => {
  const incident = new Incident(100);
  const { machine } = incident.filled(0.97);
  const write = () => {
    for (let i = 0; i < 3; i++) machine.do(make.put("app/excluded/key", String(i)));
  };
  write();
  machine.do(make.remove("app/excluded/key"));
  await incident.part(null, { fromRevision: machine.revision, exclude: ["app/excluded/"] });
  write();
  for (let i = 0; i < 30; i++) machine.do(make.put("app/1000", i % 2 === 0 ? large : "small"));
  incident.settle();
  const rows = [...machine.tables.range("history", {})].map(([row]) => row);
  expect(rows.filter((row) => row.includes("app/excluded/"))).toHaveLength(5);
});

test.each(["ends", "is abandoned"])(
  "a retention policy applies again when a rollback %s, also on an idle cluster",
  async (how) => {
    const before = (machine) => machine.do(make.put("_policies/app/", '{"keptVersionsMax":0}'));
    const incident = new Incident(100, { bad: ["1"], before });
    const { machine } = incident;
    const fromRevision = machine.revision;
    const first = await incident.part(null, { fromRevision });
    machine.setMeta({ historyBytes: 2 * historyBytesMax });
    while (incident.meta.compactRevision < machine.revision) machine.tick();
    machine.setMeta({ historyBytes: 0 });
    incident.settle();
    expect(incident.meta.keptBytes).toBeGreaterThan(0);
    if (how === "ends") await incident.part(first.value.cursor, { fromRevision });
    else machine.advance(600_000);
    incident.settle();
    expect(incident.meta.keptBytes).toBe(0);
  },
);
