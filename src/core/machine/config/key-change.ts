import type { ConfigRecord, Review } from "../types.ts";

/** A pending change of a key, as policies and rollouts see it. A delete has no `version`. */
export type KeyChange = {
  readonly key: string;
  readonly previous: ConfigRecord | undefined;
  readonly version?: Pick<
    ConfigRecord,
    "value" | "contentType" | "leaseId" | "comment" | "rollout" | "metadata"
  >;
  /** The step of a change request that makes this change. */
  readonly review?: Review | undefined;
  /** The change overrides the approval that the policy of `prefix` requires. */
  readonly override?: { readonly reason: string; readonly prefix: string };
};

/** Whether two values are equal, byte for byte. */
export function isSameBytes(one: Uint8Array, other: Uint8Array): boolean {
  if (one.byteLength !== other.byteLength) return false;
  for (let i = 0; i < one.byteLength; i++) if (one[i] !== other[i]) return false;
  return true;
}
