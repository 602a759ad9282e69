/**
 * This file lists bugs in what transactions, shared locks, schemas and policies mean, which tests of the machine find.
 */
import { edit, fixed, type Mutant } from "./mutant.ts";

const schemas = "src/machine/config/schemas";
const policies = "src/machine/config/policies";
const suite = { file: "test/machine/model.test.ts", only: "have the outcomes", seeded: false } as const;

/** Bugs that the naive model finds. */
export const meaningMutants: readonly Mutant[] = [
  {
    name: "fence-outlives-its-lease",
    why: "a holder whose lease is over writes under a condition that it has the lock",
    edits: [edit("src/machine/commands/transaction", "fence === condition.fence && lives(leaseId)", "fence === condition.fence")],
    suite: { ...fixed("machine/portions"), only: "has no lock" },
  },
  {
    name: "half-a-transaction",
    why: "a write that is refused refuses those before it",
    edits: [edit("src/machine/commands/transaction", "?? checkTies(draft, puts) ??", "??")],
    suite,
  },
  {
    name: "sum-beyond-its-bounds",
    why: "more is taken than there was",
    edits: [edit("src/machine/config/counters", "sum >= min && sum <= max", "sum <= max")],
    suite,
  },
  {
    name: "sum-of-an-older-number",
    why: "a schema takes the sum that a node has seen, and another one is written",
    edits: [edit(schemas, "key === added || ", "")],
    suite: fixed("machine/counters"),
  },
  {
    name: "only-one-holder-is-asked",
    why: "a writer waits for readers that nobody has told",
    edits: [
      edit(
        "src/machine/commands/lock-commands",
        "for (const { fence, leaseId } of holders) {",
        "for (const { fence, leaseId } of holders.slice(0, 1)) {",
      ),
    ],
    suite,
  },
  {
    name: "readers-pass-a-writer",
    why: "while there are readers no writer would ever get the lock",
    edits: [
      edit(
        "src/machine/commands/lock-commands",
        "admits(lock, limit) && (newest === undefined || !isAwaited(draft, name, newest))",
        "admits(lock, limit)",
      ),
    ],
    suite,
  },
  {
    name: "readers-wait-behind-nobody",
    why: "a writer that gave up must not hold up the readers behind it",
    edits: [edit("src/machine/commands/endings", "  closeRanks(draft, name, record.ticket);\n", "")],
    suite: fixed("machine/shared-locks"),
  },
  {
    name: "writer-joins-readers",
    why: "who must be alone is alone",
    edits: [edit("src/machine/locks/queue", "if (!admits(readLock(draft.tables, name), limit)) return false;", "")],
    suite,
  },
  {
    name: "check-by-an-older-schema",
    why: "a value is written that a schema refuses which came after the check",
    edits: [edit(schemas, 'if (checked.revision < schemasRevision) return { kind: "checkOutdated" };', "")],
    suite: fixed("machine/schemas"),
  },
  {
    name: "schema-over-a-newer-value",
    why: "a value that was written during the check of a schema breaks it",
    edits: [edit(schemas, 'if (isNews) return { kind: "checkOutdated" };', "")],
    suite: fixed("machine/schemas"),
  },
  {
    name: "outdated-check-is-remembered",
    why: "a request is refused for ever because a schema changed while it was on its way",
    edits: [
      edit("src/machine/apply", 'if (outcome.ok || outcome.error.kind !== "checkOutdated") rememberRequest(', "rememberRequest("),
    ],
    suite: fixed("machine/schemas"),
  },
  {
    name: "first-schema-not-heard-of",
    why: "a node that has no schema yet tells its client of a race that is its own to run again",
    edits: [
      edit("src/node/writes/examined-proposals", 'refusalOf(end) === "checkOutdated" ? examine() : settle(end)', "settle(end)"),
    ],
    suite: fixed("node/schemas"),
  },
  {
    name: "policy-counts-a-key-twice",
    why: "what changes before a policy has counted it is counted when it changes, and once more in passing",
    edits: [edit(policies, "(countedTo === null || compareKeys(change.key, countedTo) <= 0)", "true")],
    suite: fixed("machine/policies"),
  },
  {
    name: "kept-versions-outlive-their-policy",
    why: "old values stay for ever that nobody wants to be kept",
    edits: [
      edit("src/machine/config/kept-versions", "if (!keepsVersion(meta.policies ?? [], version)) drop(draft, row, record);", ""),
    ],
    suite: fixed("machine/kept-versions"),
  },
  {
    name: "condition-on-another-key",
    why: "any condition in a transaction makes all of its writes conditional",
    edits: [edit("src/machine/commands/transaction", 'one.kind === "fence" || one.key === key', "one !== undefined")],
    suite: fixed("machine/policies"),
  },
  {
    name: "policies-shown-to-all",
    why: "how many keys there are is told to who may not list them",
    edits: [edit("src/machine/reads/answer", 'covers(rights, { kind: "config", verb: "read", prefix })', 'prefix !== "none"')],
    suite: fixed("machine/policies"),
  },
];
