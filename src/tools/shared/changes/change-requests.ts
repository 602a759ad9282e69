/** Proposes a rollback or a promotion without the keys that other change requests occupy. */
import {
  type KeyholdClient,
  type ProposedChange,
  pagesOf,
  type RequestVersion,
} from "../../../../openapi/client/index.ts";
import { ok, type Result } from "../../../core/base/result.ts";
import { commentBytesMax } from "../../../core/machine/limits.ts";
import { commonFolder } from "./deciders.ts";
import type { Failure, LeftOut } from "./left-out.ts";

/** Those of `keys` that have a pending change which the caller may see. */
export async function pendingAmong(
  client: KeyholdClient,
  keys: readonly string[],
): Promise<Result<readonly LeftOut[], Failure>> {
  const pending: LeftOut[] = [];
  if (keys.length === 0) return ok(pending);
  const prefix = commonFolder(keys);
  for await (const page of pagesOf((next) => client.config.requests.list({ prefix, ...next }))) {
    if (!page.ok) return page;
    for (const { id, changes } of page.value.items)
      for (const { key } of changes)
        if (keys.includes(key)) pending.push({ key, reason: "pending", requestId: id });
  }
  return ok(pending);
}

type Proposed = {
  /** Undefined if every key was left out. */
  readonly request: (RequestVersion & { readonly warnings: readonly string[] }) | undefined;
  readonly leftOut: readonly LeftOut[];
};

/**
 * Proposes those of `changes` whose key has no pending change, as one request. The result adds the
 * other keys to `leftOut`, and the comment tells the reviewer how many are missing.
 */
export async function proposeRest(
  client: KeyholdClient,
  changes: readonly ProposedChange[],
  options: { readonly comment?: string; readonly leftOut?: readonly LeftOut[] },
): Promise<Result<Proposed, Failure>> {
  const known = await pendingAmong(
    client,
    changes.map(({ key }) => key),
  );
  if (!known.ok) return known;
  const pending = [...known.value];
  for (;;) {
    const leftOut = [...(options.leftOut ?? []), ...pending];
    const rest = changes.filter(({ key }) => !pending.some((one) => one.key === key));
    if (rest.length === 0) return ok({ request: undefined, leftOut });
    const comment = commentFor(options.comment, leftOut);
    const done = await client.config.requests.propose(rest, comment ? { comment } : {});
    if (done.ok) return ok({ request: done.value, leftOut });

    // A proposer often may not read the requests of others, and learns of them only here.
    if (done.error.code !== "revision_mismatch") return done;
    const occupied = done.error.pending;
    const taken = rest.find(({ key }) => key === occupied);
    if (taken === undefined) return done;
    pending.push({ key: taken.key, reason: "pending" });
  }
}

const reasons = {
  excluded: "excluded",
  purged: "with a purged value",
  compacted: "with a compacted value",
  pending: "in another request",
} as const;

/**
 * Adds how many keys were left out, and why, if that fits. It names none: every reader of one
 * changed key sees the comment, and may not be allowed to know of the others.
 */
export function commentFor(
  comment: string | undefined,
  leftOut: readonly LeftOut[],
): string | undefined {
  // A note alone would satisfy a policy that requires a comment.
  if (!comment || leftOut.length === 0) return comment;
  const counts = Object.entries(reasons).flatMap(([reason, text]) => {
    const { length } = leftOut.filter((one) => one.reason === reason);
    return length === 0 ? [] : `${length} ${text}`;
  });
  const noted = `${comment} (left out: ${counts.join(", ")})`;
  return new TextEncoder().encode(noted).length > commentBytesMax ? comment : noted;
}
