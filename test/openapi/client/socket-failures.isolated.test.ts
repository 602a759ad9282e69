import { once } from "node:events";
import { createServer } from "node:net";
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
