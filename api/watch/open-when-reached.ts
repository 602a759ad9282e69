/**
 * This file opens watches that begin at a revision which this node may not have reached yet.
 */
import type { Result } from "../../src/base/result.ts";
import { type KeyholdService, toRevision } from "../../src/service/service.ts";

/** Where a watch begins, null for the present, and how long it waits for that. */
export type WatchStart = {
  readonly service: Pick<KeyholdService, "whenReached">;
  readonly from: number | null;
  readonly timeoutMs: number;
};

/** Opens a watch, if need be a second time after a wait: another node may have told the client of the revision a moment ago. */
export async function openWhenReached<Opened, Refusal extends { readonly kind: string }>(
  { service, from, timeoutMs }: WatchStart,
  open: () => Result<Opened, Refusal>,
): Promise<Result<Opened, Refusal>> {
  const opened = open();
  if (opened.ok || opened.error.kind !== "futureRevision" || from === null) return opened;
  await service.whenReached(toRevision(from - 1), { timeoutMs });
  return open();
}
