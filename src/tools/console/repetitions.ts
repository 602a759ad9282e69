/**
 * Lets the user repeat a write whose response was lost. The repetition has the same idempotency key,
 * so the cluster answers with the first result, and does not apply the write again.
 */

/** The headers that name each write of one form whose outcome is unknown, by the write's content. */
export type Unsettled = Map<string, readonly (readonly [string, string | null])[]>;

const naming = ["idempotency-key", "keyhold-request-since"];
const conditions = ["if-match", "if-none-match", "keyhold-comment", "keyhold-override"];

let active: Unsettled | undefined;

/** Runs a form's request. Only a write of the same form can be a repetition. */
export function withRepetitions(unsettled: Unsettled, task: () => unknown): unknown {
  const earlier = active;
  active = unsettled;
  const request = task();
  if (request instanceof Promise)
    return request.finally(() => {
      if (active === unsettled) active = undefined;
    });
  active = earlier;
  return request;
}

/** Sends a request that is not a read. */
export async function sendWrite(request: Request): Promise<Response> {
  const unsettled = active;
  const { method, url, headers } = request;
  if (unsettled === undefined || !headers.has("idempotency-key")) return fetch(request);
  const body = await request.clone().text();
  const content = JSON.stringify([method, url, conditions.map((name) => headers.get(name)), body]);
  const earlier = unsettled.get(content);
  for (const [name, value] of earlier ?? []) {
    if (value === null) headers.delete(name);
    else headers.set(name, value);
  }
  unsettled.set(content, earlier ?? naming.map((name) => [name, headers.get(name)]));

  const response = await fetch(request);
  await response.clone().arrayBuffer();
  const { status } = response;
  const wasRefused = [401, 403, 429, 503].includes(status);
  // That says nothing about the earlier attempt, so the SDK must not report "not written".
  if (wasRefused && earlier !== undefined) throw new TypeError(`HTTP ${status}`);
  if (status < 500 || status === 503 || status === 507) unsettled.delete(content);
  return response;
}
