/**
 * This file counts: keys that hold a number.
 */
import type * as wire from "../generated/types.ts";
import { openOperation } from "./batches.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import { present, type WriteOptions } from "./options.ts";
import { ok, type Result } from "./result.ts";
import { type Expectation, sentExpectation } from "./transactions.ts";
import type { Transport } from "./transport.ts";

/** Options of `config.add`. */
export type AddOptions = WriteOptions & {
  /** The minimum and maximum allowed sum. Default: JavaScript's safe integer range. */
  readonly min?: number;
  readonly max?: number;
  readonly expect?: Expectation;
  /** Delete the key when this lease expires or is revoked. Default: the key keeps its current lease. */
  readonly leaseId?: string;
  /** A comment for the history, at most 1,024 bytes. */
  readonly comment?: string;
};

/** The signature of `config.add`. */
export type Add = (
  key: string,
  by?: number,
  options?: AddOptions,
) => Promise<Result<wire.ConfigAdded, ProblemOf<"addConfig"> | ClientError>>;

/** Makes `config.add`. */
export function createAdd(transport: Transport): Add {
  return async (key, by = 1, options = {}) => {
    const { min, max, leaseId, comment } = options;
    const body = { by, ...present({ min, max, leaseId, comment, expect: sentExpectation(options.expect) }) };
    const reply = await transport.call({
      operation: "addConfig",
      send: (target) => transport.rest.POST("/v1/add/{key}", { ...target, params: { path: { key } }, body }),
      together: openOperation({ operation: "addConfig", key, ...body }),
      mutates: true,
      name: transport.nameRequest(options),
      timeoutMs: options.timeoutMs,
      signal: options.signal,
    });
    return reply.ok ? ok(reply.value.data) : reply;
  };
}
