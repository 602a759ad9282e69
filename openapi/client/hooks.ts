/**
 * This file tells the caller what the client does, for logs, metrics and traces. It knows no library for them: a hook is a function.
 */
import type { operations } from "../generated/types.ts";
import type { KeyholdErrorCode } from "./errors.ts";
import { contained } from "./listeners.ts";
import type { Settings } from "./options.ts";
import type { Call, Transport } from "./transport.ts";

/** The name of an operation in keyhold.yaml, such as `putConfig`. */
export type OperationName = keyof operations;

/** How a call ended. */
export type CallEnd = {
  /** The code of its error; null when it succeeded. */
  readonly code: KeyholdErrorCode | null;
  readonly detail: string | null;
  /** From the call to its result, repeats and pauses included. */
  readonly durationMs: number;
  /** Attempts after which another one was made, or none was left to make. */
  readonly setbacks: number;
};

/**
 * One attempt that a node did not answer, or refused for now. The client goes on by itself, at another node, as long as it has time; a
 * watch does so for ever, from where it was.
 */
export type CallSetback = { readonly operation: OperationName | "watch"; readonly endpoint: string; readonly detail: string };

/**
 * Functions that are told what the client does. They are called at once, in the context of the caller, and cannot change a call: what they
 * throw is thrown in a turn of its own.
 *
 * @example
 * ```ts
 * const client = createClient({
 *   endpoints: ["http://127.0.0.1:7001"],
 *   hooks: {
 *     call: ({ operation }) => ({ code, durationMs }) => console.log(operation, code ?? "ok", durationMs),
 *     setback: ({ operation, endpoint, detail }) => console.warn(`${operation} at ${endpoint}: ${detail}`),
 *   },
 * });
 * client.close();
 * ```
 */
export type ClientHooks = {
  /** Called when a call to the cluster begins. What it returns is called once, when that has ended. */
  readonly call?: (call: { readonly operation: OperationName }) => (end: CallEnd) => void;
  readonly setback?: (setback: CallSetback) => void;
};

/** `call` with the hooks around it. */
export function withHooks(call: Transport["call"], { environment: { clock }, hooks }: Settings): Transport["call"] {
  if (hooks.call === undefined && hooks.setback === undefined) return call;
  return async <Operation extends OperationName>(request: Call<Operation>) => {
    const { operation } = request;
    const beganMs = clock.monotonicMs();
    const onEnd = contained(clock, () => hooks.call?.({ operation }));
    let setbacks = 0;
    const end = (code: KeyholdErrorCode | null, detail: string | null) =>
      contained(clock, () => onEnd?.({ code, detail, durationMs: clock.monotonicMs() - beganMs, setbacks }));
    const failed = (endpoint: string, detail: string) => {
      setbacks += 1;
      contained(clock, () => hooks.setback?.({ operation, endpoint, detail }));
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
