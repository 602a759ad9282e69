import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../../../src/core/codec/command-codec.ts";
import { termNames } from "../../../../src/core/machine/locks/terms.ts";
import { waiterKey } from "../../../../src/core/machine/state/keys.ts";
import { rowBytes } from "../../../../src/core/machine/state/usage.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

const terms = { reentryKey: "twelve bytes", lockDelayMs: 300 };
const textBytesOfTerms = 12;

/** Queues an acquire, after a round trip through its bytes, and then hands the lock to it. */
function waitAndHold(more: object) {
  const machine = new MachineFixture();
  const { fence, leaseId } = machine.do(make.acquire("n"));
  const body = { ...make.acquire("n", { waitMs: 1_000 }), ...more };
  const command = decodeCommand(encodeCommand({ caller: null, request: null, body }));
  const key = waiterKey("n", machine.do(command.body).ticket);
  const waiter = machine.tables.get("waiters", key);
  machine.do(make.release("n", leaseId, fence));
  const lock = machine.tables.get("locks", "n");
  const bytes = { waiter: rowBytes("waiters", key, waiter), lock: rowBytes("locks", "n", lock) };
  return { waiter, hold: lock.holders[0], bytes };
}

test("the sample has every term of a hold", () => {
  expect(Object.keys(terms)).toEqual(termNames);
});

test("an acquire of a free lock stores its terms", () => {
  const machine = new MachineFixture();
  machine.do({ ...make.acquire("n"), ...terms });
  expect(machine.tables.get("locks", "n").holders).toMatchObject([terms]);
});

test("the terms pass from the command through the wait to the hold", () => {
  expect(waitAndHold(terms)).toMatchObject({ waiter: terms, hold: terms });
});

test("the texts among the terms count toward the quota", () => {
  const { waiter, lock } = waitAndHold({}).bytes;
  expect(waitAndHold(terms).bytes).toEqual({
    waiter: waiter + textBytesOfTerms,
    lock: lock + textBytesOfTerms,
  });
});
