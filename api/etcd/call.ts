/**
 * This file holds what every call of etcd's clients has: who asks, how long it may take, and the state that it reads.
 */

import { createHash } from "node:crypto";
import { type Err, ok, type Result } from "../../src/base/result.ts";
import {
  type Caller,
  type ConfigEntry,
  type ReadOptions,
  type Revision,
  type ServiceError,
  thisNode,
  toRevision,
  type WriteOptions,
} from "../../src/service/service.ts";
import type { AuthContext } from "../auth/authenticate.ts";
import type { Diagnostics, RouteContext, Shutdown } from "../context.ts";
import { type RateLimited, serviceProblem } from "../contract/problem.ts";
import type { AppResponse } from "../http/native-classes.ts";
import type { FlowControl } from "../limits/flow-control.ts";
import { type EtcdError, reject, rejectWithProblem } from "./errors.ts";
import type { KeyRange } from "./keys.ts";

export type EtcdContext = RouteContext & AuthContext & Diagnostics & Shutdown & FlowControl;

/** One call: its caller, its connection, and the milliseconds that are left of its time. */
export type Call = {
  readonly context: EtcdContext;
  readonly caller: Caller;
  readonly response: AppResponse;
  readonly leftMs: () => number;
  /** Bytes of keys and values that its answer has so far. */
  readonly responseSize: { bytes: number };
};

/** Bytes of keys and values in one answer: what clients of gRPC read by default. */
const answerBytesMax = 4 * 1024 * 1024;

/** Whether the answer is still within that. */
export function fitsResponse({ responseSize: answered }: Call): boolean {
  return answered.bytes <= answerBytesMax;
}

/** Refuses a call whose answer would be too large. */
export function tooLarge(): Err<EtcdError> {
  return reject(
    "resourceExhausted",
    `The response would exceed ${answerBytesMax} bytes of keys and values. Set a limit on the range, and read it in pages.`,
  );
}

/** How a call writes. */
export function writeOptions({ caller, leftMs }: Pick<Call, "caller" | "leftMs">): WriteOptions {
  return { caller, requestId: null, timeoutMs: leftMs() };
}

/** How a call reads. */
export function readOptions({ caller, leftMs, response }: Call, consistency: ReadOptions["consistency"]): ReadOptions {
  return { caller, consistency, minRevision: null, timeoutMs: leftMs(), isWanted: () => !response.destroyed };
}

/** A refusal of the service, as a call is told. */
export function rejectWithServiceError(error: ServiceError | RateLimited): Err<EtcdError> {
  return rejectWithProblem(serviceProblem(error));
}

/** What each answer says of the node, and of the state that it shows. Revisions of another `cluster_id` mean nothing here. */
export function headerOf({ context }: Pick<Call, "context">, revision?: Revision): object {
  const { storeId, nodeId, revision: present, term } = context.service.position();
  // As text, so that the field is present even if `leaveRevisionZero` has failed.
  return { cluster_id: idOf(storeId), member_id: idOf(nodeId), revision: String(revision ?? present), raft_term: term };
}

/** A name as a number that is the same everywhere, and other than that of other names: 63 bits of its SHA-256. */
export function idOf(name: string): string {
  const known = ids.get(name);
  if (known !== undefined) return known;
  const id = String(createHash("sha256").update(name).digest().readBigUInt64BE() >> 1n);
  // Names of members and stores: there are few.
  ids.set(name, id);
  return id;
}
const ids = new Map<string, string>();

/** The newest revision: of this node, or one that has everything that was acknowledged anywhere before the call. */
export async function currentRevision(call: Call, consistency: ReadOptions["consistency"]): Promise<Result<Revision, EtcdError>> {
  const { service } = call.context;
  // Whatever is asked, it is the read index that counts.
  const asked = { kind: "permission", touch: { kind: "config", verb: "read", prefix: "" } } as const;
  const confirmed = await service.read(asked, readOptions(call, consistency));
  return confirmed.ok ? ok(service.position().revision) : rejectWithServiceError(confirmed.error);
}

/**
 * Gives a new store its first revisions by granting and revoking a lease. etcd's revisions start at 1, and clients read 0 as "the
 * latest", so they cannot watch or read from it. Reporting 1 instead would hide the first write, which gets that revision.
 */
export async function leaveRevisionZero(call: Call): Promise<void> {
  const { service } = call.context;
  if (service.position().revision > 0 || service.status().leaderId === null) return;
  const own = { ...call, caller: thisNode };
  const present = await currentRevision(own, "linearizable");
  if (!present.ok || present.value > 0) return;
  // A failure is left for the call itself to report. The lease expires if it is not revoked.
  const granted = await service.execute<"leaseGrant">({ kind: "leaseGrant", ttlMs: 1_000, owner: null }, writeOptions(own));
  if (granted.ok)
    await service.execute<"leaseRevoke">({ kind: "leaseRevoke", leaseId: granted.value.leaseId }, writeOptions(own));
}

/** The entry of a key as it was at a revision; null when there was none. */
export async function entryAt(key: string, revision: Revision, call: Call): Promise<Result<ConfigEntry | null, EtcdError>> {
  const found = await call.context.service.read({ kind: "config", key, revision }, readOptions(call, "stale"));
  return found.ok ? found : rejectWithServiceError(found.error);
}

/** Shows every entry of a range as it was at a revision, in the order of keys; no more once the answer is too large. */
export async function visitEntries(
  range: KeyRange,
  { revision, call, visit }: { readonly revision: Revision; readonly call: Call; readonly visit: (entry: ConfigEntry) => void },
): Promise<Result<void, EtcdError>> {
  const { service, limits } = call.context;
  for (let { after } = range; ; ) {
    const query = { kind: "configList", prefix: range.prefix, after, revision, limit, bytesMax: limits.pageBytesMax } as const;
    const page = await service.read(query, readOptions(call, "stale"));
    if (!page.ok) return rejectWithServiceError(page.error);
    for (const entry of page.value.items) if (range.includes(entry.key)) visit(entry);
    after = page.value.next;
    if (after === null || range.endsBy(after) || !fitsResponse(call)) return ok(undefined);
    if (call.leftMs() <= 1 || call.response.destroyed)
      return reject(
        "deadlineExceeded",
        "The range has too many keys to read within the request timeout. Request smaller ranges.",
      );
  }
}

/** Keys of a page: as many as a page of `/v1` may have. */
const limit = 1_000;

/** The revision before another one. */
export function before(revision: Revision): Revision {
  return toRevision(revision - 1);
}
