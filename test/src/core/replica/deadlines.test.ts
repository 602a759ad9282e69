// Each request is made on a leader without a quorum, or on a node without a leader, so only a
// deadline or a shutdown can settle it.

import { describe, expect, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import type { LeaseId, Revision, Ticket } from "../../../../src/core/machine/types.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { LockWaits } from "../../../../src/core/service/lock-waits.ts";
import { DriverCluster, type Machine } from "./driver-cluster.ts";

type Tell = (end: string) => void;
type Kind = {
  readonly name: string;
  /** The node that gets the request. n1 is the leader. */
  readonly at: "n1" | "n3";
  readonly begin: (machine: Machine, deadlineMs: number, tell: Tell) => void;
  readonly expires: string;
  readonly closes: string;
};

const n4 = toNodeId("n4");
const write = (machine: Machine, deadlineMs: number, tell: Tell) =>
  machine.store.propose({
    caller: anyone,
    body: { kind: "lockBreak", name: "l" },
    request: null,
    deadlineMs,
    settle: ({ kind }) => tell(kind),
  });
/** Each renewal fills a command, so the last of many still waits after a few ticks. */
const renew =
  (times: number) =>
  (machine: Machine, deadlineMs: number, tell: Tell): void => {
    for (let time = 1; time <= times; time++) {
      const isLast = time === times;
      machine.store.propose({
        caller: anyone,
        body: {
          kind: "leaseRenew",
          leaseIds: Array.from({ length: 100 }, (_, index) => `l${100 * time + index}` as LeaseId),
        },
        request: null,
        deadlineMs,
        settle: ({ kind }) => isLast && tell(kind),
      });
      machine.stepOnce();
    }
  };
const read = (machine: Machine, deadlineMs: number, tell: Tell) =>
  machine.driver.readIndex({ deadlineMs, settle: ({ kind }) => tell(kind) });

const kinds: readonly Kind[] = [
  {
    name: "a write in the log",
    at: "n1",
    begin: write,
    expires: "outcomeUnknown",
    closes: "outcomeUnknown",
  },
  {
    name: "a write without a leader",
    at: "n3",
    begin: write,
    expires: "noLeader",
    closes: "shuttingDown",
  },
  {
    name: "a renewal in the log",
    at: "n1",
    begin: renew(1),
    expires: "outcomeUnknown",
    closes: "outcomeUnknown",
  },
  {
    name: "a renewal that waits for others",
    at: "n1",
    begin: renew(20),
    expires: "noLeader",
    closes: "shuttingDown",
  },
  {
    name: "a read that is confirmed",
    at: "n1",
    begin: read,
    expires: "noLeader",
    closes: "shuttingDown",
  },
  {
    name: "a read without a leader",
    at: "n3",
    begin: read,
    expires: "noLeader",
    closes: "shuttingDown",
  },
  {
    name: "a revision that does not come",
    at: "n1",
    begin: ({ store }, deadlineMs, tell) =>
      store.whenRevision({
        revision: 1000 as Revision,
        deadlineMs,
        settle: (reached) => tell(String(reached)),
      }),
    expires: "false",
    closes: "false",
  },
  {
    name: "a change of the membership",
    at: "n1",
    begin: ({ driver }, deadlineMs, tell) => {
      const change = {
        kind: "addLearner",
        id: n4,
        address: { peerUrl: "memory:n4", apiUrl: "" },
      } as const;
      driver.changeMembership({ change, deadlineMs, settle: ({ kind }) => tell(kind) });
    },
    expires: "outcomeUnknown",
    closes: "outcomeUnknown",
  },
  {
    name: "a transfer of leadership",
    at: "n1",
    begin: ({ driver }, deadlineMs, tell) =>
      driver.transferLeadership({ to: null, deadlineMs, settle: ({ kind }) => tell(kind) }),
    expires: "outcomeUnknown",
    closes: "shuttingDown",
  },
];

/** Starts a request of `kind` that can never complete, with a deadline in 40 ms. */
function waiting(kind: Kind): {
  readonly machine: Machine;
  readonly ends: readonly string[];
  readonly run: () => void;
} {
  const cluster = new DriverCluster();
  cluster.fill(1, 2);
  if (kind.at === "n3") {
    // It forgets its leader when its election timeout passes during the partition.
    cluster.n3.away = true;
    for (let tick = 0; tick < 30; tick++) cluster.n3.tick();
  }
  for (const machine of cluster.machines) machine.away = true;
  const machine = cluster[kind.at];
  const run = () => {
    for (let steps = 0; machine.stepOnce(); steps++)
      if (steps > 1000) throw new Error("the machine does not come to rest");
  };
  run();
  const ends: string[] = [];
  kind.begin(machine, machine.nowMs + 40, (end) => ends.push(end));
  run();
  return { machine, ends, run };
}

describe("a pending request settles", () => {
  test.each(kinds)("at its deadline: $name", (kind) => {
    const { machine, ends, run } = waiting(kind);
    for (let tick = 0; tick < 3; tick++) [machine.tick(), run()];
    expect(ends).toEqual([]);
    for (let tick = 0; tick < 2; tick++) [machine.tick(), run()];
    expect(ends).toEqual([kind.expires]);
  });

  test.each(kinds)("at shutdown: $name", (kind) => {
    const { machine, ends } = waiting(kind);
    expect(ends).toEqual([]);
    machine.driver.stop();
    expect(ends).toEqual([kind.closes]);
    machine.driver.stop();
    expect(ends).toHaveLength(1);
  });

  test("at shutdown: a lock wait, which can be resumed on another node", () => {
    const waits = new LockWaits(() => []);
    let lost = 0;
    const wait = { name: "l", ticket: 1 as Ticket, leaseId: "l1" as LeaseId, ownTtlMs: null };
    waits.add(
      wait,
      () => undefined,
      () => (lost += 1),
    );
    waits.close();
    waits.close();
    expect([lost, waits.count]).toEqual([1, 0]);
  });
});
