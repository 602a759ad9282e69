import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { urgentKinds } from "../../../../src/core/machine/command.ts";
import {
  type CommandBody,
  parseLeaseId,
  type ReadOptions,
  toRevision,
} from "../../../../src/core/service/service.ts";
import { PendingWrites } from "../../../../src/core/service/writes/pending-writes.ts";
import { startRealNode } from "../../../kit/api/real-node.ts";

const max = 10;
const timeoutMs = 50;
let real: Awaited<ReturnType<typeof startRealNode>>;
beforeAll(async () => {
  // Two of the three are not there.
  real = await startRealNode(["n1", "n2", "n3"], {
    pendingProposalsMax: max,
    pendingReadsMax: max,
  });
});
afterAll(() => real.stop());

const leaseId = parseLeaseId("l1") ?? expect.unreachable();
const put: CommandBody = {
  kind: "configPut",
  key: "k",
  value: new Uint8Array(1),
  contentType: "text/plain",
  precondition: { kind: "none" },
  leaseId: null,
  author: null,
  comment: null,
};
const acquire = {
  kind: "lockAcquire",
  name: "l",
  lease: { kind: "own", ttlMs: 1_000 },
  waitMs: 0,
  owner: null,
  limit: 1,
} as const;
const write = (body: CommandBody) =>
  real.node.execute(body as typeof put, { caller: anyone, requestId: null, timeoutMs });
const read = (options: Pick<ReadOptions, "consistency" | "minRevision">) =>
  real.node.read<"config">(
    { kind: "config", key: "k", revision: null },
    { ...options, caller: anyone, timeoutMs },
  );
const later = toRevision(999_999);

const kinds: readonly {
  name: string;
  limit: string;
  ask: () => Promise<{ ok: boolean; error?: unknown }>;
}[] = [
  { name: "put", limit: "pendingProposalsMax", ask: () => write(put) },
  {
    name: "grant",
    limit: "pendingProposalsMax",
    ask: () => write({ kind: "leaseGrant", ttlMs: 1_000, owner: null }),
  },
  {
    name: "acquire",
    limit: "pendingProposalsMax",
    ask: () =>
      real.node.acquire(acquire, {
        caller: anyone,
        requestId: null,
        timeoutMs,
        holdMs: 10,
        signal: new AbortController().signal,
      }),
  },
  {
    name: "linearizable read",
    limit: "pendingReadsMax",
    ask: () => read({ consistency: "linearizable", minRevision: null }),
  },
  {
    name: "stale read of a revision",
    limit: "pendingReadsMax",
    ask: () => read({ consistency: "stale", minRevision: later }),
  },
  {
    name: "read of a revision",
    limit: "pendingReadsMax",
    ask: () => read({ consistency: "linearizable", minRevision: later }),
  },
];

describe("a node without a majority", () => {
  for (const { name, limit, ask } of kinds) {
    test(`rejects an excess ${name} at once, and accepts more after the others end`, async () => {
      for (let lap = 0; lap < 2; lap++) {
        const errors: unknown[] = [];
        const all = Array.from({ length: 50 }, async () => {
          const result = await ask();
          errors.push(result.error);
        });
        const { pendingProposals, pendingReads } = real.node.status();
        expect(pendingProposals + pendingReads).toBe(max);
        // At once is within this turn of the event loop: no timer has run, however long the turn
        // took.
        const atOnce = await new Promise((resolve) =>
          queueMicrotask(() => process.nextTick(() => resolve([...errors]))),
        );
        await Promise.all(all);
        expect(atOnce).toEqual(
          Array.from({ length: 50 - max }, () => ({ kind: "overloaded", limit, max })),
        );
        const kind = name.endsWith("of a revision") ? "revisionNotReached" : "noLeader";
        expect(errors.slice(50 - max)).toMatchObject(Array(max).fill({ kind }));
        expect(real.node.status()).toMatchObject({ pendingProposals: 0, pendingReads: 0 });
      }
    });
  }

  test("counts all kinds of writes together, and all kinds of reads", async () => {
    const all = kinds.flatMap(({ ask }) => Array.from({ length: 6 }, ask));
    expect(real.node.status()).toMatchObject({ pendingProposals: max, pendingReads: max });
    await Promise.all(all);
  });

  test("keeps separate capacity for renewals when other writes have used all of theirs", async () => {
    const puts = Array.from({ length: 50 }, () => write(put));
    const renewals = await Promise.all(
      Array.from({ length: 50 }, () => write({ kind: "leaseRenew", leaseIds: [leaseId] })),
    );
    expect(renewals.map((end) => !end.ok && end.error.kind)).toEqual([
      ...Array(10).fill("noLeader"),
      ...Array(40).fill("overloaded"),
    ]);
    await Promise.all(puts);
    expect(real.node.status().pendingProposals).toBe(0);
  });

  test("does not go on counting what could not be proposed", async () => {
    const malformed = { kind: "leaseRenew", leaseIds: ["7"] } as unknown as CommandBody;
    await expect(write(malformed)).rejects.toThrow();
    expect(real.node.status().pendingProposals).toBe(0);
  });
});

test("a write is counted until it is answered", async () => {
  const single = await startRealNode();
  try {
    while (single.node.status().role !== "leader")
      await new Promise((resolve) => setImmediate(resolve));
    const leaseIds = Array.from(
      { length: 1_000 },
      (_, i) => parseLeaseId(`l${i + 1}`) ?? expect.unreachable(),
    );
    let settled = 0;
    const all = Array.from({ length: 200 }, async () => {
      await single.node.execute<"leaseRenew">(
        { kind: "leaseRenew", leaseIds },
        { caller: anyone, requestId: null, timeoutMs: 20_000 },
      );
      settled += 1;
    });
    while (settled < all.length) {
      expect(single.node.status().pendingProposals).toBe(all.length - settled);
      await new Promise((resolve) => setImmediate(resolve));
    }
  } finally {
    await single.stop();
  }
});

test("a principal that floods a node with urgent writes leaves room for the puts and renewals of others, and for its own deletion", () => {
  const writes = new PendingWrites({
    pendingProposalsMax: 8,
    pendingBytesMax: 1_000_000,
    pendingReadsMax: 1,
  });
  const enter = (name: string, body: CommandBody) =>
    Array.from({ length: 20 }, () =>
      writes.tryAcquire(
        { kind: "principal", name, credential: { kind: "jwt" } },
        { weight: 1, isUrgent: urgentKinds.has(body.kind) },
      ),
    ).filter((end) => end.ok);
  for (let lap = 0; lap < 2; lap++) {
    const entered = [
      enter("eve", { kind: "leaseRevoke", leaseId }),
      enter("ann", put),
      enter("ann", { kind: "leaseRenew", leaseIds: [leaseId] }),
      enter("admin", { kind: "principalDelete", name: "eve" }),
    ];
    expect(entered.map(({ length }) => length)).toEqual([2, 8, 2, 2]);
    for (const { value: leave } of entered.flat()) leave();
    expect(writes.count).toBe(0);
  }
});

test.each([false, true])("pending writes (urgent: %s) are limited by their bytes", (isUrgent) => {
  const writes = new PendingWrites({ pendingProposalsMax: 100, pendingBytesMax: 100 });
  const errors = [20, 90].map(
    (weight) => writes.tryAcquire(anyone, { weight, isUrgent }).error?.limit,
  );
  expect(errors).toEqual([undefined, "pendingBytesMax"]);
});
