/**
 * This file reads a value with the values of other keys in the places that refer to them.
 */
import type * as wire from "../generated/types.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import { present, type ReadOptions } from "./options.ts";
import { ok, type Result } from "./result.ts";
import type { Transport } from "./transport.ts";

/** The signature of `config.resolve`. Set `revision` to read all keys as of that revision. */
export type Resolve = (
  key: string,
  options?: ReadOptions & { readonly revision?: number },
) => Promise<Result<wire.ConfigResolved, ProblemOf<"resolveConfig"> | ClientError>>;

/** Makes `config.resolve`. */
export function createResolve(transport: Transport): Resolve {
  return async (key, options = {}) => {
    const { timeoutMs, signal, ...query } = options;
    const params = { path: { key }, query: present(query) };
    const reply = await transport.call({
      operation: "resolveConfig",
      send: (target) => transport.rest.GET("/v1/resolve/{key}", { ...target, params }),
      mutates: false,
      timeoutMs,
      signal,
    });
    return reply.ok ? ok(reply.value.data) : reply;
  };
}
