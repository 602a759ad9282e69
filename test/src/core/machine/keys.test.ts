import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import * as keys from "../../../../src/core/machine/state/keys.ts";
import { compareKeys } from "../../../../src/core/machine/state/tables.ts";
import { leaseIdAt, toRevision, toTicket } from "../../../../src/core/machine/types.ts";
import { toClusterTimeMs } from "../../../../src/core/raft/types.ts";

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
  test("of history sorts by name, then by revision, among those that ended at about the same time", async () => {
    await fc.assert(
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

  test("parses back into its parts", async () => {
    await fc.assert(
      fc.property(name, count, count, (text, a, b) => {
        const [revision, ticket, deadlineMs] = [toRevision(a), toTicket(a), toClusterTimeMs(b)];
        const leaseId = leaseIdAt(revision);
        expect(keys.parseHistoryName(keys.historyKey(text, revision))).toBe(text);
        expect(keys.parseLeaseKey(keys.leaseKey(leaseId))).toBe(leaseId);
        expect(keys.parseHoldingName(keys.lockHoldingKey(leaseId, text))).toBe(text);
        expect(keys.parseHoldingName(keys.configHoldingKey(leaseId, text))).toBe(text);
        expect(keys.parseDeletionName(keys.deletionKey(text, revision))).toBe(text);
        expect(keys.shareKeys.parseRankName(keys.shareKeys.rank("a/", a, text))).toBe(text);
        const kept = keys.keptKey(text, { endRevision: revision, sinceMs: deadlineMs });
        expect([keys.parseHistoryEnd(kept), keys.parseKeptSince(kept)]).toEqual([a, b]);
        const { decision, parseDecision } = keys.changeRequestRowKeys;
        expect(parseDecision(decision(deadlineMs, revision))).toEqual({ clusterTimeMs: b, id: a });
        const owner = { kind: "waiter", name: text, ticket } as const;
        expect(keys.parseDeadlineKey(keys.waiterDeadlineKey(deadlineMs, owner))).toEqual({
          deadlineMs,
          owner,
        });
        const lease = { deadlineMs, owner: { kind: "lease", leaseId } };
        expect(keys.parseDeadlineKey(keys.leaseDeadlineKey(deadlineMs, leaseId))).toEqual(lease);
      }),
    );
  });

  test("lies within the range of its own name and of no other", async () => {
    await fc.assert(
      fc.property(name, name, count, (own, other, ticket) => {
        const key = keys.waiterKey(own, toTicket(ticket));
        const { from = "", below = "" } = keys.waitersOf(other);
        expect(compareKeys(from, key) <= 0 && compareKeys(key, below) < 0).toBe(own === other);
      }),
      { numRuns: 300 },
    );
  });
});

test("keys sort like their UTF-8 bytes", () => {
  const sorted = [
    "",
    "a",
    "aa",
    "\ud7ff",
    "\ue000",
    "\uffff",
    "\u{10000}",
    "\u{103fe}",
    "\u{103ff}",
    "\u{10ffff}",
  ];
  for (const [i, a] of sorted.entries())
    expect(sorted.map((b) => sign(compareKeys(a, b)))).toEqual(sorted.map((_, j) => sign(i - j)));
});

// Data directories and snapshots hold these keys. `|` is U+0001, `^` is U+0002, and `<7>` is 7 in 16 digits.
test.each([
  ["<16384>|k|<16390>", () => keys.historyKey("k", 16_390)],
  ["kept|k|<7>|<9>", () => keys.keptKey("k", { endRevision: 7, sinceMs: 9 })],
  ["<7>|k", () => keys.deletionKey("k", 7)],
  ["h<7>", () => keys.changeRequestRowKeys.head(7)],
  ["k<7>x", () => keys.changeRequestRowKeys.key(7, "x")],
  ["s<7><9>", () => keys.changeRequestRowKeys.step(7, 9)],
  ["d<9><7>", () => keys.changeRequestRowKeys.decision(9, 7)],
  ["/a", () => keys.horizonKeys.under("a")],
  ["/a/|", () => keys.horizonKeys.directlyIn("a/")],
  ["/a^", () => keys.horizonKeys.exactly("a")],
  ["/a/|b/", () => keys.shareKeys.share("a/", "b/")],
  ["#a/|<7>b/", () => keys.shareKeys.rank("a/", 7, "b/")],
  ["<32>", () => keys.versionsKey(63)],
  ["<64>", () => keys.changesKey(65)],
  ["<0>", () => keys.requestsKey(31)],
  ["<7>|ck", () => keys.configHoldingKey("l7", "k")],
  ["<7>|ln", () => keys.lockHoldingKey("l7", "n")],
  ["n|<7>", () => keys.waiterKey("n", 7)],
  ["<9>|l<7>", () => keys.leaseDeadlineKey(9, "l7")],
  ["<9>|w<7>|n", () => keys.waiterDeadlineKey(9, { name: "n", ticket: 7 })],
  ["<9>|dn", () => keys.delayDeadlineKey(9, "n")],
  ["locks|<9>|<7>", () => keys.auditKey("locks", { number: 9, numberInRing: 7 })],
])("a stored key has the form %s", (form, key) => {
  const expected = form.replaceAll(/<(\d+)>/g, (_, number) => number.padStart(16, "0"));
  expect(key()).toBe(expected.replaceAll("|", "\u0001").replaceAll("^", "\u0002"));
});

describe("of the rows 6, 7 and 8,", () => {
  const rows = keys.changeRequestRowKeys;
  const ended = (endRevision: number) => keys.keptKey("k", { endRevision, sinceMs: 0 });
  const named = (number: number) => keys.keptKey(`${number}`, { endRevision: 1, sinceMs: 0 });

  test.each([
    ["the versions that ended up to 7", [6, 7], ended, () => keys.endedUpTo("kept", "k", 7)],
    ["the versions that ended after 7", [8], ended, () => keys.endedAfter("kept", "k", 7)],
    ["the versions from key 7 on", [7, 8], named, () => keys.historyFrom("kept", "7", false)],
    ["the versions after key 7", [8], named, () => keys.historyFrom("kept", "7", true)],
    ["the requests before 7", [6], rows.head, () => rows.heads(7)],
    ["the keys of request 7", [7], (id) => rows.key(id, "k"), () => rows.keys(7)],
    ["the steps of request 7", [7], (id) => rows.step(id, 1), () => rows.steps(7)],
    ["the decisions since 7", [7, 8], (ms) => rows.decision(ms, 1), () => rows.decisions(7)],
    [
      "the ranks in folder 7",
      [7],
      (id) => keys.shareKeys.rank(`${id}`, 1, "a"),
      () => keys.shareKeys.ranks("7"),
    ],
    [
      "the waiters after 7",
      [8],
      (ticket) => keys.waiterKey("n", ticket),
      () => keys.waitersOf("n", 7),
    ],
  ])("%s are %j", (_, expected, keyOf, range) => {
    const { from, below } = range();
    const isInside = (key: string) => from <= key && key < below;
    expect([6, 7, 8].filter((number) => isInside(keyOf(number)))).toEqual(expected);
    expect(["!", "~"].filter(isInside)).toEqual([]);
  });
});

test.each([
  [16_381, 16_382, ["kept", 0, 16_384]],
  [16_382, 16_382, [0, 16_384]],
  [16_383, 0, [16_384]],
  [0, 16_383, ["kept", 16_384]],
])(
  "at revision 16,384, versions that ended after %i with a window from %i are in %j",
  (after, compactRevision, areas) => {
    const found = keys.historyAreas(after, { revision: 16_384, compactRevision });
    expect(found.map((area) => (area === "kept" ? area : Number(area)))).toEqual(areas);
  },
);

test.each([
  ["ab", "ac", "a"],
  ["ab", "ab", "ab"],
  ["ab", "a", "a"],
  ["a😀", "a😁", "a"],
])("%s and %s have the prefix %s in common", (a, b, prefix) => {
  expect([keys.commonPrefix(a, b), keys.commonPrefix(b, a)]).toEqual([prefix, prefix]);
});

test("a key's folder ends with its last slash", () => {
  expect(["a", "a/", "a/b/c"].map(keys.folderOf)).toEqual(["", "a/", "a/b/"]);
});
