/** Breaks holds and revokes leases, and says which jobs and rollouts that interrupts. */
import {
  type JobRunRecord,
  type KeyholdClient,
  type Lease,
  pagesOf,
} from "../../../../openapi/client/index.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import { tickText } from "../../../core/base/tick-text.ts";
import { runningOf } from "../doctor/jobs.ts";
import { namesText } from "../notices/common.ts";

type Client = Pick<KeyholdClient, "config" | "jobs" | "leases" | "locks">;
type Failure = { readonly code: string; readonly detail: string };
type ErrorOf<Call extends (...given: never[]) => Promise<unknown>> = Extract<
  Awaited<ReturnType<Call>>,
  { readonly ok: false; readonly error: unknown }
>["error"];
type ValueOf<Call extends (...given: never[]) => Promise<unknown>> = Extract<
  Awaited<ReturnType<Call>>,
  { readonly ok: true; readonly value: unknown }
>["value"];
type BrokenHold = {
  readonly broken: ValueOf<Client["locks"]["break"]>;
  readonly notices: readonly string[];
};
type RevokedLease = {
  readonly revoked: ValueOf<Client["leases"]["revoke"]>;
  readonly notices: readonly string[];
};

/** Builds a `keyhold` command that is safe to paste. */
type CommandOf = (subcommand: string, names: readonly string[], flags?: string[]) => string;

type JobRun = { readonly name: string; readonly run: JobRunRecord };

export type Interruptions = {
  readonly runs: readonly JobRun[];
  /** `healthKey` is absent if the rollout's own key is deleted. */
  readonly rollouts: readonly { readonly key: string; readonly healthKey?: string }[];
  /** A sentence for each check that failed or was incomplete. */
  readonly unchecked: readonly string[];
};

/** A gateway may pass on only the routes of locks, and a notice must not delay an emergency. */
const lookup = { timeoutMs: 2_000 };

/** What a break of this hold would interrupt. */
export async function interruptedByBreak(
  client: Client,
  { name, fence }: { readonly name: string; readonly fence: number },
): Promise<Interruptions> {
  const { runs, unchecked } = await runsUnder(client, [name]);
  return { runs: runs.filter(({ run }) => run.fence === fence), rollouts: [], unchecked };
}

/** What the end of this lease would interrupt. */
export async function interruptedByRevoke(
  client: Client,
  { holdings }: Lease,
): Promise<Interruptions> {
  const locks = holdings.flatMap((one) => (one.kind === "lock" ? [one.name] : []));
  const keys = holdings.flatMap((one) => (one.kind === "config" ? [one.key] : []));
  const [ofLocks, ofKeys] = await Promise.all([
    runsUnder(client, locks),
    rolloutsOn(client, new Set(keys)),
  ]);
  return { ...ofLocks, ...ofKeys, unchecked: [...ofLocks.unchecked, ...ofKeys.unchecked] };
}

async function runsUnder(
  { jobs }: Client,
  locks: readonly string[],
): Promise<Omit<Interruptions, "rollouts">> {
  const runs: JobRun[] = [];
  const failed: string[] = [];
  const reads = locks.map(async (name) => [name, await jobs.get(name, lookup)] as const);
  for (const [name, read] of await Promise.all(reads)) {
    const run = read.ok ? runningOf(read.value) : undefined;
    if (run !== undefined) runs.push({ name, run });
    if (!read.ok && read.error.code !== "job_not_found") failed.push(name);
  }
  const text = `Could not check whether a job runs under ${namesText(failed)}.`;
  return { runs, unchecked: failed.length === 0 ? [] : [text] };
}

async function rolloutsOn(
  { config }: Client,
  keys: ReadonlySet<string>,
): Promise<Omit<Interruptions, "runs">> {
  const rollouts: Interruptions["rollouts"][number][] = [];
  let unchecked: readonly string[] = [];
  if (keys.size === 0) return { rollouts, unchecked };

  const pages = pagesOf((next) => config.list({ rolloutsOnly: true, ...lookup, ...next }));
  for await (const page of pages) {
    if (!page.ok) return { rollouts, unchecked: ["Could not check the rollouts."] };
    if (page.value.narrowed) unchecked = ["Only the rollouts that you may read were checked."];
    for (const { key, rollout } of page.value.items) {
      const healthKey = rollout?.healthKey;
      if (keys.has(key)) rollouts.push({ key });
      else if (healthKey && keys.has(healthKey)) rollouts.push({ key, healthKey });
    }
  }
  return { rollouts, unchecked };
}

/** The sentences for a confirmation. A reader of a job cannot see whether it repeats its runs. */
export function interruptionWarnings({ runs, rollouts, unchecked }: Interruptions): string[] {
  return [
    ...runs.map(
      ({ name }) =>
        `This interrupts a run of the job ${name}, and the next run does not wait for it to stop. If the job has rerun or retry and an attempt is left, its tick starts again. Otherwise the job counts as failing.`,
    ),
    ...rollouts.map((rollout) => `This aborts ${rolloutText(rollout)}.`),
    ...unchecked,
  ];
}

function rolloutText({ key, healthKey }: Interruptions["rollouts"][number]): string {
  const cause = healthKey === undefined ? "that key" : `its health key ${healthKey}`;
  return `the rollout of ${key}, because ${cause} ends with the lease`;
}

/** Breaks a hold. `notices` says what remains held, and what becomes of a job's run. */
export async function breakHold(
  client: Client,
  name: string,
  given: { readonly reason?: string; readonly fence?: number; readonly commandOf: CommandOf },
): Promise<Result<BrokenHold, ErrorOf<Client["locks"]["break"]>>> {
  const { commandOf, ...options } = given;
  const broken = await client.locks.break(name, options);
  if (!broken.ok) return broken;

  // Only hints, so a failed read is ignored. A waiter that acquired the lock through this break
  // has a higher fence.
  const { fence, revision } = broken.value;
  const [read, ofJob] = await Promise.all([
    client.locks.inspect(name, lookup),
    rerunNotices(client, { name, fence }, commandOf),
  ]);
  const others = read.ok
    ? read.value.holders.map((holder) => holder.fence).filter((other) => other < revision)
    : [];
  const shared = `${name} is shared and still held with fence ${others.join(", ")}. Each break releases one holder.`;
  return ok({ broken: broken.value, notices: [...(others.length > 0 ? [shared] : []), ...ofJob] });
}

export type RevokePreview = { readonly lease: Lease; readonly interruptions: Interruptions };

/** Reads what a revocation would end. The response to the revocation itself does not say. */
export async function previewRevoke(
  client: Client,
  leaseId: string,
): Promise<Result<RevokePreview, Failure>> {
  const lease = await client.leases.get(leaseId, lookup);
  if (!lease.ok) return lease;
  return ok({ lease: lease.value, interruptions: await interruptedByRevoke(client, lease.value) });
}

/** Revokes a lease. `notices` says what became of the runs and rollouts in `preview`. */
export async function revokeLease(
  client: Client,
  leaseId: string,
  given: { readonly preview: Result<RevokePreview, Failure>; readonly commandOf: CommandOf },
): Promise<Result<RevokedLease, ErrorOf<Client["leases"]["revoke"]>>> {
  const { preview, commandOf } = given;
  const revoked = await client.leases.revoke(leaseId);
  if (!revoked.ok) return revoked;
  if (!preview.ok)
    return ok({ revoked: revoked.value, notices: ["Could not check what the lease held."] });

  const { runs, rollouts, unchecked } = preview.value.interruptions;
  const ofJobs = await Promise.all(
    runs.map(({ name, run: { fence } }) => rerunNotices(client, { name, fence }, commandOf)),
  );
  const ofRollouts = rollouts.map((rollout) => `This aborted ${rolloutText(rollout)}.`);
  return ok({ revoked: revoked.value, notices: [...ofRollouts, ...unchecked, ...ofJobs.flat()] });
}

/** To its job, a run whose hold was ended looks like a crashed one. */
async function rerunNotices(
  { jobs }: Client,
  { name, fence }: { readonly name: string; readonly fence: number },
  commandOf: CommandOf,
): Promise<readonly string[]> {
  const read = await jobs.get(name, lookup);
  if (!read.ok) return [];
  const { runs, requests } = read.value;
  const run = runs.find((one) => one.fence === fence);
  if (run?.outcome !== "interrupted") return [];

  const tick = tickText(run.tick);
  const isRepeated = [...runs, ...requests].some(
    (one) => one.tick === run.tick && one.attempt > run.attempt,
  );
  return [
    isRepeated
      ? `This interrupted a run of the job ${name}, and tick ${tick} starts again. To stop it: ${commandOf("job cancel", [name])}`
      : `This interrupted a run of the job ${name}, which now counts as failing. To repeat the run: ${commandOf("job retry", [name], ["--tick", tick])}`,
  ];
}
