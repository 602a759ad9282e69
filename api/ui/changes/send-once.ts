/** Lets the user repeat a write whose response was lost, and learn what became of it. */
import { hostEnvironment } from "../../../openapi/client/environment.ts";
import { jsonAsWritten } from "../../../src/base/exact-json.ts";
import { err, type Result } from "../../../src/base/result.ts";
import { isUnknown } from "../words.ts";

export type WriteError = {
  readonly code: string;
  readonly detail: string;
  readonly status?: number;
};

/** The last write, if it may or may not have been applied. */
let unsettled: { readonly content: string; readonly requestId: string } | undefined;

/**
 * Sends a write that `content` describes in full. A repetition has the same request id, so the
 * cluster answers with the first result, and does not report the user's own write as a conflict.
 */
export async function sendOnce<Value>(
  content: unknown,
  send: (options: { readonly requestId: string }) => Promise<Result<Value, WriteError>>,
): Promise<Result<Value, WriteError>> {
  const text = jsonAsWritten.stringify(content);
  const earlier = unsettled?.content === text ? unsettled : undefined;
  const own = earlier ?? { content: text, requestId: hostEnvironment.newRequestId() };
  const result = await send({ requestId: own.requestId });
  unsettled = undefined;
  if (result.ok) return result;
  // A repetition that the cluster did not run says nothing about the first attempt.
  const { status = 503 } = result.error;
  const wasNotRun = [401, 403, 429].includes(status) || (status >= 500 && status !== 507);
  if (!isUnknown(result.error) && !(earlier && wasNotRun)) return result;
  unsettled = own;
  return err({
    code: "outcome_unknown",
    detail: "no answer came from the cluster. Send it again: it is applied only once.",
  });
}
