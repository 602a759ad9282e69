import { expect, test } from "vitest";
import {
  decodeCommands,
  encodeBatch,
  encodeCommand,
} from "../../../../src/core/codec/command-codec.ts";
import { anyone } from "../../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { make } from "../machine/machine-fixture.ts";
import { DriverCluster } from "../replica/driver-cluster.ts";

type Request = { readonly body: CommandBody; readonly id?: string; readonly caller?: object };

/**
 * Proposes the requests in one step of a follower, and returns their outcomes and the number of
 * entries.
 */
function run(cluster: DriverCluster, requests: readonly Request[]) {
  const { n2 } = cluster;
  const before = n2.driver.appliedIndex;
  const outcomes = [];
  for (const [i, { body, id, caller = anyone }] of requests.entries()) {
    const request = id === undefined ? null : { id, since: null };
    const settle = ({ outcome }) => (outcomes[i] = outcome.ok ? outcome.value : outcome.error.kind);
    n2.store.propose({ body, caller, request, deadlineMs: n2.nowMs + 1_000_000, settle });
  }
  cluster.tick(5);
  expect(new Set(cluster.machines.map((machine) => machine.hash)).size).toBe(1);
  return { outcomes, entries: n2.driver.appliedIndex - before };
}

test("eight commands take one entry and keep their own outcomes", () => {
  const stranger = { kind: "principal", name: "nobody", credential: { kind: "certificate" } };
  const result = run(new DriverCluster(), [
    { body: make.put("k", "1"), id: "r1" },
    { body: make.put("k", "1"), id: "r1" },
    { body: make.put("k", "2"), id: "r1" },
    { body: make.put("k", "3"), caller: stranger },
    { body: make.put("k", "4", { precondition: { kind: "absent" } }) },
    { body: make.acquire("n") },
    { body: make.acquire("n", { waitMs: 10_000 }), id: "r2" },
    { body: make.release("n", "l2", 2) },
  ]);
  expect(result).toMatchObject({
    entries: 1,
    outcomes: [
      { version: 1, modRevision: 1 },
      { version: 1, modRevision: 1 },
      "requestMismatch",
      "unauthenticated",
      "revisionMismatch",
      { kind: "granted", fence: 2 },
      { kind: "queued", ticket: 3 },
      { revision: 4 },
    ],
  });
});

test("an entry holds at most 32 commands, and a large value gets its own", () => {
  const cluster = new DriverCluster();
  const puts = (length: number, value: string) =>
    Array.from({ length }, (_, i) => ({ body: make.put(`k${i}`, value) }));
  expect(run(cluster, puts(65, "1")).entries).toBe(3);
  expect(run(cluster, puts(3, "1".repeat(17_000))).entries).toBe(3);
});

test("a batch stops after four revocations of 64 keys each, and the skipped commands run once in entries of their own", () => {
  const cluster = new DriverCluster();
  const grants = Array.from({ length: 8 }, () => ({
    body: { kind: "leaseGrant", ttlMs: 600_000, owner: null },
  }));
  const leaseIds = run(cluster, grants).outcomes.map(({ leaseId }) => leaseId);
  for (const leaseId of leaseIds) {
    const puts = Array.from({ length: 64 }, (_, i) => ({
      body: make.put(`${leaseId}/${i}`, "1", { lease: leaseId }),
    }));
    expect(run(cluster, puts).entries).toBe(2);
  }
  const revocations = leaseIds.map((leaseId) => ({ body: { kind: "leaseRevoke", leaseId } }));
  expect(run(cluster, [...revocations, { body: make.put("k", "1") }])).toMatchObject({
    entries: 6,
    outcomes: [
      ...[521, 522, 523, 524, 525, 526, 527, 528].map((revision) => ({ revision })),
      { version: 1, modRevision: 529 },
    ],
  });
});

const encode = (body: CommandBody) => encodeCommand({ caller: null, request: null, body });
const put = encode(make.put("k", "1"));
const pair = encodeBatch([put, put]);

test.each([
  {
    name: "one command",
    bytes: Uint8Array.of(10, 1, put.length, ...put),
    message: "batch.length is not",
  },
  { name: "33 commands", bytes: Uint8Array.of(10, 33), message: "batch.length is not" },
  { name: "a missing byte", bytes: pair.subarray(0, -1), message: "command is not written" },
  { name: "a trailing byte", bytes: Uint8Array.of(...pair, 0), message: "command is not written" },
  {
    name: "a nested batch",
    bytes: encodeBatch([put, pair]),
    message: "the layout of a command is not",
  },
  ...[0, 1, 2].map((at) => ({
    name: `an unbatchable command at index ${at}`,
    bytes: encodeBatch([put, put, put].with(at, encode(make.breakLock("n")))),
    message: "allowed in a batch",
  })),
])("a batch with $name is malformed", ({ bytes, message }) => {
  expect(() => decodeCommands(bytes)).toThrow(message);
});
