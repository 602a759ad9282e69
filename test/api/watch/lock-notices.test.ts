import { expect, test, vi } from "vitest";
import { createLockNotices } from "../../../api/watch/lock-notices.ts";
import { err, ok } from "../../../src/base/result.ts";

test("notices resume after a compaction, for the leases that have outlasted it", () => {
  const [watches, living, sink] = [[], new Set(["l1", "l2"]), {}];
  const notices = createLockNotices({
    position: () => ({ revision: 9 }),
    remainingMs: (leaseId) => (living.has(leaseId) ? 1 : 0),
    openWatch({ onReady }) {
      const read = watches.length === 0 ? err({ kind: "compacted" }) : ok([]);
      watches.push({ onReady, revision: 8, next: () => read, close: vi.fn() });
      return ok(watches.at(-1));
    },
  });
  for (const leaseId of living) expect(notices.register(leaseId, sink)).toBe(true);
  living.delete("l1");
  watches[0].onReady();
  expect(watches[0].close).toHaveBeenCalled();

  watches[1].onReady();
  expect(notices.count(sink), "the last notices of l1 may still come").toBe(2);
  watches[1].revision = 9;
  watches[1].onReady();
  expect([notices.has("l1", sink), notices.has("l2", sink)]).toEqual([false, true]);
  notices.unregisterAll(sink);
  expect(watches[1].close).toHaveBeenCalled();
});
