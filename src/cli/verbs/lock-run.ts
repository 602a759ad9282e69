/**
 * This file is `keyhold lock run`. The program must not go on when somebody else may hold the lock. So while renewals fail it is told to end
 * in time, and killed at the deadline of this process, which is before that of the cluster. When the lock is gone already, it is killed
 * at once. Against a machine that stands still only the fence helps, which the program finds in its environment.
 */

import { hostname } from "node:os";
import type { Hold, HoldOfAll, KeyholdClient } from "../../../openapi/client/index.ts";
import type { Session } from "../cluster/on-cluster.ts";
import { Program, passSignals } from "../programs/program.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { given } from "../terminal/flag-values.ts";
import { type Failure, fail, failWith, say } from "../terminal/messages.ts";
import { timeText } from "../terminal/text.ts";

/** The flags of `lock run`; times in ms. */
export type LockRunFlags = {
  readonly ttl: number;
  readonly wait: number;
  readonly grace?: number;
  readonly owner?: string;
  readonly limit?: number;
  readonly lockDelay?: number;
  readonly reentryKey?: string;
  readonly also?: readonly string[];
};

/** How often is looked at what is left of the hold. */
const lookEveryMs = 50;
/** How long is tried to release a lock that was lost. */
const lostReleaseMsMax = 1_000;
/** After this time of waiting is said for whom. */
const tellAfterMs = 1_000;
/** How long is asked who has the lock. */
const lookMsMax = 1_000;

/** Settles when the program has ended and the lock is released: with the program's exit code, or `lockLost`. */
export async function runUnderLock(
  { client, flags }: Session<LockRunFlags>,
  name: string,
  command: readonly string[],
): Promise<Exit | number> {
  const { ttl, wait, grace = ttl / 5, owner = `${hostname()} process ${process.pid}`, limit = 1 } = flags;
  if (grace > ttl / 3) return fail("usage", `--grace ${timeText(grace)} is more than a third of --ttl ${timeText(ttl)}`);
  const giveUp = new AbortController();
  let interrupted: NodeJS.Signals | undefined;
  let program: Program | undefined;
  const release = passSignals((signal) => {
    if (program !== undefined) return program.signal(signal);
    if (signal === "SIGWINCH") return;
    interrupted ??= signal;
    giveUp.abort();
  });
  const telling = setTimeout(() => void tellHolder(client, name, () => program === undefined), tellAfterMs);
  try {
    const terms = given({ lockDelayMs: flags.lockDelay, reentryKey: flags.reentryKey });
    const asked = { ttlMs: ttl, waitMs: wait, owner, signal: giveUp.signal };
    const acquired =
      flags.also === undefined
        ? await client.locks.acquire(name, { ...asked, limit, ...terms })
        : await client.locks.acquireAll([name, ...flags.also], asked);
    clearTimeout(telling);
    if (!acquired.ok) {
      if (interrupted !== undefined) return fail("failed", `${name}: ${interrupted} while waiting`);
      return failWith(name, await withHolder(client, name, acquired.error));
    }
    const hold: Hold & Partial<HoldOfAll> = acquired.value;
    hold.onReleaseAsked(({ by, reason }) =>
      say(`${by ?? "Somebody"} asks for the lock ${name}${reason === null ? "." : `: ${reason}`}`),
    );
    program = new Program(command, {
      KEYHOLD_LOCK: name,
      KEYHOLD_FENCE: String(hold.fences?.get(name) ?? hold.fence),
      KEYHOLD_LEASE: hold.leaseId,
      KEYHOLD_STORE: hold.storeId,
    });
    return await untilEnded(hold, program, grace);
  } finally {
    clearTimeout(telling);
    release();
  }
}

/** Says for whom this process waits, if it still does when that is known. */
async function tellHolder({ locks }: KeyholdClient, name: string, isWaiting: () => boolean): Promise<void> {
  const read = await locks.inspect(name, { timeoutMs: lookMsMax });
  const holder = read.ok ? read.value.holders[0] : undefined;
  if (holder !== undefined && isWaiting())
    say(`Waiting for ${name}: held by ${holder.owner ?? holder.leaseId} under fence ${holder.fence}.`);
}

/** The error of an acquire with who has the lock, where that is why, and still so. */
async function withHolder({ locks }: KeyholdClient, name: string, error: Failure): Promise<Failure> {
  if (error.code !== "lock_held" && error.code !== "wait_timeout") return error;
  const read = await locks.inspect(name, { timeoutMs: lookMsMax });
  const holder = read.ok ? read.value.holders[0] : undefined;
  if (holder === undefined) return error;
  const { owner, leaseId, fence, remainingMs } = holder;
  return {
    ...error,
    detail: `held by ${owner ?? leaseId} under fence ${fence}, for another ${timeText(remainingMs)} if not renewed`,
  };
}

async function untilEnded(hold: Hold, program: Program, graceMs: number): Promise<Exit | number> {
  let isLost = false;
  const looking = setInterval(() => {
    const leftMs = hold.remainingMs();
    if (leftMs === 0) {
      program.signal("SIGKILL");
    } else if (leftMs <= graceMs && !isLost) {
      say(`The lock ${hold.name} cannot be renewed. The program is told to end, and killed in ${timeText(leftMs)}.`);
      program.signal("SIGTERM");
    } else return;
    isLost = true;
  }, lookEveryMs);
  const code = await program.ended;
  clearInterval(looking);
  const reason = hold.remainingMs() === 0 ? String(hold.signal.reason?.message) : "no renewal was acknowledged";
  // What the program left running must not go on either.
  if (isLost) program.signal("SIGKILL");
  // Without a way to the cluster, the lock ends by itself; nobody needs to wait for an answer.
  const released = await hold.release(isLost ? { timeoutMs: lostReleaseMsMax } : {});
  if (isLost) return fail("lockLost", `the lock ${hold.name} was lost, and the program ended: ${reason}`);
  if (!released.ok) say(`The lock ${hold.name} could not be released, and ends by itself within ${timeText(hold.ttlMs)}.`);
  return code;
}
