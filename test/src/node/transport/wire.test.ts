import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { InvariantViolation } from "../../../../src/core/base/assert.ts";
import {
  type ByteWriter,
  createWriter,
  MalformedBytes,
  putByte,
  putInteger,
  putNumber,
  putText,
  writtenBytes,
} from "../../../../src/core/bytes/cursor.ts";
import { decodeMessage, messageKinds } from "../../../../src/core/codec/message-codec.ts";
import { receivedIndexMax } from "../../../../src/core/raft/limits.ts";
import {
  type Entry,
  type Message,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../../src/core/raft/types.ts";
import { encodeMessage, frameHeaderBytes } from "../../../../src/node/transport/frame.ts";
import { sized } from "../../../kit/size.ts";
import { arbitraryMessage } from "./arbitrary-message.ts";

const payloadOf = (message: Message) => encodeMessage(message).subarray(frameHeaderBytes);
const header = { from: toNodeId("n1"), to: toNodeId("n2"), term: toTerm(7) } as const;

function entry(index: number, command: Uint8Array = new Uint8Array(0)): Entry {
  const payload = {
    kind: "command",
    id: { incarnationId: "n1-1", sequence: index },
    command,
  } as const;
  return {
    index: toLogIndex(index),
    term: toTerm(7),
    clusterTimeMs: toClusterTimeMs(1000 + index),
    wallTimeMs: 1.5,
    payload,
  };
}

function append(entries: readonly Entry[]): Message {
  return {
    ...header,
    kind: "appendEntries",
    prevLogIndex: toLogIndex(9),
    prevLogTerm: toTerm(6),
    entries,
    leaderCommit: toLogIndex(3),
  };
}

/** Decodes, and fails the test on any other exception than MalformedBytes. */
function decodeOrRefuse(payload: Buffer): "decoded" | "refused" {
  try {
    decodeMessage(payload);
    return "decoded";
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error;
    return "refused";
  }
}

describe("what is sent is what arrives", () => {
  for (const kind of messageKinds) {
    test(`${kind} survives the wire, whatever it carries`, async () => {
      await fc.assert(
        fc.property(arbitraryMessage(kind), (message) => {
          expect(decodeMessage(payloadOf(message))).toStrictEqual(message);
        }),
        { numRuns: sized(15, 60) },
      );
    });
  }

  test("an empty batch, an empty command and a command of 2 MiB survive the wire", () => {
    for (const message of [
      append([]),
      append([entry(10)]),
      append([entry(10, new Uint8Array(2 * 1024 * 1024).fill(0xa5))]),
    ]) {
      const arrived = decodeMessage(payloadOf(message));
      expect(arrived.kind === "appendEntries" && message.kind === "appendEntries").toBe(true);
      expect(Buffer.compare(payloadOf(arrived), payloadOf(message))).toBe(0);
    }
  });

  test("the layout is the one that released nodes use", () => {
    const bytes = payloadOf({
      ...header,
      kind: "heartbeat",
      leaderCommit: toLogIndex(5),
      round: 2 ** 53 - 1,
    });
    expect(bytes.toString("hex")).toBe("07026e31026e320705ffffffffffffff0f");
  });

  test("entries that are not contiguous violate an invariant and are not sent", () => {
    expect(() => encodeMessage(append([entry(11)]))).toThrow(InvariantViolation);
    expect(() => encodeMessage(append([entry(10), entry(12)]))).toThrow("index 12 after 10");
  });
});

describe("what is not a message is rejected", () => {
  test("random bytes throw MalformedBytes and nothing else", async () => {
    const noise = fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes));
    // Noise alone fails at the kind or at the node ids.
    const afterHeader = fc
      .tuple(fc.nat(messageKinds.length - 1), noise)
      .map(([kind, bytes]) => Buffer.concat([written(kind, "n1", "n2", 7), bytes]));
    for (const payload of [noise, afterHeader])
      await fc.assert(
        fc.property(payload, (bytes) => void decodeOrRefuse(bytes)),
        { numRuns: sized(300, 2000) },
      );
  });

  for (const kind of messageKinds) {
    test(`${kind} with one byte changed decodes to something valid or throws MalformedBytes`, async () => {
      await fc.assert(
        fc.property(
          arbitraryMessage(kind),
          fc.nat(),
          fc.integer({ min: 1, max: 255 }),
          (message, at, flip) => {
            const payload = payloadOf(message);
            const position = at % payload.byteLength;
            payload[position] = (payload[position] ?? 0) ^ flip;
            decodeOrRefuse(payload);
          },
        ),
        { numRuns: sized(30, 150) },
      );
    });

    test(`${kind} cut short or continued is rejected`, async () => {
      await fc.assert(
        fc.property(arbitraryMessage(kind), fc.nat(), (message, at) => {
          const payload = payloadOf(message);
          expect(decodeOrRefuse(payload.subarray(0, at % payload.byteLength))).toBe("refused");
          expect(decodeOrRefuse(Buffer.concat([payload, Buffer.alloc(1)]))).toBe("refused");
        }),
        { numRuns: sized(10, 40) },
      );
    });
  }

  const cases: readonly {
    readonly name: string;
    readonly make: () => Buffer;
    readonly message: string;
  }[] = [
    { name: "an unknown kind", make: () => Buffer.from([99]), message: "message kind 99" },
    {
      name: "no bytes at all",
      make: () => Buffer.alloc(0),
      message: "the bytes end at 0 within a value at 0",
    },
    {
      name: "a node id in capitals",
      make: () => heartbeatWith("N1"),
      message: '"N1" is not a node id',
    },
    {
      name: "a term past the safe integers",
      make: () =>
        heartbeatWith("n1", Buffer.from([0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10])),
      message: "an integer beyond the safe ones",
    },
    {
      name: "a term without an end",
      make: () => heartbeatWith("n1", Buffer.alloc(20, 0xff)),
      message: "an integer beyond the",
    },
    {
      name: "a term that is longer than it needs",
      make: () => heartbeatWith("n1", Buffer.from([0x87, 0])),
      message: "7 in 2 bytes",
    },
    {
      name: "a term at the end of the numbers",
      make: () => heartbeatWith("n1", 2 ** 48 + 1),
      message: "integer is 281474976710657, at most 281474976710656 is accepted",
    },
    {
      name: "an index far beyond any log",
      make: () => heartbeatWith("n1", 7, 2 ** 50),
      message: "integer is 1125899906842624, at most 562949953421312 is accepted",
    },
    {
      name: "a log that ends in a later term than its candidate's",
      make: () => written(0, "n1", "n2", 7, 1, 8),
      message: "an entry of term 8, sent in 7",
    },
    ...[0, 1, 2].map((at) => ({
      name: `a proposal of another incarnation at index ${at}`,
      make: () => {
        const proposal = (incarnationId: string) => ({
          id: { incarnationId, sequence: 1 },
          command: new Uint8Array(1),
        });
        return payloadOf({
          ...header,
          kind: "proposeRequest",
          epoch: 0,
          proposals: ["n1-1", "n1-1", "n1-1"].with(at, "n1-2").map(proposal),
        });
      },
      message: "proposals of several runs",
    })),
    {
      name: "a time past the ceiling",
      make: () => entryWith({ time: 2 ** 49 }),
      message: "entries: cluster time 562949953421312",
    },
    {
      name: "a wall time that is no date",
      make: () => entryWith({ wall: -1e300 }),
      message: "entries: wall time -1e+300",
    },
    {
      name: "a wall time that is no number",
      make: () => entryWith({ wall: Number.NaN }),
      message: "number is NaN",
    },
    {
      name: "four billion entries in no bytes",
      make: () => written(4, "n1", "n2", 7, 9, 6, 3, 2 ** 32),
      message: "4294967296 items in 0",
    },
    {
      name: "an entry past the end of all logs",
      make: () => entryWith({ after: receivedIndexMax }),
      message: `1 entries after ${receivedIndexMax}`,
    },
    {
      name: "an entry of a later term than its sender's",
      make: () => entryWith({ term: 8 }),
      message: "entries: term 8 after 6, sent in 7",
    },
  ];
  for (const { name, make, message } of cases) {
    test(`${name} is rejected by name`, () => {
      expect(() => decodeMessage(make())).toThrow(MalformedBytes);
      expect(() => decodeMessage(make())).toThrow(message);
    });
  }

  test.each([
    [{ term: 5 }, "entries: term 5 after"],
    [{ term: 8 }, "entries: term 8 after"],
    [{ time: 2 ** 49 }, "entries: cluster time 562949953421312"],
    [{ wall: 1e300 }, "entries: wall time 1e+300"],
  ])("an entry with %j is rejected as the first, the middle and the last one", (wrong, message) => {
    for (const at of [0, 1, 2])
      expect(() => decodeMessage(entriesWith([{}, {}, {}].with(at, wrong)))).toThrow(message);
  });

  test.each([
    [{ term: 6 }, "entries: term 6 after 7"],
    [{ time: 999 }, "entries: cluster time 999 after 1000"],
  ])("an entry with %j may precede later ones, but not follow them", (earlier, message) => {
    expect(decodeOrRefuse(entriesWith([earlier, {}, {}]))).toBe("decoded");
    expect(() => decodeMessage(entriesWith([{}, earlier, {}]))).toThrow(message);
    expect(() => decodeMessage(entriesWith([earlier, {}, earlier]))).toThrow(message);
  });

  test("a voter named twice is rejected", () => {
    const n1 = toNodeId("n1");
    const membership = {
      voters: [n1, n1],
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      addresses: {},
      removed: [],
    };
    const bytes = payloadOf(
      append([{ ...entry(10), payload: { kind: "membership", membership } }]),
    );
    expect(() => decodeMessage(bytes)).toThrow("a node id twice in one list");
  });

  const id = (number: number) => toNodeId(`n${number}`);
  const nobody = {
    voters: [1, 2, 3].map(id),
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses: {},
    removed: [],
  };
  const memberships = [
    {
      name: "nobody votes",
      membership: { ...nobody, voters: [] },
      message: "a membership without voters",
    },
    ...[1, 2, 3].flatMap((number) => [
      {
        name: `n${number} both votes and learns`,
        membership: { ...nobody, learners: [4, 5, 6].with(number - 1, number).map(id) },
        message: `n${number} both votes and learns`,
      },
      {
        name: `n${number} is a member and removed`,
        membership: { ...nobody, removed: [4, 5, 6].with(number - 1, number).map(id) },
        message: `n${number} is a member and removed`,
      },
    ]),
    {
      name: "a hundred vote",
      membership: { ...nobody, voters: Array.from({ length: 100 }, (_, i) => id(i)) },
      message: "100 voters",
    },
  ];
  for (const { name, membership, message } of memberships) {
    test(`a membership in which ${name} is rejected`, () => {
      const bytes = payloadOf(
        append([{ ...entry(10), payload: { kind: "membership", membership } }]),
      );
      expect(() => decodeMessage(bytes)).toThrow(message);
    });
  }
});

/**
 * Bytes as a peer may write them: small numbers first as the kind, then integers, texts, and bytes
 * as they are.
 */
function written(kind: number, ...values: readonly (number | string | Buffer)[]): Buffer {
  const writer = createWriter(200);
  putByte(writer, kind);
  for (const value of values) put(writer, value);
  return writtenBytes(writer);
}

function put(writer: ByteWriter, value: number | string | Buffer): void {
  if (typeof value === "number") putInteger(writer, value);
  else if (typeof value === "string") putText(writer, value);
  else writer.offset += value.copy(writer.bytes, writer.offset);
}

function heartbeatWith(from: string, term: number | Buffer = 7, leaderCommit = 5): Buffer {
  return written(7, from, "n2", term, leaderCommit, 1);
}

/** A message with one clock entry. */
function entryWith({ after = 9, ...fields }): Buffer {
  return entriesWith([fields], after);
}

function entriesWith(
  entries: readonly { term?: number; time?: number; wall?: number }[],
  after = 9,
): Buffer {
  const values = entries.flatMap(({ term = 7, time = 1000, wall = 1.5 }) => {
    const wallTime = createWriter(8);
    // What `putNumber` refuses is written past it.
    if (Number.isFinite(wall)) putNumber(wallTime, wall);
    else wallTime.offset = wallTime.bytes.writeDoubleBE(wall);
    return [term, time, writtenBytes(wallTime), Buffer.from([1])];
  });
  return written(4, "n1", "n2", 7, after, 6, 3, entries.length, ...values);
}
