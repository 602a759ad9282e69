/**
 * This file lists bugs to plant in the client package: what they break, only programs that use it can see.
 */
import { edit, fixed, type Mutant } from "./mutant.ts";

const holds: readonly Mutant[] = [
  {
    name: "hold-counts-from-the-last-attempt",
    why: "the grant may be as old as the first attempt, whose answer was lost",
    edits: [edit("openapi/client/acquire", "notGrantedAt ??= reply.value.firstSentAt;", "notGrantedAt ??= reply.value.sentAt;")],
  },
  {
    name: "hold-trusts-the-monotonic-clock",
    why: "it stands still while the machine is suspended",
    edits: [
      edit(
        "openapi/client/environment",
        "Math.max(clock.monotonicMs() - moment.monotonicMs, clock.wallTimeMs() - moment.wallTimeMs)",
        "clock.monotonicMs() - moment.monotonicMs",
      ),
    ],
  },
  {
    name: "hold-trusts-the-wall-clock",
    why: "it may be set back",
    edits: [
      edit(
        "openapi/client/environment",
        "Math.max(clock.monotonicMs() - moment.monotonicMs, clock.wallTimeMs() - moment.wallTimeMs)",
        "clock.wallTimeMs() - moment.wallTimeMs",
      ),
    ],
    // A run meets it only when a wall clock is set back by about a TTL in the last third of a hold: not from every start in 40 seeds.
    suite: fixed("client/hold"),
  },
  {
    name: "late-grant-confirmed-for-nobody",
    why: "the caller has given up, and the lock is held until its TTL ends",
    edits: [
      edit(
        "openapi/client/acquire",
        "{ timeoutMs, attemptTimeoutMs, storeId, ...present({ signal }) }",
        "{ timeoutMs, attemptTimeoutMs, storeId }",
      ),
    ],
    suite: fixed("client/locks"),
  },
  {
    name: "late-grant-asked-of-one-node",
    why: "a node that is silent uses up the time in which another one could renew",
    edits: [
      edit(
        "openapi/client/acquire",
        "{ timeoutMs, attemptTimeoutMs, storeId, ...present({ signal }) }",
        "{ timeoutMs, attemptTimeoutMs: ttlMs / 3, storeId, ...present({ signal }) }",
      ),
    ],
    suite: fixed("client/locks"),
  },
  {
    name: "handed-over-and-kept",
    why: "two programs work under one fence, and nothing can tell them apart",
    edits: [edit("openapi/client/hold", 'this.#end("handedOver", "the hold was handed over");', "")],
  },
  {
    name: "handed-over-and-released",
    why: "a listener that releases what has ended gives away the lock with which another process goes on",
    edits: [
      edit(
        "openapi/client/hold",
        'this.#released = Promise.resolve(err({ code: "aborted", detail })); this.#end("handedOver", "the hold was handed over");',
        'this.#end("handedOver", "the hold was handed over"); this.#released = Promise.resolve(err({ code: "aborted", detail }));',
      ),
    ],
    suite: fixed("client/hand-over"),
  },
  {
    name: "resumed-with-a-later-deadline",
    why: "the lease may end before the new holder expects it",
    edits: [
      edit(
        "openapi/client/hold-token",
        "ttlMs: data.ttlMs, aliveAt: sentAt }",
        "ttlMs: data.ttlMs, aliveAt: { ...sentAt, monotonicMs: sentAt.monotonicMs + ttlMs / 2, wallTimeMs: sentAt.wallTimeMs + ttlMs / 2 } }",
      ),
    ],
    // Few runs hand a lock to a program that is cut off right after it.
    suite: fixed("client/hand-over"),
  },
  {
    name: "hold-of-any-store",
    why: "a cluster that was made again grants the same fences and leases to others",
    edits: [
      edit(
        "openapi/client/transport",
        'const headers = { ...nameHeaders(name), ...(storeId === undefined ? {} : { "Keyhold-Store": storeId }) };',
        "const headers = nameHeaders(name);",
      ),
    ],
    suite: fixed("client/hold"),
  },
  {
    name: "release-follows-to-another-store",
    why: "a node that does not compare stores yet releases the hold of somebody else",
    edits: [edit("openapi/client/transport", "if (seen.isOther(storeId)) return elsewhere;", "")],
    suite: fixed("client/hold"),
  },
  {
    name: "signal-fires-when-the-lease-has-ended",
    why: "then the lock may be somebody else's already",
    edits: [
      edit("openapi/client/hold", "return this.ttlMs - marginMs(this.ttlMs) -", "return this.ttlMs + marginMs(this.ttlMs) -"),
    ],
  },
];

const calls: readonly Mutant[] = [
  {
    name: "repeat-under-another-name",
    why: "what an attempt without an answer did is done again",
    edits: [
      edit(
        "openapi/client/transport",
        "...nameHeaders(name)",
        "...nameHeaders(name && { ...name, id: settings.environment.newRequestId() })",
      ),
    ],
  },
  {
    name: "only-the-last-attempt-counts",
    why: "one before it may be carried out after every refusal",
    edits: [
      edit(
        "openapi/client/retries",
        "retries.mayHaveHappened ||= context.mutates && leavesOpen(setback);",
        "retries.mayHaveHappened = context.mutates && leavesOpen(setback);",
      ),
    ],
  },
  {
    name: "impossible-request-is-tried",
    why: "what can never be sent ends as a write that may have happened",
    edits: [edit("openapi/client/transport", "if (isMade) throw error;", "if (isMade || !isMade) throw error;")],
    suite: fixed("client/transport"),
  },
  {
    name: "answer-of-another-call",
    why: "a call that travelled with others is told what one of them did",
    edits: [edit("openapi/client/batches", "const answer = answers?.[i];", "const answer = answers?.at(-1 - i);")],
    suite: fixed("client/batches"),
  },
  {
    name: "endless-time-taken",
    why: "a timer that no host can keep fires at once, and no attempt ever has the time to be answered",
    edits: [
      edit("openapi/client/options", "if (value >= min && value <= max) return value;", "if (!(value < min)) return value;"),
    ],
    suite: fixed("client/transport"),
  },
  {
    name: "forgotten-request-repeated-by-the-sdk",
    why: "an attempt without an answer may have been carried out, and a node that forgot it cannot tell",
    edits: [edit("openapi/client/transport", "!retries.mayHaveHappened &&", "")],
    // A node forgets after 100,000 requests or a day, which no run reaches.
    suite: fixed("client/transport"),
  },
  {
    name: "endpoint-is-never-left",
    why: "a node that is down stays so for who asks no other",
    edits: [edit("openapi/client/endpoints", "if (current === endpoint) current =", "if (current !== endpoint) current =")],
  },
  {
    name: "write-of-an-update-begins-anew",
    why: "the read has used up some of its time",
    edits: [
      edit(
        "openapi/client/update",
        "timeoutMs: Math.max(1, deadlineMs - clock.monotonicMs()) });\n    for (",
        "timeoutMs: options.timeoutMs ?? 10_000 });\n    for (",
      ),
    ],
  },
];

const watches: readonly Mutant[] = [
  {
    name: "resume-skips-a-revision",
    why: "what comes next has not been told",
    edits: [edit("openapi/client/watch-cursor", "{ revision: this.#revision + 1 }", "{ revision: this.#revision + 2 }")],
  },
  {
    name: "resume-from-what-was-opened",
    why: "a watch from now that has told changes goes on after them, and not from the new now",
    edits: [
      edit(
        "openapi/client/watch-cursor",
        "return this.#revision === undefined ? this.#from",
        'return this.#revision === undefined || this.#from === "now" ? this.#from',
      ),
    ],
  },
  {
    name: "parts-of-a-snapshot-outlive-the-socket",
    why: "the next node sends all parts",
    edits: [edit("openapi/client/watch-cursor", "this.#parts = [];\n    if (this.#from", "if (this.#from")],
    // Snapshots of a run are small: few sockets end between two parts of one.
    suite: fixed("client/watch-cursor"),
  },
  {
    name: "closed-watch-tells-its-message",
    why: "close ends the iteration after the present item, and a message may hold dozens",
    edits: [edit("openapi/client/watch", "if (signal.aborted) return over;\n yield item;", "yield item;")],
    suite: fixed("client/watch"),
  },
  {
    name: "closed-watch-keeps-its-socket",
    why: "a consumer that is busy may never come back, and the process never ends",
    edits: [
      edit(
        "openapi/client/watch-session",
        'this.#push({ kind: "dead", detail: "closed" });\n      this.close();',
        'this.#push({ kind: "dead", detail: "closed" });',
      ),
    ],
  },
];

const copies: readonly Mutant[] = [
  {
    name: "copy-keeps-what-was-deleted",
    why: "a setting that nobody has any more goes on to count",
    edits: [
      edit(
        "openapi/client/live",
        'if (event.kind === "configDeleted")',
        'if (event.kind === "configDeleted" && event.key === "")',
      ),
    ],
  },
  {
    name: "copy-goes-back",
    why: "after a start, a node that lags shows settings which were replaced before it",
    edits: [edit("openapi/client/live", "this.#position.revision > revision;", "this.#position.revision < 0;")],
    // A program must start anew, and meet a node that has not caught up: not from every start in 40 seeds.
    suite: fixed("client/live"),
  },
  {
    name: "copy-takes-all-or-nothing",
    why: "one wrong value keeps every other change from coming in",
    edits: [edit("openapi/client/live-values", "named.length > 0 ? named : changed", "changed")],
    suite: fixed("client/live"),
  },
];

/** All of them. */
export const sdkMutants: readonly Mutant[] = [...holds, ...calls, ...watches, ...copies];
