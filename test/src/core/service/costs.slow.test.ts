// Counts what an operation costs the cluster: messages, bytes, disk writes and promises. Counts are
// the same on every machine. Each limit is the current cost plus a few percent. Lower it after an
// optimization, and explain any increase in the commit.

import { createHook } from "node:async_hooks";
import { afterEach, expect, test, vi } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { checkpointLimits } from "../../../../src/core/replica/checkpointer.ts";
import { KeyholdNode } from "../../../../src/core/service/node.ts";
import { encodeMessage } from "../../../../src/node/transport/frame.ts";
import { MemoryStorage } from "../../../contracts/memory-storage.ts";
import { NodeCluster } from "./node-cluster.ts";

/** Summed over the three nodes. */
type Costs = {
  messages: number;
  messageBytes: number;
  diskWrites: number;
  tableRows: number;
  promises: number;
};

const operations = 1_024;
/**
 * Concurrent callers, spread over the nodes. A round starts when the previous one has completed.
 */
const callers = 64;
const options = { caller: anyone, requestId: null, timeoutMs: 5_000 } as const;
const value = new Uint8Array(256).fill(120);
const rest = {
  contentType: "application/json",
  precondition: { kind: "none" },
  leaseId: null,
  author: null,
} as const;
const put = { kind: "configPut", value, comment: null, ...rest } as const;

afterEach(() => {
  vi.restoreAllMocks();
});

/** The cost of 1,000 calls of `operation`, each with a node and a unique number. */
async function costsOf(
  operation: (node: KeyholdNode, index: number) => Promise<{ readonly ok: boolean }>,
  limits: ConstructorParameters<typeof NodeCluster>[0] = {},
): Promise<Costs> {
  const cluster = new NodeCluster({
    logEntriesMax: 1_000_000,
    forwardBytesMax: 1_000_000,
    pendingReadsMax: 1_000,
    ...limits,
  });
  await cluster.tick(20);
  const costs: Costs = { messages: 0, messageBytes: 0, diskWrites: 0, tableRows: 0, promises: 0 };
  const { receive } = KeyholdNode.prototype;
  vi.spyOn(KeyholdNode.prototype, "receive").mockImplementation(function (
    this: KeyholdNode,
    message,
  ) {
    costs.messages += 1;
    costs.messageBytes += encodeMessage(message).length;
    return receive.call(this, message);
  });
  const { writeLog, writeTables } = MemoryStorage.prototype;
  vi.spyOn(MemoryStorage.prototype, "writeLog").mockImplementation(function (
    this: MemoryStorage,
    write,
    done,
  ) {
    costs.diskWrites += 1;
    writeLog.call(this, write, done);
  });
  vi.spyOn(MemoryStorage.prototype, "writeTables").mockImplementation(function (
    this: MemoryStorage,
    writes,
    done,
  ) {
    costs.diskWrites += 1;
    costs.tableRows += writes.length;
    writeTables.call(this, writes, done);
  });
  const hook = createHook({
    init: (_id, type) => {
      if (type === "PROMISE") costs.promises += 1;
    },
  }).enable();
  let answered = 0;
  for (let first = 0; first < operations; first += callers) {
    for (let caller = 0; caller < callers; caller += 1) {
      void operation(cluster.member(caller % 3).node, first + caller).then((end) => {
        if (end.ok) answered += 1;
      });
    }
    for (let ticks = 0; answered < first + callers && ticks < 100; ticks += 1) {
      await cluster.tick(1);
      // Every caller that has its result continues before the next tick.
      await new Promise(setImmediate);
    }
  }
  hook.disable();
  cluster.stop();
  expect(answered, "every operation succeeds").toBe(operations);
  const perThousand = (count: number) => Math.round((count * 1_000) / operations);
  return {
    messages: perThousand(costs.messages),
    messageBytes: perThousand(costs.messageBytes),
    diskWrites: perThousand(costs.diskWrites),
    tableRows: perThousand(costs.tableRows),
    promises: perThousand(costs.promises),
  };
}

function expectWithin(costs: Costs, bounds: Costs): void {
  const over = Object.entries(costs).filter(([name, cost]) => cost > bounds[name as keyof Costs]);
  expect(Object.fromEntries(over), `of 1,000 operations: ${JSON.stringify(costs)}`).toEqual({});
}

test("1,000 puts stay within their recorded cost", async () => {
  const costs = await costsOf((node, index) =>
    node.execute<"configPut">({ ...put, key: `k/${index}` }, options),
  );
  expectWithin(costs, {
    messages: 510,
    messageBytes: 840_000,
    diskWrites: 190,
    tableRows: 3_100,
    promises: 4_200,
  });
});

test("1,000 linearizable gets stay within their recorded cost and write nothing", async () => {
  const read = {
    caller: anyone,
    consistency: "linearizable",
    minRevision: null,
    timeoutMs: 5_000,
  } as const;
  const costs = await costsOf((node, index) =>
    node.read<"config">({ kind: "config", key: `k/${index}`, revision: null }, read),
  );
  expectWithin(costs, {
    messages: 255,
    messageBytes: 4_700,
    diskWrites: 0,
    tableRows: 0,
    promises: 2_200,
  });
});

const held = { ...options, holdMs: 0, signal: new AbortController().signal };
const lease = { kind: "own", ttlMs: 30_000 } as const;

async function lockAndUnlock(node: KeyholdNode, index: number): Promise<{ readonly ok: boolean }> {
  const name = `l/${index}`;
  const granted = await node.acquire(
    { kind: "lockAcquire", name, lease, waitMs: 0, owner: null, limit: 1 },
    held,
  );
  if (!granted.ok || granted.value.kind !== "granted") return { ok: false };
  const { leaseId, fence } = granted.value;
  return node.execute<"lockRelease">({ kind: "lockRelease", name, leaseId, fence }, options);
}

test("1,000 acquire and release pairs stay within their recorded cost", async () => {
  const costs = await costsOf(lockAndUnlock);
  expectWithin(costs, {
    messages: 1_020,
    messageBytes: 209_000,
    diskWrites: 380,
    tableRows: 18_500,
    promises: 12_500,
  });
});

test("1,000 locks released within one checkpoint interval write few rows", async () => {
  // The other tests checkpoint on every tick.
  const costs = await costsOf(lockAndUnlock, {
    checkpoints: { ...checkpointLimits, changeAgeMsMax: 100 },
  });
  expect(costs.tableRows).toBeGreaterThan(0);
  expectWithin(costs, {
    messages: 1_020,
    messageBytes: 209_000,
    diskWrites: 295,
    tableRows: 1_320,
    promises: 12_500,
  });
});
