/**
 * The frame that carries an incarnation report (`incarnation-exchange.ts`).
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
  textSizeMax,
  writtenBytes,
} from "../../core/bytes/cursor.ts";
import { isNodeId, type NodeId } from "../../core/raft/types.ts";
import { finishFrame, frameHeaderBytes } from "./frame.ts";
import { type Incarnation, isValidIncarnation, type PeerIncarnation } from "./incarnation.ts";

/** The first byte of the payload. Message kinds (`codec/message-codec.ts`) count up from 0. */
export const reportKind = 255;
/** More than any cluster has members. */
export const reportedMax = 256;
/** An incarnation without its strings: two numbers and the length of a list. */
const fixedBytesMin = 3;
const fixedSizeMax = fixedBytesMin * integerBytesMax;

/** Encodes a whole frame with its header. */
export function encodeReport(incarnations: ReadonlyMap<NodeId, Incarnation>): Buffer {
  const reported = [...incarnations].slice(0, reportedMax);
  const bytes = reported.reduce(
    (sum, [id, { instanceId, incarnationId, ancestors }]) =>
      [id, instanceId, incarnationId, ...ancestors].reduce(
        (bytes, text) => bytes + textSizeMax(text),
        sum + fixedSizeMax,
      ),
    2 + integerBytesMax,
  );
  const writer = createWriter(frameHeaderBytes + bytes);
  writer.offset = frameHeaderBytes;
  putByte(writer, reportKind);
  // Unused, but part of the layout.
  putByte(writer, 1);
  putInteger(writer, reported.length);
  for (const [
    id,
    { instanceId, incarnationNumber, incarnationId, ancestors, forgotten },
  ] of reported) {
    putText(writer, id);
    putText(writer, instanceId);
    putInteger(writer, incarnationNumber);
    putText(writer, incarnationId);
    putInteger(writer, forgotten);
    putInteger(writer, ancestors.length);
    for (const ancestor of ancestors) putText(writer, ancestor);
  }
  return finishFrame(writtenBytes(writer));
}

/** The payload must begin with `reportKind`. Throws MalformedBytes. */
export function decodeReport(payload: Buffer): readonly PeerIncarnation[] {
  const reader = createReader(payload);
  takeByte(reader);
  takeByte(reader);
  const count = takeCount(reader, 3 + fixedBytesMin);
  if (count > reportedMax)
    throw new MalformedBytes(`${count} incarnations in one report; the limit is ${reportedMax}`);
  const reported: PeerIncarnation[] = [];
  for (let taken = 0; taken < count; taken += 1) {
    const nodeId = takeText(reader);
    const named = {
      instanceId: takeText(reader),
      incarnationNumber: takeInteger(reader),
      incarnationId: takeText(reader),
    };
    const forgotten = takeInteger(reader);
    const ancestors = Array.from({ length: takeCount(reader, 1) }, () => takeText(reader));
    const incarnation = { ...named, ancestors, forgotten };
    if (!isNodeId(nodeId) || !isValidIncarnation(incarnation))
      throw new MalformedBytes("invalid incarnation");
    reported.push({ nodeId, ...incarnation });
  }
  takeEnd(reader);
  return reported;
}
