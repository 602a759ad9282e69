import type { Mutant } from "./mutant.ts";

const caughtBy = "test/simulation/exhaustive/explore.slow.test.ts";

/** Bugs in Keyhold's additions to Raft, which the exhaustive search must find. */
export const exhaustiveMutants: readonly Mutant[] = [
  {
    name: "quarantine-ends-one-entry-early",
    why: "The node votes again while it lacks the last entry that it acknowledged.",
    caughtBy,
    edits: [
      {
        file: "src/core/raft/quarantine.ts",
        find: "raft.commitIndex >= lost.lastIndex",
        replace: "raft.commitIndex >= lost.lastIndex - 1",
      },
    ],
  },
  {
    name: "quarantine-ends-in-the-lost-term",
    why: "An entry of the lost log's own term does not prove that the later ones are back.",
    caughtBy,
    edits: [
      {
        file: "src/core/raft/quarantine.ts",
        find: "term > lost.term",
        replace: "term >= lost.term",
      },
    ],
  },
  {
    name: "repair-drops-uncommitted-entries",
    why: "The leader may have committed an acknowledged entry without the node knowing yet.",
    caughtBy,
    edits: [
      {
        file: "src/core/raft/divergence.ts",
        find: "const last = raft.log.lastIndex;",
        replace: "const last = commitIndex;",
      },
    ],
  },
  {
    name: "repair-forgets-the-commit-index",
    why: "The commit index falls back to that of the snapshot.",
    caughtBy,
    edits: [
      {
        file: "src/core/raft/divergence.ts",
        find: "Math.max(commitIndex, index)",
        replace: "index",
      },
    ],
  },
  {
    name: "commit-notice-skips-the-log-check",
    why: "A notice that overtakes its entries commits what the follower does not have.",
    caughtBy,
    edits: [
      {
        file: "src/core/raft/follower.ts",
        find: "if (termAt(raft, prevLogIndex) !== prevLogTerm) {",
        replace: "if (entries.length > 0 && termAt(raft, prevLogIndex) !== prevLogTerm) {",
      },
    ],
  },
];
