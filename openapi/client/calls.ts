/**
 * This file has what plain calls share: those that are one request, and return its answer as it is.
 */
import type { operations } from "../generated/types.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import type { WriteOptions } from "./options.ts";
import { ok, type Result } from "./result.ts";
import type { AnswerOf, Call, Transport } from "./transport.ts";

/** The result of a call: the operation's response, or one of its errors. */
export type CallResult<Operation extends keyof operations> = Promise<
  Result<AnswerOf<Operation>, ProblemOf<Operation> | ClientError>
>;

/** Carries out a mutation under a name of its own, so that no repeat does it twice. */
export async function mutate<Operation extends keyof operations>(
  transport: Transport,
  options: WriteOptions,
  call: Pick<Call<Operation>, "operation" | "send" | "together" | "storeId">,
): CallResult<Operation> {
  const { timeoutMs, signal } = options;
  const reply = await transport.call({ mutates: true, name: transport.nameRequest(options), timeoutMs, signal, ...call });
  return reply.ok ? ok(reply.value.data) : reply;
}
