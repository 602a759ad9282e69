/**
 * This file knows which requests are remembered, and in which row each one is. Nearly every request is a new one, and is known as new
 * without a look at the disk. It is made from the tables when it is first asked, and follows them from then on.
 */
import type { TableReader } from "./tables.ts";

/** No id has this character. */
const separator = "\u0001";

/** Ids as a row of `requestOrder` holds them. */
export function joinIds(requests: readonly { readonly id: string }[]): string {
  return requests.map(({ id }) => id).join(separator);
}

/** A row of `requestOrder` with one more id. */
export function withId(ids: string | undefined, id: string): string {
  return ids === undefined ? id : ids + separator + id;
}

/** A row of `requestOrder` without its first id, which is `id` and not the only one. */
export function withoutFirst(ids: string, id: string): string {
  return ids.slice(id.length + separator.length);
}

/** The ids of the requests in some tables. Whoever writes `requests` tells it. */
export class RequestIds {
  #rows: Map<string, string> | undefined;

  /** The key of the row in `requests` that has the request; undefined when it is not remembered. */
  rowOf(tables: TableReader, id: string): string | undefined {
    return this.#known(tables).get(id);
  }

  /** The request is in the row `key` now. */
  put(tables: TableReader, id: string, key: string): void {
    this.#known(tables).set(id, key);
  }

  /** The request is in no row any more. */
  delete(tables: TableReader, id: string): void {
    this.#known(tables).delete(id);
  }

  /** Other tables took the place of these. */
  forget(): void {
    this.#rows = undefined;
  }

  #known(tables: TableReader): Map<string, string> {
    if (this.#rows !== undefined) return this.#rows;
    const rows = new Map<string, string>();
    for (const [key, ids] of tables.range("requestOrder", {})) for (const id of ids.split(separator)) rows.set(id, key);
    this.#rows = rows;
    return rows;
  }
}
