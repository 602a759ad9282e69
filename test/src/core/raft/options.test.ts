import { describe, expect, test } from "vitest";
import {
  type OptionsError,
  type RaftOptions,
  validateOptions,
} from "../../../../src/core/raft/options.ts";
import { createRaft } from "../../../../src/core/raft/raft.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { createMemoryDisk, readerOf } from "./memory-disk.ts";
import { index, membershipWith } from "./node-fixture.ts";
import { defaultOptions } from "./scripted-cluster.ts";

const n1 = toNodeId("n1");
const options: RaftOptions = { ...defaultOptions, id: n1, incarnationId: "run", seed: 1 };

const wrong: readonly { readonly given: Partial<RaftOptions>; readonly fault: OptionsError }[] = [
  { given: { tickMs: 0 }, fault: { option: "tickMs", message: "0 is not above 0" } },
  { given: { tickMs: Number.NaN }, fault: { option: "tickMs", message: "NaN is not above 0" } },
  {
    given: { heartbeatTicks: 0 },
    fault: { option: "heartbeatTicks", message: "0 is not a positive integer" },
  },
  {
    given: { electionTicks: 9.5 },
    fault: { option: "electionTicks", message: "9.5 is not a positive integer" },
  },
  {
    given: { electionTicks: 11, heartbeatTicks: 4 },
    fault: { option: "electionTicks", message: "11 is less than three times heartbeatTicks (4)" },
  },
  {
    given: { tickMs: 20, heartbeatTicks: 2, leasePromiseMs: 50 },
    fault: {
      option: "leasePromiseMs",
      message: "four fifths of 50 do not outlast the 40 ms between heartbeats",
    },
  },
  {
    given: { tickMs: 20, electionTicks: 10, leasePromiseMs: 201 },
    fault: { option: "leasePromiseMs", message: "201 is longer than an election timeout (200 ms)" },
  },
  {
    given: { leasePromiseMs: -1 },
    fault: {
      option: "leasePromiseMs",
      message: "four fifths of -1 do not outlast the 40 ms between heartbeats",
    },
  },
  { given: { incarnationId: "" }, fault: { option: "incarnationId", message: "is empty" } },
  {
    given: { inFlightMessagesMax: 0 },
    fault: { option: "inFlightMessagesMax", message: "0 is not a positive integer" },
  },
  {
    given: { applyLagEntriesMax: -1 },
    fault: { option: "applyLagEntriesMax", message: "-1 is not a positive integer" },
  },
  {
    given: { messageBytesMax: 1000, inFlightBytesMax: 999 },
    fault: {
      option: "inFlightBytesMax",
      message: "999 does not hold one message of messageBytesMax (1000)",
    },
  },
  {
    given: { earlierPromiseMs: -1 },
    fault: { option: "earlierPromiseMs", message: "-1 is below 0" },
  },
];

describe("invalid options", () => {
  test.each(wrong)("$fault.option: $fault.message", ({ given, fault }) => {
    expect(validateOptions({ ...options, ...given })).toEqual({ ok: false, error: fault });
  });

  test("make createRaft throw", () => {
    const disk = createMemoryDisk(membershipWith({ voters: [n1] }));
    const persisted = { hardState: disk.hardState, log: readerOf(disk), appliedIndex: index(0) };
    expect(() => createRaft({ ...options, electionTicks: 5 }, persisted)).toThrow(
      "electionTicks: 5 is less than three times heartbeatTicks (2)",
    );
  });
});

test("the limits are inclusive: a promise may equal the election timeout or just exceed a heartbeat interval", () => {
  for (const leasePromiseMs of [0, 51, 200]) {
    const valid = { ...options, tickMs: 20, electionTicks: 10, heartbeatTicks: 2, leasePromiseMs };
    expect(validateOptions(valid)).toEqual({ ok: true, value: valid });
  }
});

test("an election timeout may be three heartbeats, and the window one message", () => {
  const least = { electionTicks: 6, heartbeatTicks: 2, messageBytesMax: 9, inFlightBytesMax: 9 };
  expect(validateOptions({ ...options, ...least }).ok).toBe(true);
});

test.each([
  "messageBytesMax",
  "inFlightMessagesMax",
  "inFlightBytesMax",
  "uncommittedBytesMax",
  "applyBytesMax",
  "applyLagEntriesMax",
])("%s cannot be 0", (option) => {
  expect(validateOptions({ ...options, [option]: 0 })).toMatchObject({ error: { option } });
});
