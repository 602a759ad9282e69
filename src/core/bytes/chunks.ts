// A chunk is a table row that holds many packed records, each after its length. Records are
// appended at the end and dropped from the start. A chunk is an immutable view of bytes outside the
// heap, so neither step copies it or leaves objects for the garbage collector.
import { Unpacker } from "./packing.ts";

export type Chunk = Uint8Array;

const lengthBytes = 3;
const slabBytesMin = 128 * 1024;

/**
 * Appends to the chunks of one table. The newest chunk grows in place: its earlier views end before
 * the new bytes.
 */
export class ChunkAppender {
  #buffer = new ArrayBuffer(0);
  #slab = new Uint8Array(this.#buffer);
  #used = 0;
  #newest: Chunk | undefined;

  /** Returns `chunk` with `record` at its end. */
  append(chunk: Chunk | undefined, record: Uint8Array): Chunk {
    const before = chunk?.length ?? 0;
    const added = lengthBytes + record.length;
    const isFull = this.#used + added > this.#slab.length;
    if (isFull || chunk !== this.#newest) this.#begin(chunk, added);
    const slab = this.#slab;
    const end = this.#used;
    slab[end] = record.length;
    slab[end + 1] = record.length >> 8;
    slab[end + 2] = record.length >> 16;
    slab.set(record, end + lengthBytes);
    this.#used = end + added;
    this.#newest = new Uint8Array(this.#buffer, end - before, before + added);
    return this.#newest;
  }

  #begin(chunk: Chunk | undefined, added: number): void {
    const needed = (chunk?.length ?? 0) + added;
    if (this.#used + needed > this.#slab.length) {
      this.#buffer = new ArrayBuffer(Math.max(slabBytesMin, 2 * needed));
      this.#slab = new Uint8Array(this.#buffer);
      this.#used = 0;
    }
    if (chunk === undefined) return;
    this.#slab.set(chunk, this.#used);
    this.#used += chunk.length;
  }
}

/**
 * Steps through the records of a chunk. After `next`, it reads the fields of that record; the rest
 * of them may be left unread.
 */
export class ChunkReader extends Unpacker {
  #start = 0;
  override end = 0;

  next(): boolean {
    const { bytes } = this;
    const start = this.end;
    if (start >= bytes.length) return false;
    this.#start = start;
    this.offset = start + lengthBytes;
    this.end =
      this.offset +
      ((bytes[start] ?? 0) | ((bytes[start + 1] ?? 0) << 8) | ((bytes[start + 2] ?? 0) << 16));
    return true;
  }

  /** The records after the current one, or undefined if there are none. */
  rest(): Chunk | undefined {
    return this.end === this.bytes.length ? undefined : this.bytes.subarray(this.end);
  }

  /** All records but the current one, or undefined if there are none. */
  others(): Chunk | undefined {
    if (this.#start === 0) return this.rest();
    const others = new Uint8Array(this.bytes.length - (this.end - this.#start));
    others.set(this.bytes.subarray(0, this.#start));
    others.set(this.bytes.subarray(this.end), this.#start);
    return others;
  }
}

/** Reads each record of a chunk with `read`. */
export function mapChunk<Item>(chunk: Chunk, read: (reader: Unpacker) => Item): Item[] {
  const items: Item[] = [];
  for (const reader = new ChunkReader(chunk); reader.next();) items.push(read(reader));
  return items;
}
