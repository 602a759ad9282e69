import { expect, test } from "vitest";
import { mergeOf } from "../../../../../src/tools/shared/changes/merge.ts";
import { approvalEffect } from "../../../../../src/tools/shared/changes/rollouts.ts";

const at = (percent: number) => ({
  comment: null,
  rollout: { value: "new", percent, labels: {}, healthKey: null },
});

test.each([
  [at(5), [20, 50], "Approving raises the rollout of k from 5% to 20% of clients."],
  [
    at(5),
    [50],
    "Approving raises the rollout of k from 5% to 50% of clients. That is its last step, in which any writer of the key can promote it.",
  ],
  [
    at(50),
    [10, 50],
    "Approving replaces the rollout of k, which is at 50% of clients. The new one starts at 10%, so the others go back to the old value.",
  ],
  [
    { comment: "rollout aborted by its health key" },
    [50],
    "The last change to k was: rollout aborted by its health key. Approving starts a rollout again, at 50% of clients.",
  ],
  [{ comment: "an ordinary write" }, [50], undefined],
])("a proposed raise says what it does to the key as it is now: %#", (entry, percents, text) => {
  const proposed = { entry: { value: "new", contentType: "application/json" } };
  const rollout = { steps: percents.map((percent) => ({ percent })) };
  // Before a refresh, and after it.
  for (const versions of [{ base: { entry: at(5) }, movedTo: { entry } }, { base: { entry } }]) {
    const request = { rollout, changes: [{ key: "k", proposed, ...versions }] };
    expect(approvalEffect(request, "k")?.text).toBe(text);
  }
});

test.each([
  [at(20), false],
  [at(50), true],
  [{ comment: "rollout aborted" }, true],
])(
  "a proposed raise to 30 conflicts with a change after which it is none: %#",
  (entry, conflicts) => {
    const old = { value: "old", contentType: "application/json" };
    const change = {
      key: "k",
      state: "pending",
      proposed: { entry: { ...old, value: "new" } },
      base: { entry: { ...old, ...at(5) } },
      movedTo: { entry: { ...old, ...entry } },
    };
    const request = { size: 1, rollout: { steps: [{ percent: 30 }] }, changes: [change] };
    expect(mergeOf(request).conflicts.length > 0).toBe(conflicts);
    const deleted = { ...request, changes: [{ ...change, movedTo: { revision: null } }] };
    expect(approvalEffect(deleted, "k")?.effect).toBe("fails");
  },
);
