import { backoffMs } from "../../../core/base/backoff.ts";
import type { Result } from "../../../core/base/result.ts";
import { formatDuration } from "../../../core/base/units.ts";
import { pause } from "../cluster/standby.ts";

export type FailedAttempt = { readonly detail: string; readonly retryAfterMs?: number };

export type RetryOptions = {
  readonly say: (line: string) => void;
  /** The first delay before a retry. It doubles up to a minute. */
  readonly backoffMs: number;
};

const delayMsMax = 60_000;

/** Repeats `attempt` with backoff until it succeeds. Returns undefined if `over` aborts first. */
export async function retry<Value>(
  what: string,
  attempt: () => Promise<Result<Value, FailedAttempt>>,
  { say, backoffMs: firstMs, over }: RetryOptions & { readonly over: AbortSignal },
): Promise<Value | undefined> {
  for (let failures = 0; !over.aborted; failures++) {
    const result = await attempt();
    if (result.ok) {
      if (failures > 0 && !over.aborted) say(`Attempt ${failures + 1} to ${what} succeeded.`);
      return result.value;
    }
    if (over.aborted) break;
    const { detail, retryAfterMs = 0 } = result.error;
    const delayMs = Math.max(
      backoffMs(failures, firstMs, delayMsMax) * (1 - Math.random() / 4),
      retryAfterMs,
    );
    say(`Cannot ${what}: ${detail.replace(/\.$/, "")}. Retrying in ${formatDuration(delayMs)}.`);
    await pause(over, delayMs);
  }
  return undefined;
}
