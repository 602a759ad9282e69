import type { Edit, Mutant } from "./mutant.ts";

/** The results stay the same, but a read passes over the deleted rows before its first one. */
const seeksReadDeletedRows: Edit = {
  file: "src/machine/state/staged-tables.ts",
  find: "return parts.length === 1 &&",
  replace: `for (const [key] of this.#base.range(table, extended(range, { limit: 2000 })))
      if (this.get(table, key) !== undefined) break;
    return parts.length === 1 &&`,
};

const compactionIsUnlimited: Edit = {
  file: "src/machine/state/draft.ts",
  find: "? work + workMax",
  replace: "? Number.POSITIVE_INFINITY",
};

/** Reads take virtual time (`world/read-time.ts`), so the simulator must notice a stall. */
export const stallMutants: readonly Mutant[] = [
  {
    name: "compaction-stalls",
    why: "Compacting deleted keys blocks every node, so writes wait and locks are lost.",
    edits: [seeksReadDeletedRows, compactionIsUnlimited],
  },
  {
    name: "seeks-read-deleted-rows",
    why: "The cost of a read grows with the rows that were deleted since the last checkpoint.",
    caughtBy: "test/src/machine/bounded-work",
    edits: [seeksReadDeletedRows],
  },
  {
    name: "compaction-without-a-limit-on-work",
    why: "One entry forgets thousands of deletions.",
    caughtBy: "test/src/machine/bounded-work",
    edits: [compactionIsUnlimited],
  },
  {
    name: "compaction-falls-behind-puts",
    why: "Transactions that rewrite keys make history outgrow the quota, and then the disk.",
    caughtBy: "test/src/machine/range-delete.test.ts",
    edits: [
      {
        file: "src/machine/limits.ts",
        find: "compactionWorkPerPut = 32",
        replace: "compactionWorkPerPut = 0",
      },
    ],
  },
  {
    name: "review-never-ends",
    why: "An idle leader appends empty entries for ever.",
    caughtBy: "test/src/machine/idle-store.test.ts",
    edits: [
      {
        file: "src/machine/config/kept-versions.ts",
        find: "meta.isReviewRepeated === true && meta.kept !== null",
        replace: "meta.isReviewRepeated === true",
      },
    ],
  },
];
