/**
 * Whether a date, such as that of a backup, shows that a clock is or was wrong. Clocks
 * that differ by up to a minute count as right.
 */
export function isFromFuture(atMs: number, nowMs: number): boolean {
  return atMs > nowMs + 60_000;
}
