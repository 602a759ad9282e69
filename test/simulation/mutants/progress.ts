import type { Mutant } from "./mutant.ts";

const caughtBy = "test/simulation/programs";
const sets = "src/machine/locks/sets.ts";
const setTests = "test/src/machine/waiting-sets.test.ts";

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
    name: "sets-yield-one-by-one",
    why: "Each set in a queue blocks a caller that nests for another second.",
    caughtBy: setTests,
    edits: [{ file: sets, find: "endMs = sinceMs +", replace: "endMs = nowMs +" }],
  },
  {
    name: "set-renewed-by-every-grant",
    why: "The sets of a dead process keep each other alive.",
    edits: [{ file: "src/machine/locks/queue.ts", find: "&& !renewsLater", replace: "" }],
  },
  {
    name: "set-granted-without-renewal",
    why: "The lease of a set ends before the TTL that its grant has promised.",
    edits: [{ file: sets, find: "renewLease(draft, leaseId);", replace: "{}" }],
  },
  {
    name: "set-holds-out-of-order",
    why: "A set blocks a caller that nests in order.",
    caughtBy: setTests,
    edits: [{ file: sets, find: "mayHold = isInOrder &&", replace: "mayHold =" }],
  },
  {
    name: "set-hidden-behind-holder",
    why: "A handoff does not see a set whose ticket is below the holder's.",
    caughtBy: setTests,
    edits: [{ file: "src/machine/locks/queue.ts", find: "sets?.after ?? start", replace: "start" }],
  },
  {
    name: "set-jumps-queue",
    why: "A set takes a lock that is about to go to an earlier waiter.",
    caughtBy: setTests,
    edits: [{ file: sets, find: "freed.includes(name)", replace: "false" }],
  },
  {
    name: "set-granted-in-part",
    why: "A long poll ends with the first lock of its set.",
    caughtBy,
    edits: [{ file: "src/service/node.ts", find: "isAllowed, progress }", replace: "isAllowed }" }],
  },
  {
    name: "lock-granted-beside-set",
    why: "An acquire of several locks misses that a set has just taken one of them.",
    caughtBy: setTests,
    edits: [
      {
        file: "src/machine/commands/lock-commands.ts",
        find: "waitingSetsSinceVersion ? names : []",
        replace: "waitingSetsSinceVersion ? [] : []",
      },
    ],
  },
  {
    name: "set-outgrows-quota",
    why: "The grants of a set take space that no quota has checked.",
    caughtBy: setTests,
    edits: [{ file: "src/machine/state/usage.ts", find: "hold + 2 * nameBytes", replace: "0" }],
  },
  {
    name: "sets-granted-without-limit",
    why: "One entry grants thousands of locks to sets.",
    caughtBy: setTests,
    edits: [
      {
        file: "src/machine/leases/endings.ts",
        find: "mayBeSet ? locksTogetherMax : 0",
        replace: "0",
      },
    ],
  },
  {
    name: "abort-awaits-cleanup",
    why: "During an outage, a call outlasts its signal.",
    caughtBy,
    edits: [{ file: "openapi/client/locks/cleanup.ts", find: "!signal &&", replace: "" }],
  },
  {
    name: "closed-client-lingers",
    why: "A release keeps the process of a closed client alive for more than two seconds.",
    caughtBy: "test/openapi/client/closed-release.test.ts",
    edits: [
      {
        file: "openapi/client/base/cleanups.ts",
        find: "cleanupMsMax = 2_000",
        replace: "cleanupMsMax = 2_500",
      },
    ],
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
