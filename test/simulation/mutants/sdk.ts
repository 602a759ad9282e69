import type { Mutant } from "./mutant.ts";

/** Unless one names a test, the invariants of the SDK (`checks/sdk-*-checks.ts`) must catch it. */
export const sdkMutants: readonly Mutant[] = [
  {
    name: "sent-change-counts-as-seen",
    why: "A client is listed as current once its node has sent a change, although it has not arrived.",
    needsSdk: true,
    edits: [{ file: "api/watch/watch-reports.ts", find: "this.#sent = last;", replace: "" }],
  },
  {
    name: "rejection-is-not-reported",
    why: "A client is listed as current while its program keeps the last valid value of a key.",
    needsSdk: true,
    edits: [
      {
        file: "openapi/client/watches/reports.ts",
        find: "const all = seen.rejected ?? [];",
        replace: "const all = [];",
      },
    ],
  },
  {
    name: "broken-socket-means-not-sent",
    why: "A write that was sent on a socket that then broke is reported as not written.",
    needsSdk: true,
    edits: [
      {
        file: "openapi/client/connection/attempt.ts",
        find: "return networkFailure(endpoint, error);",
        replace:
          "return { ...networkFailure(endpoint, error), ...(this.#path.link && { wasSent: false }) };",
      },
    ],
  },
  {
    name: "hedged-renewal-counts-from-answer",
    why: "A renewal that was slow enough to be hedged extends its hold beyond the lease.",
    needsSdk: true,
    edits: [
      {
        file: "openapi/client/locks/renewer.ts",
        find: "this.#noteAlive(reply.value.sentAt);",
        replace:
          "this.#noteAlive(isSuperseded ? momentOf(settings.environment.clock) : reply.value.sentAt);",
      },
    ],
  },
  {
    name: "queued-acquire-counts-from-retry",
    why: "A hold counts from a retry that waited in the client, although the first attempt was granted.",
    needsSdk: true,
    edits: [
      {
        file: "openapi/client/connection/call-loop.ts",
        find: "this.#firstSentAt ??= sentAt;",
        replace:
          "if (!this.#firstSentAt || sentAt.monotonicMs > nowMs) this.#firstSentAt = sentAt;",
      },
    ],
  },
  {
    name: "waiter-counts-from-last-poll",
    why: "A hold counts from the poll that returned its grant, although the grant came earlier.",
    needsSdk: true,
    edits: [
      {
        file: "openapi/client/locks/acquire.ts",
        find: "this.#queuedAt ?? firstSentAt",
        replace: "firstSentAt",
      },
    ],
  },
  {
    name: "release-overtakes-its-writes",
    why: "A guarded write that is not awaited loses to the release of its lock.",
    needsSdk: true,
    edits: [
      {
        file: "openapi/client/connection/order.ts",
        find: "hold ? [",
        replace: "hold && false ? [",
      },
    ],
  },
  {
    name: "doubt-sends-calls-over-http",
    why: "After a pause of all nodes, each call pays for a handshake, which causes more timeouts.",
    caughtBy: "test/simulation/overload.slow.test.ts",
    edits: [
      {
        file: "openapi/client/connection/queue.ts",
        find: "mayAwaitLink && this.#connection.awaitsLink(call)",
        replace: "false",
      },
      {
        file: "openapi/client/connection/health.ts",
        find: 'this.#readyAt("slow")',
        replace: "undefined",
      },
    ],
  },
  {
    name: "apply-ignores-follows",
    why: "A client's later writes pass one in the middle that must be retried.",
    caughtBy: "test/simulation/write-order.slow.test.ts",
    edits: [
      { file: "src/core/machine/apply.ts", find: "if (follows?.some(", replace: "if ([].some(" },
    ],
  },
  {
    name: "end-of-a-run-overtakes-its-writes",
    why: "A job's guarded write that is not awaited loses to the record of the run's end.",
    caughtBy: "test/simulation/programs/endings.slow.test.ts",
    edits: [
      {
        file: "openapi/client/jobs/recorder.ts",
        find: "claimsOf(hold, hold.leaseId)",
        replace: "[]",
      },
    ],
  },
  {
    name: "job-counts-from-retry",
    why: "A job's hold counts from the retry of its start, and so outlives its lease.",
    caughtBy: "test/simulation/programs/mutations.slow.test.ts",
    edits: [
      {
        file: "openapi/client/jobs/runner.ts",
        find: "notGrantedAt: firstSentAt",
        replace: "notGrantedAt: reply.value.sentAt",
      },
    ],
  },
  {
    name: "otherwise-is-not-ordered",
    why: "A transaction overtakes an earlier write to a key of its `otherwise`.",
    caughtBy: "test/simulation/programs/mutations.slow.test.ts",
    edits: [
      {
        file: "openapi/client/config/transactions.ts",
        find: "keys: changes.map(",
        replace: "keys: writes.map(",
      },
    ],
  },
  {
    name: "watch-from-now-forgets-its-start",
    why: "A watch whose link breaks before its first item misses the changes until it is open again.",
    caughtBy: "test/simulation/programs/watch-starts.test.ts",
    edits: [
      {
        file: "openapi/client/watches/cursor.ts",
        find: "this.#revision ??= startRevision - 1;",
        replace: "return;",
      },
    ],
  },
];
