// Pagination cursors. They are opaque to clients but still untrusted input. A checksum detects
// truncated or mistyped ones, and the fields are validated too, because any client can compute a
// checksum.
import { crc32 } from "node:zlib";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { nameTextError, type Revision, toRevision } from "../../src/core/service/service.ts";
import { invalidRequest, type Problem } from "./problem.ts";

/**
 * The next page starts after the name `after`. `revision` is set if all pages are read at one
 * revision.
 */
export type Cursor = { readonly after: string; readonly revision: Revision | null };

/** `list` names the operation, so that a different list rejects the cursor. */
export function encodeCursor(list: string, cursor: Cursor): string {
  const text = Buffer.from(JSON.stringify([list, cursor.after, cursor.revision]));
  return Buffer.concat([checksumOf(text), text]).toString("base64url");
}

/**
 * Returns null if the request has no cursor. Fails if the cursor is corrupt or belongs to a
 * different list.
 */
export function decodeCursor(
  list: string,
  cursor: string | undefined,
): Result<Cursor | null, Problem> {
  if (cursor === undefined) return ok(null);
  const bytes = Buffer.from(cursor, "base64url");
  const text = bytes.subarray(checksumBytes);
  const decoded = checksumOf(text).equals(bytes.subarray(0, checksumBytes))
    ? parsed(text.toString("utf8"))
    : undefined;
  if (Array.isArray(decoded) && decoded.length === 3) {
    const [of, after, revision]: readonly unknown[] = decoded;
    if (
      of === list &&
      typeof after === "string" &&
      nameTextError(after) === null &&
      canBeRevision(revision)
    ) {
      return ok({ after, revision: revision === null ? null : toRevision(revision) });
    }
  }
  return err(badCursor);
}

export const badCursor = invalidRequest(
  "The cursor is invalid. Pass the cursor from the previous page of the same list.",
  "query/cursor",
);

const checksumBytes = 4;

function checksumOf(text: Buffer): Buffer {
  const checksum = Buffer.alloc(checksumBytes);
  checksum.writeUInt32BE(crc32(text));
  return checksum;
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function canBeRevision(value: unknown): value is number | null {
  return value === null || (typeof value === "number" && Number.isSafeInteger(value) && value >= 0);
}
