import { onAbort } from "../base/signals.ts";
import { setTimeLimit } from "../base/time-limit.ts";
import type { Transport } from "../connection/transport.ts";

/**
 * Enough for a cluster that responds. So a program that exits right after an aborted call, without
 * `shutdown`, usually leaves no lock behind.
 */
const abortGraceMs = 250;

/**
 * Resolves with the result of `cleanup`, or with undefined shortly after `signal` has aborted or at
 * the call's monotonic deadline. The cleanup then continues in the background, and `shutdown` waits
 * for it.
 */
export function promptly<Value>(
  transport: Transport,
  cleanup: Promise<Value>,
  signal: AbortSignal | undefined,
  deadlineMs?: number,
): Promise<Value | undefined> {
  if (!signal && deadlineMs === undefined) return cleanup;
  const { clock } = transport.settings.environment;
  return new Promise((resolve, reject) => {
    const cancels: (() => void)[] = [];
    const leaveIn = (ms: number) =>
      cancels.push(setTimeLimit(clock, ms, () => resolve(undefined), clock.monotonicMs() + ms));
    if (deadlineMs !== undefined) leaveIn(Math.max(0, deadlineMs - clock.monotonicMs()));
    if (signal) cancels.push(onAbort(signal, () => leaveIn(abortGraceMs)));
    transport.lifecycle.operations
      .add(cleanup)
      .finally(() => {
        for (const cancel of cancels) cancel();
      })
      .then(resolve, reject);
  });
}
