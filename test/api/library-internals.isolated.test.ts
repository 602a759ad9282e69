// Each test fails if an upgrade changes a private member that docs/internals/flow-control.md lists.
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { Server } from "socket.io";
import { io } from "socket.io-client";
import { expect, onTestFinished, test, vi } from "vitest";
import { SharedTail } from "../../api/watch/frames.ts";
import { adaptSocket, trackBuffering } from "../../api/watch/socket-adapter.ts";

async function listen(server: ReturnType<typeof createServer>): Promise<number> {
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

test("a net.Socket with a data listener feeds the HTTP parser through push, and asks for more through _read", async () => {
  const server = createServer();
  const client = connect(await listen(server), "127.0.0.1");
  onTestFinished(() => void client.destroy());
  const [socket] = await once(server, "connection");
  const [push, read] = [vi.spyOn(socket, "push"), vi.spyOn(socket, "_read")];
  socket.on("data", () => undefined);
  client.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  await once(server, "request");
  expect(String(push.mock.calls[0]?.[0])).toMatch(/^GET \//);
  await expect.poll(() => read.mock.calls.length).toBeGreaterThan(0);
});

test("Engine.IO's transport emits ready after a write", async () => {
  const http = createServer();
  const server = new Server(http, { transports: ["websocket"] });
  const client = io(`http://127.0.0.1:${await listen(http)}`, {
    transports: ["websocket"],
    reconnection: false,
  });
  onTestFinished(() => {
    client.disconnect();
    server.engine.close();
  });
  const [socket] = await once(server, "connection");
  const { transport } = socket.conn;
  socket.emit("event");
  await once(transport, "ready");
});

test("a shared frame keeps its order, whether or not Engine.IO has buffered packets", async () => {
  const http = createServer();
  const server = new Server(http, { transports: ["websocket"] });
  let isBuffering = () => false;
  server.engine.on("connection", (conn) => (isBuffering = trackBuffering(conn)));
  const connected = once(server.of("/watch"), "connection");
  const client = io(`http://127.0.0.1:${await listen(http)}/watch`, {
    transports: ["websocket"],
    reconnection: false,
  });
  onTestFinished(() => {
    client.disconnect();
    server.engine.close();
  });
  const received: string[] = [];
  client.on("event", ({ text }) => received.push(text));
  const [[socket]] = await Promise.all([connected, once(client, "connect")]);
  const { channel } = adaptSocket(socket, { isBuffering }, () => undefined);
  const buffering = ["a", "b", "ü"].map((text) => {
    socket.emit("event", { text });
    channel.emitShared([
      new SharedTail("event", Buffer.from(`"text":"shared ${text}"}]`)).messageFor("w", false),
    ]);
    return isBuffering();
  });
  expect(buffering).toEqual([false, true, true]);
  await expect.poll(() => received).toEqual(["a", "shared a", "b", "shared b", "ü", "shared ü"]);
});
