import type { Mutant } from "./mutant.ts";

const file = "src/service/version-check.ts";

/** The runs with mixed versions (`faults/upgrades.ts`) must catch those without `caughtBy`. */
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
  {
    name: "upgraded-node-allows-new-features",
    why: "A node of an earlier release receives a command or a field that it does not know.",
    edits: [
      {
        file,
        find: "if (needs <= clusterVersion) return undefined;",
        replace:
          "if (needs <= (clusterVersion > 1 ? this.#software.supported : 1)) return undefined;",
      },
    ],
  },
  {
    name: "lone-node-rejects-early-writes",
    why: "A node that has just started responds with upgrade_in_progress.",
    caughtBy: "test/src/service/lone-node.test.ts",
    edits: [
      {
        file: "src/service/writes/writer.ts",
        find: "store.isRaisingVersion &&",
        replace: "false &&",
      },
    ],
  },
  {
    name: "skipped-entry-goes-unnoticed",
    why: "A replica serves a wrong state until the next scheduled comparison.",
    caughtBy: "test/src/service/state-check.test.ts",
    edits: [
      { file: "src/service/writes/commands.ts", find: "this.#onSkipped(index);", replace: "" },
    ],
  },
  {
    name: "each-skip-restarts-the-pass",
    why: "A series of skipped entries prevents any comparison.",
    caughtBy: "test/src/service/state-check.test.ts",
    edits: [
      {
        file: "src/service/cluster/state-check.ts",
        find: "if (this.#skippedIndex === null) this.#pass",
        replace: "this.#pass",
      },
    ],
  },
  {
    name: "batches-before-their-version",
    why: "A node of an earlier release receives an entry that it cannot decode.",
    caughtBy: "test/src/service/batched-entries.test.ts",
    edits: [
      {
        file: "src/service/store.ts",
        find: "readMeta(tables).clusterVersion < batchesSinceVersion ||",
        replace: "readMeta(tables).clusterVersion < batchesSinceVersion - 1 ||",
      },
    ],
  },
  {
    name: "proposal-before-its-version",
    why: "A node of an earlier release receives a change request that it cannot decode.",
    caughtBy: "test/src/service/version-check.test.ts",
    edits: [
      {
        file: "src/machine/commands/change-request-commands.ts",
        find: "tag: 32, sinceVersion: changeRequestsSinceVersion",
        replace: "tag: 32, sinceVersion: 1",
      },
    ],
  },
  {
    name: "decision-before-its-version",
    why: "A node of an earlier release receives a decision that it cannot decode.",
    caughtBy: "test/src/service/version-check.test.ts",
    edits: [
      {
        file: "src/machine/commands/change-request-commands.ts",
        find: "tag: 33, sinceVersion: changeRequestsSinceVersion",
        replace: "tag: 33, sinceVersion: 1",
      },
    ],
  },
];
