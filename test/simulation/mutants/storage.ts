import type { Mutant } from "./mutant.ts";

export const storageMutants: readonly Mutant[] = [
  {
    name: "older-vote-wins-in-group-commit",
    why: "A group commit stores the older of two hard states.",
    edits: [
      {
        file: "src/replica/log-writer.ts",
        find: "persist.hardState ?? this.#hardState;",
        replace: "this.#hardState ?? persist.hardState;",
      },
    ],
  },
  {
    name: "applied-index-without-its-state",
    why: "The applied index reaches the disk without the state that it describes.",
    edits: [
      {
        file: "src/replica/checkpointer.ts",
        find: "this.#disk.writeTables(frozen.writes, () => {",
        replace:
          'const rows = frozen.appliedIndex % 2 === 0 ? frozen.writes : frozen.writes.filter(({ table }) => table !== "meta");\n    this.#disk.writeTables(rows, () => {',
      },
    ],
  },
  {
    name: "state-ahead-of-the-log",
    why: "The state on disk contains entries that the log on disk lacks.",
    edits: [
      {
        file: "src/replica/checkpointer.ts",
        find: "if (frozen === undefined || this.#disk.log.term(frozen.appliedIndex) !== frozen.appliedTerm) return;",
        replace: "if (frozen === undefined) return;",
      },
    ],
  },
  {
    name: "log-compacted-too-far",
    why: "The log no longer covers the loss of the newest LMDB transaction.",
    caughtBy: "test/src/replica/log-writer.test.ts",
    edits: [
      {
        file: "src/replica/checkpointer.ts",
        find: "this.#compactableIndex = this.#durableAppliedIndex;\n      this.#durableAppliedIndex = frozen.appliedIndex;",
        replace:
          "this.#durableAppliedIndex = frozen.appliedIndex;\n      this.#compactableIndex = this.#durableAppliedIndex;",
      },
    ],
  },
  {
    name: "snapshot-labelled-with-newer-index",
    why: "A snapshot of the state on disk claims the index of the state in memory.",
    edits: [
      {
        file: "src/replica/driver.ts",
        find: "this.#raft.snapshotMetaAt(this.#writer.durableAppliedIndex);",
        replace: "this.#raft.snapshotMetaAt(this.#appliedIndex);",
      },
    ],
  },
  {
    name: "cache-survives-snapshot",
    why: "Cached records outlive the state that a snapshot replaced.",
    edits: [
      { file: "src/machine/state/staged-tables.ts", find: "this.#base.forget();", replace: "" },
    ],
  },
  {
    name: "read-misses-write-in-flight",
    why: "A read misses rows that are being written to disk.",
    edits: [
      {
        file: "src/machine/state/staged-tables.ts",
        find: "this.#accumulating[table].get(key) ?? this.#inFlight?.[table].get(key);",
        replace: "this.#accumulating[table].get(key);",
      },
    ],
  },
  {
    name: "snapshot-mixes-two-transfers",
    why: "A snapshot is assembled from the chunks of two transfers.",
    caughtBy: "test/src/replica/snapshot-transfer.test.ts",
    edits: [
      {
        file: "src/replica/snapshots/snapshot-transfer.ts",
        find: 'if (receiving.kind !== "receiving" || receiving.transferId !== header.transferId) {',
        replace: 'if (receiving.kind !== "receiving") {',
      },
    ],
  },
  {
    name: "new-segment-is-not-marked",
    why: "A log that lost its newest segment opens as if it were complete.",
    caughtBy: "test/src/storage/high-water.test.ts",
    edits: [
      {
        file: "src/storage/high-water.ts",
        find: "end.segment !== this.#written.segment",
        replace: "false",
      },
    ],
  },
  {
    name: "quarantine-with-an-old-vote",
    why: "A truncated and damaged log restarts with an outdated vote.",
    caughtBy: "test/src/storage/high-water.test.ts",
    edits: [
      {
        file: "src/storage/quarantine.ts",
        find: "highWater.check(endIn(damaged, end));",
        replace: "",
      },
    ],
  },
  {
    name: "checksum-without-the-format",
    why: "One flipped bit makes a damaged file look like another format version.",
    caughtBy: "test/src/storage/identity-file.test.ts",
    edits: [
      {
        file: "src/storage/checksummed-file.ts",
        find: "JSON.stringify([format, body])",
        replace: 'JSON.stringify(format === "" ? format : body)',
      },
    ],
  },
  {
    name: "gaps-survive-a-snapshot",
    why: "Range reads skip the rows of an installed snapshot where the earlier state had deletions.",
    caughtBy: "test/src/machine/staged-tables.test.ts",
    edits: [
      {
        file: "src/machine/state/staged-tables.ts",
        find: "this.#gaps = this.#noGaps();",
        replace: "",
      },
    ],
  },
  {
    name: "backlog-in-one-log-write",
    why: "One log write outlasts the election timeout on a slow disk, and a holder loses its lock.",
    caughtBy: "test/simulation/schedules.test.ts",
    edits: [{ file: "src/service/store.ts", find: "2 * windowBytesMax", replace: "Infinity" }],
  },
];
