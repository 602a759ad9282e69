/**
 * A small program for each SDK method that writes or gives a hold. It prepares what the method needs,
 * and returns a function that makes the call, which succeeds in a healthy cluster. Text after the
 * method's name tells variants apart. Between them, the variants change every key that it can change.
 */
import {
  type Hold,
  type KeyholdClient,
  KeyholdError,
  movedKeys,
  unwrap,
} from "../../../openapi/client/index.ts";
import { beginDelete } from "../../kit/unfinished-delete.ts";
import { openPrefix } from "../checks/bulk-change-checks.ts";
import { addressOf } from "../faults/operators.ts";
import type { Answered, SdkFailure, SdkHarness } from "./sdk-harness.ts";
import { followHold } from "./sdk-holds.ts";

type Stage = KeyholdClient & {
  /** Part of every key, lock and other name that the program uses. No other program has it. */
  readonly name: string;
  /** Takes each hold that the call gives. */
  readonly work: (hold: Hold) => Promise<void>;
  readonly sleep: (delayMs: number) => Promise<void>;
};

/** `tie` has a `guard` or a `leaseId`, if the method takes that option. */
export type SampleCall = (tie?: object) => Promise<Answered<unknown, SdkFailure>>;
type Sample = (stage: Stage) => SampleCall | Promise<SampleCall>;

/** A program that calls `prepare` first, and passes its result to `call`. */
function after(prepare, call): Sample {
  return async (stage) => {
    const prepared = await prepare(stage);
    return (tie) => call({ ...stage, tie }, prepared);
  };
}

const only = (call) => after(() => undefined, call);

const ttlMs = 3_000;
const steps = [{ percent: 10 }];
const inFolder = (name: string, ...keys: string[]) =>
  keys.map((key) => ({ key: `${name}/${key}`, value: 1 }));

/** Writes two versions of a key, and returns the revision of the first. */
async function versions({ config, name }: Stage): Promise<number> {
  const { modRevision } = await unwrap(config.put(name, { version: 1 }));
  await unwrap(config.put(name, { version: 2 }));
  return modRevision;
}

async function rollout(stage: Stage): Promise<void> {
  await versions(stage);
  await unwrap(stage.config.rollouts.start(stage.name, {}, { steps }));
}

/** Writes two versions of a folder, and returns the revision of the first. */
async function folder({ config, name }: Stage): Promise<number> {
  const { modRevision } = await unwrap(config.put(`${name}/a`, 0));
  await unwrap(config.transact({ writes: inFolder(name, "a", "b") }));
  return modRevision;
}

async function largeValues({ config, name }: Stage): Promise<void> {
  // The checks compare a string with its stored bytes, so it must not be stored as JSON.
  for (const key of "abcdefgh")
    await unwrap(config.put(`${name}/${key}`, key.repeat(530_000), { contentType: "text/plain" }));
  await beginDelete(config, `${name}/`);
}

/** The check of revisions tells schemas apart by their values. */
const schema = ({ config, name }: Stage) => unwrap(config.schemas.set(`${name}/`, { title: name }));
const policy = ({ config, name }: Stage) => unwrap(config.policies.set(`${name}/`, { keysMax: 5 }));

/** Returns a request with its `changes`, from which the client takes the keys to order. */
async function request({ config, name }: Stage) {
  const { id } = await unwrap(config.requests.propose(inFolder(name, "a", "b")));
  return unwrap(config.requests.get(id));
}

async function outdatedRequest(stage: Stage) {
  const proposed = await request(stage);
  await unwrap(stage.config.put(`${stage.name}/a`, 2));
  return { proposed, seen: movedKeys(await unwrap(stage.config.requests.get(proposed.id))) };
}

const configSamples: Record<string, Sample> = {
  "config.put": only(({ config, name, tie }) => config.put(name, 1, tie)),
  "config.add": only(({ config, name, tie }) => config.add(name, 1, tie)),
  "config.update": only(({ config, name, tie }) => config.update(name, () => 1, tie)),
  "config.patch": after(versions, ({ config, name, tie }) => config.patch(name, { a: 1 }, tie)),
  "config.delete": after(versions, ({ config, name, tie }) => config.delete(name, tie)),
  "config.purge": after(versions, ({ config, name }) => config.purge(name, "all")),
  "config.transact": only(({ config, name, tie }) =>
    config.transact({ writes: inFolder(name, "a", "b") }, tie),
  ),
  "config.transact with unmet conditions": only(({ config, name, tie }) => {
    const conditions = [{ key: name, expect: "exists" }];
    return config.transact({ conditions, writes: [], otherwise: inFolder(name, "a", "b") }, tie);
  }),
  "config.deletePrefix": after(folder, ({ config, name, tie }) =>
    config.deletePrefix(`${name}/`, tie),
  ),
  "config.deletePrefix in parts": after(folder, ({ config, name, tie }) =>
    config.deletePrefix(`${name}/`, { inParts: true, ...tie }),
  ),
  "config.deletePrefix in parts of large values": after(largeValues, ({ config, name, tie }) =>
    config.deletePrefix(`${name}/`, { inParts: true, ...tie }),
  ),
  "config.rollback": after(versions, ({ config, name }, toRevision) =>
    config.rollback(name, { toRevision }),
  ),
  "config.rollbackPrefix": after(folder, ({ config, name }, toRevision) =>
    config.rollbackPrefix(`${name}/`, { toRevision }),
  ),
  "config.rollbackPrefix in parts": after(folder, ({ config, name }, toRevision) =>
    config.rollbackPrefix(`${name}/`, { toRevision, inParts: true }),
  ),
  "config.schemas.set": only(({ config, name, tie }) =>
    config.schemas.set(`${name}/`, { title: name }, tie),
  ),
  "config.schemas.delete": after(schema, ({ config, name, tie }) =>
    config.schemas.delete(`${name}/`, tie),
  ),
  "config.policies.set": only(({ config, name, tie }) =>
    config.policies.set(`${name}/`, { keysMax: 5 }, tie),
  ),
  "config.policies.update": after(policy, ({ config, name }) =>
    config.policies.update(`${name}/`, { keysMax: 6 }),
  ),
  "config.policies.delete": after(policy, ({ config, name, tie }) =>
    config.policies.delete(`${name}/`, tie),
  ),
  "config.rollouts.start": after(versions, ({ config, name }) =>
    config.rollouts.start(name, {}, { steps }),
  ),
  "config.rollouts.raise": after(rollout, ({ config, name }) =>
    config.rollouts.raise(name, { percent: 75 }),
  ),
  "config.rollouts.promote": after(rollout, ({ config, name }) => config.rollouts.promote(name)),
  "config.rollouts.abort": after(rollout, ({ config, name }) => config.rollouts.abort(name)),
  "config.requests.propose": only(({ config, name }) =>
    config.requests.propose(inFolder(name, "a", "b")),
  ),
  "config.requests.amend": after(request, ({ config, name }, proposed) =>
    config.requests.amend(proposed, inFolder(name, "c")),
  ),
  "config.requests.refresh": after(outdatedRequest, ({ config }, { proposed, seen }) =>
    config.requests.refresh(proposed, { seen }),
  ),
  "config.requests.approve": after(request, ({ config }, one) => config.requests.approve(one)),
  "config.requests.reject": after(request, ({ config }, one) => config.requests.reject(one)),
  "config.requests.withdraw": after(request, ({ config }, one) => config.requests.withdraw(one)),
};

const lease = ({ leases }: Stage) => unwrap(leases.grant({ ttlMs }));

/** Returns the token of a hold that no client renews. */
async function held({ locks, name }: Stage) {
  return unwrap((await unwrap(locks.acquire(name, { ttlMs }))).handOver());
}

/** Returns the ticket of a waiter. */
async function waiter(stage: Stage): Promise<number> {
  const { locks, name, sleep } = stage;
  await held(stage);
  void locks.using(name, { ttlMs, waitMs: 1_000 }, () => undefined);
  await sleep(100);
  return (await unwrap(locks.inspect(name))).queue[0]?.ticket ?? 1;
}

const failedRun = ({ jobs, name }: Stage) =>
  jobs.run(name, { rerun: true, tick: 1, ttlMs }, () =>
    Promise.reject(new Error("the job failed")),
  );

/** Works under the hold that `acquire` returns, and releases it. */
const holding = (acquire) => async (stage: Stage, prepared) => {
  const acquired = await acquire(stage, prepared);
  if (!acquired.ok || acquired.value === null) return acquired;
  await stage.work(acquired.value);
  return acquired.value.release();
};

/** A candidate retries until its signal aborts, and a run may end with a full store. */
function candidacy(sleep: Stage["sleep"]) {
  const stop = new AbortController();
  void sleep(60_000).then(() => stop.abort());
  return { ttlMs, signal: stop.signal };
}

export const holdSamples: Record<string, Sample> = {
  "locks.acquire": only(holding(({ locks, name }) => locks.acquire(name, { ttlMs }))),
  "locks.tryAcquire": only(holding(({ locks, name }) => locks.tryAcquire(name, { ttlMs }))),
  "locks.acquireAll": only(
    holding(({ locks, name }) => locks.acquireAll([name, `${name}/b`], { ttlMs })),
  ),
  "locks.resume": after(
    held,
    holding(({ locks }, token) => locks.resume(token)),
  ),
  "locks.using": only(({ locks, name, work }) => locks.using(name, { ttlMs }, work)),
  "elections.campaign": only(holding(({ elections, name }) => elections.campaign(name, { ttlMs }))),
  "elections.lead": only(({ elections, name, work, sleep }) =>
    elections.lead(name, candidacy(sleep), work),
  ),
  "groups.join": only(({ groups, name, work, sleep }) =>
    groups.join(name, { member: "m", ...candidacy(sleep) }, work),
  ),
  "jobs.run": only(({ jobs, name, work }) => jobs.run(name, { rerun: true, tick: 1, ttlMs }, work)),
  "jobs.schedule": only(async ({ jobs, name, work, sleep }) => {
    let schedule: ReturnType<KeyholdClient["jobs"]["schedule"]>;
    const result = await new Promise((resolve) => {
      const onRun = (value) => resolve({ ok: true, value });
      const onError = (error) => resolve({ ok: false, error });
      schedule = jobs.schedule(
        name,
        { rerun: true, cron: "*/2 * * * * *", ttlMs, onRun, onError },
        work,
      );
      // A schedule whose client is closed reports neither.
      void sleep(5_000).then(() => onError({ code: "outcome_unknown", detail: "no run" }));
    });
    await schedule.stop();
    return result;
  }),
};

const coordinationSamples: Record<string, Sample> = {
  "leases.grant": only(({ leases }) => leases.grant({ ttlMs })),
  "leases.keepAlive": after(lease, ({ leases }, { leaseId }) => leases.keepAlive(leaseId)),
  "leases.revoke": after(lease, ({ leases }, { leaseId }) => leases.revoke(leaseId)),
  "locks.cancelWait": after(waiter, ({ locks, name }, ticket) => locks.cancelWait(name, ticket)),
  "locks.askForRelease": after(held, ({ locks, name }) => locks.askForRelease(name)),
  "locks.break": after(held, ({ locks, name }) => locks.break(name)),
  "elections.proclaim": after(held, ({ elections }, hold) => elections.proclaim(hold, "me")),
  "barriers.arrive": only(({ barriers, name }) => barriers.arrive(name, { parties: 1, waitMs: 0 })),
  "jobs.retry": after(failedRun, ({ jobs, name }) => jobs.retry(name)),
  "jobs.pause": after(failedRun, ({ jobs, name }) => jobs.pause(name)),
  "jobs.resume": after(failedRun, ({ jobs, name }) => jobs.resume(name)),
  "jobs.trigger": after(failedRun, ({ jobs, name }) => jobs.trigger(name)),
  "jobs.cancel": after(
    async (given) => {
      await failedRun(given);
      return given.jobs.retry(given.name);
    },
    ({ jobs, name }) => jobs.cancel(name),
  ),
  "jobs.remove": after(failedRun, ({ jobs, name }) => jobs.remove(name)),
};

const role = ({ identity, name }: Stage) => unwrap(identity.putRole(name, []));
const principal = ({ identity, name }: Stage) => unwrap(identity.putPrincipal(name, []));

async function token(stage: Stage) {
  await principal(stage);
  return unwrap(stage.identity.createToken({ principal: stage.name }));
}

const spare = { id: "n3", ...addressOf("n3") };

async function learner({ cluster, sleep }: Stage): Promise<void> {
  await unwrap(cluster.addLearner(spare));
  await sleep(2_000);
}

/** Those of `cluster` need the voters n0 to n2, and a node n3 that runs and is no member. */
const operatorSamples: Record<string, Sample> = {
  "identity.putRole": only(({ identity, name }) => identity.putRole(name, [])),
  "identity.deleteRole": after(role, ({ identity, name }) => identity.deleteRole(name)),
  "identity.putPrincipal": only(({ identity, name }) => identity.putPrincipal(name, [])),
  "identity.limitPrincipal": after(principal, ({ identity, name }) =>
    identity.limitPrincipal(name, { leasesMax: 1 }),
  ),
  "identity.deletePrincipal": after(principal, ({ identity, name }) =>
    identity.deletePrincipal(name),
  ),
  "identity.createToken": after(principal, ({ identity, name }) =>
    identity.createToken({ principal: name }),
  ),
  "identity.revokeToken": after(token, ({ identity }, { id }) => identity.revokeToken(id)),
  "cluster.compact": after(versions, ({ cluster }, revision) => cluster.compact(revision)),
  "cluster.addLearner": only(({ cluster }) => cluster.addLearner(spare)),
  "cluster.update": after(learner, ({ cluster }) =>
    cluster.update("n3", { apiUrl: "http://n3:3" }),
  ),
  "cluster.promote": after(learner, ({ cluster }) => cluster.promote("n3")),
  "cluster.remove": after(learner, ({ cluster }) => cluster.remove("n3")),
  "cluster.replace": after(learner, ({ cluster }) => cluster.replace("n2", { by: "n3" })),
  "cluster.transfer": only(({ cluster }) => cluster.transfer({ to: "n1" })),
};

const applicationSamples = { ...configSamples, ...holdSamples, ...coordinationSamples };
export const samples = { ...applicationSamples, ...operatorSamples };

/** Runs one sample among the faults of a seeded run, whose operators own the members and roles. */
export async function runSample(harness: SdkHarness): Promise<void> {
  const { client, process, program, random, world } = harness;
  const [method, sample] = random.pick(Object.entries(applicationSamples));
  // The log replay expects the writes of change requests under this prefix.
  const name = `${openPrefix}sample-${harness.nextMark()}`;
  const sleep = (delayMs: number) => process.sleep(delayMs);
  const work = (hold: Hold): Promise<void> => {
    world.sdk.otherHolds.push(followHold(process, program, hold));
    return sleep(random.magnitude(1, ttlMs));
  };
  try {
    const call = await sample({ ...client, name, work, sleep });
    await harness.track(`${method} of ${name}`, Number.POSITIVE_INFINITY, call());
  } catch (error) {
    // A fault has stopped the preparation.
    if (!(error instanceof KeyholdError)) throw error;
  }
}
