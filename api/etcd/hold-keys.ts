// etcd clients identify a hold by a key, so each hold gets a virtual key, `name/lease/fence`, that
// is not stored.
import { ok, type Result } from "../../src/core/base/result.ts";
import {
  type ConfigRecord,
  type Fence,
  type LeaseId,
  type LockHold,
  thisNode,
  toFence,
  toRevision,
} from "../../src/core/service/service.ts";
import { keyError } from "../contract/key-path.ts";
import { type Call, readOptions, rejectWithServiceError } from "./call.ts";
import { type EtcdError, reject } from "./errors.ts";
import { base64, leaseOf, numberOf } from "./keys.ts";

export type Hold = { readonly name: string; readonly leaseId: LeaseId; readonly fence: Fence };

export type Holder = Pick<LockHold, "fence" | "leaseId" | "owner" | "count">;

/** The virtual key of a hold, in base64. */
export function keyOfHold({ name, leaseId, fence }: Hold): string {
  return base64(`${name}/${numberOf(leaseId)}/${fence}`);
}

/**
 * The version that etcd would store under the key of a hold. Its creation revision is the fence.
 */
export function recordOfHold({ fence, leaseId, owner }: Holder): ConfigRecord {
  const revision = toRevision(fence);
  const metadata = { contentType: "text/plain", author: null, comment: null, wallTimeMs: 0 };
  return {
    value: Buffer.from(owner ?? ""),
    version: 1,
    createRevision: revision,
    modRevision: revision,
    leaseId,
    ...metadata,
  };
}

/**
 * The current hold that has this key, or null. etcd's clients compare and read that key to find out
 * whether they still own the lock. Call it only for a key that is not stored. It requires
 * permission to read the lock only if there is such a hold, because an ordinary key such as
 * `orders/7/12` has the same form.
 */
export async function holdAt(
  key: string,
  call: Call,
): Promise<Result<(Hold & LockHold) | null, EtcdError>> {
  const named = holdOfKey(Buffer.from(key));
  if (!named.ok) return ok(null);
  const { name, leaseId, fence } = named.value;
  const { service } = call.context;
  const found = await service.read(
    { kind: "fence", name, fence },
    readOptions({ ...call, caller: thisNode }, "stale"),
  );
  if (!found.ok) return rejectWithServiceError(found.error);
  if (found.value.kind !== "held" || found.value.hold.leaseId !== leaseId) return ok(null);
  const allowed = await service.read({ kind: "fence", name, fence }, readOptions(call, "stale"));
  return allowed.ok ? ok({ ...found.value.hold, name }) : rejectWithServiceError(allowed.error);
}

/** Parses a virtual key. */
export function holdOfKey(key: Buffer): Result<Hold, EtcdError> {
  if (key.length === 0)
    return reject(
      "invalidArgument",
      "The key must not be empty.",
      "etcdserver: key is not provided",
    );
  const parts = /^(.+)\/([0-9]+)\/([0-9]{1,15})$/s.exec(key.toString("utf8"));
  const [, name = "", lease = "", fence = ""] = parts ?? [];
  const leaseId = leaseOf(lease);
  if (parts === null || keyError(name) !== null || !leaseId.ok)
    return reject("invalidArgument", "This key was not returned by a lock or campaign request.");
  return ok({ name, leaseId: leaseId.value, fence: toFence(Number(fence)) });
}
