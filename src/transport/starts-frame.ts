/**
 * This file is how nodes report to each other which starts they have seen: a frame of its own kind, the first on each
 * stream, and sent again whenever more is known. So a node that received a message of another one knows the starts that this one knew
 * before.
 */
import type { Buffer } from "node:buffer";
import {
  createReader,
  createWriter,
  integerBytesMax,
  MalformedBytes,
  putByte,
  putInteger,
  putText,
  takeByte,
  takeCount,
  takeEnd,
  takeInteger,
  takeText,
  textRoom,
  writtenBytes,
} from "../base/byte-cursor.ts";
import { isNodeId, type NodeId } from "../raft/types.ts";
import { type Claim, isClaim, type SelfClaim } from "./claim.ts";
import { frameHeaderBytes, sealFrame } from "./frame.ts";

/** The first byte of such a frame; the kinds of messages (`wire.ts`) count up from 0. */
const startsKind = 255;
/** Starts in one frame: more than any cluster has members. */
export const startsMax = 256;
/** One start without its texts: two numbers and the length of a list. */
const fixedBytesMin = 3;
const fixedRoom = fixedBytesMin * integerBytesMax;

/** Encodes a whole frame with its header. */
export function encodeStarts(starts: ReadonlyMap<NodeId, SelfClaim>): Buffer {
  const reported = [...starts].slice(0, startsMax);
  const room = reported.reduce(
    (sum, [id, { instanceId, runId, ancestors }]) =>
      [id, instanceId, runId, ...ancestors].reduce((room, text) => room + textRoom(text), sum + fixedRoom),
    2 + integerBytesMax,
  );
  const writer = createWriter(frameHeaderBytes + room);
  writer.offset = frameHeaderBytes;
  putByte(writer, startsKind);
  // Release 0.1 reads this byte as approval of its start; see `approvalHeaders`.
  putByte(writer, 1);
  putInteger(writer, reported.length);
  for (const [id, { instanceId, start, runId, ancestors, forgotten }] of reported) {
    putText(writer, id);
    putText(writer, instanceId);
    putInteger(writer, start);
    putText(writer, runId);
    putInteger(writer, forgotten);
    putInteger(writer, ancestors.length);
    for (const ancestor of ancestors) putText(writer, ancestor);
  }
  return sealFrame(writtenBytes(writer));
}

/** The report in the payload of a frame; undefined when it is a message. Throws MalformedBytes when it is malformed. */
export function startsIn(payload: Buffer): readonly Claim[] | undefined {
  if (payload[0] !== startsKind) return undefined;
  const reader = createReader(payload);
  takeByte(reader);
  takeByte(reader);
  const count = takeCount(reader, 3 + fixedBytesMin);
  if (count > startsMax) throw new MalformedBytes(`${count} incarnations in one report; the limit is ${startsMax}`);
  const claims: Claim[] = [];
  for (let taken = 0; taken < count; taken += 1) {
    const nodeId = takeText(reader);
    const named = { instanceId: takeText(reader), start: takeInteger(reader), runId: takeText(reader) };
    const forgotten = takeInteger(reader);
    const ancestors = Array.from({ length: takeCount(reader, 1) }, () => takeText(reader));
    const claim = { ...named, ancestors, forgotten };
    if (!isNodeId(nodeId) || !isClaim(claim)) throw new MalformedBytes("invalid incarnation");
    claims.push({ nodeId, ...claim });
  }
  takeEnd(reader);
  return claims;
}
