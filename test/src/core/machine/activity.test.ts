import { expect, test } from "vitest";
import { involves, isBookkeeping, isCounter } from "../../../../src/core/machine/activity.ts";

const author = "Ann@example.org (jwt:1207)";

test.each([author, "jwt:1207", "1207", "ann@example.org"])(
  "%s finds a person in each role",
  (name) => {
    const changes = [
      { author },
      { author: "bob", review: { proposer: author, decidedBy: "bob" } },
      { review: { proposer: "bob", decidedBy: author } },
    ];
    expect(changes.map((change) => involves(change, name))).toEqual([true, true, true]);
  },
);

test.each(["ann", "jwt", "120", "JWT:1207", "example.org"])(
  "%s is not a name of that person",
  (name) => {
    expect([involves({ author }, name), involves({ author: null }, name)]).toEqual([false, false]);
  },
);

test("an overridden addition is no routine step of a counter", () => {
  const versions = [{ counter: true }, { counter: true, override: { reason: "why" } }, {}];
  expect(versions.map(isCounter)).toEqual([true, false, false]);
});

test("only checkpoints and last runs are bookkeeping", () => {
  const keys = ["keyhold/notify/chat", "report/last-run", "keyhold/theme", "report/last-runs"];
  expect(keys.map(isBookkeeping)).toEqual([true, true, false, false]);
});
