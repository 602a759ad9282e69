import type { Mutant } from "./mutant.ts";

export const lockMutants: readonly Mutant[] = [
  {
    name: "finished-tick-made-up",
    why: "A caller that makes up interruptions also repeats a tick that has finished.",
    edits: [
      {
        file: "src/core/machine/commands/job-commands.ts",
        find: 'outcomeOf(draft, name, highest) !== "interrupted"',
        replace: 'outcomeOf(draft, name, highest) === "running"',
      },
    ],
  },
  {
    name: "old-code-claims-a-job-tick",
    why: "`locks.once` repeats a tick of a job if its key is absent.",
    edits: [
      {
        file: "src/core/machine/jobs/legacy-key.ts",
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
        file: "src/core/machine/commands/job-commands.ts",
        find: "isInPause(job, tick) || isBeforeResume(job, command)",
        replace: "false",
      },
    ],
  },
  {
    name: "tick-outside-a-pause-skipped",
    why: "A tick that was due before or between pauses is skipped as one of theirs.",
    edits: [
      {
        file: "src/core/machine/jobs/pauses.ts",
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
        file: "src/core/machine/commands/job-commands.ts",
        find: 'if (job.withdrawn?.includes(tick)) return skip("withdrawn");',
        replace: "",
      },
      {
        file: "src/core/machine/jobs/transitions.ts",
        find: "triggers !== null && tick % 10 === 1",
        replace: "triggers !== null && tick < 0",
      },
    ],
  },
  {
    name: "cancelled-tick-made-up",
    why: "A cancelled run counts as interrupted, so its tick starts again.",
    edits: [
      {
        file: "src/core/machine/commands/job-holds.ts",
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
        file: "src/core/machine/jobs/transitions.ts",
        find: "const isNew = !run.triggered && (",
        replace: "const isNew = (",
      },
    ],
  },
  {
    name: "tick-drops-a-request",
    why: "The start of a new tick drops an operator's request, which then never runs.",
    edits: [
      {
        file: "src/core/machine/jobs/transitions.ts",
        find: 'return kind === "automatic" && !triggered;',
        replace: "return !triggered;",
      },
    ],
  },
  {
    name: "run-overlaps-a-cancelled-one",
    why: "The next run starts while a cancelled one is still stopping.",
    edits: [
      {
        file: "src/core/machine/commands/job-controls.ts",
        find: "{ run, graceMs: run.graceMs ?? jobGraceMsDefault }",
        replace: "{ run }",
      },
    ],
  },
  {
    name: "due-tick-starves-a-request",
    why: "A scheduler prefers a tick that is due, so a busy job never starts a request.",
    caughtBy: "test/simulation/programs/job-progress.slow.test.ts",
    edits: [
      {
        file: "openapi/client/jobs/schedule.ts",
        find: "record !== undefined && running === undefined) {",
        replace: "record !== undefined && running === undefined && due === undefined) {",
      },
    ],
  },
  {
    name: "success-without-the-lock",
    why: "A wait that is cut short gets 202, which its client takes for the lock.",
    caughtBy: "test/simulation/lock-waits.slow.test.ts",
    edits: [
      {
        file: "api/operations/long-poll.ts",
        find: 'ok({ kind: "untilDone" })',
        replace: 'ok({ kind: "short", holdMs })',
      },
    ],
  },
  {
    name: "clock-read-too-early",
    why: "A stale clock reading lets cluster time run fast, so leases expire early.",
    edits: [
      {
        file: "src/core/replica/driver.ts",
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
        file: "src/core/raft/cluster-time.ts",
        find: "return stamp(leader.clockStartMs + Math.floor(raft.monotonicMs - leader.clockStartMonotonicMs));",
        replace:
          "const wallMs = Math.max(0, Math.floor(raft.wallTimeMs - 1_767_225_600_000));\n  return toClusterTimeMs(Math.max(leader.clockStartMs, lastClusterTimeMs(raft), wallMs));",
      },
    ],
  },
  {
    name: "lease-expires-early",
    why: "A lease expires 100 ms before its deadline.",
    edits: [
      {
        file: "src/core/machine/leases/expiry.ts",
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
        file: "src/core/machine/leases/leases.ts",
        find: 'draft.tables.delete("deadlines", leaseDeadlineKey(lease.deadlineMs, leaseId));',
        replace: "",
      },
    ],
  },
  {
    name: "fence-counted-per-lock",
    why: "Fencing tokens start again when the lock's record is deleted.",
    edits: [
      {
        file: "src/core/machine/locks/locks.ts",
        find: "const fence = toFence(transaction.revision);",
        replace:
          "const grants = ((lock as { grants?: number }).grants ?? 0) + 1;\n  const fence = toFence(grants);",
      },
      {
        file: "src/core/machine/locks/locks.ts",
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
        file: "src/core/machine/locks/locks.ts",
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
        file: "src/core/machine/leases/endings.ts",
        find: "handOver(draft, one.name, one.hold, pending);",
        replace: 'if (end.reason !== "expired") handOver(draft, one.name, one.hold, pending);',
      },
    ],
  },
  {
    name: "precondition-checked-loosely",
    why: "A compare-and-set accepts a newer revision.",
    edits: [
      {
        file: "src/core/machine/commands/config-commands.ts",
        find: "return record?.modRevision === precondition.revision;",
        replace: "return (record?.modRevision ?? 0) >= precondition.revision;",
      },
    ],
  },
  {
    name: "requests-forgotten-at-once",
    why: "Request ids are forgotten at once, so a retry runs twice.",
    edits: [
      {
        file: "src/core/machine/limits.ts",
        find: "export const requestsMax = 100_000;",
        replace: "export const requestsMax = 2;",
      },
    ],
  },
];
