/**
 * Pins the bytes of every kind of command in the log. A change to them must raise the layout
 * number, or other versions would silently misread logs.
 */
import { describe, expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../src/core/codec/command-codec.ts";
import type { Origin } from "../../src/core/machine/audit.ts";
import type { PrincipalCaller } from "../../src/core/machine/caller.ts";
import type { CommandBody, CommandName, NewCommand } from "../../src/core/machine/command.ts";
import { kindsByTag } from "../../src/core/machine/commands/table.ts";
import { toFence, toRevision } from "../../src/core/machine/types.ts";
import { toLogIndex, toNodeId } from "../../src/core/raft/types.ts";
import { leaseId, make } from "../src/core/machine/machine-fixture.ts";
import { frozenCommands } from "./command-bytes.ts";
import { bytesOf, expectFrozen } from "./frozen.ts";

const raise =
  "raise commandLayout (codec/command-codec.ts), formatVersion (storage/records.ts), protocolVersion (transport/handshake.ts) and, once " +
  "a version was released, clusterVersionSupported (machine/versions.ts)";

const value = new Uint8Array([0, 1, 255]);
const put = { ...make.put("app/ü", ""), value };
const digest = "x".repeat(43);
const named: CommandName = { id: "r-1", since: { storeId: "s", index: toLogIndex(7) } };

const commands: {
  readonly [Kind in CommandBody["kind"]]: readonly Extract<CommandBody, { kind: Kind }>[];
} = {
  configPut: [
    put,
    {
      ...put,
      precondition: { kind: "absent" },
      leaseId: leaseId("l7"),
      author: "me",
      comment: "why",
    },
    { ...put, precondition: { kind: "exists" } },
    { ...put, precondition: make.modRevision(2 ** 40) },
  ],
  configDelete: [make.remove("k")],
  configDeleteRange: [
    make.removeRange("a/"),
    make.removeRange("a", {
      from: "ab",
      below: "ac",
      unchangedSince: toRevision(7),
      guard: { name: "n", fence: toFence(9) },
    }),
    make.removeRange("a/", { inParts: true }),
  ],
  configPurge: [
    { kind: "configPurge", key: "k", versions: [{ isStaged: true, endRevision: toRevision(7) }] },
  ],
  rolloutStart: [
    make.rollout("k", "1"),
    make.rollout("k", "1", {
      steps: [{ percent: 5, forMs: 300 }],
      labels: [["a", "b"]],
      healthKey: "h",
    }),
  ],
  rolloutRaise: [make.raiseRollout("k"), { ...make.raiseRollout("k", 25), comment: "c" }],
  rolloutEnd: [make.endRollout("k", "promoted"), make.endRollout("k", "aborted")],
  reviewPropose: [
    {
      kind: "reviewPropose",
      changes: [
        { key: "k", precondition: { kind: "absent" }, contentType: "a/b", comment: "c", value },
      ],
      comment: "why",
      rollout: make.rollout("k", "").plan,
      amends: { revision: toRevision(7), keys: ["k", "m"] },
    },
  ],
  reviewDecide: [
    {
      kind: "reviewDecide",
      state: "approved",
      revision: toRevision(7),
      size: 2,
      reason: "why",
      changes: [
        { key: "k", value },
        { key: "m", value: null },
      ],
    },
  ],
  historyCompact: [{ kind: "historyCompact", revision: toRevision(7) }],
  historyPin: [{ kind: "historyPin", revision: toRevision(7), member: toNodeId("n1") }],
  stateCheck: [
    {
      kind: "stateCheck",
      member: toNodeId("n1"),
      previous: null,
      slice: { table: "meta", below: null },
    },
    {
      kind: "stateCheck",
      member: toNodeId("n1"),
      previous: { index: 7, hash: "h".repeat(43) },
      slice: { table: "config", below: "k" },
    },
  ],
  stateReport: [
    { kind: "stateReport", member: toNodeId("n1"), hashed: null },
    {
      kind: "stateReport",
      member: toNodeId("n1"),
      hashed: { index: toLogIndex(7), hash: "h".repeat(43) },
    },
  ],
  lockAcquireAll: [make.acquireAll(["m", "n"])],
  lockProclaim: [{ ...make.release("n", "l7", 7), kind: "lockProclaim", owner: "me" }],
  transaction: [
    {
      kind: "transaction",
      conditions: [
        { kind: "key", key: "k", precondition: { kind: "absent" } },
        { kind: "fence", name: "n", fence: toFence(9) },
      ],
      writes: [
        {
          kind: "put",
          key: "k",
          value,
          contentType: "text/plain",
          leaseId: leaseId("l7"),
          comment: "why",
        },
        { kind: "delete", key: "m" },
      ],
      otherwise: [
        { kind: "put", key: "k", value, contentType: "text/plain", leaseId: null, comment: null },
      ],
    },
  ],
  configAdd: [
    make.add("k", 1),
    { ...make.add("k", -300, { min: 0, max: 2 ** 40 }), leaseId: leaseId("l7"), comment: "why" },
  ],
  leaseGrant: [{ ...make.lease(30_000), owner: "me" }],
  leaseRevoke: [make.revoke("l9")],
  leaseRenew: [make.renew("l1", "l22")],
  lockAcquire: [
    make.acquire("n", { ttlMs: 500 }),
    { ...make.acquireWith("l3", "n", 60_000), owner: "me" },
    make.acquire("n", { ttlMs: 500, limit: 100 }),
    { ...make.acquireWith("l3", "n"), limit: 2 },
  ],
  lockRelease: [make.release("n", "l3", 3)],
  lockCancel: [make.cancel("n", 4)],
  lockAsk: [make.ask("n"), make.ask("n", { by: "ann", reason: "why" })],
  lockBreak: [make.breakLock("n")],
  jobPut: [{ kind: "jobPut", name: "n", schedule: { cron: "c", timeZone: "z", nextTick: 9 } }],
  jobStart: [
    make.startJob("n", 7),
    make.startJob("n", 7, {
      owner: "me",
      lockDelayMs: 1,
      schedule: { cron: "c", timeZone: "z", nextTick: 9 },
      timeLimitMs: 2,
      attemptsMax: 3,
      missed: { after: 4, count: 5 },
    }),
  ],
  jobFinish: [make.finishJob("n", 3, "succeeded"), make.finishJob("n", 3, "interrupted", "e")],
  jobRetry: [
    { kind: "jobRetry", name: "n", tick: null },
    { kind: "jobRetry", name: "n", tick: 7 },
  ],
  jobDelete: [{ kind: "jobDelete", name: "n" }],
  jobPause: [{ kind: "jobPause", name: "n", reason: "r", by: "b" }],
  jobResume: [{ kind: "jobResume", name: "n", reason: null }],
  jobTrigger: [{ kind: "jobTrigger", name: "n", reason: "r", by: null }],
  jobCancel: [
    { kind: "jobCancel", name: "n", reason: null, by: null, tick: null },
    { kind: "jobCancel", name: "n", reason: "r", by: "b", tick: 7 },
  ],
  memberHello: [
    {
      kind: "memberHello",
      id: toNodeId("n2"),
      instanceId: "folder",
      version: 1,
      stateBytesMax: 2 ** 31,
    },
    {
      kind: "memberHello",
      id: toNodeId("n2"),
      instanceId: "folder",
      version: 8,
      stateBytesMax: 2 ** 31,
      protections: ["encryption", "authentication"],
    },
  ],
  rolePut: [
    {
      kind: "rolePut",
      name: "r",
      grants: [
        { kind: "config", verbs: ["read", "write"], prefix: "a/" },
        { kind: "lock", verbs: ["acquire"], exact: "n" },
      ],
    },
  ],
  roleDelete: [{ kind: "roleDelete", name: "r" }],
  principalPut: [{ kind: "principalPut", name: "ann", roles: ["r", "admin"] }],
  principalLimit: [
    { kind: "principalLimit", name: "ann", leasesMax: 300 },
    { kind: "principalLimit", name: "ann", leasesMax: null },
  ],
  principalDelete: [{ kind: "principalDelete", name: "ann" }],
  tokenCreate: [
    {
      kind: "tokenCreate",
      id: "t1",
      principal: "ann",
      digest,
      expiresAtMs: 1_767_225_600_000,
      label: "ci",
    },
    { kind: "tokenCreate", id: "t1", principal: "ann", digest, expiresAtMs: null, label: null },
  ],
  tokenRevoke: [{ kind: "tokenRevoke", id: "t1" }],
  membershipAsk: [
    { kind: "membershipAsk", ids: [toNodeId("n4")] },
    { kind: "membershipAsk", ids: [toNodeId("n1"), toNodeId("n4")] },
  ],
  identityBegin: [{ kind: "identityBegin", id: "t1", digest, label: "n1" }],
  identityRecover: [
    { kind: "identityRecover", member: toNodeId("n1"), principal: "ann", id: "t1", digest },
  ],
};

const withToken: PrincipalCaller = {
  kind: "principal",
  name: "ann",
  credential: { kind: "token", id: "t1" },
};
const origin: Origin = { address: "10.0.0.7", requestId: "q-1" };
type Case = Pick<NewCommand, "checked" | "origin" | "body"> & {
  readonly name: string;
  readonly by: CommandName | null;
  readonly caller?: PrincipalCaller;
};

const seen = [
  { key: "k", revision: toRevision(9) },
  { key: "m", revision: null },
];
const cases: readonly Case[] = [
  ...Object.entries(commands).flatMap(([kind, bodies]) =>
    bodies.map((body, position) => ({ name: `${kind} ${position + 1}`, by: null, body })),
  ),
  {
    name: "with a guard",
    by: null,
    body: { ...make.remove("k"), guard: { name: "n", fence: toFence(7) } },
  },
  {
    name: "an addition with a guard",
    by: null,
    body: { ...make.add("k", 1), guard: { name: "n", fence: toFence(7) } },
  },
  {
    name: "a transaction with a guard",
    by: null,
    body: { ...make.transaction([], {}), guard: { name: "n", fence: toFence(7) } },
  },
  {
    name: "a part of a rollback",
    by: null,
    body: {
      ...make.transaction([], {}),
      rollback: { prefix: "p", toRevision: 7, fromRevision: 9, isLast: true },
    },
  },
  { name: "a refresh", by: null, body: { ...commands.reviewPropose[0], seen } },
  { name: "an approval of moved keys", by: null, body: { ...commands.reviewDecide[0], seen } },
  { name: "with an override", by: null, body: { ...make.remove("k"), override: "why" } },
  {
    name: "with terms",
    by: null,
    body: { ...make.acquire("n"), reentryKey: "e", lockDelayMs: 300 },
  },
  {
    name: "a set that waits",
    by: null,
    body: { ...make.acquire("n", { waitMs: 1 }), others: ["m"] },
  },
  { name: "a break with a fence", by: null, body: { ...make.breakLock("n"), fence: 7 } },
  { name: "with a reason", by: null, body: { ...make.breakLock("n"), reason: "why" } },
  {
    name: "with more comparisons",
    by: null,
    body: make.transaction(
      [
        { kind: "version", key: "k", version: 3 },
        { kind: "value", key: "k", value },
      ],
      {},
    ),
  },
  { name: "named", by: named, body: make.breakLock("n") },
  { name: "named without a past", by: { ...named, since: null }, body: make.breakLock("n") },
  { name: "with a token", by: null, caller: withToken, body: make.breakLock("n") },
  { name: "with a token, and named", by: named, caller: withToken, body: make.breakLock("n") },
  {
    name: "with a certificate",
    by: null,
    caller: { ...withToken, credential: { kind: "certificate" } },
    body: make.breakLock("n"),
  },
  { name: "checked", by: null, checked: { revision: toRevision(7), finding: "kept" }, body: put },
  {
    name: "with a token, and checked",
    by: null,
    caller: withToken,
    checked: { revision: toRevision(300), finding: "forced" },
    body: put,
  },
  { name: "with an origin", by: named, origin, body: make.breakLock("n") },
  {
    name: "with a token and an origin",
    by: null,
    caller: withToken,
    origin,
    body: make.breakLock("n"),
  },
  {
    name: "with a JWT",
    by: null,
    caller: { ...withToken, credential: { kind: "jwt" } },
    body: make.breakLock("n"),
  },
  {
    name: "with single sign-on",
    by: null,
    caller: { ...withToken, credential: { kind: "signOn", groups: ["group:a"], displayName: "b" } },
    body: make.breakLock("n"),
  },
];

describe("a command has its frozen bytes", () => {
  for (const { name, by, caller = null, ...command } of cases) {
    test(name, () => {
      expectFrozen(encodeCommand({ caller, request: by, ...command }), frozenCommands[name], raise);
      const fingerprint = caller === null ? "PMnzFyVx85K1cf0P2tmkEc" : "FNBLFXCkyOvlIMflnunPhM";
      const read = decodeCommand(bytesOf(frozenCommands[name]));
      expect(read).toStrictEqual({ request: by && { ...by, fingerprint }, caller, ...command });
    });
  }

  test("every kind of command has a case", () => {
    expect([...new Set(cases.map(({ body }) => body.kind))].sort()).toEqual(kindsByTag.toSorted());
  });

  test("every fixture belongs to one of these commands", () => {
    expect(Object.keys(frozenCommands).sort()).toEqual(cases.map(({ name }) => name).sort());
  });
});
