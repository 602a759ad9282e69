import type { Mutant } from "./mutant.ts";

export const raftMutants: readonly Mutant[] = [
  {
    name: "old-term-committed-by-count",
    why: "An entry of an older term is committed by counting replicas (§3.6.2).",
    edits: [
      {
        file: "src/core/raft/replication.ts",
        find: "if (termAt(raft, index) !== raft.currentTerm) return false;",
        replace: "",
      },
    ],
  },
  {
    name: "heartbeat-commits-unmatched",
    why: "A heartbeat carries a commit index beyond the follower's match index.",
    edits: [
      {
        file: "src/core/raft/replication.ts",
        find: "toLogIndex(Math.min(progress.matchIndex, raft.commitIndex))",
        replace: "raft.commitIndex",
      },
      {
        file: "src/core/raft/follower.ts",
        find: "if (index <= raft.commitIndex) return;",
        replace: "if (index <= raft.commitIndex || index > raft.log.lastIndex) return;",
      },
    ],
  },
  {
    name: "stale-append-truncates",
    why: "A delayed AppendEntries removes newer entries (§3.5).",
    edits: [
      {
        file: "src/core/raft/follower.ts",
        find: "if (termAt(raft, entry.index) === entry.term) continue;",
        replace:
          "if (termAt(raft, entry.index) === entry.term) {\n      if (entry === entries.at(-1) && entry.index < raft.log.lastIndex) truncate(raft, toLogIndex(entry.index + 1));\n      continue;\n    }",
      },
    ],
  },
  {
    name: "append-acknowledged-before-sync",
    why: "A power cut loses an entry that a follower acknowledged (§3.8).",
    edits: [
      {
        file: "src/core/raft/follower.ts",
        find: 'sendDurably(raft, from, { kind: "appendEntriesAccepted", matchIndex: lastNewIndex });',
        replace:
          'sendInDurableTerm(raft, from, { kind: "appendEntriesAccepted", matchIndex: lastNewIndex });',
      },
    ],
  },
  {
    name: "whole-log-committed-at-restart",
    why: "A restarted node treats its whole log as committed.",
    edits: [
      {
        file: "src/core/raft/raft.ts",
        find: "commitIndex: appliedIndex,",
        replace: "commitIndex: log.lastIndex,",
      },
    ],
  },
  {
    name: "read-before-apply",
    why: "A read is served before its read index is applied.",
    edits: [
      {
        file: "src/core/replica/read-index.ts",
        find: "if (index <= appliedIndex) for",
        replace: "if (index <= appliedIndex + 1000) for",
      },
    ],
  },
  {
    name: "old-snapshot-installed",
    why: "A snapshot replaces newer committed state.",
    edits: [
      {
        file: "src/core/raft/follower.ts",
        find: "if (lastIncludedIndex > raft.commitIndex) {",
        replace: "if (lastIncludedIndex + 20 > raft.commitIndex) {",
      },
      {
        file: "src/core/raft/follower.ts",
        find: "if (termAt(raft, lastIncludedIndex) === lastIncludedTerm) commitUpTo",
        replace: "if (lastIncludedIndex < 0) commitUpTo",
      },
    ],
  },
  {
    name: "proposed-again-in-one-term",
    why: "A proposal is repeated while its first copy can still commit.",
    edits: [
      {
        file: "src/core/replica/proposals.ts",
        find: "pending.placedIn >= term) continue;",
        replace: "pending.placedIn > term) continue;",
      },
    ],
  },
];
