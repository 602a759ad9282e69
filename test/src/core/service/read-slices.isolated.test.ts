import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { type Query, type ReadOptions, toRevision } from "../../../../src/core/service/service.ts";
import { startRealNode } from "../../../kit/api/real-node.ts";

let real: Awaited<ReturnType<typeof startRealNode>>;
const timeoutMs = 20_000;
const list = {
  kind: "configList",
  prefix: "big/",
  after: null,
  revision: null,
  limit: 1_000,
  bytesMax: 1024 * 1024,
} as const;
const one = { kind: "config", key: "small", revision: null } as const;

async function put(key: string, bytes: number): Promise<void> {
  const value = Buffer.alloc(bytes, 0x61);
  const rest = {
    contentType: "text/plain",
    precondition: { kind: "none" },
    leaseId: null,
    author: null,
    comment: null,
  } as const;
  const written = await real.node.execute<"configPut">(
    { kind: "configPut", key, value, ...rest },
    { caller: anyone, requestId: null, timeoutMs },
  );
  expect(written.ok).toBe(true);
}

beforeAll(async () => {
  real = await startRealNode();
  for (let i = 0; i < 4; i++) await put(`big/${i}`, 250_000);
  await put("small", 10);
});
afterAll(() => real.stop());

/**
 * Issues all reads at once, and returns the most results that arrived in one event-loop iteration.
 */
async function mostPerIteration(
  count: number,
  query: Query,
  options: ReadOptions,
  release?: () => Promise<void>,
): Promise<number> {
  let iteration = 0;
  let running = true;
  const next = () => {
    iteration += 1;
    if (running) setImmediate(next);
  };
  next();
  const perIteration = new Map<number, number>();
  const reads = Array.from({ length: count }, async () => {
    const result = await real.node.read<"config">(query as typeof one, options);
    expect(result.ok).toBe(true);
    perIteration.set(iteration, (perIteration.get(iteration) ?? 0) + 1);
  });
  await release?.();
  await Promise.all(reads);
  running = false;
  return Math.max(...perIteration.values());
}

describe("simultaneous reads", () => {
  for (const consistency of ["linearizable", "stale"] as const) {
    test(`are served one list per iteration, ${consistency}`, async () => {
      // The immediate result and the first of the next slice may share an iteration.
      expect(
        await mostPerIteration(16, list, {
          caller: anyone,
          consistency,
          minRevision: null,
          timeoutMs,
        }),
      ).toBeLessThanOrEqual(2);
    });

    test(`are served one list per iteration when one write unblocks them, ${consistency}`, async () => {
      const minRevision = toRevision(real.node.position().revision + 1);
      const most = await mostPerIteration(
        16,
        list,
        { caller: anyone, consistency, minRevision, timeoutMs },
        () => put("other", 1),
      );
      expect(most).toBeLessThanOrEqual(2);
    });

    test(`are spread over iterations when one write unblocks a thousand small ones, ${consistency}`, async () => {
      const minRevision = toRevision(real.node.position().revision + 1);
      const most = await mostPerIteration(
        1_000,
        one,
        { caller: anyone, consistency, minRevision, timeoutMs },
        () => put("other", 1),
      );
      // The scheduler runs up to 256 tasks inline and 256 from its queue in one iteration.
      expect(most).toBeLessThanOrEqual(512);
    });
  }
});
