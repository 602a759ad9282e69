import { expect, test } from "vitest";
import { BufferPool, free } from "../../../../src/core/flow/buffer-pool.ts";

test("a large buffer is handed out again only after it was given back, and only once", () => {
  const pool = new BufferPool();
  const first = pool.take(100_000);
  expect(first.byteLength).toBe(131_072);
  expect(pool.take(100_000).buffer === first.buffer).toBe(false);

  pool.give(first.subarray(8, 16));
  pool.give(first);
  const reused = [pool.take(140_000), pool.take(70_000), pool.take(70_000)];
  expect(reused.map(({ buffer }) => buffer === first.buffer)).toEqual([false, true, false]);
});

test("a buffer from elsewhere is never handed out", () => {
  const pool = new BufferPool();
  const foreign = Buffer.alloc(131_072);
  pool.give(foreign);
  expect(pool.take(131_072).buffer === foreign.buffer).toBe(false);
});

test("a whole buffer is freed, but not one of which only a part was given", () => {
  const [whole, shared] = [new Uint8Array(8), new Uint8Array(8)];
  free(whole);
  free(shared.subarray(1));
  expect([whole.byteLength, shared.byteLength]).toEqual([0, 8]);
});
