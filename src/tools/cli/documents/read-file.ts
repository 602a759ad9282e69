import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { messageOf } from "../../../core/base/assert.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";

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
): Result<Buffer, string> {
  const tooLarge = err(`${fileLabel(path)} is too large: ${limit}`);
  let descriptor: number | undefined;
  try {
    descriptor = path === "-" ? 0 : openSync(path, "r");
    if (fstatSync(descriptor).size > bytesMax) return tooLarge;
    const chunks: Buffer[] = [];
    const buffer = Buffer.alloc(65_536);
    for (let total = 0; total <= bytesMax;) {
      const length = readSync(descriptor, buffer);
      if (length === 0) return ok(Buffer.concat(chunks));
      chunks.push(Buffer.from(buffer.subarray(0, length)));
      total += length;
    }
    return tooLarge;
  } catch (error) {
    return err(`cannot read ${fileLabel(path)}: ${messageOf(error)}`);
  } finally {
    if (descriptor !== undefined && path !== "-") closeSync(descriptor);
  }
}
