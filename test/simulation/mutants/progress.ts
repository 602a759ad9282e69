import type { Mutant } from "./mutant.ts";

const caughtBy = "test/simulation/programs";
const sets = "src/core/machine/locks/sets.ts";

export const progressMutants: readonly Mutant[] = [
  {
    name: "several-locks-keep-none",
    why: "Callers of single locks starve a caller of several.",
    caughtBy,
    edits: [{ file: sets, find: "isInOrder && endMs > nowMs", replace: "false" }],
  },
  {
    name: "set-stays-impatient",
    why: "Holds of seconds starve a set.",
    caughtBy,
    edits: [{ file: sets, find: "2 * Math.max", replace: "0 * Math.max" }],
  },
  {
    name: "set-never-yields",
    why: "A set deadlocks with a caller that nests in reverse.",
    caughtBy,
    edits: [
      {
        file: sets,
        find: "isScheduled = yieldsAtMs <",
        replace: "isScheduled = !mayHold && yieldsAtMs <",
      },
    ],
  },
  {
    name: "set-renewed-by-every-grant",
    why: "The sets of a dead process keep each other alive.",
    edits: [{ file: "src/core/machine/locks/queue.ts", find: "&& !renewsLater", replace: "" }],
  },
  {
    name: "set-granted-without-renewal",
    why: "The lease of a set ends before the TTL that its grant has promised.",
    edits: [{ file: sets, find: "renewLease(draft, leaseId);", replace: "{}" }],
  },
  {
    name: "set-granted-in-part",
    why: "A long poll ends with the first lock of its set.",
    caughtBy,
    edits: [
      { file: "src/core/service/node.ts", find: "isAllowed, progress }", replace: "isAllowed }" },
    ],
  },
  {
    name: "abort-awaits-cleanup",
    why: "During an outage, a call outlasts its signal.",
    caughtBy,
    edits: [{ file: "openapi/client/locks/cleanup.ts", find: "!signal &&", replace: "" }],
  },
  {
    name: "shutdown-denies-job-its-locks",
    why: "A job that may finish is refused its locks.",
    caughtBy,
    edits: [
      {
        file: "openapi/client/base/lifecycle.ts",
        find: "if (this.#jobCount > 0) return this.inJob;",
        replace: "",
      },
    ],
  },
];
