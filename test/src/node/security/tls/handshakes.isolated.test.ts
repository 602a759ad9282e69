import { once } from "node:events";
import { PassThrough } from "node:stream";
import { describe, expect, test } from "vitest";
import { HandshakeLimiter } from "../../../../../src/node/security/tls/handshake-limiter.ts";
import {
  detectProtocol,
  protocolOf,
} from "../../../../../src/node/security/tls/protocol-detection.ts";
import { manualScheduler } from "../../../core/flow/manual-scheduler.ts";
import { clientHello } from "./lab.ts";

function setUp(costMs: number) {
  const manual = manualScheduler();
  const limiter = new HandshakeLimiter(manual);
  const [begun, aborted]: string[][] = [[], []];
  const add = (name: string, address = "a") => {
    const begin = () => {
      begun.push(name);
      // Node.js does most of the work after `begin` has returned.
      process.nextTick(() => (manual.world.nowMs += costMs));
    };
    return limiter.add({ address, begin, abort: () => aborted.push(name) });
  };
  const addMany = (count: number) => Array.from({ length: count }, (_, i) => add(`${i}`));
  return { ...manual, begun, aborted, add, addMany };
}

describe("handshakes", () => {
  test.each([
    [2, 4],
    [10, 1],
  ])(
    "that cost %d ms start %d per iteration, however many arrive together",
    async (costMs, count) => {
      const { addMany, begun, iterate } = setUp(costMs);
      addMany(1_000);
      expect(begun).toEqual([]);
      await iterate();
      expect(begun).toHaveLength(count);
    },
  );

  test("wait while 32 are in progress, and then start round-robin by address", async () => {
    const { add, addMany, begun, aborted, iterate } = setUp(0);
    const finishes = addMany(40);
    add("left while waiting", "c")();
    add("b1", "b");
    await iterate();
    expect(begun).toHaveLength(32);
    for (const finish of finishes.slice(0, 3)) finish();
    await iterate();
    expect([begun.slice(32), aborted]).toEqual([["32", "b1", "33"], []]);
  });

  test("never start once their connection has closed", async () => {
    const { add, begun, iterate } = setUp(1);
    const finish = add("left");
    add("stays");
    finish();
    await iterate();
    expect(begun).toEqual(["stays"]);
  });

  test("that stall give up their slots, and only those beyond 128 are aborted, oldest first", async () => {
    const { addMany, begun, aborted, iterate, world } = setUp(0);
    const finishes = addMany(200);
    const pass = async (ms: number) => {
      world.nowMs += ms;
      await iterate();
      await iterate();
    };
    await pass(0);
    await pass(499);
    expect(begun).toHaveLength(32);
    await pass(1);
    for (let i = 0; i < 3; i++) await pass(500);
    expect([begun.length, aborted]).toEqual([160, []]);
    finishes[1]();
    await pass(500);
    expect([aborted.length, ...aborted.slice(0, 2)]).toEqual([31, "0", "2"]);
  });
});

describe("a connection", () => {
  test("speaks TLS once its first record is whole", async () => {
    const hello = await clientHello();
    expect(protocolOf(hello)).toEqual({ kind: "tls" });
    for (const length of [1, 5, 6, hello.length - 1])
      expect(protocolOf(hello.subarray(0, length))).toBeUndefined();
  });

  test.each([
    ["GET / HTTP/1.1", "http"],
    ["PO", "http"],
    ["xGET /", "neither"],
    ["SSH-2.0", "neither"],
  ])("that begins with %j speaks %s", (text, kind) => {
    expect(protocolOf(Buffer.from(text)).kind).toBe(kind);
  });

  test.each([
    [1, false],
    [17_000, true],
  ])(
    "that sends %i bytes more while its handshake is queued is closed: %s",
    async (bytes, isClosed) => {
      const [socket, detected] = [new PassThrough(), []];
      detectProtocol(socket, ({ kind }) => detected.push(kind));
      for (const chunk of [await clientHello(), Buffer.alloc(bytes)]) {
        socket.write(chunk);
        await once(socket, "readable");
      }
      expect([detected, socket.destroyed]).toEqual([["tls"], isClosed]);
    },
  );

  for (const { name, begin } of [
    { name: "a record that is too long", begin: [0x16, 3, 1, 0xff, 0xff, 1] },
    { name: "a record that is no ClientHello", begin: [0x16, 3, 1, 0, 200, 2] },
    { name: "a record of data", begin: [0x17, 3, 3, 0, 1, 0] },
  ]) {
    test(`that begins with ${name} is refused`, () => {
      expect(protocolOf(Buffer.from(begin))).toMatchObject({ kind: "neither" });
    });
  }
});
