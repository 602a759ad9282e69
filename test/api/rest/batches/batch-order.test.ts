import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { BatchOperation } from "../../../../api/rest/batches/batch-operations.ts";
import { BatchOrder } from "../../../../api/rest/batches/batch-routes.ts";

type Drawn = { readonly key?: string; readonly name?: string; readonly leaseId?: string };

const [name, leaseId] = [fc.constantFrom("a", "b", "c"), fc.constantFrom("l1", "l2")];
const operation = fc.oneof(
  fc.record({ key: name, leaseId }, { requiredKeys: ["key"] }),
  fc.record({ name, leaseId }, { requiredKeys: ["name"] }),
  fc.record({ leaseId }, { requiredKeys: [] }),
);

function areOrdered(one: Drawn, other: Drawn): boolean {
  const share = (field: keyof Drawn) => one[field] !== undefined && one[field] === other[field];
  const isOnLease = ({ key, name }: Drawn) => key === undefined && name === undefined;
  return (
    share("key") || share("name") || (share("leaseId") && (isOnLease(one) || isOnLease(other)))
  );
}

test("an operation starts exactly when all its predecessors have completed", async () => {
  const batch = fc.array(fc.tuple(operation, fc.nat()), { maxLength: 12 });
  const property = fc.property(batch, async (drawn) => {
    const operations: readonly Drawn[] = drawn.map(([one]) => one);
    const order = new BatchOrder();
    const [running, ended] = [new Map<number, (answer: string) => void>(), new Set<number>()];
    for (const [index, one] of operations.entries())
      void order.add(one as BatchOperation, () => new Promise((end) => running.set(index, end)));
    for (const [, choice] of drawn) {
      await new Promise((resolve) => setImmediate(resolve));
      const isFree = (one: Drawn, index: number) =>
        operations
          .slice(0, index)
          .every((earlier, at) => ended.has(at) || !areOrdered(earlier, one));
      const free = operations.flatMap((one, index) =>
        !ended.has(index) && isFree(one, index) ? [index] : [],
      );
      expect(new Set(running.keys())).toEqual(new Set(free));
      const chosen = free[choice % free.length] ?? 0;
      running.get(chosen)?.("");
      running.delete(chosen);
      ended.add(chosen);
    }
  });
  await fc.assert(property, { numRuns: 300 });
});
