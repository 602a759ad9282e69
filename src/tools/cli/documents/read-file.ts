import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { messageOf } from "../../../core/base/assert.ts";
import { fail } from "../terminal/command-error.ts";

export function fileLabel(path: string): string {
  return path === "-" ? "standard input" : path;
}

/**
 * Reads a file, or standard input for `-`. Stops as soon as it exceeds `bytesMax`, and then names
 * `limit` in the error.
 */
export function readFileWithin(
  path: string,
  bytesMax: number,
  limit = `the limit is ${bytesMax / 2 ** 20} MiB`,
): Buffer {
  let descriptor: number | undefined;
  try {
    descriptor = path === "-" ? 0 : openSync(path, "r");
    const fits = fstatSync(descriptor).size <= bytesMax;
    const chunks: Buffer[] = [];
    const buffer = Buffer.alloc(65_536);
    for (let total = 0; fits && total <= bytesMax;) {
      const length = readSync(descriptor, buffer);
      if (length === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(buffer.subarray(0, length)));
      total += length;
    }
  } catch (error) {
    fail("usage", `cannot read ${fileLabel(path)}: ${messageOf(error)}`);
  } finally {
    if (descriptor !== undefined && path !== "-") closeSync(descriptor);
  }
  fail("usage", `${fileLabel(path)} is too large: ${limit}`);
}
