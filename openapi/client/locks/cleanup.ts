import { onAbort } from "../base/signals.ts";
import { type Transport, tracked } from "../connection/transport.ts";

/**
 * Enough for a cluster that responds. So a program that exits right after an aborted call, without
 * `shutdown`, usually leaves no lock behind.
 */
const abortGraceMs = 250;

/**
 * Resolves with the result of `cleanup`, or with undefined shortly after `signal` has aborted. The
 * cleanup then continues in the background, and `shutdown` waits for it.
 */
export function promptly<Value>(
  transport: Transport,
  cleanup: Promise<Value>,
  signal: AbortSignal | undefined,
): Promise<Value | undefined> {
  if (!signal) return cleanup;
  const { clock } = transport.settings.environment;
  return new Promise((resolve, reject) => {
    let cancel = () => {};
    const unlink = onAbort(signal, () => {
      cancel = clock.setTimer(abortGraceMs, () => resolve(undefined));
    });
    tracked(transport, cleanup)
      .finally(() => {
        unlink();
        cancel();
      })
      .then(resolve, reject);
  });
}
