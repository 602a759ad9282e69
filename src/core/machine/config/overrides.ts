// The emergency override: a caller with the permission `override` and a reason changes a key
// without the approval that its policy requires. It lifts no other rule.

import { err, ok, type Result } from "../../base/result.ts";
import type { CommandError } from "../command.ts";
import * as field from "../commands/fields.ts";
import { covers, denied } from "../identity/authorize.ts";
import { overrideReasonBytesMax } from "../limits.ts";
import { allowedMetadata } from "../metadata.ts";
import { approvalError, type Writer } from "./change-requests.ts";
import type { KeyChange } from "./key-change.ts";

/** The reason, as a field of a command. */
export const taggedOverride = {
  tag: 8,
  codec: field.text(1, overrideReasonBytesMax),
};

/**
 * Marks the changes that lack a required approval as overridden, or fails if the writer may not
 * override one of them. The other changes stay ordinary, and need no such permission.
 */
export function withOverrides<Change extends KeyChange>(
  writer: Writer,
  changes: readonly Change[],
  reason: string | undefined,
): Result<readonly Change[], CommandError> {
  if (reason === undefined) return ok(changes);
  const marked: Change[] = [];
  for (const change of changes) {
    const one = withOverride(writer, change, reason);
    if (!one.ok) return one;
    marked.push(one.value);
  }
  return ok(marked);
}

/** As `withOverrides`, for one change. */
export function withOverride<Change extends KeyChange>(
  writer: Writer,
  change: Change,
  reason: string | undefined,
): Result<Change, CommandError> {
  if (reason === undefined) return ok(change);
  const lacking = approvalError(writer, [change]);
  if (lacking?.kind !== "approvalRequired") return ok(change);
  const permission = { kind: "config", verb: "override", exact: change.key } as const;
  if (!covers(writer.granted, permission)) return err(denied(permission));
  const marked = { ...change, override: { reason, prefix: lacking.prefix } };
  if (change.version === undefined) return ok(marked);
  const metadata = allowedMetadata(writer.meta, {
    ...change.version.metadata,
    override: { reason },
  });
  return ok({ ...marked, version: { ...change.version, metadata } });
}
