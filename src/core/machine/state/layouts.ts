/**
 * The binary layouts of storage formats 10 and 11. A record in a chunk starts with a head that
 * holds all that is needed to find or drop it. The bytes that a `pack` function returns are valid
 * until the next call of any of them.
 */

import { Packer, type Unpacker } from "../../bytes/packing.ts";
import { toClusterTimeMs, toLogIndex } from "../../raft/types.ts";
import type { Outcome } from "../command.ts";
import { metadataFields } from "../metadata.ts";
import {
  type ConfigRecord,
  type Revision,
  type Rollout,
  type Ticket,
  toRevision,
  type VersionMetadata,
} from "../types.ts";
import type { ChangeRecord, HistoryRecord, RequestRecord } from "./records.ts";

const packer = new Packer();

/** A row of `config` or `history`. */
export function packVersion(record: HistoryRecord): Uint8Array {
  putVersion(record);
  return packer.take();
}

function putVersion(record: HistoryRecord): void {
  packer.integer(record.version);
  packer.integer(record.createRevision);
  packer.integer(record.modRevision);
  packer.value(record.wallTimeMs);
  packer.value(record.contentType);
  packer.value(record.leaseId);
  packer.value(record.author);
  packer.value(record.comment);
  packer.value(record.value);
  packer.value(record.rollout);
  packer.value(record.ending);
  if (record.metadata !== undefined) putMetadata(record.metadata);
}

/** Format 11 adds this to a version: the number of fields, then the tag and the value of each. */
function putMetadata(metadata: VersionMetadata): void {
  const present = metadataFields.filter(({ name }) => metadata[name] !== undefined);
  packer.integer(present.length);
  for (const { name, tag } of present) {
    packer.integer(tag);
    packer.value(metadata[name]);
  }
}

function takeMetadata(reader: Unpacker): VersionMetadata {
  const metadata: Record<string, unknown> = {};
  for (let left = reader.integer(); left > 0; left--) {
    const tag = reader.integer();
    const value = reader.value();
    // A tag is unknown only in the state of a later release. Its cluster version stops this node
    // with a clear error, where an error here would be taken for corruption.
    const name = metadataFields.find((field) => field.tag === tag)?.name;
    if (name !== undefined) metadata[name] = value;
  }
  return metadata;
}

/** The values in the result are views of the reader's bytes; see `withOwnBytes`. */
export function takeVersion(reader: Unpacker): HistoryRecord {
  const record: { -readonly [Field in keyof HistoryRecord]: HistoryRecord[Field] } = {
    version: reader.integer(),
    createRevision: toRevision(reader.integer()),
    modRevision: toRevision(reader.integer()),
    wallTimeMs: reader.value(),
    contentType: reader.value(),
    leaseId: reader.value(),
    author: reader.value(),
    comment: reader.value(),
    value: reader.value(),
  };
  const rollout = reader.value<Rollout | undefined>();
  const ending = reader.value<HistoryRecord["ending"]>();
  if (rollout !== undefined) record.rollout = rollout;
  if (ending !== undefined) record.ending = ending;
  if (reader.offset < reader.end) record.metadata = takeMetadata(reader);
  return record;
}

/** A version that does not depend on the bytes that it was read from. */
export function withOwnBytes(record: HistoryRecord): HistoryRecord {
  const { value, rollout } = record;
  const own = { ...record, value: value.slice() };
  return rollout === undefined
    ? own
    : { ...own, rollout: { ...rollout, value: rollout.value.slice() } };
}

/**
 * A record in `versions`: the revision that ended the version, its size for the quota, its key, and
 * then the version.
 */
export function packEndedVersion(
  endRevision: Revision,
  bytes: number,
  key: string,
  record: ConfigRecord,
): Uint8Array {
  packer.integer(endRevision);
  packer.integer(bytes);
  packer.text(key);
  putVersion(record);
  return packer.take();
}

/**
 * `bytes` is the size for the quota. `valueBytes` and `rows` count what the revision ended: values,
 * and rows of `history`.
 */
export type ChangeHead = {
  readonly revision: Revision;
  readonly bytes: number;
  readonly valueBytes: number;
  readonly rows: number;
};

/** A record in `changes`. */
export function packChange(
  { revision, wallTimeMs, changes }: ChangeRecord,
  bytes: number,
): Uint8Array {
  let valueBytes = 0;
  let rows = 0;
  for (const change of changes) {
    if (
      (change.kind !== "configPut" && change.kind !== "configDeleted") ||
      change.superseded === null
    )
      continue;
    valueBytes += change.superseded.valueBytes;
    if (change.superseded.rowBytes > 0) rows += 1;
  }
  packer.integer(revision);
  packer.integer(bytes);
  packer.integer(valueBytes);
  packer.integer(rows);
  packer.value(wallTimeMs);
  packer.value(changes);
  return packer.take();
}

export function takeChangeHead(reader: Unpacker): ChangeHead {
  return {
    revision: toRevision(reader.integer()),
    bytes: reader.integer(),
    valueBytes: reader.integer(),
    rows: reader.integer(),
  };
}

export function takeChange(reader: Unpacker, { revision } = takeChangeHead(reader)): ChangeRecord {
  return { revision, wallTimeMs: reader.value(), changes: reader.value() };
}

/** As `takeChange`, with only the config keys that were put or deleted. No other change has a key. */
export function takeChangedKeys(reader: Unpacker, { revision }: ChangeHead) {
  return { revision, wallTimeMs: reader.value<number>(), keys: reader.pluck<string>("key") };
}

type RequestHead = Pick<RequestRecord, "order" | "clusterTimeMs" | "index"> & {
  readonly isWaiting: boolean;
};

/** A record in `requests`. Its id directly follows the head. */
export function packRequest(record: RequestRecord): Uint8Array {
  packer.integer(record.order);
  packer.integer(record.clusterTimeMs);
  packer.integer(record.index);
  packer.integer(waitingTicket(record.outcome) === undefined ? 0 : 1);
  packer.text(record.id);
  packer.text(record.fingerprint);
  packer.value(record.principal);
  packer.value(record.outcome);
  return packer.take();
}

export function takeRequestHead(reader: Unpacker, order = reader.integer()): RequestHead {
  return {
    order,
    clusterTimeMs: toClusterTimeMs(reader.integer()),
    index: toLogIndex(reader.integer()),
    isWaiting: reader.integer() === 1,
  };
}

export function takeRequest(
  reader: Unpacker,
  { order, clusterTimeMs, index } = takeRequestHead(reader),
): RequestRecord {
  const id = reader.text();
  const fingerprint = reader.text();
  const principal = reader.value<string | undefined>();
  const outcome = reader.value<Outcome>();
  return principal === undefined
    ? { id, fingerprint, outcome, clusterTimeMs, index, order }
    : { id, fingerprint, principal, outcome, clusterTimeMs, index, order };
}

/** The ticket of a request that still waits in a queue. */
export function waitingTicket(outcome: Outcome): Ticket | undefined {
  return outcome.ok && "kind" in outcome.value && outcome.value.kind === "queued"
    ? outcome.value.ticket
    : undefined;
}
