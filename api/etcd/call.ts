import { createHash } from "node:crypto";
import { type Err, ok, type Result } from "../../src/core/base/result.ts";
import {
  type Caller,
  type ConfigEntry,
  type ReadOptions,
  type Revision,
  thisNode,
  toRevision,
  type WriteOptions,
} from "../../src/core/service/service.ts";
import type { AuthContext } from "../auth/authenticate.ts";
import { type CallError, serviceProblem } from "../contract/problem.ts";
import type { Diagnostics, RouteContext, Shutdown } from "../http/context.ts";
import type { AppResponse } from "../http/native-classes.ts";
import type { FlowControl } from "../limits/flow-control.ts";
import { isPatient } from "../limits/request-timeout.ts";
import type { Deadline } from "../limits/work-queues.ts";
import type { ClientListing } from "../watch/connected-clients.ts";
import { type EtcdError, reject, rejectWithProblem } from "./errors.ts";
import type { KeyRange } from "./keys.ts";

export type EtcdContext = RouteContext &
  AuthContext &
  Diagnostics &
  Shutdown &
  FlowControl &
  ClientListing;

/** The state of one etcd request. */
export type Call = Deadline & {
  readonly context: EtcdContext;
  readonly caller: Caller;
  readonly response: AppResponse;
  /** The bytes of keys and values in the response so far. */
  readonly responseSize: { bytes: number };
};

/** The default message limit of gRPC clients. */
const responseBytesMax = 4 * 1024 * 1024;

export function fitsResponse({ responseSize }: Call): boolean {
  return responseSize.bytes <= responseBytesMax;
}

export function tooLarge(): Err<EtcdError> {
  return reject(
    "resourceExhausted",
    `The response would exceed ${responseBytesMax} bytes of keys and values. Set a limit on the range, and read it in pages.`,
  );
}

export function writeOptions({
  caller,
  leftMs,
  response,
}: Pick<Call, "caller" | "leftMs" | "response">): WriteOptions {
  return { caller, requestId: null, timeoutMs: leftMs(), isPatient: isPatient(response.req) };
}

export function readOptions(
  { caller, leftMs, response }: Call,
  consistency: ReadOptions["consistency"],
): ReadOptions {
  return {
    caller,
    consistency,
    minRevision: null,
    timeoutMs: leftMs(),
    isWanted: () => !response.destroyed,
  };
}

export function rejectWithServiceError(error: CallError): Err<EtcdError> {
  return rejectWithProblem(serviceProblem(error));
}

/**
 * etcd's `ResponseHeader`. `cluster_id` stands for the store, because revisions are valid only
 * within one.
 */
export function headerOf({ context }: Pick<Call, "context">, revision?: Revision): object {
  const { storeId, nodeId, revision: current, term } = context.service.position();
  // The revision is a string, so that the field is present even if `leaveRevisionZero` has failed.
  return {
    cluster_id: idOf(storeId),
    member_id: idOf(nodeId),
    revision: String(revision ?? current),
    raft_term: term,
  };
}

/** Derives a stable numeric id from a name: 63 bits of its SHA-256. */
export function idOf(name: string): string {
  const known = ids.get(name);
  if (known !== undefined) return known;
  const id = String(createHash("sha256").update(name).digest().readBigUInt64BE() >> 1n);
  // The cache is bounded, because only member and store ids are passed here.
  ids.set(name, id);
  return id;
}
const ids = new Map<string, string>();

/**
 * This node's latest revision. If `linearizable`, it includes every write that was acknowledged
 * before the call.
 */
export async function currentRevision(
  call: Call,
  consistency: ReadOptions["consistency"],
): Promise<Result<Revision, EtcdError>> {
  const { service } = call.context;
  // The query does not matter. It only waits for the read index.
  const anyQuery = {
    kind: "permission",
    required: { kind: "config", verb: "read", prefix: "" },
  } as const;
  const confirmed = await service.read(anyQuery, readOptions(call, consistency));
  return confirmed.ok ? ok(service.position().revision) : rejectWithServiceError(confirmed.error);
}

/**
 * Gives a new store its first revisions by granting and revoking a lease. etcd's revisions start at
 * 1, and clients read 0 as "the latest", so they cannot watch or read from it. Reporting 1 instead
 * would hide the first write, which gets that revision.
 */
export async function leaveRevisionZero(call: Call): Promise<void> {
  const { service } = call.context;
  if (service.position().revision > 0 || service.status().leaderId === null) return;
  const own = { ...call, caller: thisNode };
  const current = await currentRevision(own, "linearizable");
  if (!current.ok || current.value > 0) return;
  // A failure is left for the call itself to report. The lease expires if it is not revoked.
  const granted = await service.execute<"leaseGrant">(
    { kind: "leaseGrant", ttlMs: 1_000, owner: null },
    writeOptions(own),
  );
  if (granted.ok)
    await service.execute<"leaseRevoke">(
      { kind: "leaseRevoke", leaseId: granted.value.leaseId },
      writeOptions(own),
    );
}

/** Reads a key at a revision. Returns null if it did not exist. */
export async function entryAt(
  key: string,
  revision: Revision,
  call: Call,
): Promise<Result<ConfigEntry | null, EtcdError>> {
  const found = await call.context.service.read(
    { kind: "config", key, revision },
    readOptions(call, "stale"),
  );
  return found.ok ? found : rejectWithServiceError(found.error);
}

/**
 * Visits the entries of a range at a revision, in key order. Stops once the response exceeds its
 * size limit.
 */
export async function visitEntries(
  range: KeyRange,
  {
    revision,
    call,
    visit,
  }: {
    readonly revision: Revision;
    readonly call: Call;
    readonly visit: (entry: ConfigEntry) => void;
  },
): Promise<Result<void, EtcdError>> {
  const { service, limits } = call.context;
  for (let { after } = range; ;) {
    const query = {
      kind: "configList",
      prefix: range.prefix,
      after,
      revision,
      limit,
      bytesMax: limits.pageBytesMax,
    } as const;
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

/** The largest page size of `/v1`. */
const limit = 1_000;

export function before(revision: Revision): Revision {
  return toRevision(revision - 1);
}
