import type * as wire from "../generated/types.ts";
import { mutate } from "./calls.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import { present, type WriteOptions } from "./options.ts";
import { ok, type Result } from "./result.ts";
import { type Guard, guardQuery } from "./transactions.ts";
import type { Call, Transport } from "./transport.ts";

/** Options of `config.deletePrefix`. */
export type DeletePrefixOptions = WriteOptions & {
  /** Return the keys that would be deleted, or the error that the call would fail with, and delete nothing. */
  readonly dryRun?: boolean;
  /** Fail with `revision_mismatch` if a key under the prefix was created or changed after this revision, such as a dry run's. */
  readonly unchangedSince?: number;
  /** Delete only while this hold still has its lock. Otherwise the call fails with `not_holder`. */
  readonly guard?: Guard;
};

/** The signature of `config.deletePrefix`. */
export type DeletePrefix = (
  prefix: string,
  options?: DeletePrefixOptions,
) => Promise<Result<wire.PrefixDeleted, ProblemOf<"deletePrefix"> | ClientError>>;

/** Creates `config.deletePrefix`. */
export function createDeletePrefix(transport: Transport): DeletePrefix {
  return async (prefix, { dryRun, unchangedSince, guard, ...options } = {}) => {
    const query = { prefix, ...present({ dryRun, unchangedSince }), ...guardQuery(guard) };
    const call: Pick<Call<"deletePrefix">, "operation" | "send" | "storeId"> = {
      operation: "deletePrefix",
      send: (target) => transport.rest.DELETE("/v1/config", { ...target, params: { query } }),
      storeId: guard?.storeId,
    };
    if (dryRun !== true) return mutate(transport, options, call);
    const plan = await transport.call({ ...call, mutates: false, timeoutMs: options.timeoutMs, signal: options.signal });
    return plan.ok ? ok(plan.value.data) : plan;
  };
}
