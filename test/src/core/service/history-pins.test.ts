import { expect, test } from "vitest";
import { pinMs, revisionsKeptMax } from "../../../../src/core/machine/limits.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { historyPins } from "../../../../src/core/service/watches/history-pins.ts";

test("history is pinned for a lagging watch, immediately for a slower one, renewed in time, and left once all keep up", () => {
  const published = toRevision(revisionsKeptMax);
  const pinned: number[] = [];
  let slowest = published;
  const look = historyPins(toNodeId("n1"), {
    hub: { published, slowest: () => slowest },
    store: {
      proposeAsNode: (body) => void (body.kind === "historyPin" && pinned.push(body.revision)),
    },
  });
  const story = [
    [0, published - 10],
    [1, 500],
    [2, 600],
    [3, 400],
    [pinMs / 2, 700],
    [2 * pinMs, published],
  ] as const;
  for (const [nowMs, revision] of story) {
    slowest = toRevision(revision);
    look(nowMs);
  }
  expect(pinned).toEqual([500, 400, 700]);
});
