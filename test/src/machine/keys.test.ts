import fc from "fast-check";
import { describe, expect, test } from "vitest";
import * as keys from "../../../src/machine/state/keys.ts";
import { compareKeys } from "../../../src/machine/state/tables.ts";
import { leaseIdAt, toRevision, toTicket } from "../../../src/machine/types.ts";
import { toClusterTimeMs } from "../../../src/raft/types.ts";

const anyName = fc.string({
  minLength: 1,
  maxLength: 8,
  unit: fc.constantFrom("a", "b", "/", " ", "~", "é", "\uffff", "😀"),
});
/** Two of these are often equal, or one is a prefix of the other. */
const name = fc.oneof(anyName, fc.constantFrom("a", "a ", "a/"));
const count = fc.oneof(fc.nat(20), fc.integer({ min: 16_382, max: 16_385 }), fc.maxSafeNat());

function sign(value: number): number {
  return Math.sign(value);
}

describe("a key", () => {
  test("of history sorts by name, then by revision, among those that ended at about the same time", () => {
    fc.assert(
      fc.property(name, count, name, count, (nameA, a, nameB, b) => {
        const order =
          Math.floor(a / 16_384) - Math.floor(b / 16_384) || compareKeys(nameA, nameB) || a - b;
        expect(
          sign(
            compareKeys(
              keys.historyKey(nameA, toRevision(a)),
              keys.historyKey(nameB, toRevision(b)),
            ),
          ),
        ).toBe(sign(order));
      }),
      { numRuns: 300 },
    );
  });

  test("parses back into its parts", () => {
    fc.assert(
      fc.property(name, count, count, (text, a, b) => {
        const [revision, ticket, deadlineMs] = [toRevision(a), toTicket(a), toClusterTimeMs(b)];
        const leaseId = leaseIdAt(revision);
        expect(keys.parseHistoryName(keys.historyKey(text, revision))).toBe(text);
        expect(keys.parseLeaseKey(keys.leaseKey(leaseId))).toBe(leaseId);
        expect(keys.parseHoldingName(keys.lockHoldingKey(leaseId, text))).toBe(text);
        expect(keys.parseHoldingName(keys.configHoldingKey(leaseId, text))).toBe(text);
        const owner = { kind: "waiter", name: text, ticket } as const;
        expect(keys.parseDeadlineKey(keys.waiterDeadlineKey(deadlineMs, owner))).toEqual({
          deadlineMs,
          owner,
        });
        const lease = { deadlineMs, owner: { kind: "lease", leaseId } };
        expect(keys.parseDeadlineKey(keys.leaseDeadlineKey(deadlineMs, leaseId))).toEqual(lease);
      }),
      { numRuns: 300 },
    );
  });

  test("lies within the range of its own name and of no other", () => {
    fc.assert(
      fc.property(name, name, count, (own, other, ticket) => {
        const key = keys.waiterKey(own, toTicket(ticket));
        const { from = "", below = "" } = keys.waitersOf(other);
        expect(compareKeys(from, key) <= 0 && compareKeys(key, below) < 0).toBe(own === other);
      }),
      { numRuns: 300 },
    );
  });
});
