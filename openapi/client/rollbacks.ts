/**
 * This file compares config with its past, and brings the past back as new versions.
 */
import { type CallResult, mutate } from "./calls.ts";
import { present, type ReadOptions, type WriteOptions } from "./options.ts";
import { ok } from "./result.ts";
import { type Expectation, sentExpectation } from "./transactions.ts";
import type { Transport } from "./transport.ts";

/** Options of `config.rollback` and `config.rollbackPrefix`. */
export type RollbackOptions = WriteOptions & {
  readonly toRevision: number;
  /** A comment for the history. The default comment names the revision. */
  readonly comment?: string;
};

/** The signature of `config.diff`. */
export type Diff = (
  key: string,
  options: ReadOptions & { readonly from: number; readonly to?: number },
) => CallResult<"diffConfig">;
/** The signature of `config.rollback`. */
export type Rollback = (
  key: string,
  options: RollbackOptions & { readonly expect?: Expectation },
) => CallResult<"rollbackConfig">;
/**
 * The signature of `config.rollbackPrefix`. Pass the `fromRevision` of a dry run to apply exactly that plan or nothing. A
 * `requestId` requires `fromRevision`.
 */
export type RollbackPrefix = (
  prefix: string,
  options: RollbackOptions & { readonly dryRun?: boolean; readonly fromRevision?: number },
) => CallResult<"rollbackPrefix">;

/** Makes these three parts of config. */
export function createPast(transport: Transport): { diff: Diff; rollback: Rollback; rollbackPrefix: RollbackPrefix } {
  const { rest } = transport;
  return {
    diff: async (key, { timeoutMs, signal, ...query }) => {
      const reply = await transport.call({
        operation: "diffConfig",
        send: (target) => rest.GET("/v1/diff/{key}", { ...target, params: { path: { key }, query } }),
        mutates: false,
        timeoutMs,
        signal,
      });
      return reply.ok ? ok(reply.value.data) : reply;
    },
    rollback: (key, { toRevision, comment, expect, ...options }) => {
      const body = { toRevision, ...present({ comment, expect: sentExpectation(expect) }) };
      return mutate(transport, options, {
        operation: "rollbackConfig",
        send: (target) => rest.POST("/v1/rollback/{key}", { ...target, params: { path: { key } }, body }),
      });
    },
    rollbackPrefix: async (prefix, { toRevision, fromRevision, comment, dryRun = false, ...options }) => {
      const asked = { prefix, toRevision, ...present({ comment, fromRevision }) };
      // Between two fixed revisions, each repeat is the same transaction.
      const carryOut = (body: typeof asked) =>
        mutate(transport, options, {
          operation: "rollbackPrefix",
          send: (target) => rest.POST("/v1/rollback", { ...target, body }),
        });
      if (!dryRun && (fromRevision !== undefined || options.requestId !== undefined)) return carryOut(asked);
      const plan = await transport.call({
        ...options,
        operation: "rollbackPrefix",
        send: (target) => rest.POST("/v1/rollback", { ...target, body: { ...asked, dryRun: true } }),
        mutates: false,
      });
      if (!plan.ok) return plan;
      return dryRun ? ok(plan.value.data) : carryOut({ ...asked, fromRevision: plan.value.data.fromRevision });
    },
  };
}
