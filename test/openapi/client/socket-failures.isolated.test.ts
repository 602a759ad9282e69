import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { createServer } from "node:net";
import { Server } from "socket.io";
import { expect, onTestFinished, test } from "vitest";
import { openWatchSocket } from "../../../openapi/client/connection/socket.ts";

test.each([
  ["is refused", "down", undefined],
  ["is reset", "busy", (peer) => peer.resetAndDestroy()],
  ["is closed", "busy", (peer) => peer.end()],
  ["gets HTTP 503", "busy", (peer) => peer.end("HTTP/1.1 503 No\r\n\r\n")],
  ["gets HTTP 400", undefined, (peer) => peer.end("HTTP/1.1 400 No\r\n\r\n")],
])("a socket whose handshake %s reports the cause %s", async (_, expected, respond) => {
  const server = createServer((peer) =>
    peer.on("error", () => {}).once("data", () => respond(peer)),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const endpoint = `http://127.0.0.1:${server.address().port}`;
  if (respond === undefined) await once(server.close(), "close");

  const socket = openWatchSocket({ endpoint, headers: {} });
  onTestFinished(socket.close);
  const [, , cause] = await new Promise((resolve) => socket.onClose((...given) => resolve(given)));
  expect(cause).toBe(expected);
});

test("a socket carries text both ways, and counts the bytes of an incomplete message", async () => {
  const http = createHttpServer();
  const server = new Server(http, { path: "/v1/socket.io", transports: ["websocket"] });
  await once(http.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close());
  const socket = openWatchSocket({
    endpoint: `http://127.0.0.1:${http.address().port}`,
    headers: {},
  });
  onTestFinished(socket.close);
  const greeted = new Promise((resolve) => socket.on("hello", resolve));
  const [peer] = await once(server.of("/watch"), "connection");
  expect([socket.isDialing(), socket.isUpgraded()]).toEqual([false, true]);
  peer.emit("hello", { node: "ü🔒" });
  expect(await greeted).toEqual({ node: "ü🔒" });
  socket.emit("watch:ack", { watchId: "ü🔒" });
  expect(await once(peer, "watch:ack")).toEqual([{ watchId: "ü🔒" }]);

  // The head of a frame of 100 bytes, and the first of those.
  const before = socket.bytesReceived();
  peer.request.socket.write(Uint8Array.of(0x81, 100, 0x34));
  await expect.poll(() => socket.bytesReceived() - before).toBe(3);
});

test("a socket is dialing while its TLS handshake gets no response", async () => {
  const server = createServer((peer) => peer.on("error", () => {}).resume());
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const socket = openWatchSocket({
    endpoint: `https://127.0.0.1:${server.address().port}`,
    headers: {},
  });
  onTestFinished(socket.close);
  const [peer] = await once(server, "connection");
  await once(peer, "data");
  expect([socket.isDialing(), socket.isUpgraded()]).toEqual([true, false]);
});
