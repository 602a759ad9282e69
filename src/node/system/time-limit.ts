/**
 * Limits the wait for another process or host. A plain timer would blame that side when this process
 * was busy or paused, and would drop a response that has already arrived. The SDK's `setTimeLimit`
 * does neither, and this is its form for real timers.
 */
import { setTimeLimit } from "../../../openapi/client/base/time-limit.ts";
import { hostEnvironment } from "../../../openapi/client/environment.ts";

const { clock } = hostEnvironment;

export class TimeLimit {
  readonly #start: () => () => void;
  /** Undefined once the limit has passed or was cancelled. */
  #cancel: (() => void) | undefined;

  constructor(limitMs: number, onTimeout: () => void) {
    const expire = () => {
      this.#cancel = undefined;
      onTimeout();
    };
    this.#start = () => setTimeLimit(clock, limitMs, expire);
    this.#cancel = this.#start();
  }

  /** Starts the time again, unless the limit has passed or was cancelled. */
  restart(): void {
    this.#cancel?.();
    this.#cancel &&= this.#start();
  }

  cancel(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}

/** For code that takes its timers as a port. `after` returns a function that cancels the limit. */
export const timeLimits = {
  after: (limitMs: number, onTimeout: () => void): (() => void) =>
    setTimeLimit(clock, limitMs, onTimeout),
};

/** Replaces `AbortSignal.timeout`. Like that, it does not keep the process alive. */
export function timeLimitSignal(limitMs: number): AbortSignal {
  const controller = new AbortController();
  const reason = `no response within ${limitMs / 1000} s`;
  const abort = () => controller.abort(new DOMException(reason, "TimeoutError"));
  setTimeLimit({ ...clock, setTimer: clock.setIdleTimer ?? clock.setTimer }, limitMs, abort);
  return controller.signal;
}
