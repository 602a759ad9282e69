/**
 * Exponential backoff: the delay before retry number `retry`, which counts from 0. It starts at
 * `firstMs` and doubles up to `msMax`. A caller that needs jitter adds it, because this module has
 * no randomness.
 */
export function backoffMs(
  retry: number,
  firstMs: number,
  msMax = Number.POSITIVE_INFINITY,
): number {
  // An unlimited exponent would overflow, and 0 times infinity is NaN.
  return Math.min(firstMs * 2 ** Math.min(retry, 64), msMax);
}
