import { hourMs } from "../base/units.ts";
import { tokensMax } from "../machine/limits.ts";
import type { TableReader } from "../machine/state/tables.ts";

/** As for certificates. */
const warningMs = 14 * 24 * hourMs;
/** A token is in use for this long after a request, so that a daily job stays listed. */
const inUseMs = 25 * hourMs;
/** An expired token is listed only while a client still sends it. */
const stillSentMs = hourMs;

export type ExpiringToken = {
  readonly id: string;
  readonly principal: string;
  readonly expiresAtMs: number;
};

/**
 * Remembers which tokens are used on this node shortly before their expiry, or after it. It is kept in
 * memory, so that a use costs no log entry. Times are Unix times.
 */
export class ExpiringTokens {
  readonly #tables: TableReader;
  readonly #usedAtMs = new Map<string, number>();

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  noteUse(id: string, expiresAtMs: number, nowMs: number): void {
    if (expiresAtMs - nowMs >= warningMs) return;
    this.#usedAtMs.set(id, nowMs);
    // At least half of them no longer exist then.
    if (this.#usedAtMs.size > 2 * tokensMax) this.list(nowMs);
  }

  /** The earliest expiry comes first. Forgets the tokens that are revoked or no longer used. */
  list(nowMs: number): readonly ExpiringToken[] {
    const found: ExpiringToken[] = [];
    for (const [id, usedAtMs] of this.#usedAtMs) {
      const { principal = "", expiresAtMs = null } = this.#tables.get("tokens", id) ?? {};
      if (expiresAtMs !== null && isInUse({ usedAtMs, expiresAtMs }, nowMs))
        found.push({ id, principal, expiresAtMs });
      else this.#usedAtMs.delete(id);
    }
    return found.sort((a, b) => a.expiresAtMs - b.expiresAtMs);
  }
}

function isInUse(
  { usedAtMs, expiresAtMs }: { readonly usedAtMs: number; readonly expiresAtMs: number },
  nowMs: number,
): boolean {
  return nowMs < expiresAtMs
    ? nowMs - usedAtMs < inUseMs
    : usedAtMs >= expiresAtMs && nowMs - usedAtMs < stillSentMs;
}
