import type { KeyholdService } from "../../src/core/service/service.ts";

/** Malformed or denied. After other errors, a retry or the request itself reaches the log. */
const finalStatuses: ReadonlySet<number> = new Set([400, 403, 413, 415]);
/** The spec's limit. Nothing can follow a longer key. */
const idempotencyKeyLengthMax = 128;

/** Keeps the writes that follow a rejected one from waiting for it. `request` is not validated. */
export function noteIfRejected(
  service: Pick<KeyholdService, "noteRejected">,
  status: number,
  request: unknown,
): void {
  if (!finalStatuses.has(status)) return;
  const { idempotencyKey } = (request ?? {}) as { readonly idempotencyKey?: unknown };
  if (typeof idempotencyKey === "string" && idempotencyKey.length <= idempotencyKeyLengthMax)
    service.noteRejected(idempotencyKey);
}
