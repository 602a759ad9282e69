import type { Edit, Mutant } from "./mutant.ts";

/** The results stay the same, but a read passes over the deleted rows before its first one. */
const seeksReadDeletedRows: Edit = {
  file: "src/core/machine/state/staged-tables.ts",
  find: "return parts.length === 1 &&",
  replace: `for (const [key] of this.#base.range(table, { ...range, limit: 2000 }))
      if (this.get(table, key) !== undefined) break;
    return parts.length === 1 &&`,
};

const compactionIsUnlimited: Edit = {
  file: "src/core/machine/state/draft.ts",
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
];
