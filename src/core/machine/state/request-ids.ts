/**
 * A hash index from request ids to positions in the order of use, so that a new request is
 * recognized without reading the disk. It is derived from the `requests` table on first use, and is
 * no part of the replicated state: each candidate is verified in the table.
 */

import { ChunkReader } from "../../bytes/chunks.ts";
import { requestsKey } from "./keys.ts";
import { takeRequest, takeRequestHead } from "./layouts.ts";
import type { RequestRecord } from "./records.ts";
import type { RequestIndex, TableReader } from "./tables.ts";

/** Every capacity is a power of two. */
const capacityMin = 64;
const none = -1;

/**
 * Each bucket is a chain from its newest request to older ones, in a ring that is indexed by
 * position. Nothing is ever deleted: a chain ends at the first position that was forgotten.
 */
export class RequestIds implements RequestIndex {
  readonly #multiplier: number;
  #isLoaded = false;
  /** The positions from `#first` to before `#next` are in the ring. */
  #first = 0;
  #next = 0;
  #buckets = new Float64Array(0);
  #older = new Float64Array(0);
  #hashes = new Int32Array(0);

  /**
   * A client that knows `seed` could choose ids that collide, and make every lookup slow. No result
   * depends on it.
   */
  constructor(seed = 0) {
    this.#multiplier = Math.imul(seed + 1, 0x9e3779b1) | 0x40000001;
  }

  find(tables: TableReader, id: string): RequestRecord | undefined {
    if (!this.#isLoaded) this.#load(tables);
    const hash = this.#hash(id);
    const mask = this.#hashes.length - 1;
    for (
      let order = this.#buckets[hash & mask] ?? none;
      order >= this.#first;
      order = this.#older[order & mask] ?? none
    ) {
      const reader = this.#hashes[order & mask] === hash ? seekRequest(tables, order) : undefined;
      const record = reader && takeRequest(reader, takeRequestHead(reader, order));
      if (record?.id === id) return record;
    }
    return undefined;
  }

  add(id: string, order: number, first: number): void {
    if (order < this.#next) this.forget();
    if (!this.#isLoaded) return;
    this.#first = first;
    this.#insert(this.#hash(id), order);
  }

  forget(): void {
    this.#isLoaded = false;
  }

  #load(tables: TableReader): void {
    this.#first = 0;
    this.#next = 0;
    this.#resize(capacityMin);
    for (const [, chunk] of tables.range("requests", {})) {
      for (const reader = new ChunkReader(chunk); reader.next();) {
        const { order } = takeRequestHead(reader);
        if (this.#next === 0) this.#first = order;
        this.#insert(this.#hash(reader.text()), order);
      }
    }
    this.#isLoaded = true;
  }

  #insert(hash: number, order: number): void {
    while (order - this.#first >= this.#hashes.length) this.#resize(2 * this.#hashes.length);
    this.#link(hash, order);
    this.#next = order + 1;
  }

  #resize(capacity: number): void {
    const hashes = this.#hashes;
    this.#buckets = new Float64Array(capacity).fill(none);
    this.#older = new Float64Array(capacity);
    this.#hashes = new Int32Array(capacity);
    for (let order = this.#first; order < this.#next; order++)
      this.#link(hashes[order & (hashes.length - 1)] ?? 0, order);
  }

  #link(hash: number, order: number): void {
    const mask = this.#hashes.length - 1;
    this.#hashes[order & mask] = hash;
    this.#older[order & mask] = this.#buckets[hash & mask] ?? none;
    this.#buckets[hash & mask] = order;
  }

  #hash(id: string): number {
    const multiplier = this.#multiplier;
    let hash = multiplier;
    for (let i = 0; i < id.length; i++) {
      hash = Math.imul(hash ^ id.charCodeAt(i), multiplier);
      hash ^= hash >>> 15;
    }
    return hash;
  }
}

/**
 * A reader that has taken the position of the request at `order`; undefined if that request was
 * forgotten or moved.
 */
export function seekRequest(tables: TableReader, order: number): ChunkReader | undefined {
  const chunk = tables.get("requests", requestsKey(order));
  if (chunk === undefined) return undefined;
  for (const reader = new ChunkReader(chunk); reader.next();)
    if (reader.integer() === order) return reader;
  return undefined;
}
