/**
 * This file lists bugs in the terms of holds, in guards, rollouts, approvals and pins.
 */
import { edit, fixed, type Mutant, smallLimits } from "./mutant.ts";

/** Most are found by `checks/meaning-checks.ts`. */
export const termMutants: readonly Mutant[] = [
  {
    name: "lock-delay-admits",
    why: "who waits gets the lock while the lost holder may still be writing",
    edits: [edit("src/machine/locks/locks", "if (delay !== undefined) return false;", "")],
  },
  {
    name: "no-lock-delay-after-a-break",
    why: "the holder does not know of it yet",
    edits: [edit("src/machine/locks/locks", 'reason !== "released"', "expiry.expired === true")],
  },
  {
    name: "waiter-forgets-its-terms",
    why: "a hold that was waited for has no lock-delay, and cannot be entered again",
    edits: [edit("src/machine/locks/queue", "terms: termsOf(record)", "terms: {}")],
  },
  {
    name: "any-key-reenters",
    why: "a second line of work gets the lock of the first",
    edits: [edit("src/machine/commands/lock-commands", "hold.reentryKey === reentryKey &&", "hold.reentryKey !== undefined &&")],
  },
  {
    name: "inner-release-frees",
    why: "the outer call still counts on the lock",
    edits: [edit("src/machine/commands/lock-commands", "if (count > 0) return", "if (count > 1) return")],
  },
  {
    name: "locks-together-end-apart",
    why: "their holder learns of a loss by the lease alone",
    edits: [edit("src/machine/commands/endings", "end.hold.together === true", "false")],
  },
  {
    name: "proclamation-unheard",
    why: "observers keep the old address of the leader",
    edits: [edit("src/machine/commands/lock-commands", "{ ...found.value.hold, owner }", "found.value.hold")],
  },
  {
    name: "break-without-its-reason",
    why: "nobody can tell later why it was done",
    edits: [edit("src/machine/commands/lock-commands", 'reason: "broken", comment }', 'reason: "broken" }')],
  },
  {
    name: "put-unguarded",
    why: "who has lost the lock still writes",
    edits: [edit("src/machine/commands/config-commands", "checkGuard(draft, asked.guard) ??", "")],
  },
  {
    name: "delete-unguarded",
    why: "who has lost the lock still deletes",
    edits: [edit("src/machine/commands/config-commands", "checkGuard(draft, command.guard) ??", "")],
  },
  {
    name: "any-value-compares-equal",
    why: "a transaction overwrites what it has not seen",
    edits: [edit("src/machine/commands/transaction", "&& isSameBytes(record.value, condition.value)", "")],
  },
  {
    name: "later-version-compares-equal",
    why: "a transaction overwrites what it has not seen",
    edits: [edit("src/machine/commands/transaction", "=== condition.version", ">= condition.version")],
  },
  {
    name: "rollout-ignores-its-health",
    why: "a harmful value reaches everybody",
    edits: [edit("src/machine/config/rollouts", "|| isHealthy(version)", "|| version !== undefined")],
  },
  {
    name: "rollout-skips-its-last-step",
    why: "all get the value before their time",
    edits: [edit("src/machine/commands/rollout-commands", "step < rollout.steps.length", "step + 1 < rollout.steps.length")],
  },
  {
    name: "rollout-steps-at-once",
    why: "a step lasts for as long as was asked",
    edits: [edit("src/machine/config/rollouts", "clusterTimeMs + forMs", "clusterTimeMs + 1")],
  },
  {
    name: "abort-promotes",
    why: "the value that was to be taken back reaches everybody",
    edits: [
      edit(
        "src/machine/commands/rollout-commands",
        'aborted(previous, "rollout aborted")',
        "promoted(previous, previous.rollout)",
      ),
    ],
  },
  {
    name: "approved-by-its-author",
    why: "one principal is enough",
    edits: [edit("src/machine/config/approvals", "if (staged.author === rights.principal) return false;", "")],
  },
  {
    name: "another-value-approved",
    why: "the second principal writes what the first has never seen",
    edits: [edit("src/machine/config/approvals", "&& isSameBytes(version.value, staged.value)", "")],
  },
  {
    name: "pin-without-an-end",
    why: "a member that died holds up compaction",
    edits: [edit("src/machine/config/compaction", "&& pin.deadlineMs > clusterTimeMs", "")],
    with: smallLimits,
  },
  {
    name: "pin-without-a-cap",
    why: "one slow watcher makes history grow without a bound",
    edits: [edit("src/machine/config/compaction", "&& kept <= revisionsPinnedMax", "")],
    with: smallLimits,
  },
  {
    name: "time-begins-anew-with-a-right",
    why: "the client has given up long before the node does",
    edits: [edit("src/node/access", "goOn({ ...options, timeoutMs })", "goOn(options)")],
    suite: fixed("node/access"),
  },
  {
    name: "new-fields-before-their-version",
    why: "old members cannot read the entry",
    edits: [edit("src/machine/versions", "comparesMore || hasOptionalFields(body)", "comparesMore")],
    suite: fixed("node/version-gate"),
  },
  {
    name: "fragments-outlive-their-connection",
    why: "the first events of a revision are told twice",
    edits: [edit("openapi/client/watch-cursor", "this.#begun = [];", "")],
    suite: fixed("client/watch-cursor"),
  },
];
