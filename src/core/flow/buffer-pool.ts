import { Buffer } from "node:buffer";

/** Smaller buffers are not worth keeping. */
const pooledBytesMin = 64 * 1024;

/**
 * Reuses large, short-lived buffers. V8 counts the memory of each new one toward its next full
 * garbage collection, and under large values those collections took a third of a node's CPU time.
 *
 * Free buffers are held weakly, so an idle node gives their memory back.
 */
export class BufferPool {
  /** By size, which is a power of two. */
  readonly #free = new Map<number, WeakRef<ArrayBufferLike>[]>();
  readonly #taken = new WeakSet<ArrayBufferLike>();

  /** Returns a buffer of at least `bytes`, with arbitrary content. */
  readonly take = (bytes: number): Buffer => {
    if (bytes < pooledBytesMin) return Buffer.allocUnsafe(bytes);
    const size = 2 ** Math.ceil(Math.log2(bytes));
    const free = this.#free.get(size) ?? [];
    let memory: ArrayBufferLike | undefined;
    while (memory === undefined && free.length > 0) memory = free.pop()?.deref();
    memory ??= Buffer.allocUnsafeSlow(size).buffer;
    this.#taken.add(memory);
    return Buffer.from(memory);
  };

  /**
   * Takes back the buffer that `view` is part of. Nothing may read or write it afterwards. Ignores
   * a buffer that did not come from this pool. One that is never given back is simply collected.
   */
  give({ buffer: memory }: Uint8Array): void {
    if (!this.#taken.delete(memory)) return;
    this.#free.getOrInsert(memory.byteLength, []).push(new WeakRef(memory));
  }
}

/** The pool of this thread, shared by peer frames, log records and checkpoints. */
export const buffers = new BufferPool();

/**
 * Frees a buffer that Node.js allocated, without waiting for a garbage collection. Nothing may use
 * it afterwards. Does nothing if `bytes` is a view of a larger buffer.
 */
export function free(bytes: Uint8Array): void {
  const memory = bytes.buffer as ArrayBuffer;
  if (bytes.byteLength === memory.byteLength) memory.transfer(0);
}
