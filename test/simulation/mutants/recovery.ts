import type { Mutant } from "./mutant.ts";

const stateCheck = "src/core/service/cluster/state-check.ts";
const restore = "src/core/machine/restore.ts";

export const recoveryMutants: readonly Mutant[] = [
  {
    name: "comparison-accuses-on-one-report",
    why: "A healthy replica takes the word of one diverged replica, and stops applying.",
    edits: [
      {
        file: stateCheck,
        find: "hasQuorum(membership, (voter) => reported.get(voter) === each)",
        replace: "each === hash",
      },
    ],
  },
  {
    name: "comparison-skips-a-table",
    why: "A replica with a wrong role is confirmed, and never repaired.",
    edits: [
      {
        file: "src/core/service/cluster/state-hash.ts",
        find: 'table !== "nodes"',
        replace: 'table !== "nodes" && table !== "roles"',
      },
    ],
  },
  {
    name: "repair-never-sent",
    why: "A diverged replica waits for its snapshot forever.",
    edits: [
      { file: stateCheck, find: "this.#replica.sendSnapshot(command.member);", replace: "return;" },
    ],
  },
  {
    name: "recovery-ignores-log",
    why: "A recovery loses the writes after the survivor's last checkpoint.",
    edits: [
      {
        file: "src/node/backup/recover-cluster.ts",
        find: "applyEntries(tables, [commands.open(entry)])",
        replace: "entry",
      },
    ],
  },
  {
    name: "recovery-keeps-leases",
    why: "An old holder renews its lease in the new cluster.",
    edits: [
      {
        file: restore,
        find: 'for (const [key] of rowsOf(tables, "leases"))',
        replace: "for (const [key] of [])",
      },
    ],
  },
  {
    name: "recovery-frees-locks-at-once",
    why: "A lock is granted while its old holder is still working.",
    edits: [{ file: restore, find: "yield delayLock(draft, name, lock);", replace: "yield;" }],
  },
  {
    name: "watch-ignores-store-id",
    why: "A watch from the old store is not told that the store has changed.",
    edits: [
      {
        file: "src/core/service/node.ts",
        find: "storeId !== null && storeId !== currentStoreId",
        replace: "false",
      },
    ],
  },
  {
    name: "request-ignores-store-id",
    why: "An old holder is not told that the store has changed.",
    edits: [
      { file: "api/http/head-check.ts", find: "wanted === storeId ? null", replace: "true ? null" },
    ],
  },
  {
    name: "recovery-repeats-tokens",
    why: "With a wrong clock, the new cluster issues fencing tokens that the lost majority issued.",
    edits: [
      {
        file: "src/node/backup/first-revision.ts",
        find: "known + revisionMargin",
        replace: "known + 1",
      },
    ],
  },
];
