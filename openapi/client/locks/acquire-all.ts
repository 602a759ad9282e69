/** Acquires several locks. The cluster queues the set, and grants all of its locks or none. */
import type { Result } from "../result.ts";
import { type AcquireError, acquireHold, type Shared } from "./acquire.ts";
import type { AcquireOptions } from "./acquire-options.ts";
import type { Hold } from "./hold.ts";

/** Options of `locks.acquireAll`, and of `locks.using` with several names. */
export type AcquireAllOptions = Pick<
  AcquireOptions,
  "ttlMs" | "waitMs" | "timeoutMs" | "owner" | "renewForMs" | "signal"
>;

/**
 * A hold on several locks, which are released together. `fences` maps each lock's name to its
 * fencing token.
 */
export type HoldOfAll = Hold & { readonly fences: ReadonlyMap<string, number> };

export function acquireAll(
  shared: Shared,
  given: readonly string[],
  options: AcquireAllOptions,
): Promise<Result<HoldOfAll, AcquireError>> {
  const names = [...new Set(Array.from(given, String))];
  const acquired = acquireHold(shared, names[0] ?? "", options, names);
  return acquired as Promise<Result<HoldOfAll, AcquireError>>;
}
