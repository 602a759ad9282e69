/**
 * The work of a command decides where a batch stops. Nodes of different releases must agree on it,
 * so a change of these numbers needs a new cluster version.
 */
import { expect, test } from "vitest";
import { applyEntries } from "../../../../src/core/machine/apply.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { countCompactionWork, newDraft } from "../../../../src/core/machine/state/draft.ts";
import { certified, MachineFixture, make } from "./machine-fixture.ts";

const command = (body: CommandBody) => ({ request: null, caller: null, body });
const batch = (bodies: readonly CommandBody[]) =>
  ({ kind: "batch", commands: bodies.map(command) }) as const;

/** The largest limit on work at which apply stops after this command. */
function workOf(machine: MachineFixture, body: CommandBody): number {
  const first = machine.entry({ kind: "command", command: command(body) });
  const entries = [first, { ...first, index: first.index + 1, payload: { kind: "clock" } }];
  let work = 0;
  for (let bit = 512; bit >= 1; bit /= 2)
    if (applyEntries(machine.tables.copy(), entries, work + bit).length === 1) work += bit;
  return work;
}

test.each([0, 1, 2])("a batch goes on after its command at index %i fails", (index) => {
  const bodies = ["a", "b", "c"].map((key) => make.put(key, "1")).with(index, make.remove("x"));
  const { outcome, outcomes, batches } = new MachineFixture().apply(batch(bodies));
  expect(outcome).toBeUndefined();
  expect(outcomes.map(({ ok, error }) => ok || error.kind)).toEqual(
    [true, true, true].with(index, "keyNotFound"),
  );
  expect(batches.map(({ revision }) => revision)).toEqual([1, 2]);
});

test("a command does not run with the permissions of the one before it", () => {
  const machine = new MachineFixture();
  machine.do({ kind: "principalPut", name: "ann", roles: ["admin"] });
  const commands = [
    { ...command(make.put("a", "")), caller: certified("ann") },
    command(make.put("b", "")),
  ];
  const { batches } = machine.apply({ kind: "batch", commands });
  expect(batches.map(({ changes }) => changes[0].record.author)).toEqual(["ann", null]);
});

test("each batch skips its remaining commands once it has done the work of 1,024 rows", () => {
  const machine = new MachineFixture();
  // A command that changes nothing counts for four rows.
  const entry = machine.entry(batch(Array(258).fill(make.revoke("l1"))));
  const applied = applyEntries(machine.tables, [entry, { ...entry, index: 2 }]);
  expect(applied.map(({ outcomes }) => outcomes.indexOf(undefined))).toEqual([256, 256]);
});

const hold = make.acquire("a");
const wait = make.acquire("a", { waitMs: 1_000 });
const release = make.release("a", "l1", 1);

test.each([
  ["an acquire", 14, [], hold],
  ["a renewal", 8, [hold], make.renew("l1")],
  ["two renewals in one millisecond", 9, [hold], make.renew("l1", "l1")],
  ["a release", 14, [hold], release],
  ["a handoff", 24, [hold, wait], release],
  ["a handoff to a set", 32, [hold, { ...wait, others: ["b"] }], release],
  ["the end of a lock-delay", 6, [{ ...hold, lockDelayMs: 1 }, make.breakLock("a")], make.renew()],
  [
    "an expiry with two expired waiters",
    36,
    [make.acquire("a", { ttlMs: 1 }), { ...wait, waitMs: 2 }, { ...wait, waitMs: 2 }],
    make.renew(),
  ],
])("%s is the work of %i rows", (_, work, before, body) => {
  const machine = new MachineFixture();
  for (const earlier of before) machine.do(earlier);
  expect(workOf(machine.advance(2), body)).toBe(work);
});

test.each([
  [7, 0],
  [8, 5],
])("at cluster version %i, five rows of compaction count for %i", (version, work) => {
  const draft = newDraft(MachineFixture.at(version).tables);
  countCompactionWork(draft, 5);
  expect(draft.work).toBe(work);
});
