import type { Result } from "../../src/base/result.ts";
import { type KeyholdService, toRevision } from "../../src/service/service.ts";

/** A null `from` is the current revision. */
export type WatchStart = {
  readonly service: Pick<KeyholdService, "whenReached">;
  readonly from: number | null;
  readonly timeoutMs: number;
};

/**
 * Waits and retries once if this node has not reached `from`, because the client may just have seen that revision on another
 * node.
 */
export async function openWhenReached<Opened, Failure extends { readonly kind: string }>(
  { service, from, timeoutMs }: WatchStart,
  open: () => Result<Opened, Failure>,
): Promise<Result<Opened, Failure>> {
  const opened = open();
  if (opened.ok || opened.error.kind !== "futureRevision" || from === null) return opened;
  await service.whenReached(toRevision(from - 1), { timeoutMs });
  return open();
}
