/**
 * Framing: 4 bytes of payload length, 4 bytes of the payload's CRC-32, then the payload. An empty
 * frame is a ping.
 *
 * TCP's 16-bit checksum misses some errors. An entry that is damaged in transit would get a valid
 * checksum on the follower's disk, and the replicas would diverge permanently. The CRC costs 4 us
 * for a batch of 64 entries.
 */
import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import { MalformedBytes } from "../../core/bytes/cursor.ts";
import { encodeAfter, type Route } from "../../core/codec/message-codec.ts";
import type { Message } from "../../core/raft/types.ts";

export const frameHeaderBytes = 8;

/**
 * Includes the header, and limits what a peer can make this node buffer. Real frames are far
 * smaller (`server/limit-relations.ts`).
 */
export const frameBytesMax = 16 * 1024 * 1024;

/** Asks the receiver for a keepalive byte. */
export const pingFrame: Buffer = Buffer.alloc(frameHeaderBytes);

/** Fills in the header of a frame whose payload starts at `frameHeaderBytes`. */
export function finishFrame(frame: Buffer): Buffer {
  frame.writeUInt32BE(frame.byteLength - frameHeaderBytes, 0);
  frame.writeUInt32BE(crc32(frame.subarray(frameHeaderBytes)), 4);
  return frame;
}

/** Returns a complete frame. Throws InvariantViolation for a message that no node may send. */
export function encodeMessage(message: Message, usual?: Route): Buffer {
  return finishFrame(encodeAfter(frameHeaderBytes, message, usual));
}

/** An incomplete frame. `bytes` grows with the data received, not with the announced length. */
export type FrameReader = { bytes: Buffer; byteLength: number };

export function createFrameReader(): FrameReader {
  return { bytes: Buffer.alloc(0), byteLength: 0 };
}

/**
 * Passes each complete payload to `onPayload`, which may keep it. Throws MalformedBytes for an
 * oversized or damaged frame, after which the stream cannot be read further.
 */
export function readFrames(
  reader: FrameReader,
  chunk: Buffer,
  onPayload: (payload: Buffer) => void,
): void {
  let offset = 0;
  while (offset < chunk.byteLength) {
    const left = chunk.byteLength - offset;
    const whole =
      reader.byteLength === 0 && left >= frameHeaderBytes ? frameLength(chunk, offset) : Infinity;
    if (whole <= left) {
      offset += whole;
      // Copy, so that a small long-lived command does not retain the 64 KiB chunk that it arrived
      // in.
      if (whole > frameHeaderBytes)
        onPayload(checked(Buffer.from(chunk.subarray(offset - whole, offset))));
      continue;
    }
    offset += collect(reader, chunk, offset);
    if (reader.byteLength < frameHeaderBytes || reader.byteLength < frameLength(reader.bytes, 0))
      continue;
    const frame = reader.bytes.subarray(0, reader.byteLength);
    reader.bytes = Buffer.alloc(0);
    reader.byteLength = 0;
    if (frame.byteLength > frameHeaderBytes) onPayload(checked(frame));
  }
}

function frameLength(bytes: Buffer, offset: number): number {
  const length = frameHeaderBytes + bytes.readUInt32BE(offset);
  if (length > frameBytesMax)
    throw new MalformedBytes(`frame of ${length} bytes exceeds the limit of ${frameBytesMax}`);
  return length;
}

/** Appends bytes up to the end of the current frame, and returns how many. */
function collect(reader: FrameReader, chunk: Buffer, offset: number): number {
  const wanted =
    reader.byteLength < frameHeaderBytes ? frameHeaderBytes : frameLength(reader.bytes, 0);
  const taken = Math.min(wanted - reader.byteLength, chunk.byteLength - offset);
  const byteLength = reader.byteLength + taken;
  if (byteLength > reader.bytes.byteLength) {
    // Growing by a factor keeps a frame that trickles in by single bytes linear in time, and its
    // memory in proportion to what has arrived. With this one, a frame of the largest value that
    // arrives in chunks of 64 KiB is allocated once.
    const grown = Buffer.allocUnsafeSlow(Math.min(wanted, 32 * byteLength));
    reader.bytes.copy(grown, 0, 0, reader.byteLength);
    reader.bytes = grown;
  }
  chunk.copy(reader.bytes, reader.byteLength, offset, offset + taken);
  reader.byteLength = byteLength;
  return taken;
}

function checked(frame: Buffer): Buffer {
  const payload = frame.subarray(frameHeaderBytes);
  if (crc32(payload) !== frame.readUInt32BE(4))
    throw new MalformedBytes(`frame of ${frame.byteLength} bytes is damaged`);
  return payload;
}
