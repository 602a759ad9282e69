import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { MalformedBytes } from "../../../../src/core/bytes/cursor.ts";
import {
  createFrameReader,
  finishFrame,
  frameBytesMax,
  frameHeaderBytes,
  pingFrame,
  readFrames,
} from "../../../../src/node/transport/frame.ts";
import { sized } from "../../../kit/size.ts";

function frame(payload: Uint8Array): Buffer {
  return finishFrame(Buffer.concat([Buffer.alloc(frameHeaderBytes), payload]));
}

function read(chunks: readonly Buffer[]): Buffer[] {
  const reader = createFrameReader();
  const payloads: Buffer[] = [];
  for (const chunk of chunks) readFrames(reader, chunk, (payload) => payloads.push(payload));
  return payloads;
}

describe("frames", () => {
  test("frames come out as they went in, wherever the stream is cut and whatever pings lie between", async () => {
    const payloads = fc.array(fc.uint8Array({ minLength: 1, maxLength: 400 }), { maxLength: 12 });
    await fc.assert(
      fc.property(
        payloads,
        fc.array(fc.integer({ min: 1, max: 300 }), { minLength: 1 }),
        (sent, cuts) => {
          const stream = Buffer.concat(sent.flatMap((payload) => [frame(payload), pingFrame]));
          const chunks: Buffer[] = [];
          for (let offset = 0, cut = 0; offset < stream.byteLength; cut += 1) {
            const length = cuts[cut % cuts.length] ?? 1;
            chunks.push(stream.subarray(offset, offset + length));
            offset += length;
          }
          expect(read(chunks).map((payload) => payload.toString("hex"))).toEqual(
            sent.map((payload) => Buffer.from(payload).toString("hex")),
          );
        },
      ),
      { numRuns: sized(60, 300) },
    );
  });

  test("a payload is not a view of the chunk it arrived in", () => {
    const chunk = frame(new Uint8Array([1, 2, 3]));
    const [payload] = read([chunk]);
    chunk.fill(0);
    expect(payload).toEqual(Buffer.from([1, 2, 3]));
  });

  test("a flipped bit in the payload is noticed", () => {
    const damaged = frame(new Uint8Array(64).fill(7));
    damaged[40] = 6;
    expect(() => read([damaged])).toThrow(MalformedBytes);
  });

  test("an oversize length is rejected before its bytes come, in one chunk or in many", () => {
    const header = Buffer.alloc(frameHeaderBytes);
    header.writeUInt32BE(frameBytesMax, 0);
    expect(() => read([header])).toThrow("frame of 16777224 bytes exceeds the limit of 16777216");
    expect(() => read([...header].map((byte) => Buffer.from([byte])))).toThrow(MalformedBytes);
  });

  test("memory grows with the bytes that came, not with the length that was announced", () => {
    const reader = createFrameReader();
    const header = Buffer.alloc(frameHeaderBytes);
    header.writeUInt32BE(frameBytesMax - frameHeaderBytes, 0);
    readFrames(reader, Buffer.concat([header, Buffer.alloc(100)]), () => {});
    expect(reader.bytes.byteLength).toBeLessThan(4096);
  });

  test("a frame of 1 MiB that trickles in by single bytes is read in linear time", () => {
    const bytes = frame(new Uint8Array(1024 * 1024).fill(3));
    const reader = createFrameReader();
    let payloadBytes = 0;
    for (let offset = 0; offset < bytes.byteLength; offset += 1) {
      readFrames(reader, bytes.subarray(offset, offset + 1), (payload) => {
        payloadBytes += payload.byteLength;
      });
    }
    expect(payloadBytes).toBe(1048576);
  });

  test("random streams throw MalformedBytes and nothing else", async () => {
    const noise = fc.uint8Array({ minLength: 1, maxLength: 40 });
    // Noise alone nearly always announces an oversize frame.
    const shortLength = fc.nat(60).map((length) => Uint8Array.of(0, 0, 0, length));
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(noise, shortLength, noise.map(frame)), { maxLength: 10 }),
        (chunks) => {
          try {
            read(chunks.map((chunk) => Buffer.from(chunk)));
          } catch (error) {
            if (!(error instanceof MalformedBytes)) throw error;
          }
        },
      ),
      { numRuns: sized(300, 2000) },
    );
  });
});
