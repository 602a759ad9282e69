import type { Mutant } from "./mutant.ts";

const file = "src/core/service/version-check.ts";

/** The runs with mixed versions (`faults/upgrades.ts`) must catch these. */
export const versionMutants: readonly Mutant[] = [
  {
    name: "version-rises-with-the-leader",
    why: "The cluster moves to a version that a member cannot apply.",
    edits: [
      {
        file,
        find: "Math.min(this.#software.supported, ...supported)",
        replace: "this.#software.supported",
      },
    ],
  },
  {
    name: "version-rises-only-once",
    why: "New features stay unavailable after every node has been upgraded.",
    edits: [
      {
        file,
        find: "if (version <= clusterVersion) return undefined;",
        replace: "if (version <= clusterVersion || clusterVersion > 1) return undefined;",
      },
    ],
  },
];
