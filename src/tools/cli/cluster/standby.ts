/** Elects one active copy of a long-running subcommand, such as the Redis bridge. */
import { hostname } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import type { Hold, KeyholdClient } from "../../../../openapi/client/index.ts";

export type StandbyOptions = {
  readonly client: KeyholdClient;
  /** The lock's TTL: a standby takes over this long after a crash. */
  readonly ttlMs: number;
  readonly signal: AbortSignal;
  /** Logs a state change for the operator. */
  readonly say: (line: string) => void;
};

type Role = {
  /** What messages call one copy. */
  readonly noun: string;
  readonly lock: string;
  /** Resolves when this copy may compete for the lock. */
  readonly untilReady?: () => Promise<void>;
  /** Runs while this copy holds the lock. `over` aborts when it must stop. */
  readonly work: (hold: Hold, over: AbortSignal) => Promise<void>;
};

const waitMs = 3_600_000;

/** Runs `work` whenever this copy holds the lock, until `signal` aborts or the role fails. */
export async function whileElected(
  { client, ttlMs, signal, say }: StandbyOptions,
  { noun, lock, untilReady, work }: Role,
): Promise<void> {
  const owner = `${noun} on ${hostname()}, process ${process.pid}`;
  let lastLogged = "";
  while (!signal.aborted) {
    await untilReady?.();
    if (signal.aborted) return;

    let acquired = await client.locks.acquire(lock, { ttlMs, owner, signal });
    if (!acquired.ok && acquired.error.code === "lock_held") {
      say(`Another ${noun} is active. Waiting on standby.`);
      acquired = await client.locks.acquire(lock, { ttlMs, waitMs, owner, signal });
    }
    if (!acquired.ok) {
      if (signal.aborted) break;
      const { code, detail } = acquired.error;
      if (code !== "wait_timeout" && code !== lastLogged)
        say(`Cannot acquire the lock ${lock}: ${detail}`);
      lastLogged = code;
      await pause(signal);
      continue;
    }

    lastLogged = "";
    const hold = acquired.value;
    try {
      await work(hold, AbortSignal.any([signal, hold.signal]));
    } finally {
      if (hold.signal.aborted && !signal.aborted)
        say(
          `Lost the ${noun}'s lock. Another ${noun} may take over: ${hold.signal.reason.message}`,
        );
      await hold.release();
    }
  }
}

/** Resolves after `ms`, or as soon as `signal` aborts. */
export async function pause(signal: AbortSignal, ms = 1_000): Promise<void> {
  await delay(ms, undefined, { signal }).catch(() => undefined);
}
