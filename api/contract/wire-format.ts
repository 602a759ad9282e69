// Serializes records in the schemas of the OpenAPI spec. The bytes of a JSON value are embedded
// unchanged, so that no number is rounded and no property is reordered.
import { isUtf8 } from "node:buffer";
import { at, unreachable } from "../../src/core/base/assert.ts";
import type { DiskSpace } from "../../src/core/base/disk-space.ts";
import type {
  Change,
  ChangeBatch,
  CommandResults,
  ConfigEntry,
  ConfigRecord,
  JobPause,
  JobView,
  KeyholdService,
  NodeStatus,
  PastVersion,
  ReadinessCheck,
  RequestView,
  Rollout,
  RunView,
} from "../../src/core/service/service.ts";
import { isoTime } from "../../src/core/wire/shapes.ts";
import type { Schemas } from "./contract.ts";
import { valueKindOf } from "./headers.ts";

/**
 * Part of a JSON text. Large values stay UTF-8 buffers from the disk to the socket, because large
 * strings are garbage collected late, and a thousand sockets would create many.
 */
export type JsonPiece = string | Buffer;

/** A JSON value of at least this size stays a buffer. For a smaller one, a string is cheaper. */
const bufferPieceBytesMin = 1024;

/**
 * The service's entry cache returns the same object for a hot key, so its JSON can be cached by
 * identity.
 */
const cachedJson = new WeakMap<ConfigEntry, string>();

/** As `configEntryJson`, with caching. */
export function hotEntryJson(entry: ConfigEntry): string {
  const cached = cachedJson.get(entry);
  if (cached !== undefined) return cached;
  const text = configEntryJson(entry);
  cachedJson.set(entry, text);
  return text;
}

/** Serializes a `ConfigEntry`. `keysOnly` omits the value. */
export function configEntryJson(
  entry: ConfigEntry,
  options: { readonly keysOnly: boolean } = { keysOnly: false },
): string {
  const { key, record } = entry;
  return `{${fieldsAround(key, record, options.keysOnly ? "" : valueFieldsJson(record))}}`;
}

/** Serializes a `ConfigVersion`. */
export function pastVersionJson(key: string, { record, endRevision }: PastVersion): string {
  return `{${fieldsAround(key, record, valueFieldsJson(record))},"endRevision":${endRevision}}`;
}

/**
 * The fields of a `ConfigEntry` without braces, so that an event can add its own. A large JSON
 * value is a separate piece, which shares the record's memory.
 */
export function configFieldsPieces({ key, record }: ConfigEntry): readonly JsonPiece[] {
  const bytes = bytesOf(record);
  // Values are validated when they are written. This check is a safeguard: invalid UTF-8 would
  // close the WebSocket.
  if (
    bytes.length < bufferPieceBytesMin ||
    valueKindOf(record.contentType) !== "json" ||
    !isUtf8(bytes)
  ) {
    return [fieldsAround(key, record, valueFieldsJson(record))];
  }
  return [
    `"key":${JSON.stringify(key)},"value":`,
    bytes,
    `,${rolloutFieldJson(record)}${fieldsAfterValue(record)}`,
  ];
}

function fieldsAround(key: string, record: ConfigRecord, value: string): string {
  return `"key":${JSON.stringify(key)},${value}${fieldsAfterValue(record)}`;
}

function fieldsAfterValue(record: ConfigRecord): string {
  const leaseId = record.leaseId === null ? "null" : `"${record.leaseId}"`;
  const metadata =
    record.metadata === undefined ? "" : JSON.stringify(record.metadata).slice(1, -1);
  return (
    `"contentType":${JSON.stringify(record.contentType)},"version":${record.version},` +
    `"createRevision":${record.createRevision},"modRevision":${record.modRevision},"leaseId":${leaseId},` +
    `"author":${JSON.stringify(record.author)},"comment":${JSON.stringify(record.comment)},` +
    `"updatedAt":"${isoTime(record.wallTimeMs)}"${metadata && `,${metadata}`}`
  );
}

function bytesOf({ value }: ConfigRecord | Rollout): Buffer {
  return Buffer.from(value.buffer, value.byteOffset, value.byteLength);
}

function valueFieldsJson(record: ConfigRecord): string {
  return ownValueJson(record) + rolloutFieldJson(record);
}

function rolloutFieldJson({ rollout }: ConfigRecord): string {
  if (rollout === undefined) return "";
  const { step, labels, healthKey } = rollout;
  const steps = rollout.steps.map(({ percent, forMs }) =>
    forMs === null ? { percent } : { percent, forMs },
  );
  const rest = {
    percent: at(steps, step).percent,
    step,
    steps,
    labels: Object.fromEntries(labels),
    healthKey,
  };
  return `"rollout":{"value":${bytesOf(rollout).toString("utf8")},${JSON.stringify(rest).slice(1)},`;
}

/** The JSON of a record's `value` field. */
export function shownJson(record: ConfigRecord, kind = valueKindOf(record.contentType)): string {
  if (kind === "bytes") return `"${bytesOf(record).toString("base64")}"`;
  const text = bytesOf(record).toString("utf8");
  return kind === "json" ? text : JSON.stringify(text);
}

function ownValueJson(record: ConfigRecord): string {
  const kind = valueKindOf(record.contentType);
  return `"value":${shownJson(record, kind)},${kind === "bytes" ? '"encoding":"base64",' : ""}`;
}

export function jobShape(view: JobView): Schemas["Job"] {
  const { runs, requests, paused, succeededAtMs, ...job } = view;
  const shown = requests.map(requestShape);
  const retry = ["trigger", "retry"].flatMap((kind) => shown.filter((one) => one.kind === kind))[0];
  return {
    ...job,
    runs: runs.map(runShape),
    requests: shown,
    retry: retry === undefined ? null : retryShape(retry),
    succeededAt: succeededAtMs === null ? null : new Date(succeededAtMs).toISOString(),
    ...(paused && { paused: pauseShape(paused) }),
  };
}

function requestShape({ atMs, dueAtMs, ...request }: RequestView): Schemas["JobRequest"] {
  const [requestedAt, dueAt] = [new Date(atMs).toISOString(), new Date(dueAtMs).toISOString()];
  return { ...request, requestedAt, dueAt };
}

function retryShape(request: Schemas["JobRequest"]): Schemas["JobRetry"] {
  const { kind, tick, by, requestedAt, reason } = request;
  const triggered = kind === "trigger";
  return { tick, by, requestedAt, ...(triggered && { triggered }), ...(reason && { reason }) };
}

export function pauseShape({ atMs, ...pause }: JobPause): Schemas["JobPause"] {
  return { ...pause, pausedAt: new Date(atMs).toISOString() };
}

export function runShape({ startedAtMs, endedAtMs, ...run }: RunView): Schemas["JobRunRecord"] {
  return {
    ...run,
    startedAt: new Date(startedAtMs).toISOString(),
    endedAt: endedAtMs === null ? null : new Date(endedAtMs).toISOString(),
  };
}

/** What a node's status reports about its process, as opposed to its replica. */
export type NodeFacts = {
  readonly version: string;
  readonly auth: "off" | "required";
  readonly hasPeerCertificate: boolean;
  readonly certificateDaysLeft: () => number | null;
  readonly encryptionKeyId: () => string | undefined;
  readonly recoverySettings: readonly string[];
  readonly directoriesAhead: () => readonly string[];
  readonly disk: () => DiskSpace | undefined;
  /** The checks of `/readyz`. */
  readonly readiness: () => readonly ReadinessCheck[];
};

export function clusterShape(
  status: NodeStatus,
  {
    version,
    auth,
    hasPeerCertificate,
    certificateDaysLeft,
    encryptionKeyId,
    recoverySettings,
    directoriesAhead,
    disk,
    readiness,
  }: NodeFacts,
): Schemas["ClusterStatus"] {
  return {
    clusterId: status.clusterId,
    storeId: status.storeId,
    nodeId: status.nodeId,
    role: status.role,
    term: status.term,
    leaderId: status.leaderId,
    commitIndex: status.commitIndex,
    appliedIndex: status.appliedIndex,
    firstIndex: status.firstIndex,
    lastIndex: status.lastIndex,
    revision: status.revision,
    compactRevision: status.compactRevision,
    clusterTimeMs: Math.trunc(status.clusterTimeMs),
    clusterVersion: status.clusterVersion,
    stateBytes: status.stateBytes,
    stateBytesMax: status.stateBytesMax,
    quarantined: status.quarantined,
    voteWithheld: status.voteWithheld,
    stateMismatch: status.stateMismatch,
    skippedEntries: status.skippedEntries,
    diverged: status.diverged,
    replacedBy: status.replacedBy,
    foreignPeers: status.foreignPeers.map(({ id, clusterId, peerUrl }) => ({
      id,
      clusterId,
      peerUrl,
    })),
    joint: status.joint,
    members: status.members.map(memberShape),
    removed: status.removed,
    snapshotsSending: status.snapshotsSending,
    snapshotReceiving: status.snapshotReceiving,
    pendingProposals: status.pendingProposals,
    pendingReads: status.pendingReads,
    watches: status.watches,
    certificateDaysLeft: certificateDaysLeft(),
    hasPeerCertificate,
    requiresAuthentication: auth === "required",
    encryptsAtRest: status.protections.includes("encryption"),
    encryptionKeyId: encryptionKeyId() ?? null,
    recoverySettings,
    directoriesAhead: directoriesAhead(),
    disk: disk() ?? null,
    notReady: readiness().flatMap((check) =>
      check.ok ? [] : { reason: check.reason, detail: check.detail },
    ),
    clusterRequires: status.requires,
    version,
  };
}

const expiringTokensShownMax = 20;

export function expiringTokensShape(
  tokens: ReturnType<KeyholdService["expiringTokens"]>,
  { showsNames }: { readonly showsNames: boolean },
): Pick<Schemas["ClusterStatus"], "expiringTokens"> {
  const expiringTokens = tokens
    .slice(0, expiringTokensShownMax)
    .map(({ expiresAtMs, ...names }) => ({
      expiresAt: new Date(expiresAtMs).toISOString(),
      ...(showsNames && names),
    }));
  return tokens.length === 0 ? {} : { expiringTokens };
}

export function memberShape(member: NodeStatus["members"][number]): Schemas["Member"] {
  const { id, kind, address, matchIndex, lagEntries, isLagging, version } = member;
  return {
    id,
    kind,
    apiUrl: address.apiUrl,
    peerUrl: address.peerUrl,
    matchIndex,
    lagEntries,
    ...(isLagging !== null && { lagging: isLagging }),
    version,
  };
}

/**
 * How many renewals in one response include the `by` and `reason` of a release request. Each can
 * take 8 KB. The spec documents this.
 */
const reasonsPerResponseMax = 32;

/** A lease that occurs more than once reports its release request only the first time. */
export function renewalsShape({
  renewals,
}: CommandResults["leaseRenew"]): CommandResults["leaseRenew"]["renewals"] {
  const reported = new Set<string>();
  return renewals.map((renewal) => {
    const { leaseId, ttlMs, releaseAsked } = renewal;
    if (releaseAsked === undefined) return renewal;
    if (reported.has(leaseId)) return { leaseId, ttlMs };
    reported.add(leaseId);
    if (reported.size <= reasonsPerResponseMax) return renewal;
    return { leaseId, ttlMs, releaseAsked: { ...releaseAsked, by: null, reason: null } };
  });
}

/** Concatenates the pieces into a new buffer. */
export function joinPieces(pieces: readonly JsonPiece[]): Buffer {
  const bytes = pieces.reduce(
    (sum, piece) => sum + (typeof piece === "string" ? Buffer.byteLength(piece) : piece.length),
    0,
  );
  const joined = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const piece of pieces)
    at += typeof piece === "string" ? joined.write(piece, at) : piece.copy(joined, at);
  return joined;
}

/** Serializes the changes of one revision as a `WatchBatch`, into a new buffer. */
export function batchJson(batch: ChangeBatch): Buffer {
  return joinPieces(batchPieces(batch));
}

/** As `batchJson`, without joining. `hasMore` marks a fragment that is not the last. */
export function batchPieces(
  batch: ChangeBatch,
  { hasMore } = { hasMore: false },
): readonly JsonPiece[] {
  const { revision, wallTimeMs, changes } = batch;
  return [
    `{"revision":${revision},"wallTimeMs":${Math.trunc(wallTimeMs)},${hasMore ? '"more":true,' : ""}"events":[`,
    ...separated(changes.map(changePieces)),
    "]}",
  ];
}

/** Puts commas between the items. */
export function separated(items: readonly (readonly JsonPiece[])[]): JsonPiece[] {
  return items.flatMap((pieces, index) => (index === 0 ? pieces : [",", ...pieces]));
}

/** Serializes a `WatchEvent`. */
function changePieces(change: Change): readonly JsonPiece[] {
  switch (change.kind) {
    case "configPut":
      return [
        '{"kind":"configPut",',
        ...configFieldsPieces(change),
        ...previousPieces(change),
        "}",
      ];
    case "configDeleted": {
      const { previous: _, ...deletion } = change;
      return [JSON.stringify(deletion).slice(0, -1), ...previousPieces(change), "}"];
    }
    case "memberAdded": {
      const { kind, id, address, learner } = change;
      return [
        JSON.stringify({ kind, id, apiUrl: address.apiUrl, peerUrl: address.peerUrl, learner }),
      ];
    }
    case "lockGranted":
    case "lockReleased":
    case "lockReleaseAsked":
    case "lockUpdated":
    case "lockQueued":
    case "lockDequeued":
    case "leaseGranted":
    case "leaseEnded":
    case "memberPromoted":
    case "memberRemoved":
      return [JSON.stringify(change)];
    default:
      return unreachable(change);
  }
}

function previousPieces({
  key,
  previous,
}: Extract<Change, { readonly key: string }>): readonly JsonPiece[] {
  if (previous === undefined) return [];
  if (previous === null || previous === "omitted")
    return [`,"previous":${JSON.stringify(previous)}`];
  return [',"previous":{', ...configFieldsPieces({ key, record: previous }), "}"];
}
