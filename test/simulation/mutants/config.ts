import type { Mutant } from "./mutant.ts";

export const configMutants: readonly Mutant[] = [
  {
    name: "purge-keeps-value",
    why: "The history of a key still returns a purged value.",
    edits: [
      { file: "src/core/machine/config/purge.ts", find: "value: new Uint8Array(),", replace: "" },
    ],
  },
  {
    name: "snapshot-shared-after-change",
    why: "A new watch gets the pages that another client read before a change, and misses it.",
    edits: [
      {
        file: "src/core/service/watches/watch-hub.ts",
        find: "group.unchangedSince = null; this.watchesVisited",
        replace: "this.watchesVisited",
      },
    ],
  },
  {
    name: "approval-of-some-keys",
    why: "An approval applies a part of a change request.",
    edits: [
      {
        file: "src/core/machine/commands/change-request-commands.ts",
        find: "|| proposedSize !== size",
        replace: "",
      },
    ],
  },
  {
    name: "approval-overwrites-moved-key",
    why: "An approval undoes a write that was made after the review.",
    edits: [
      {
        file: "src/core/machine/config/change-request-records.ts",
        find: "return (current?.modRevision ?? null) !== base;",
        replace: "return false;",
      },
    ],
  },
  {
    name: "record-stays-pending",
    why: "The record of a decided change request lacks its decision.",
    edits: [
      {
        file: "src/core/machine/config/change-request-records.ts",
        find: "waiting: head.waiting - 1",
        replace: "waiting: head.waiting",
      },
    ],
  },
  {
    name: "proposer-approves",
    why: "One principal alone changes a key that requires approval.",
    edits: [
      {
        file: "src/core/machine/config/change-requests.ts",
        find: "principalOf(review.proposer) !== principalOf(review.decidedBy)",
        replace: "true",
      },
    ],
  },
  {
    name: "override-without-permission",
    why: "Every writer can override an approval.",
    edits: [
      {
        file: "src/core/machine/config/overrides.ts",
        find: "!covers(writer.granted, permission)",
        replace: "false",
      },
    ],
  },
  {
    name: "rule-change-not-audited",
    why: "Only overrides are audited, so approval can be switched off without a record.",
    edits: [
      {
        file: "src/core/machine/config/entries.ts",
        find: "(override !== undefined || isRule(key))",
        replace: "(override !== undefined)",
      },
    ],
  },
  {
    name: "purge-stays-in-watch-cache",
    why: "A watch from an earlier revision receives a purged value.",
    edits: [
      {
        file: "src/core/service/node.ts",
        find: "onPurged: () => this.#hub.forgetHistory(),",
        replace: "",
      },
    ],
  },
  {
    name: "range-delete-skips-key",
    why: "A range delete reports success and leaves a key.",
    edits: [
      {
        file: "src/core/machine/commands/range-delete.ts",
        find: "for (const deletion of deletions) writeDelete",
        replace: "for (const deletion of deletions.slice(0, 3)) writeDelete",
      },
    ],
  },
];
