/**
 * This file lists bugs in the routes that are composed of several reads and commands.
 */
import { edit, fixed, type Mutant } from "./mutant.ts";

/** Found by `checks/route-checks.ts`. */
export const routeMutants: readonly Mutant[] = [
  {
    name: "patch-overwrites",
    why: "what was written between its read and its write is lost",
    edits: [
      edit(
        "api/rest/config/patch-route",
        'wanted ?? ({ kind: "modRevision", revision: modRevision } as const)',
        '{ kind: "none" }',
      ),
    ],
  },
  {
    name: "rollback-overwrites",
    why: "it undoes a write that its dry run has not shown",
    edits: [edit("api/rest/config/prefix-rollback", 'preconditionOf(modRevision ?? "absent")', "preconditionOf(undefined)")],
  },
  {
    name: "rollback-one-too-far",
    why: "the key gets the version before the one that was named",
    edits: [edit("api/rest/config/history-routes", "revision: body.toRevision", "revision: body.toRevision - 1")],
  },
  {
    name: "withdrawn-change-approved",
    why: "its author has staged another one since",
    edits: [
      edit("api/rest/config/approve-route", '{ kind: "modRevision", revision: found.value.modRevision }', '{ kind: "none" }'),
    ],
  },
  {
    name: "dump-of-a-lagging-node",
    why: "it lacks writes that were acknowledged",
    edits: [
      edit("api/rest/config/dump-route", '{ kind: "self" }, options', '{ kind: "self" }, { ...options, consistency: "stale" }'),
    ],
  },
  {
    name: "read-under-a-later-revision",
    why: "a watch from the revision of the answer misses a change that the answer lacks",
    edits: [edit("api/rest/respond", "positionFor(response, service.position())", "service.position()")],
  },
  {
    name: "references-take-no-turn",
    why: "short requests make a node parse megabytes in one turn, and its peers hear nothing",
    edits: [edit("api/rest/config/resolve-route", "bytes: value.byteLength, timeoutMs", "bytes: 0, timeoutMs")],
    suite: fixed("api/costly-json"),
  },
  {
    name: "long-poll-skips-a-revision",
    why: "a change right after the read wakes nobody",
    edits: [edit("api/rest/config/key-wait", "toRevision(wait.after + 1)", "toRevision(wait.after + 2)")],
    suite: { ...fixed("api/rest"), only: "long poll" },
  },
  {
    name: "barrier-opens-at-any-arrival",
    why: "a party goes on before all are there",
    edits: [edit("api/rest/config/barrier-route", 'change.kind !== "configPut" || hasReached(change.record, goal)', "true")],
  },
  {
    name: "etcd-transaction-trusts-its-read",
    why: "what it compared has changed before it writes",
    edits: [edit("api/etcd/transaction", 'kind: "transaction", conditions,', 'kind: "transaction", conditions: [],')],
  },
  {
    name: "repeated-grant-has-its-whole-time",
    why: "its holder counts on a lock that has ended",
    edits: [edit("api/rest/locks/lock-routes", "context.service.remainingMs(leaseId, [{ name, fence }])", "ttlMs")],
  },
  {
    name: "waiting-party-arrives-again",
    why: "one party counts as several",
    edits: [edit("api/rest/config/barrier-route", "const arrived = ticket === undefined", "const arrived = true")],
  },
];
