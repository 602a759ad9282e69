/** The calls that the programs repeat. They use only what the SDK of 0.5.0 has. */
import { setTimeout as delay } from "node:timers/promises";
import type { KeyholdClient } from "../../../openapi/client/index.ts";
import { at } from "../../../src/core/base/assert.ts";

type Outcome = { readonly ok: boolean; readonly error?: { readonly code: string } };
type Operation = (client: KeyholdClient, name: string, number: number) => Promise<Outcome>;

export const shortTtlMs = 3_000;
const waiting = { ttlMs: 15_000, waitMs: 30_000 };
const failure = (code: string): Outcome => ({ ok: false, error: { code } });
const firstFailure = (all: readonly Outcome[]) => all.find(({ ok }) => !ok) ?? { ok: true };

const basic = {
  put: ({ config }, name, number) => config.put(name, { number }),
  update: ({ config }, name) =>
    config.update(name, (entry) => ({ number: (entry?.value.number ?? 0) + 1 })),
  patch: ({ config }, name, number) => config.patch(name, { number }),
  "delete-prefix": ({ config }, name) => config.deletePrefix(name),
  lock: ({ locks }, name) => locks.using(name, waiting, () => undefined),
  set: ({ locks }, name) => locks.using([`${name}/a`, `${name}/b`], waiting, () => undefined),
  job: ({ jobs }, name) =>
    jobs.run(`${name}/job`, { ttlMs: 15_000, tick: 1, rerun: true }, () => undefined),

  /** Opens a live config, and waits until it shows a change. */
  async live({ config }, name, number) {
    await using live = config.live(`${name}/`);
    const ready = await live.ready();
    if (!ready.ok) return ready;
    const written = await config.put(`${name}/number`, number);
    while (written.ok && (live.revision ?? 0) < written.value.modRevision)
      await new Promise((resolve) => live.onChange(resolve));
    return written;
  },
} satisfies Record<string, Operation>;

export const operations = {
  ...basic,

  mixed(client, name, number) {
    const all = Object.values(basic);
    return at(all, number % all.length)(client, name, number);
  },

  /** Leaves its lock without awaiting the writes that the lock guards. */
  async "guarded-writes"({ config, locks }, name) {
    let writes: Promise<Outcome>[] = [];
    const used = await locks.using(name, { ttlMs: shortTtlMs }, (guard) => {
      writes = Array.from({ length: 200 }, (_, row) => config.put(name, row, { guard }));
    });
    return firstFailure([used, ...(await Promise.all(writes))]);
  },

  async "release-in-update"({ config, locks }, name) {
    const hold = await locks.acquire(name, waiting);
    if (!hold.ok) return hold;
    let released = failure("not_released");
    const giveUp = async () => {
      released = await hold.value.release();
      return 0;
    };
    const updated = await config.update(name, giveUp, { guard: hold.value });
    return updated.ok ? failure("written_after_release") : released;
  },

  /** Replaces a secret and purges it, without awaiting each step. */
  async purge({ config }, name) {
    const steps = [config.put(name, "secret"), config.put(name, "new"), config.purge(name, "all")];
    const done = firstFailure(await Promise.all(steps));
    const history = await config.history(name);
    if (!history.ok) return history;
    return history.value.items.some(({ value }) => value === "secret") ? failure("readable") : done;
  },

  /** Locks four of 50 accounts. */
  transfer({ locks }, name) {
    const accounts = Array.from({ length: 4 }, () => `${name}/${Math.floor(50 * Math.random())}`);
    return locks.using(accounts, { ...waiting, ttlMs: shortTtlMs }, () => delay(20));
  },
} satisfies Record<string, Operation>;

export type OperationName = keyof typeof operations;
