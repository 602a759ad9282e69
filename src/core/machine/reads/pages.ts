// Pagination. A page is limited both by its content and by the rows scanned for it, so that it
// costs at most a few milliseconds.

import type { Page } from "../query.ts";
import type { ReadCost } from "../state/read-meter.ts";
import type { Revision } from "../types.ts";

/**
 * Rows that a page may scan: a thousand small items, or about 5 ms. What one item adds is limited
 * where it is read: a lease by its maximum number of attachments, a lock by `waitersScannedMax`.
 */
export const rowsPerPageMax = 1_024;
/** Bytes of keys and values that a page of locks or leases may scan. */
export const pageBytesMax = 1024 * 1024;

/** A possible item of a page. */
export type Candidate<Item> = {
  /** The cursor from which the next page can continue. */
  readonly cursor: string;
  /** Rows that `read` will scan, as far as is known in advance. */
  readonly rowsAhead: number;
  /** Returns null if the item is not shown. */
  readonly read: () => Item | null;
};

/** The maximum number of items in a page, and of key and value bytes scanned for it. */
export type PageLimits = { readonly limit: number; readonly bytesMax: number };

/**
 * Returns the first items that fit the limits. It consumes at least one candidate, so a reader that
 * continues after `next` always reaches the end. A page may be empty although more follow. `cost`
 * counts what the scan reads.
 */
export function pageOf<Item>(
  candidates: Iterable<Candidate<Item>>,
  limits: PageLimits & { readonly cost: ReadCost; readonly revision: Revision },
): Page<Item> {
  const { cost, revision, bytesMax } = limits;
  const limit = Math.max(limits.limit, 1);
  const items: Item[] = [];
  // Earlier reads are not charged to the page.
  const bytesEnd = cost.bytes + bytesMax;
  const rowsEnd = cost.rows + rowsPerPageMax;
  let last: string | null = null;
  for (const { cursor, rowsAhead, read } of candidates) {
    const isFull = cost.rows + rowsAhead > rowsEnd || cost.bytes > bytesEnd;
    if (last !== null && isFull) return { items, next: last, revision };
    const item = read();
    // An item that would exceed the limits goes into the next page.
    if (item !== null && last !== null && (items.length >= limit || cost.bytes > bytesEnd))
      return { items, next: last, revision };
    if (item !== null) items.push(item);
    last = cursor;
  }
  return { items, next: null, revision };
}
