/** Builds stores of a given number of keys under `jobs/`, each in a state that makes work hard. */
import { readMeta } from "../../../../../src/core/machine/state/meta.ts";
import { type MachineFixture, make } from "../machine-fixture.ts";
import type { MeasuredMachine } from "./measured-machine.ts";

export const layouts = {
  "one folder": (number: number) => `jobs/${100_000 + number}`,
  "a folder for each key": (number: number) => `jobs/${100_000 + number}/state`,
  "names out of order": (number: number) => `jobs/${(number * 7_919) % 100_003}`,
};

export type Shape = {
  readonly layout: keyof typeof layouts;
  /** Whether keys are deleted by prefix, or in transactions. */
  readonly deletesRanges: boolean;
};

type Build = (measured: MeasuredMachine, shape: Shape, keys: number) => Promise<void>;

const keysPerTransaction = 50;
const value = "x".repeat(200);

function write(machine: MachineFixture, shape: Shape, from: number, below: number, text): void {
  for (let first = from; first < below; first += keysPerTransaction) {
    const keys = Array.from({ length: keysPerTransaction }, (_, offset) => first + offset);
    const writes = keys.map((number) => [layouts[shape.layout](number), text]);
    machine.do(make.transaction([], Object.fromEntries(writes)));
  }
}

function empty(machine: MachineFixture, shape: Shape, keys: number): void {
  if (!shape.deletesRanges) write(machine, shape, 0, keys, null);
  else while (machine.do(make.removeRange("jobs/", { inParts: true })).more);
}

/** Sets the quota to the size of the current data and `spareBytes`. */
function limitQuota({ tables }: MachineFixture, spareBytes: number): void {
  const meta = readMeta(tables);
  tables.put("meta", "state", {
    ...meta,
    quotaBytes: meta.usedBytes - meta.pastBytes + spareBytes,
  });
}

const fresh: Build = async ({ machine, checkpoint }, shape, keys) => {
  // A seek that leaves `jobs/` finds this value.
  machine.do(make.put("large", "x".repeat(512 * 1024)));
  write(machine, shape, 0, keys, value);
  await checkpoint();
};

export const stores: Readonly<Record<string, Build>> = {
  fresh,

  /** All deleted rows are still on disk. */
  async "just emptied"(measured, shape, keys) {
    await fresh(measured, shape, keys);
    empty(measured.machine, shape, keys);
  },

  /** It has begun to be emptied, and history has used up its share of the quota. */
  async full(measured, shape, keys) {
    await fresh(measured, shape, keys + keys / 2);
    limitQuota(measured.machine, 0);
    write(measured.machine, shape, 0, keys / 2, null);
  },

  /** The tail of the queue grows while its head is deleted, with checkpoints in between. */
  async churning(measured, shape, keys) {
    const { machine, checkpoint } = measured;
    await fresh(measured, shape, keys);
    limitQuota(machine, 512 * 1024);
    for (let head = 0; head < keys / 2; head += keysPerTransaction) {
      write(machine, shape, keys + head, keys + head + keysPerTransaction, value);
      write(machine, shape, head, head + keysPerTransaction, null);
      if (head === keys / 4) await checkpoint();
    }
  },
};
