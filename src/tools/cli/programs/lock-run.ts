/**
 * Runs a program under a lock, which is released only after all of the program's processes are
 * gone.
 *
 * The program must not run while another client may hold the lock. If renewals fail, it gets
 * SIGTERM `--grace` before the client's deadline, and SIGKILL at that deadline, which is earlier
 * than the cluster's. If the lock is already lost, it is killed at once. Only the fencing token in
 * its environment protects against a pause of the whole machine.
 */

import { hostname } from "node:os";
import { linkedController } from "../../../../openapi/client/base/signals.ts";
import { lastErrorIn, withCause } from "../../../../openapi/client/errors.ts";
import type {
  AcquireError,
  Hold,
  HoldOfAll,
  KeyholdClient,
} from "../../../../openapi/client/index.ts";
import { lossFrom } from "../../../../openapi/client/locks/hold.ts";
import { defined } from "../../../../openapi/client/options.ts";
import { formatDuration } from "../../../core/base/units.ts";
import { type Connection, clusterVariables } from "../cluster/connection.ts";
import type { Session } from "../cluster/session.ts";
import { CommandError, errorOf, expected, fail } from "../terminal/command-error.ts";
import { exitCodes } from "../terminal/exit-codes.ts";
import type { Failure } from "../terminal/failure.ts";
import { say } from "../terminal/messages.ts";
import { SignalRelay } from "./signals.ts";
import { SupervisedProgram, type Variables } from "./supervisor.ts";

/** The flags of `lock run`; times in ms. */
export type LockRunFlags = {
  readonly ttl: number;
  readonly wait?: number;
  readonly grace?: number;
  readonly owner?: string;
  readonly limit?: number;
  readonly lockDelay?: number;
  readonly reentryKey?: string;
  readonly also?: readonly string[];
};

type LockHeld = Extract<AcquireError, { readonly code: "lock_held" }>;

const checkEveryMs = 50;
/** A wait that lasts this long is reported, with the lock's holder. */
const reportWaitAfterMs = 1_000;
const inspectMsMax = 1_000;

/**
 * Resolves with the program's exit code when it has ended and the lock is released. Fails if the lock
 * is lost. A candidate waits without a limit, and outlasts errors as `elections.lead` does.
 */
export async function runUnderLock(
  { client, connection, flags }: Session<LockRunFlags>,
  name: string,
  command: readonly string[],
  role: "holder" | "candidate" = "holder",
): Promise<number> {
  const {
    ttl,
    wait,
    grace = ttl / 5,
    owner = `${hostname()} process ${process.pid}`,
    limit = 1,
  } = flags;
  if (grace > ttl / 3)
    fail(
      "usage",
      `--grace (${formatDuration(grace)}) must be at most a third of --ttl (${formatDuration(ttl)})`,
    );
  const relay = new SignalRelay();
  const { stopped } = relay;
  const reporting = setTimeout(() => {
    void reportWait(client, name, () => relay.program === undefined);
  }, reportWaitAfterMs);
  const errorWhileWaiting = (error: Failure): CommandError => {
    if (!stopped.aborted) return errorOf(name, withHolder(error));
    const text = `${name}: interrupted by ${stopped.reason} while waiting for the lock`;
    return new CommandError("failed", withCause(text, lastErrorIn({ detail: error.detail ?? "" })));
  };

  const supervise = async (hold: Hold & Partial<HoldOfAll>): Promise<number> => {
    clearTimeout(reporting);
    // The errors are printed at once, because the release may wait for the cluster.
    if (stopped.aborted) {
      const error = errorWhileWaiting({ code: "aborted" }).print();
      await hold.release();
      throw error;
    }
    const code = await runHeld(hold, command, {
      connection,
      variables: {
        KEYHOLD_LOCK: name,
        KEYHOLD_FENCE: String(hold.fences?.get(name) ?? hold.fence),
      },
      graceMs: grace,
      onStart: (program) => {
        relay.program = program;
      },
    }).catch((error: unknown) => {
      const lost = expected(error).print();
      void hold.release();
      throw lost;
    });
    await release(hold, code);
    return code;
  };

  /** Leads for one term, because a program that was stopped does not start again. */
  const lead = async (): Promise<number> => {
    const { controller } = linkedController([stopped]);
    const options = { ttlMs: ttl, candidate: owner, signal: controller.signal };
    let term: Promise<number> | undefined;
    const led = await client.elections.lead(name, options, async (hold) => {
      term = supervise(hold);
      // The SDK would log the error, and replace it with one of its own.
      await Promise.allSettled([term]);
      controller.abort();
    });
    if (!led.ok && term === undefined) throw errorWhileWaiting(led.error);
    return term ?? exitCodes.ok;
  };

  try {
    if (role === "candidate") return await lead();
    const request = { ttlMs: ttl, owner, signal: stopped, ...defined({ waitMs: wait }) };
    const terms = defined({ lockDelayMs: flags.lockDelay, reentryKey: flags.reentryKey });
    const acquired =
      flags.also === undefined
        ? await client.locks.acquire(name, { ...request, limit, ...terms })
        : await client.locks.acquireAll([name, ...flags.also], request);
    if (!acquired.ok) throw errorWhileWaiting(acquired.error);
    return await supervise(acquired.value);
  } finally {
    clearTimeout(reporting);
    relay.close();
  }
}

type HeldOptions = {
  /** The cluster of the hold, which the program inherits. */
  readonly connection: Connection;
  /** Added to those that describe the hold. */
  readonly variables: Variables;
  /** The time between SIGTERM and SIGKILL when renewals fail. */
  readonly graceMs: number;
  /** The same time if the run of a job is cancelled. The lock waits that long for it. */
  readonly cancelGraceMs?: number;
  readonly onStart: (program: SupervisedProgram) => void;
};

/**
 * Runs the program for no longer than `hold` is safe. Resolves with its exit code when all of its
 * processes are gone, or then fails if the lock was lost. It does not release the lock.
 */
export async function runHeld(
  hold: Hold,
  command: readonly string[],
  { connection, variables: more, onStart, ...graces }: HeldOptions,
): Promise<number> {
  const { name } = hold;
  hold.onReleaseAsked(({ by, reason }) =>
    say(
      `${by ?? "Another client"} requests the release of the lock ${name}${reason === null ? "." : `: ${reason}`}`,
    ),
  );
  const variables = {
    ...clusterVariables(connection),
    KEYHOLD_LOCK: name,
    KEYHOLD_FENCE: String(hold.fence),
    KEYHOLD_LEASE: hold.leaseId,
    KEYHOLD_STORE: hold.storeId,
    ...more,
  };
  const deadlineMs = hold.remainingMs();
  if (deadlineMs === 0)
    fail(
      "lockLost",
      `the lock ${name} was lost before the program started: ${hold.whyNotRenewed()}`,
    );
  const program = new SupervisedProgram(command, { variables, deadlineMs });
  onStart(program);
  return untilEnded(hold, program, graces);
}

async function reportWait(
  { locks }: KeyholdClient,
  name: string,
  isWaiting: () => boolean,
): Promise<void> {
  const read = await locks.inspect(name, { timeoutMs: inspectMsMax });
  const holder = read.ok ? read.value.holders[0] : undefined;
  if (holder !== undefined && isWaiting())
    say(`Waiting for ${name}: held by ${holder.owner ?? holder.leaseId} (fence ${holder.fence}).`);
}

/** Names the holder of a lock that was taken, as the SDK does in a timeout. */
function withHolder(error: Failure): Failure {
  if (error.code !== "lock_held") return error;
  const { name, holder, remainingMs, delayed } = error as LockHeld;
  if (delayed) return error;
  const { owner, leaseId, fence } = holder;
  return {
    ...error,
    detail: `${name === undefined ? "" : `${name} is `}held by ${owner ?? leaseId} with fence ${fence}, which expires in ${formatDuration(remainingMs)} unless renewed`,
  };
}

async function untilEnded(
  hold: Hold,
  program: SupervisedProgram,
  { graceMs, cancelGraceMs }: Pick<HeldOptions, "graceMs" | "cancelGraceMs">,
): Promise<number> {
  let isLost = false;
  let isCancelled = false;
  /** Noted with the SIGTERM, because a renewal may succeed while the program stops. */
  let cause: string | undefined;
  let deadline = performance.now() + hold.remainingMs();
  // While this process is suspended, the watchdog kills the program at the last deadline that it
  // was told, even if a renewal has arrived since.
  const isPastDeadline = () => performance.now() >= deadline;
  const checking = setInterval(() => {
    const leftMs = hold.remainingMs();
    isLost ||= isPastDeadline();
    if (isLost) {
      // A late renewal does not revive a program that was told to stop.
      if ((leftMs === 0 && !isCancelled) || isPastDeadline()) program.signal("SIGKILL");
    } else if (cancelGraceMs !== undefined && hold.signal.reason?.broken?.cancellation) {
      [isLost, isCancelled] = [true, true];
      deadline = performance.now() + cancelGraceMs;
      program.extendDeadline(cancelGraceMs);
      program.signal("SIGTERM");
    } else if (leftMs <= graceMs) {
      isLost = true;
      cause = hold.whyNotRenewed();
      if (leftMs > 0)
        say(
          `Cannot renew the lock ${hold.name}. Sending SIGTERM now, and SIGKILL in ${formatDuration(leftMs)}.`,
        );
      program.signal(leftMs > 0 ? "SIGTERM" : "SIGKILL");
    } else if (performance.now() + leftMs > deadline + checkEveryMs) {
      deadline = performance.now() + leftMs;
      program.extendDeadline(leftMs);
    }
  }, checkEveryMs);
  const code = await program.ended;
  clearInterval(checking);
  const hasExpired = hold.remainingMs() === 0;
  isLost ||= hasExpired || isPastDeadline();
  if (!isLost) return code;
  const reason = (hasExpired ? undefined : cause) ?? hold.whyNotRenewed();
  fail("lockLost", `the lock ${hold.name} was lost, so the program was stopped: ${reason}`);
}

/**
 * Fails if the release shows that the lock was broken. The SDK retries a release that fails, also for
 * a moment after the client is closed, and reports if it gives up.
 */
async function release(hold: Hold, code: number): Promise<void> {
  const released = await hold.release();
  if (released.ok) return;
  const { error } = released;
  if ("broken" in error) {
    const { detail } = lossFrom(error, "notHolder", error.detail);
    fail("lockLost", `the program ended with code ${code}, but ${detail}`);
  }
  if (error.code === "not_holder" || error.code === "store_changed")
    say(`The lock ${hold.name} was no longer held when the program ended: ${error.detail}`);
}
