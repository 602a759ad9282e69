/**
 * This file answers etcd's lock service by the locks of this one.
 */
import { ok, type Result } from "../../src/base/result.ts";
import { type Call, headerOf } from "./call.ts";
import type { Fault } from "./errors.ts";
import { acquire, holdOfKey, keyOfHold, release } from "./holds.ts";
import { nameOf } from "./keys.ts";
import { bytes, id, message, type Read } from "./proto-json.ts";

/** What `/lock/lock` takes. */
export const lockRequest = message({ name: bytes, lease: id });

/** Answers `/lock/lock` once the lock is held. */
export async function lock(request: Read<typeof lockRequest>, call: Call): Promise<Result<object, Fault>> {
  const name = nameOf(request.name);
  if (!name.ok) return name;
  const hold = await acquire({ name: name.value, lease: request.lease, owner: null }, call);
  return hold.ok ? ok({ header: headerOf(call), key: keyOfHold(hold.value) }) : hold;
}

/** What `/lock/unlock` takes. */
export const unlockRequest = message({ key: bytes });

/** Answers `/lock/unlock`. */
export async function unlock({ key }: Read<typeof unlockRequest>, call: Call): Promise<Result<object, Fault>> {
  const hold = holdOfKey(key);
  return hold.ok ? release(hold.value, call) : hold;
}
