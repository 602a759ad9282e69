/** Ends the calls that have waited too long in the client. */
import type * as wire from "../../generated/types.ts";
import { pause } from "../base/signals.ts";
import { type Aborted, aborted, overloaded, type Unreachable, withCause } from "../errors.ts";
import type { Settings } from "../options.ts";
import type { Queue } from "./queue.ts";
import { detailOf, quotedSubcode } from "./retries.ts";

export type Unsent = wire.OverloadedProblem | Unreachable | Aborted;

/**
 * `servedBefore` is `queue.served` at the start of the call. `window` is that of the calls in flight,
 * or undefined if the call has waited for its turn among the writes.
 */
export function backlogError(queue: Queue, servedBefore: number, window?: number): Unsent {
  const { served, lastFailure } = queue;
  const ahead = window === undefined ? "earlier writes that it must follow" : "calls";
  const detail = `The call was not sent, because it waited too long for this client's ${ahead}`;
  if (served > servedBefore) return overloaded(`${detail}.`, window ?? 1);
  const why = withCause(detail, lastFailure ? detailOf(lastFailure) : "no node has responded");
  return { code: "unreachable", detail: why, attempts: 0, ...quotedSubcode(lastFailure) };
}

export type TurnWait = {
  /** Starts the wait. It calls `onReady` when the earlier writes have ended, perhaps at once. */
  readonly start: (onReady: () => void) => void;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
};

/** Resolves with an error if the call ends before the earlier writes. */
export async function awaitTurn(
  parts: { readonly settings: Settings; readonly queue: Queue; readonly stopped: AbortSignal },
  { start, timeoutMs, signal }: TurnWait,
): Promise<Unsent | undefined> {
  const { settings, queue, stopped } = parts;
  const { served } = queue;
  let isReady = false;
  let ready: AbortController | undefined;
  start(() => {
    isReady = true;
    ready?.abort();
  });
  if (isReady) return undefined;

  ready = new AbortController();
  await pause(settings.environment.clock, timeoutMs, signal, stopped, ready.signal);
  if (isReady) return undefined;
  if (signal?.aborted || stopped.aborted)
    return aborted(undefined, queue.lastFailure && detailOf(queue.lastFailure));
  return backlogError(queue, served);
}
