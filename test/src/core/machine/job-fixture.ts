import { expect } from "vitest";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { answer, countState } from "./questions.ts";

/** The Unix time of the fixture's first entry. */
export const t0 = 1_700_000_000_000;
export const minute = 60_000;
export const hour = 60 * minute;
export const hourly = (nextTick) => ({ cron: "0 * * * *", timeZone: "UTC", nextTick });
export const key = "j/last-run";

export class Jobs extends MachineFixture {
  start = (tick, more = {}) => this.run(make.startJob("j", tick, more));
  begin = (tick, more = {}) => this.do(make.startJob("j", tick, more));
  finish = ({ fence }, outcome = "succeeded", error = null) =>
    this.run(make.finishJob("j", fence, outcome, error));
  retry = (tick = null) => this.run({ kind: "jobRetry", name: "j", tick });
  schedule = (schedule, name = "j") => this.run({ kind: "jobPut", name, schedule });
  remove = (name = "j") => this.run({ kind: "jobDelete", name });
  pause = (reason = null) => this.run({ kind: "jobPause", name: "j", by: null, reason });
  resume = (reason = null) => this.run({ kind: "jobResume", name: "j", reason });
  trigger = (reason = null) => this.run({ kind: "jobTrigger", name: "j", by: null, reason });
  cancel = (more = {}) =>
    this.run({ kind: "jobCancel", name: "j", by: null, reason: null, tick: null, ...more });
  job = (wallTimeMs = t0) => answer(this.tables, { kind: "job", name: "j" }, { wallTimeMs }).value;
  health = (wallTimeMs) => this.job(wallTimeMs).health;
  outcomes = () => this.job().runs.map((run) => `${run.tick}.${run.attempt} ${run.outcome}`);
  waiting = () => this.job().requests.map(({ tick }) => tick);
  legacy = () => JSON.parse(new TextDecoder().decode(this.tables.get("config", key).value));

  complete(tick, outcome = "succeeded", more = {}) {
    expect(this.finish(this.begin(tick, more), outcome).ok).toBe(true);
  }

  /** Lets every lease expire. */
  crash() {
    this.advance(10_001).tick();
  }

  /** Claims a tick as `locks.once` does once it has read the key, and returns how to end the run. */
  once(tick, more = {}) {
    const { fence, leaseId } = this.do(make.acquire("j"));
    const startedAt = new Date(t0).toISOString();
    const run = { tick, attempt: 1, owner: "old", fence, startedAt, endedAt: null, ...more };
    const put = (outcome) => make.put(key, JSON.stringify({ ...run, outcome }));
    const claimed = this.run({ ...put("started"), guard: { name: "j", fence } });
    const release = () => this.do(make.release("j", leaseId, fence));
    if (!claimed.ok) release();
    const end = (outcome = "succeeded") => {
      this.do(put(outcome));
      release();
    };
    return { error: claimed.error?.kind, end };
  }

  /** Acts as a principal with these verbs on the lock `j`, and no other permission. */
  as(name, verbs) {
    this.caller = null;
    this.do({ kind: "rolePut", name, grants: [{ kind: "lock", verbs, exact: "j" }] });
    this.do({ kind: "principalPut", name, roles: [name] });
    this.caller = { kind: "principal", name, credential: { kind: "certificate" } };
    return this.caller;
  }

  fill() {
    const meta = readMeta(this.tables);
    this.tables.put("meta", "state", { ...meta, quotaBytes: 1 });
  }

  expectCounted() {
    const { usedBytes: used, pastBytes: past } = readMeta(this.tables);
    expect({ used, past }).toEqual(countState(this.tables));
  }
}
