/**
 * This file tells the caller what the client does, for logs, metrics and traces. It knows no library for them: a hook is a function.
 */
import type { operations } from "../generated/types.ts";
import type { KeyholdErrorCode } from "./errors.ts";
import { contained } from "./listeners.ts";
import type { Settings } from "./options.ts";
import type { Call, Transport } from "./transport.ts";

/** An `operationId` from the OpenAPI spec, such as `putConfig`. */
export type OperationName = keyof operations;

/** The outcome of a call. */
export type CallEnd = {
  /** The error code, or null on success. */
  readonly code: KeyholdErrorCode | null;
  readonly detail: string | null;
  /** The total duration, including retries and backoff. */
  readonly durationMs: number;
  /** The number of attempts that got no response or a retryable error. */
  readonly retries: number;
  /** @deprecated Use `retries`. */
  readonly setbacks: number;
};

/**
 * Reported when an attempt gets no response or a retryable error. The client retries on another node until the request deadline.
 * A watch retries indefinitely, and resumes where it stopped.
 */
export type RetryEvent = { readonly operation: OperationName | "watch"; readonly endpoint: string; readonly detail: string };

/**
 * Callbacks for logging, metrics and tracing. They run synchronously in the caller's context and cannot affect a call. An error
 * that a hook throws is rethrown asynchronously.
 *
 * @example
 * ```ts
 * const client = createClient({
 *   endpoints: ["http://127.0.0.1:7001"],
 *   hooks: {
 *     call: ({ operation }) => ({ code, durationMs }) => console.log(operation, code ?? "ok", durationMs),
 *     retry: ({ operation, endpoint, detail }) => console.warn(`${operation} at ${endpoint}: ${detail}`),
 *   },
 * });
 * client.close();
 * ```
 */
export type ClientHooks = {
  /** Called when a call to the cluster starts. The function that it returns is called once, when the call ends. */
  readonly call?: (call: { readonly operation: OperationName }) => (end: CallEnd) => void;
  /** Called after each attempt that gets no response or a retryable error. */
  readonly retry?: (event: RetryEvent) => void;
  /** @deprecated Use `retry`. */
  readonly setback?: (event: RetryEvent) => void;
};

/** Calls the `retry` hook, and its deprecated alias. */
export function reportRetry({ environment: { clock }, hooks }: Settings, event: RetryEvent): void {
  contained(clock, () => hooks.retry?.(event));
  contained(clock, () => hooks.setback?.(event));
}

/** `call` with the hooks around it. */
export function withHooks(call: Transport["call"], settings: Settings): Transport["call"] {
  const { hooks } = settings;
  const { clock } = settings.environment;
  if (hooks.call === undefined && hooks.retry === undefined && hooks.setback === undefined) return call;
  return async <Operation extends OperationName>(request: Call<Operation>) => {
    const { operation } = request;
    const beganMs = clock.monotonicMs();
    const onEnd = contained(clock, () => hooks.call?.({ operation }));
    let retries = 0;
    const end = (code: KeyholdErrorCode | null, detail: string | null) =>
      contained(clock, () => onEnd?.({ code, detail, durationMs: clock.monotonicMs() - beganMs, retries, setbacks: retries }));
    const failed = (endpoint: string, detail: string) => {
      retries += 1;
      reportRetry(settings, { operation, endpoint, detail });
    };
    try {
      const result = await call({ ...request, failed });
      if (result.ok) end(null, null);
      else {
        // The compiler does not know yet which operation it is, and every problem has both.
        const { code, detail } = result.error as { readonly code: KeyholdErrorCode; readonly detail: string };
        end(code, detail);
      }
      return result;
    } catch (error) {
      // A mistake of the caller, such as a timeoutMs that is no number.
      end("invalid_request", String(error));
      throw error;
    }
  };
}
