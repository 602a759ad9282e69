// Released nodes report these errors only in words. Their wording can no longer change, so it may be
// matched here. Everywhere else, clients use codes and fields.
import type { Failure } from "./left-out.ts";

/** The field `pending`, which nodes before 0.5.0 lack. */
export function pendingKeyIn({ detail }: Failure): string | undefined {
  return /^(.*) already has a pending change\./s.exec(detail)?.[1];
}

/** Whether a node before 0.4.0 has rejected a rollback's `exclude`. */
export function lacksExclusions({ code, detail }: Failure): boolean {
  return code === "invalid_request" && /\bexclude\b.* is not a known property/.test(detail);
}
