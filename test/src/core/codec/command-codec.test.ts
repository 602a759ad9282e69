import * as fc from "fast-check";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  createWriter,
  putByte,
  putBytes,
  putInteger,
  putText,
  writtenBytes,
} from "../../../../src/core/bytes/cursor.ts";
import {
  decodeCommand,
  decodeCommands,
  encodeBatch,
  encodeCommand,
} from "../../../../src/core/codec/command-codec.ts";
import type { CommandBody, CommandName, NewCommand } from "../../../../src/core/machine/command.ts";
import { commandBytesMax, MalformedCommand } from "../../../../src/core/machine/commands/fields.ts";
import { isAudited, kindsByTag } from "../../../../src/core/machine/commands/table.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { toLogIndex } from "../../../../src/core/raft/types.ts";
import { seededRandom } from "../../../chaos/fuzz/frames.ts";
import { seed } from "../../../kit/replay.ts";
import { sized } from "../../../kit/size.ts";
import { bytes, make } from "../machine/machine-fixture.ts";
import {
  arbitraryBodyOf,
  arbitraryCaller,
  arbitraryCheck,
  arbitraryKinds,
  arbitraryName,
  arbitraryOrder,
  arbitraryOrigin,
} from "./arbitrary-command.ts";

const name: CommandName = { id: "r-1", since: { storeId: "s", index: toLogIndex(7) } };
const put = make.put("k", "1");
const acquire = make.acquire("a");

/** Whether the bytes decode. Rethrows any error other than `MalformedCommand`. */
function holdsCommand(written: Uint8Array): boolean {
  try {
    decodeCommand(written);
    return true;
  } catch (error) {
    if (!(error instanceof MalformedCommand)) throw error;
    return false;
  }
}

/** A command's encoding without its request ID. */
function bodyBytes(body: CommandBody): Uint8Array {
  return encodeCommand({ caller: null, request: null, body }).subarray(0, -1);
}

describe("encoding and decoding", () => {
  test("arbitrary-command.ts generates every kind of command", () => {
    expect(arbitraryKinds.toSorted()).toEqual(kindsByTag.toSorted());
  });

  test.each(kindsByTag)("every %s survives a round trip", async (kind) => {
    await fc.assert(
      fc.property(
        fc.option(arbitraryName),
        arbitraryBodyOf(kind),
        arbitraryCaller,
        arbitraryCheck,
        arbitraryOrder,
        fc.option(arbitraryOrigin),
        (by, body, caller, check, order, from) => {
          const origins = from === null || !isAudited(body) ? {} : { origin: from };
          const { request, ...read } = decodeCommand(
            encodeCommand({
              caller,
              request: by,
              ...check,
              ...order,
              body,
              ...(from === null ? {} : { origin: from }),
            }),
          );
          expect(read).toStrictEqual({ body, ...check, ...order, caller, ...origins });
          expect(request).toStrictEqual(by && { ...by, fingerprint: request?.fingerprint });
        },
      ),
      { numRuns: sized(8, 60) },
    );
  });

  test("only equal bodies have equal fingerprints", () => {
    const fingerprintOf = (by: CommandName, body: CommandBody) =>
      decodeCommand(encodeCommand({ caller: null, request: by, body })).request?.fingerprint;
    expect(fingerprintOf(name, put)).toMatch(/^[\w-]{22}$/);
    expect(fingerprintOf({ id: "r-2", since: null }, { ...put })).toBe(fingerprintOf(name, put));
    expect(fingerprintOf(name, make.put("k", "2"))).not.toBe(fingerprintOf(name, put));
  });

  test("the fingerprint covers the principal, but not its token", () => {
    const fingerprintOf = (principal: string, id: string) => {
      const caller = {
        kind: "principal",
        name: principal,
        credential: { kind: "token", id },
      } as const;
      return decodeCommand(encodeCommand({ caller, request: name, body: put })).request
        ?.fingerprint;
    };
    expect(fingerprintOf("ann", "t1")).toBe(fingerprintOf("ann", "t2"));
    expect(fingerprintOf("ann", "t1")).not.toBe(fingerprintOf("bob", "t1"));
  });

  test("the fingerprint ignores the result of schema validation", () => {
    const fingerprintOf = (check: Pick<NewCommand, "checked">) =>
      decodeCommand(encodeCommand({ caller: null, request: name, ...check, body: put })).request
        ?.fingerprint;
    expect(fingerprintOf({ checked: { revision: toRevision(7), finding: "broken" } })).toBe(
      fingerprintOf({}),
    );
  });

  test("a value is copied unless it fills most of its buffer", () => {
    for (const [length, isView] of [
      [100, false],
      [100_000, true],
    ] as const) {
      const written = encodeCommand({
        caller: null,
        request: null,
        body: make.put("k", "x".repeat(length)),
      });
      const { body } = decodeCommand(written);
      expect(body.kind === "configPut" && body.value.buffer === written.buffer).toBe(isView);
    }
  });

  test("the encoded bytes share no memory with the command", () => {
    for (const length of [10, 100_000]) {
      const value = new Uint8Array(length).fill(1);
      const written = encodeCommand({ caller: null, request: null, body: { ...put, value } });
      value.fill(2);
      encodeCommand({ caller: null, request: null, body: make.put("other", "3") });
      const { body } = decodeCommand(written);
      expect(body).toEqual({ ...put, value: expect.any(Uint8Array) });
      expect(Buffer.compare(body.value, new Uint8Array(length).fill(1))).toBe(0);
    }
  });

  test("negative zero becomes zero", () => {
    const { body } = decodeCommand(
      encodeCommand({ caller: null, request: null, body: make.cancel("n", -0) }),
    );
    expect(Object.is(body.kind === "lockCancel" && body.ticket, 0)).toBe(true);
  });
});

const wrong: readonly { readonly name: string; readonly body: object; readonly field: string }[] = [
  { name: "an unknown kind", body: { kind: "configDrop" }, field: "body.kind" },
  {
    name: "no node id",
    body: { kind: "memberHello", id: "N1", instanceId: "i", version: 1 },
    field: "body.id",
  },
  {
    name: "no instance",
    body: { kind: "memberHello", id: "n1", instanceId: "", version: 1 },
    field: "body.instanceId",
  },
  {
    name: "a quota of zero",
    body: { kind: "memberHello", id: "n1", instanceId: "i", version: 1, stateBytesMax: 0 },
    field: "body.stateBytesMax",
  },
  {
    name: "version 0",
    body: { kind: "memberHello", id: "n1", instanceId: "i", version: 0 },
    field: "body.version",
  },
  { name: "no key", body: { ...put, key: undefined }, field: "body.key" },
  { name: "an empty key", body: { ...put, key: "" }, field: "body.key" },
  { name: "a key of 481 bytes", body: { ...put, key: `${"é".repeat(240)}x` }, field: "body.key" },
  { name: "a separator in a key", body: { ...put, key: "a\u0001b" }, field: "body.key" },
  { name: "a control character in a key", body: { ...put, key: "a\u007fb" }, field: "body.key" },
  { name: "half a character in a key", body: { ...put, key: "a\ud83d" }, field: "body.key" },
  { name: "a value that is text", body: { ...put, value: "1" }, field: "body.value" },
  {
    name: "a value over 1 MiB",
    body: { ...put, value: new Uint8Array(1024 * 1024 + 1) },
    field: "body.value",
  },
  { name: "an empty content type", body: { ...put, contentType: "" }, field: "body.contentType" },
  {
    name: "a precondition without its revision",
    body: { ...put, precondition: { kind: "modRevision" } },
    field: "body.precondition.revision",
  },
  { name: "an invalid lease id", body: { ...put, leaseId: "l0" }, field: "body.leaseId" },
  {
    name: "a lease id beyond the safe integers",
    body: { ...put, leaseId: "l9999999999999999" },
    field: "body.leaseId",
  },
  {
    name: "a comment that is missing, not null",
    body: { ...put, comment: undefined },
    field: "body.comment",
  },
  {
    name: "half a character in a comment",
    body: { ...put, comment: "\udc00" },
    field: "body.comment",
  },
  { name: "a TTL below 500 ms", body: make.lease(499), field: "body.ttlMs" },
  { name: "a TTL over a day", body: make.lease(86_400_001), field: "body.ttlMs" },
  { name: "a TTL with a fraction", body: make.lease(500.5), field: "body.ttlMs" },
  { name: "a wait over a day", body: { ...acquire, waitMs: 86_400_001 }, field: "body.waitMs" },
  {
    name: "a lease of no kind",
    body: { ...acquire, lease: { kind: "none" } },
    field: "body.lease.kind",
  },
  {
    name: "an own lease without TTL",
    body: { ...acquire, lease: { kind: "own" } },
    field: "body.lease.ttlMs",
  },
  {
    name: "a fence that is text",
    body: { ...make.release("a", "l1", 1), fence: "1" },
    field: "body.fence",
  },
  ...[0, 1, 2].map((at) => ({
    name: `a wrong lease id at index ${at} of three`,
    body: { kind: "leaseRenew", leaseIds: ["l1", "l2", "l3"].with(at, 2 as never) },
    field: "body.leaseIds",
  })),
  {
    name: "too many renewals",
    body: { kind: "leaseRenew", leaseIds: Array(1001).fill("l1") },
    field: "body.leaseIds.length",
  },
];

describe("the encoder rejects", () => {
  for (const { name: what, body, field } of wrong) {
    test(what, () => {
      const encode = () =>
        encodeCommand({ caller: null, request: null, body: body as CommandBody });
      expect(encode).toThrow(MalformedCommand);
      expect(encode).toThrow(`${field} is not`);
    });
  }

  test("an invalid request ID", () => {
    expect(() =>
      encodeCommand({ caller: null, request: { id: "r\n", since: null }, body: put }),
    ).toThrow("request.id is not");
    const since = { storeId: "s", index: -1 as never };
    expect(() => encodeCommand({ caller: null, request: { id: "r", since }, body: put })).toThrow(
      "request.since.index is not",
    );
  });
});

/** Encodes integers, strings and bytes without validation. */
function raw(kind: number, ...fields: readonly (number | string | Uint8Array)[]): Buffer {
  const writer = createWriter(commandBytesMax + 100);
  putByte(writer, 2);
  putByte(writer, kind);
  for (const field of fields) {
    if (typeof field === "number") putInteger(writer, field);
    else if (typeof field === "string") putText(writer, field);
    else putBytes(writer, field);
  }
  return writtenBytes(writer);
}

const [configPut, leaseGrant, leaseRevoke, leaseRenew, lockAcquire, lockBreak, memberHello] = [
  0, 2, 3, 4, 5, 8, 9,
];
const [rolePut, tokenCreate, transaction] = [10, 14, 17];
const hostile: readonly {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly message: string;
}[] = [
  { name: "no bytes", bytes: new Uint8Array(0), message: "command is not written as commands are" },
  {
    name: "a text",
    bytes: bytes("garbage"),
    message: "the layout of a command is not one that this software reads",
  },
  {
    name: "a future layout",
    bytes: Uint8Array.of(11, 8, 1, 97, 0),
    message: "the layout of a command is not one that",
  },
  {
    name: "a trailing byte",
    bytes: Buffer.concat([
      encodeCommand({ caller: null, request: name, body: put }),
      Buffer.alloc(1),
    ]),
    message: "command is not written",
  },
  {
    name: "more than the largest command",
    bytes: Buffer.alloc(commandBytesMax + 1, 2),
    message: "command is not at most",
  },
  { name: "an unknown kind", bytes: raw(99), message: "body.kind is not one of configPut" },
  {
    name: "a text longer than the bytes",
    bytes: raw(lockBreak, 300),
    message: "command is not written",
  },
  {
    name: "a text of four billion bytes",
    bytes: raw(lockBreak, 2 ** 32),
    message: "body.name is not a string of 1 to 480",
  },
  {
    name: "a separator in a name",
    bytes: raw(lockBreak, "secret\u0001name", 0),
    message: "body.name is not free of control",
  },
  {
    name: "half a character",
    bytes: raw(lockBreak, Uint8Array.of(0xc3), 0),
    message: "command is not written",
  },
  {
    name: "half a pair",
    bytes: raw(lockBreak, Uint8Array.of(0xed, 0xa0, 0x80), 0),
    message: "command is not written",
  },
  {
    name: "a lease of number 0",
    bytes: raw(leaseRevoke, 0, 0),
    message: "body.leaseId is not a lease id",
  },
  {
    name: "a TTL below the minimum",
    bytes: raw(leaseGrant, 499, 0, 0),
    message: "body.ttlMs is not an integer from 500",
  },
  {
    name: "a thousand and one renewals",
    bytes: raw(leaseRenew, 1001),
    message: "body.leaseIds.length is not",
  },
  {
    name: "a lease of no kind",
    bytes: raw(lockAcquire, "a", 4),
    message: "body.lease.kind is not one of existing, own",
  },
  {
    name: "a lock that is shared with nobody",
    bytes: raw(lockAcquire, "a", 2, 7, 1),
    message: "body.limit is not",
  },
  {
    name: "a node in capitals",
    bytes: raw(memberHello, "N1", "i", 1, 1, 0),
    message: "body.id is not a node id",
  },
  {
    name: "a value over 1 MiB",
    bytes: raw(configPut, "k", "t", 0, 0, 0, 0, new Uint8Array(1024 * 1024 + 1), 0),
    message: "body.value is not at most 1048576 bytes",
  },
  {
    name: "a grant on one lease",
    bytes: raw(rolePut, "r", 1, 2, 1, 0, 1, "l7", 0),
    message: "body.grants is not for all of its kind",
  },
  {
    name: "a digest of another length",
    bytes: raw(tokenCreate, "t", "p", "short"),
    message: "body.digest is not a string of 43",
  },
  ...["kka", "kak", "akk"].map(([first, second, third]) => ({
    name: `a transaction that writes ${first}, ${second} and ${third}`,
    bytes: raw(transaction, 0, 3, 1, first, 1, second, 1, third, 0, 0),
    message: "body.writes is not of different keys",
  })),
  {
    name: "neither a name nor none",
    bytes: raw(lockBreak, "a", 2),
    message: "command is not written",
  },
  {
    name: "an empty fingerprint",
    bytes: raw(lockBreak, "a", 1, "r", "", 0),
    message: "request.fingerprint is not",
  },
];

describe("the decoder rejects", () => {
  for (const { name: what, bytes: written, message } of hostile) {
    test(what, () => {
      expect(() => decodeCommand(written)).toThrow(MalformedCommand);
      expect(() => decodeCommand(written)).toThrow(message);
    });
  }

  test("random bytes that are not a canonical encoding", async () => {
    // Only short runs of small numbers have a chance to decode.
    const plausible = fc
      .array(fc.constantFrom(0, 0, 1, 1, 2, 97, 128, 129), { maxLength: 5 })
      .map((fields) => [...fields, 0]);
    const content = fc.oneof(fc.uint8Array({ maxLength: 60 }), plausible);
    await fc.assert(
      fc.property(content, fc.nat(kindsByTag.length - 1), (random, kind) => {
        const written = Uint8Array.of(2, kind, ...random);
        if (holdsCommand(written)) expectCanonical(written);
      }),
      { numRuns: sized(2_000, 40_000) },
    );
  });

  test("mutated commands that are not a canonical encoding", {
    timeout: 120_000,
  }, async () => {
    // Capturing unused stack traces would take most of the time.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    onTestFinished(() => {
      Error.stackTraceLimit = stackTraceLimit;
    });
    const random = seededRandom(seed);
    const below = (end: number) => Math.floor(random() * end);
    const originals = [];
    for (const kind of kindsByTag) {
      const command = fc.tuple(fc.option(arbitraryName), arbitraryBodyOf(kind));
      for (const [by, body] of await fc.sample(command, { numRuns: sized(3, 12) }))
        originals.push(encodeCommand({ caller: null, request: by, body }));
    }
    const rounds = sized(5_000, 100_000);
    let taken = 0;
    for (let round = 0; round < rounds; round += 1) {
      const written = Uint8Array.from(originals[round % originals.length] ?? []);
      for (let changes = 1 + below(3); changes > 0; changes -= 1)
        written[1 + below(written.byteLength - 1)] = below(256);
      if (!holdsCommand(written)) continue;
      taken += 1;
      expectCanonical(written);
    }
    // Both outcomes occur: most mutations of text stay valid, and most mutations of lengths do not.
    expect(taken).toBeGreaterThan(0.1 * rounds);
    expect(taken).toBeLessThan(0.9 * rounds);
  });
});

function expectCanonical(written: Uint8Array): void {
  const body = bodyBytes(decodeCommand(written).body);
  expect(Buffer.compare(written.subarray(0, body.byteLength), body)).toBe(0);
}

test("a command in a batch ends at its length, with or without an origin", () => {
  const plain = { caller: null, request: null, body: make.remove("_policies/a/") };
  const commands = [plain, { ...plain, origin: { address: "::1", requestId: "r" } }, plain];
  expect(decodeCommands(encodeBatch(commands.map(encodeCommand)))).toStrictEqual(commands);
});

test.each([-1, 1])("a batch is rejected if the length of a command is off by %i", (error) => {
  const command = encodeCommand({ caller: null, request: null, body: acquire });
  const batch = encodeBatch([command, command]);
  batch[2] += error;
  expect(() => decodeCommands(batch)).toThrow(MalformedCommand);
});
