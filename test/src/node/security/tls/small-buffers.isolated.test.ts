import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createConnection, createServer as createTcpServer } from "node:net";
import { connect, createServer } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  limitHelloPieces,
  limitWriteSize,
} from "../../../../../src/node/security/tls/small-buffers.ts";
import { certificateOf, lab } from "./lab.ts";

async function connected() {
  const { cert, key } = await certificateOf("n1");
  const server = createServer({ cert, key });
  await once(server.listen(0, "127.0.0.1"), "listening");
  // The chunks that a client reads need not be the records, so a relay collects the encrypted bytes.
  const wire: Buffer[] = [];
  const relay = createTcpServer((near) => {
    const far = createConnection(server.address().port, "127.0.0.1");
    far.on("data", (bytes) => wire.push(bytes));
    near.on("error", String).pipe(far).on("error", String).pipe(near);
  });
  await once(relay.listen(0, "127.0.0.1"), "listening");
  const client = connect({ host: "127.0.0.1", port: relay.address().port, ca: lab.cert });
  const [socket] = await once(server, "secureConnection");
  onTestFinished(() => {
    client.destroy();
    socket.destroy();
    server.close();
    relay.close();
  });
  limitWriteSize(socket);
  return { client, socket, wire };
}

/** A record of TLS 1.3 has a header of 5 bytes, and adds a type and a tag of 17 (RFC 8446, 5.2). */
function* contentSizes(wire: Buffer) {
  for (let at = 0; at < wire.length; at += 5 + wire.readUInt16BE(at + 3))
    yield wire.readUInt16BE(at + 3) - 17;
}

test("large and small writes arrive whole and in order, in records of at most 15 KiB", async () => {
  const { client, socket, wire } = await connected();
  const parts = [
    randomBytes(100_000),
    "ü".repeat(20_000),
    "",
    Buffer.from("a"),
    randomBytes(15_361),
  ];
  const received: Buffer[] = [];
  client.on("data", (bytes) => received.push(bytes));
  for (const part of parts) socket.write(part);
  socket.end();
  await once(client, "end");
  const sent = Buffer.concat(parts.map((part) => Buffer.from(part)));
  expect(Buffer.concat(received).equals(sent)).toBe(true);
  expect(Math.max(...contentSizes(Buffer.concat(wire)))).toBe(15_360);
});

test("a write fails if the connection closes between its pieces", async () => {
  const { client, socket } = await connected();
  client.on("error", () => undefined);
  socket.on("error", () => undefined);
  const written = new Promise((resolve) => socket.write(Buffer.alloc(100_000), resolve));
  socket.destroy();
  expect(await written).toBeInstanceOf(Error);
});

test("a long ClientHello reaches its TLS session in pieces, and the handshake completes", async () => {
  const { cert, key } = await certificateOf("n1");
  const handshakes = createServer({ cert, key });
  const server = createTcpServer();
  await once(server.listen(0, "127.0.0.1"), "listening");
  const ALPNProtocols = ["a", "b", "c", "d", "e"].map((letter) => letter.repeat(250));
  const { port } = server.address();
  const client = connect({ host: "127.0.0.1", port, ca: lab.cert, ALPNProtocols });
  const [socket] = await once(server, "connection");
  onTestFinished(() => {
    client.destroy();
    socket.destroy();
    server.close();
  });
  await once(socket, "readable");
  limitHelloPieces(socket);
  const read = vi.spyOn(socket, "read");
  handshakes.emit("connection", socket);
  await Promise.all([once(client, "secureConnect"), once(handshakes, "secureConnection")]);
  expect(read.mock.results.find(({ value }) => value !== null)?.value).toHaveLength(1_000);
});
