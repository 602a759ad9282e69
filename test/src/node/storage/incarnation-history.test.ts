import { expect, test } from "vitest";
import {
  currentIncarnation,
  emptyHistory,
  withIncarnation,
  withPeerContact,
} from "../../../../src/node/storage/incarnation-history.ts";

/** The history after one start for each flag, which says whether that start reached a peer. */
function after(contacts: readonly boolean[]) {
  return contacts.reduce((history, hasContact, start) => {
    const next = withIncarnation(history, `r${start + 1}`);
    return hasContact ? withPeerContact(next) : next;
  }, emptyHistory);
}

test("the number rises only after an incarnation that reached a peer", () => {
  const history = after([false, true, true, false, false]);
  expect(history.incarnations.map((each) => [each.incarnationNumber, each.hasReachedPeer])).toEqual(
    [
      [1, false],
      [1, true],
      [2, true],
      [3, false],
      [3, false],
    ],
  );
  expect(currentIncarnation(history)).toEqual({
    incarnationNumber: 3,
    incarnationId: "r5",
    ancestors: ["r1", "r2", "r3", "r4"],
    forgotten: 0,
  });
});

test.each([
  { starts: 32, hasContact: true, oldest: "r1", forgotten: 0, incarnationNumber: 32 },
  { starts: 34, hasContact: true, oldest: "r3", forgotten: 2, incarnationNumber: 34 },
  { starts: 33, hasContact: false, oldest: "r2", forgotten: 1, incarnationNumber: 2 },
])(
  "after $starts starts, the history begins with $oldest and its number exceeds the forgotten ones",
  ({ starts, hasContact, oldest, ...numbers }) => {
    const { ancestors, ...current } = currentIncarnation(after(Array(starts).fill(hasContact)));
    expect([ancestors.length, ancestors[0]]).toEqual([31, oldest]);
    expect(current).toMatchObject(numbers);
  },
);
