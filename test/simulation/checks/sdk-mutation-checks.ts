/**
 * Checks what the SDK reported of each mutation against the whole log of the run. A call that was
 * reported as not written is never applied, however late one of its attempts arrives. A call that
 * succeeded is applied, and no call is applied twice.
 */
import type { CommittedFact } from "./committed-log.ts";
import type { Finding } from "./finding.ts";
import { type Execution, type Executions, groupedBy } from "./sdk-executions.ts";
import type { SdkMutation, SdkWait } from "./sdk-records.ts";

const check = "what the SDK says of a mutation";

export function checkSdkMutations(
  executions: Executions,
  mutations: readonly SdkMutation[],
): readonly Finding[] {
  const findings: Finding[] = [];
  for (const [mark, calls] of groupedBy(mutations, ({ mark }) => mark)) {
    const applied = executions.get(mark)?.filter(({ isApplied }) => isApplied) ?? [];
    if (explains(calls, applied)) continue;
    const told = calls.map(({ code, revision }) => `${code}${revision ? ` at ${revision}` : ""}`);
    const log =
      applied.length === 0
        ? "the log does not have it"
        : `the log has it at ${applied.map(({ revisions }) => revisions.at(-1) ?? "no revision").join(", ")}`;
    const detail = `${calls[0].program.name} was told ${told.join(", ")} of ${mark}; ${log}`;
    findings.push({ check, detail });
  }
  return findings;
}

/** Calls with the same mark cannot be told apart, so they are counted. */
function explains(calls: readonly SdkMutation[], applied: readonly Execution[]): boolean {
  // Each attempt of a renewal runs anew, and the lease may end between two of them.
  const possible = calls.filter(
    ({ outcome, mark, code }) =>
      outcome !== "nothing" || (mark.startsWith("keepAlive ") && code === "lease_not_found"),
  );
  if (applied.length > possible.length && !possible.some(({ mayRepeat }) => mayRepeat))
    return false;
  return calls.every(
    ({ outcome, revision }) =>
      outcome !== "done" ||
      applied.some(({ revisions }) => revision === null || revisions.includes(revision)),
  );
}

/** A release reaches the log even if its call fails, unless its client is stopped. */
export function checkSdkReleases(
  executions: Executions,
  mutations: readonly SdkMutation[],
): readonly Finding[] {
  return mutations
    .filter(({ order, outcome }) => order?.releases !== undefined && outcome === "unknown")
    .filter(({ program, mark }) => !program.wasStopped && !executions.has(mark))
    .map(({ mark }) => ({
      check: "an abandoned lock is released",
      detail: `the log has no ${mark}`,
    }));
}

/** The errors with which the cluster itself ends an acquire. */
const verdicts: readonly string[] = ["lock_held", "wait_timeout", "wait_cancelled", "lease_gone"];

/**
 * Checks the acquires that failed. One that waits consists of several requests, so its error can
 * follow a place in the queue, or a grant that was lost again. But:
 * - After the cluster's verdict, or if it never joined the queue, it neither has nor gets the lock.
 * - Otherwise its client withdraws it, and so releases a grant, unless the client is stopped.
 */
export function checkSdkWaits(
  facts: readonly CommittedFact[],
  executions: Executions,
  waits: readonly SdkWait[],
): readonly Finding[] {
  const [queuedAtMs, endedAtMs] = [new Map<string | null, number>(), new Map<number, number>()];
  for (const { batches, committedAtMs } of facts)
    for (const change of batches.flatMap(({ changes }) => changes)) {
      if (change.kind === "lockReleased") endedAtMs.set(change.fence, committedAtMs);
      if (change.kind === "lockQueued" && !queuedAtMs.has(change.owner))
        queuedAtMs.set(change.owner, committedAtMs);
    }

  const findings: Finding[] = [];
  for (const { program, name, owner, code, outcome, failedAtMs } of waits) {
    const wasQueued = (queuedAtMs.get(owner) ?? Number.POSITIVE_INFINITY) <= failedAtMs;
    for (const { position, revisions } of executions.get(`acquire ${name} ${owner}`) ?? []) {
      const [fence] = revisions;
      if ((endedAtMs.get(fence) ?? Number.POSITIVE_INFINITY) <= failedAtMs) continue;
      const told = `${program.name} was told ${code} of acquire ${name} ${owner} at ${failedAtMs.toFixed(1)}`;
      // A client that knew of the grant when its caller aborted tries only once to release it.
      const mayHaveKnown = code === "aborted" && facts[position].committedAtMs <= failedAtMs;
      const isReleased = executions.has(`release ${fence} by ${program.name}`);
      if (outcome === "nothing" && (verdicts.includes(code) || !wasQueued))
        findings.push({ check, detail: `${told}; it holds the lock as ${fence} afterwards` });
      else if (!isReleased && !mayHaveKnown && !program.wasStopped)
        findings.push({
          check: "an abandoned lock is released",
          detail: `${told}, and never released its grant ${fence}`,
        });
    }
  }
  return findings;
}
