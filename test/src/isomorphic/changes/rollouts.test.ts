import { expect, test } from "vitest";
import { approvalEffect } from "../../../../src/isomorphic/changes/rollouts.ts";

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
