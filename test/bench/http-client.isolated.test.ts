import { createServer, type Server } from "node:net";
import { afterEach, expect, test } from "vitest";
import { HttpClient } from "./http-client.ts";

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

/** A client of a server that responds with `pieces` in separate writes, then does `after`. */
async function clientOf(
  pieces: readonly string[],
  after: "stay" | "close" = "stay",
): Promise<HttpClient> {
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => undefined);
    socket.on("data", async () => {
      for (const piece of pieces) {
        socket.write(piece);
        // Put the next piece in its own packet.
        await new Promise((resolve) => setImmediate(resolve));
      }
      if (after === "close") socket.end();
    });
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return new HttpClient(`http://127.0.0.1:${(server.address() as { readonly port: number }).port}`);
}

const answers = [
  {
    what: "with a length",
    pieces: ["HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello"],
    status: 200,
    body: "hello",
  },
  {
    what: "in pieces",
    pieces: ["HTTP/1.1 20", "1 Created\r\ncontent-length: 4\r\n", "\r\nab", "cd"],
    status: 201,
    body: "abcd",
  },
  {
    what: "in chunks",
    pieces: [
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhel",
      "lo\r\nA\r\n, dear wor\r\n2\r\nld\r\n0\r\n",
      "\r\n",
    ],
    status: 200,
    body: "hello, dear world",
  },
  {
    what: "without a body",
    pieces: ["HTTP/1.1 304 Not Modified\r\nETag: x\r\n\r\n"],
    status: 304,
    body: "",
  },
];
for (const { what, pieces, status, body } of answers) {
  test(`a response ${what} is read completely, and so is the next on the same connection`, async () => {
    const client = await clientOf(pieces);
    expect(await client.send({ method: "GET", path: "/" })).toEqual({ status, body });
    expect(await client.send({ method: "PUT", path: "/", body: "1" })).toEqual({ status, body });
    client.close();
  });
}

test("a connection that closes before the response is complete is an error", async () => {
  const client = await clientOf(["HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhello"], "close");
  await expect(client.send({ method: "GET", path: "/" })).rejects.toThrow(
    "the connection was closed",
  );
});
