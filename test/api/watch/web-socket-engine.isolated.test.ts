import { once } from "node:events";
import { connect } from "node:net";
import { Duplex } from "node:stream";
import { setTimeout } from "node:timers/promises";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { inputOf, WebSocketEngine } from "../../../api/watch/web-socket-engine.ts";
import { startApi } from "../../kit/api/harness.ts";
import { until } from "../../kit/until.ts";

const [text, binary, ping, final] = [1, 2, 9, 0x80];

/** `isPadded` spells a short length with two more bytes, which RFC 6455 forbids and `ws` accepts. */
function frame(first: number, payload: Buffer | string, isPadded = false): Buffer {
  const bytes = Buffer.from(payload);
  const mask = [0x12, 0xa4, 0x00, 0x7f];
  const length =
    bytes.length > 125 || isPadded
      ? [0xfe, bytes.length >> 8, bytes.length & 0xff]
      : [0x80 | bytes.length];
  return Buffer.from([first, ...length, ...mask, ...bytes.map((byte, i) => byte ^ mask[i % 4])]);
}

/** A WebSocket whose chunks are offered to `take` first, as the read throttle does. */
async function openSocket() {
  const connection = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() });
  const headers = {
    upgrade: "websocket",
    "sec-websocket-version": "13",
    "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==",
  };
  const [received, taken] = [[], []];
  const { promise, resolve } = Promise.withResolvers();
  new WebSocketEngine({ noServer: true }).handleUpgrade(
    { method: "GET", headers },
    connection,
    Buffer.alloc(0),
    resolve,
  );
  await once(connection, "resume");
  const webSocket = (await promise).on("message", (data) => received.push(String(data)));
  const input = inputOf(connection);
  input.onPacket = (packet) => {
    if (packet.startsWith("declined")) return false;
    received.push(`4${packet}`);
    taken.push(packet);
    return true;
  };
  const read = (chunk: Buffer) => input.take(chunk) || connection.push(chunk);
  return { connection, webSocket, input, read, received, taken };
}

test("takes a whole small message, and leaves every other chunk to ws", async () => {
  const { read, received, taken } = await openSocket();
  const sent = ["4a", `4${"b".repeat(124)}`, `4${"c".repeat(125)}`, "4é", "3", "4declined", ""];
  sent.push(`4${"d".repeat(5_000)}`, "4e");
  for (const message of sent) read(frame(final | text, message));
  read(frame(final | binary, "4f"));
  read(frame(final | ping, "4g"));
  read(frame(final | text, "4h"));
  expect(received).toEqual([...sent, "4f", "4h"]);
  expect(taken.map((packet) => packet[0]).join("")).toBe("abceh");
});

test("does not take bytes within another message for a frame", async () => {
  const { read, received, taken } = await openSocket();
  const inner = frame(final | text, "4inner");
  read(Buffer.from([final | binary, 0x80 | inner.length, 0, 0, 0, 0]));
  read(inner);
  expect([received, taken]).toEqual([[String(inner)], []]);
});

test("takes nothing ahead of buffered input, while output waits, or after a close", async () => {
  const message = frame(final | text, "4a");
  const buffered = await openSocket();
  buffered.input.setReading(false);
  buffered.connection.push(Buffer.from(message));
  const writing = await openSocket();
  writing.connection.cork();
  writing.webSocket.send("unread");
  const closing = await openSocket();
  closing.webSocket.close();
  expect([buffered, writing, closing].map(({ input }) => input.take(message))).toEqual([
    false,
    false,
    false,
  ]);
  closing.webSocket.terminate();
});

test("delivers each message once and in order, however it is fragmented and cut", async () => {
  const message = fc.record({
    length: fc.oneof(fc.nat(8), fc.integer({ min: 120, max: 130 })),
    form: fc.constantFrom("whole", "whole", "padded", "fragments"),
    cut: fc.constantFrom("alone", "alone", "joined", 1, 3, 7),
  });
  const property = fc.asyncProperty(fc.array(message), async (messages) => {
    const { read, received, input } = await openSocket();
    const sent = messages.map(({ length }, i) => `4${i}${"x".repeat(length)}`);
    let unsent = Buffer.alloc(0);
    for (const [i, { form, cut }] of messages.entries()) {
      const frames =
        form === "fragments"
          ? [frame(text, "4"), frame(final | ping, "p"), frame(final, sent[i].slice(1))]
          : [frame(final | text, sent[i], form === "padded")];
      unsent = Buffer.concat([unsent, ...frames]);
      if (cut === "joined") continue;
      const end = unsent.length - (cut === "alone" ? 0 : cut);
      read(unsent.subarray(0, end));
      unsent = unsent.subarray(end);
      expect(input.frames.isBetweenMessages).toBe(cut === "alone");
    }
    if (unsent.length > 0) read(unsent);
    expect(received).toEqual(sent);
  });
  await fc.assert(property);
});

test("follows a frame whose length has eight bytes", async () => {
  const { read, received, taken } = await openSocket();
  read(Buffer.from([final | text, 0xff, 0, 0, 0, 0, 0, 1, 0, 1, 0, 0, 0, 0]));
  read(Buffer.alloc(65_537, "x"));
  read(frame(final | text, "4a"));
  expect([received.map(({ length }) => length), taken]).toEqual([[65_537, 2], ["a"]]);
});

test("counts nothing that ws discards after it has rejected a message", async () => {
  const { read, input, webSocket } = await openSocket();
  const rejected = once(webSocket, "error");
  read(Buffer.from([final | text, 0xff, 0, 0, 0, 1, 0, 0, 0, 0]));
  await rejected;
  read(Buffer.alloc(10_000));
  expect(input.frames.unfinishedBytes).toBe(0);
  webSocket.terminate();
});

/** Sends a handshake to a node. `text` has all that the node has sent so far. */
async function handshake(watch: object, header = "") {
  const api = await startApi({ watch: { unauthenticatedMsMax: 60_000, ...watch } });
  const socket = connect(api.api.port, "127.0.0.1").on("error", () => undefined);
  onTestFinished(() => {
    socket.destroy();
    return api.stop();
  });
  const peer = { api, socket, text: "" };
  socket.on("data", (chunk) => {
    peer.text += chunk.toString("latin1");
  });
  socket.write(
    `GET /v1/socket.io/?EIO=4&transport=websocket HTTP/1.1\r\nHost: 127.0.0.1:${api.api.port}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n${header}\r\n`,
  );
  await once(socket, "data");
  return peer;
}

test.each([
  ["Content-Length: 5", 400],
  ["Transfer-Encoding: chunked", 400],
  ["Content-Length: 0", 101],
])("a handshake with %s gets status %i", async (header, status) => {
  const { text, socket } = await handshake({}, `${header}\r\n`);
  expect(text).toMatch(`HTTP/1.1 ${status} `);
  if (status === 400) await until(() => socket.destroyed);
});

test("a message that comes while a pong is due restarts the wait for that", async () => {
  const peer = await handshake({ pingIntervalMs: 100, pingTimeoutMs: 5_000 });
  peer.socket.write(frame(final | text, "40/watch,"));
  const pings = () => peer.text.split("\x81\x012").length - 1;
  await until(() => peer.text.includes("hello") && pings() === 1);
  peer.socket.write(frame(final | text, "3"));
  await until(() => pings() === 2);
  await setTimeout(500);
  const sentAtMs = performance.now();
  peer.socket.write(frame(final | text, '42/watch,["ping",{}]'));
  await once(peer.socket, "data");
  // Only the close frame follows. Timers count from the start of their event-loop iteration.
  expect(performance.now() - sentAtMs).toBeGreaterThan(4_750);
});

test("the bytes of an incomplete message count toward the backlog", async () => {
  const { api, socket } = await handshake({});
  // A whole fragment of 100 bytes, and 20 of the next one's 100. Each has a mask of 4.
  const fragment = (opcode: number, sent: number) =>
    Buffer.from([opcode, 0x80 | 100, 0, 0, 0, 0, ...Buffer.alloc(sent, "x")]);
  socket.write(Buffer.concat([fragment(1, 100), fragment(0, 20)]));
  await expect
    .poll(async () => (await api.api.metrics.render()).text)
    .toContain("\nkeyhold_watch_backlog_bytes 128\n");
});
