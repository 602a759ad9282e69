import type { Mutant } from "./mutant.ts";

export const lockMutants: readonly Mutant[] = [
  {
    name: "break-ignores-its-fence",
    why: "A break of a hold that has ended hits its successor.",
    caughtBy: "test/src/machine/locks.test.ts",
    edits: [
      {
        file: "src/machine/commands/lock-commands.ts",
        find: "one.fence === command.fence",
        replace: "true",
      },
    ],
  },
  {
    name: "finished-tick-made-up",
    why: "A caller that makes up interruptions also repeats a tick that has finished.",
    edits: [
      {
        file: "src/machine/commands/job-commands.ts",
        find: 'outcomeOf(draft, name, previous) === "interrupted"',
        replace: 'outcomeOf(draft, name, previous) !== "running"',
      },
    ],
  },
  {
    name: "old-code-claims-a-job-tick",
    why: "`locks.once` repeats a tick of a job if its key is absent.",
    edits: [
      {
        file: "src/machine/jobs/legacy-key.ts",
        find: "claim.tick > highest.tick ||",
        replace: "claim.tick >= highest.tick ||",
      },
    ],
  },
  {
    name: "tick-of-a-pause-runs-later",
    why: "A scheduler catches up on a tick that was due while its job was paused.",
    edits: [
      {
        file: "src/machine/commands/job-commands.ts",
        find: 'return isInPause(job, tick) ? "wasPaused" : undefined;',
        replace: "return undefined;",
      },
    ],
  },
  {
    name: "tick-outside-a-pause-skipped",
    why: "A tick that was due before or between pauses is skipped as one of theirs.",
    edits: [
      {
        file: "src/machine/jobs/pauses.ts",
        find: "from <= tick && tick <= to",
        replace: "tick <= to",
      },
    ],
  },
  {
    name: "withdrawn-trigger-starts",
    why: "A scheduler that has read a trigger starts it after it was cancelled.",
    edits: [
      {
        file: "src/machine/commands/job-commands.ts",
        find: 'if (job.withdrawn?.includes(tick)) return "withdrawn";',
        replace: "",
      },
    ],
  },
  {
    name: "cancelled-tick-made-up",
    why: "A cancelled run counts as interrupted, so its tick starts again.",
    edits: [
      {
        file: "src/machine/commands/job-controls.ts",
        find: '{ outcome: "failed", atMs:',
        replace: '{ outcome: "interrupted", atMs:',
      },
    ],
  },
  {
    name: "trigger-displaces-a-tick",
    why: "A triggered run counts as the highest tick, and rules out one that is due.",
    edits: [
      {
        file: "src/machine/jobs/jobs.ts",
        find: "runs.filter(({ triggered }) => triggered === undefined)",
        replace: "runs",
      },
    ],
  },
  {
    name: "success-without-the-lock",
    why: "A wait that is cut short gets 202, which its client takes for the lock.",
    caughtBy: "test/simulation/lock-waits.test.ts",
    edits: [
      {
        file: "api/operations/long-poll.ts",
        find: 'kind: isShort ? "short" : "full"',
        replace: 'kind: "short"',
      },
    ],
  },
  {
    name: "clock-read-too-early",
    why: "A stale clock reading lets cluster time run fast, so leases expire early.",
    edits: [
      {
        file: "src/replica/driver.ts",
        find: 'inputs.unshift({ kind: "clock", monotonicMs: clock.monotonicMs(), wallTimeMs: clock.wallTimeMs() });',
        replace:
          'const memory = this as { readMs?: number };\n    if (memory.readMs === undefined || inputs.some((input) => input.kind === "tick")) memory.readMs = clock.monotonicMs();\n    inputs.unshift({ kind: "clock", monotonicMs: memory.readMs, wallTimeMs: clock.wallTimeMs() });',
      },
    ],
  },
  {
    name: "time-from-the-wall-clock",
    why: "Cluster time follows the wall clock, which can jump.",
    edits: [
      {
        file: "src/raft/cluster-time.ts",
        find: "return stamp(leader.clockStartMs + Math.floor(raft.monotonicMs - leader.clockStartMonotonicMs));",
        replace:
          "const wallMs = Math.max(0, Math.floor(raft.wallTimeMs - 1_767_225_600_000));\n  return toClusterTimeMs(Math.max(leader.clockStartMs, lastClusterTimeMs(raft), wallMs));",
      },
    ],
  },
  {
    name: "expired-lease-renewed",
    why: "A late renewal revives an expired lease.",
    caughtBy: "test/src/machine/leases.test.ts",
    edits: [
      {
        file: "src/machine/apply.ts",
        find: "if (hasDeadlines(meta) || meta.clusterVersion < idleExpirySinceVersion) expire(draft); const outcome = execute(draft, payload);",
        replace: "const outcome = execute(draft, payload); expire(draft);",
      },
      {
        file: "src/machine/commands/lease-commands.ts",
        find: "LeaseRenewal => { const lease = usableLease(draft, leaseId);",
        replace: 'LeaseRenewal => { const lease = draft.tables.get("leases", leaseKey(leaseId));',
      },
    ],
  },
  {
    name: "lease-expires-early",
    why: "A lease expires 100 ms before its deadline.",
    edits: [
      {
        file: "src/machine/leases/expiry.ts",
        find: "const below = deadlinesAfter(meta.clusterTimeMs);",
        replace:
          "const below = deadlinesAfter((meta.clusterTimeMs + 100) as typeof meta.clusterTimeMs);",
      },
    ],
  },
  {
    name: "renewal-keeps-old-deadline",
    why: "A renewed lease expires at its old deadline.",
    edits: [
      {
        file: "src/machine/leases/leases.ts",
        find: 'draft.tables.delete("deadlines", leaseDeadlineKey(lease.deadlineMs, leaseId));',
        replace: "",
      },
    ],
  },
  {
    name: "lock-granted-to-expired-lease",
    why: "A waiter stays in the queue after its lease has expired.",
    caughtBy: "test/src/machine/locks.test.ts",
    edits: [
      {
        file: "src/machine/leases/endings.ts",
        find: '      endWaiter(draft, transaction, { name, record, reason: "leaseEnded" });\n',
        replace: "",
      },
    ],
  },
  {
    name: "fence-counted-per-lock",
    why: "Fencing tokens start again when the lock's record is deleted.",
    edits: [
      {
        file: "src/machine/locks/locks.ts",
        find: "const fence = toFence(transaction.revision);",
        replace:
          "const grants = ((lock as { grants?: number }).grants ?? 0) + 1;\n  const fence = toFence(grants);",
      },
      {
        file: "src/machine/locks/locks.ts",
        find: "writeLock(draft, name, { ...lock, holders: [...lock.holders, hold] });",
        replace:
          "writeLock(draft, name, { ...lock, holders: [...lock.holders, hold], grants } as LockRecord);",
      },
    ],
  },
  {
    name: "fence-is-the-ticket",
    why: "A waiter gets a fencing token lower than that of the previous holder.",
    edits: [
      {
        file: "src/machine/locks/locks.ts",
        find: "const fence = toFence(transaction.revision);",
        replace: "const fence = toFence(ticket ?? transaction.revision);",
      },
    ],
  },
  {
    name: "acquire-passes-the-queue",
    why: "A new request overtakes the queue when the holder expires.",
    edits: [
      {
        file: "src/machine/leases/endings.ts",
        find: "handOver(draft, one.name, one.hold, pending);",
        replace: 'if (end.reason !== "expired") handOver(draft, one.name, one.hold, pending);',
      },
    ],
  },
  {
    name: "fence-outlives-its-lease",
    why: "A transaction accepts the fencing token of an expired lease.",
    caughtBy: "test/src/machine/portions.test.ts",
    edits: [
      {
        file: "src/machine/commands/transaction.ts",
        find: "fence === condition.fence && lives(leaseId)",
        replace: "fence === condition.fence",
      },
    ],
  },
  {
    name: "writer-joins-readers",
    why: "An exclusive waiter is granted a lock that is still shared.",
    caughtBy: "test/src/machine/model.test.ts",
    edits: [
      {
        file: "src/machine/locks/queue.ts",
        find: "if (!canGrant(readLock(draft.tables, name), limit)) return false;",
        replace: "",
      },
    ],
  },
  {
    name: "put-unguarded",
    why: "A put ignores its fencing token.",
    caughtBy: "test/src/machine/model.test.ts",
    edits: [
      {
        file: "src/machine/commands/config-commands.ts",
        find: "checkGuard(draft, command.guard) ?? checkPrecondition(command.precondition, previous) ?? (hasJobs",
        replace: "checkPrecondition(command.precondition, previous) ?? (hasJobs",
      },
    ],
  },
  {
    name: "delete-unguarded",
    why: "A delete ignores its fencing token.",
    caughtBy: "test/src/machine/model.test.ts",
    edits: [
      {
        file: "src/machine/commands/config-commands.ts",
        find: "checkGuard(draft, command.guard) ?? checkPrecondition(command.precondition, previous);",
        replace: "checkPrecondition(command.precondition, previous);",
      },
    ],
  },
  {
    name: "precondition-checked-loosely",
    why: "A compare-and-set accepts a newer revision.",
    edits: [
      {
        file: "src/machine/commands/config-commands.ts",
        find: "return record?.modRevision === precondition.revision;",
        replace: "return (record?.modRevision ?? 0) >= precondition.revision;",
      },
    ],
  },
  {
    name: "half-a-transaction",
    why: "A rejected transaction keeps some of its writes.",
    caughtBy: "test/src/machine/model.test.ts",
    edits: [
      {
        file: "src/machine/commands/transaction.ts",
        find: "?? checkAttachments(draft, puts) ??",
        replace: "??",
      },
    ],
  },
  {
    name: "requests-forgotten-at-once",
    why: "Request ids are forgotten at once, so a retry runs twice.",
    edits: [
      {
        file: "src/machine/limits.ts",
        find: "export const requestsMax = 100_000;",
        replace: "export const requestsMax = 2;",
      },
    ],
  },
  {
    name: "forgotten-request-runs-again",
    why: "A retry runs twice when its request id has been forgotten.",
    caughtBy: "test/src/machine/forgotten-requests.test.ts",
    edits: [
      {
        file: "src/machine/state/requests.ts",
        find: "if (since === null) return false;",
        replace: "if (since === null || since.index >= 0) return false;",
      },
    ],
  },
  {
    name: "hold-counts-from-last-attempt",
    why: "The SDK counts the TTL from its last attempt, although an earlier one may have been granted.",
    caughtBy: "test/openapi/client/locks.test.ts",
    edits: [
      {
        file: "openapi/client/locks/acquire.ts",
        find: "waiter.granted(data, firstSentAt)",
        replace: "waiter.granted(data, sentAt)",
      },
    ],
  },
  {
    name: "hold-trusts-the-wall-clock",
    why: "The SDK keeps a lock too long when the wall clock is set back.",
    caughtBy: "test/openapi/client/hold.test.ts",
    edits: [
      {
        file: "openapi/client/environment.ts",
        find: "Math.max(clock.monotonicMs() - moment.monotonicMs, wallTimeOf(clock) - moment.wallTimeMs)",
        replace: "wallTimeOf(clock) - moment.wallTimeMs",
      },
    ],
  },
  {
    name: "hold-trusts-the-monotonic-clock",
    why: "The SDK keeps a lock too long after a suspend.",
    caughtBy: "test/openapi/client/hold.test.ts",
    edits: [
      {
        file: "openapi/client/environment.ts",
        find: "return Math.max(clock.monotonicMs() - moment.monotonicMs, wallTimeOf(clock) - moment.wallTimeMs);",
        replace: "return clock.monotonicMs() - moment.monotonicMs;",
      },
    ],
  },
  {
    name: "resumed-with-a-later-deadline",
    why: "A resumed hold outlives its lease.",
    caughtBy: "test/openapi/client/hand-over.test.ts",
    edits: [
      {
        file: "openapi/client/locks/renewer.ts",
        find: "this.#noteAlive(reply.value.sentAt);",
        replace:
          "const { sentAt } = reply.value; this.#aliveAt = { ...sentAt, monotonicMs: sentAt.monotonicMs + ttlMs / 2, wallTimeMs: sentAt.wallTimeMs + ttlMs / 2 };",
      },
    ],
  },
  {
    name: "hold-of-any-store",
    why: "A hold is accepted by a re-created cluster, which has reused its fencing token.",
    caughtBy: "test/openapi/client/hold.test.ts",
    edits: [
      {
        file: "openapi/client/connection/attempt.ts",
        find: '...idempotencyHeaders(this.idempotencyKey), ...(this.storeId === undefined ? {} : { "Keyhold-Store": this.storeId }),',
        replace: "...idempotencyHeaders(this.idempotencyKey),",
      },
    ],
  },
];
