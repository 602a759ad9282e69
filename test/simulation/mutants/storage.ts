import type { Mutant } from "./mutant.ts";

export const storageMutants: readonly Mutant[] = [
  {
    name: "older-vote-wins-in-group-commit",
    why: "A group commit stores the older of two hard states.",
    edits: [
      {
        file: "src/core/replica/log-writer.ts",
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
        file: "src/core/replica/checkpointer.ts",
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
        file: "src/core/replica/checkpointer.ts",
        find: "if (frozen === undefined || this.#disk.log.term(frozen.appliedIndex) !== frozen.appliedTerm) return;",
        replace: "if (frozen === undefined) return;",
      },
    ],
  },
  {
    name: "snapshot-labelled-with-newer-index",
    why: "A snapshot of the state on disk claims the index of the state in memory.",
    edits: [
      {
        file: "src/core/replica/driver.ts",
        find: "this.#raft.snapshotMetaAt(this.#writer.durableAppliedIndex);",
        replace: "this.#raft.snapshotMetaAt(this.#appliedIndex);",
      },
    ],
  },
  {
    name: "cache-survives-snapshot",
    why: "Cached records outlive the state that a snapshot replaced.",
    edits: [
      {
        file: "src/core/machine/state/staged-tables.ts",
        find: "this.#base.forget();",
        replace: "",
      },
    ],
  },
  {
    name: "read-misses-write-in-flight",
    why: "A read misses rows that are being written to disk.",
    edits: [
      {
        file: "src/core/machine/state/staged-tables.ts",
        find: "this.#accumulating[table].get(key) ?? this.#inFlight?.[table].get(key);",
        replace: "this.#accumulating[table].get(key);",
      },
    ],
  },
  {
    name: "backlog-in-one-log-write",
    why: "One log write outlasts the election timeout on a slow disk, and a holder loses its lock.",
    caughtBy: "test/simulation/schedules.test.ts",
    edits: [{ file: "src/core/service/store.ts", find: "2 * windowBytesMax", replace: "Infinity" }],
  },
];
