import { createServer, type IncomingMessage, type Server } from "node:http";
import { type AddressInfo, connect, type Socket } from "node:net";
import express from "express";
import { afterEach, describe, expect, test } from "vitest";
import { type AppResponse, createNativeClasses } from "../../../../api/http/native-classes.ts";
import { Scheduler } from "../../../../src/core/flow/scheduler.ts";
import { ReadThrottle } from "../../../../src/node/net/read-throttle.ts";
import { realTime } from "../../../../src/server/real-ports.ts";
import { sized } from "../../../kit/size.ts";

const limits = { heldBytesMax: 64 * 1024 * 1024 };
const servers: Server[] = [];

afterEach(async () => {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  }
});

/**
 * A server behind an readThrottle; `handle` answers. Counts the requests that begin within one turn
 * of the event loop.
 */
async function sliced(
  handle: (answer: () => void, request: IncomingMessage) => void,
  heldBytesMax = limits.heldBytesMax,
) {
  // On this clock a request takes a quarter of a millisecond, so a slice has 32.
  const scheduler = new Scheduler({ nowMs: () => seen.total / 4, soon: setImmediate });
  const readThrottle = new ReadThrottle<AppResponse>({ heldBytesMax }, scheduler);
  const seen = { most: 0, present: 0, open: 0, openMost: 0, total: 0 };
  const server = createServer(createNativeClasses(express(), realTime.clock), (request, answer) => {
    const response = answer as AppResponse;
    readThrottle.track(request, response);
    if (seen.present === 0) setImmediate(() => setImmediate(() => (seen.present = 0)));
    seen.present += 1;
    seen.total += 1;
    seen.open += 1;
    seen.most = Math.max(seen.most, seen.present);
    seen.openMost = Math.max(seen.openMost, seen.open);
    handle(() => {
      seen.open -= 1;
      response.end();
    }, request);
  });
  server.on("connection", (socket) => readThrottle.attach(socket));
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return { seen, readThrottle, port: (server.address() as AddressInfo).port };
}

/** Sends so many requests in one piece; settles when all are answered. */
function pipelined(port: number, requests: number): Promise<void> {
  return new Promise((resolve) => {
    let answers = 0;
    const socket = connect(port, "127.0.0.1", () =>
      socket.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".repeat(requests)),
    );
    socket.on("data", (chunk: Buffer) => {
      for (let at = chunk.indexOf("HTTP/1.1 "); at !== -1; at = chunk.indexOf("HTTP/1.1 ", at + 1))
        answers += 1;
      if (answers === requests) socket.destroy();
    });
    socket.on("close", () => resolve());
  });
}

test("2,000 pipelined requests are parsed in slices, and all get a response", async () => {
  const { seen, port } = await sliced((answer) => answer());
  await pipelined(port, 2_000);
  expect(seen.total).toBe(2_000);
  // `most` counts over two iterations, and each may have an inline slice and a queued one.
  expect(seen.most).toBeLessThanOrEqual(128);
});

test("a connection has one request in flight at a time", async () => {
  const { seen, port } = await sliced((answer) => setTimeout(answer, 1));
  const count = sized(200, 1_000);
  await pipelined(port, count);
  expect(seen.total).toBe(count);
  expect(seen.openMost).toBe(1);
});

for (const { name, request } of [
  { name: "without bodies", request: () => "GET / HTTP/1.1\r\nHost: a\r\n\r\n" },
  {
    name: "with bodies",
    request: () =>
      `PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 20\r\n\r\n${"GET /\r\n\r\n".repeat(2)}12`,
  },
  {
    name: "in chunks",
    request: () =>
      "PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n4\r\n\r\n\r\n\r\n0\r\n\r\n",
  },
  {
    name: "with a head of 5,000 bytes",
    request: () => `GET / HTTP/1.1\r\nHost: a\r\nX: ${"a".repeat(5_000)}\r\n\r\n`,
  },
]) {
  test(`however the input is chunked, requests are served one at a time and none is lost: requests ${name}`, async () => {
    const bodies: number[] = [];
    const { seen, port } = await sliced((answer, received) => {
      let bytes = 0;
      received.on("data", (chunk: Buffer) => {
        bytes += chunk.length;
      });
      received.on("end", () => {
        bodies.push(bytes);
        setImmediate(answer);
      });
    });
    const count = 12;
    const sent = Buffer.from(request().repeat(count));
    for (const size of [1, 3, 7, 64, 1_000, sent.length]) {
      [seen.total, seen.openMost] = [0, 0];
      bodies.length = 0;
      await inPieces(port, {
        sent,
        size: Math.max(size, Math.floor(sent.length / 2_000)),
        answers: count,
      });
      expect([seen.total, seen.openMost, new Set(bodies).size], `pieces of ${size}`).toEqual([
        count,
        1,
        1,
      ]);
    }
  });
}

describe.each(
  Object.entries({
    plain: (body: string) => `Content-Length: ${body.length}\r\n\r\n${body}`,
    chunked: (body: string) =>
      `Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`,
  }),
)("%s bodies whose last bytes arrive together", (_name, framed) => {
  test("are handled one slice at a time, and a small one does not wait for all large ones", async () => {
    const sizes: number[] = [];
    const sizesByIteration: number[][] = [];
    const sockets: Socket[] = [];
    const { readThrottle, port, seen } = await sliced((answer, request) => {
      sockets[Number(request.url?.slice(1))] = request.socket;
      let size = 0;
      request.on("data", (chunk: Buffer) => (size += chunk.length));
      request.on("end", () => {
        // A large body takes a whole slice.
        if (size > 2) seen.total += 32;
        if (sizes.push(size) === 1) setImmediate(() => sizesByIteration.push(sizes.splice(0)));
        answer();
      });
    });
    const texts = [...Array(20).fill(70_000), 2].map(
      (size, at) => `PUT /${at} HTTP/1.1\r\nHost: a\r\n${framed("b".repeat(size))}`,
    );
    for (const text of texts)
      connect(port, "127.0.0.1")
        .on("error", () => undefined)
        .write(text.slice(0, -1));
    const isReceived = (text: string, at: number) => sockets[at]?.bytesRead === text.length - 1;
    await expect
      .poll(() => texts.every(isReceived) && readThrottle.status.heldBytes === 0)
      .toBe(true);
    // Like the kernel's reads in one iteration: each in a callback of its own.
    for (const [at, text] of texts.entries())
      setImmediate(() => sockets[at]?.push(Buffer.from(text.slice(-1))));
    await expect.poll(() => sizesByIteration.flat().length).toBe(texts.length);
    expect(
      Math.max(...sizesByIteration.map((some) => some.filter((size) => size > 2).length)),
    ).toBeLessThanOrEqual(2);
    expect(sizesByIteration.flat().indexOf(2)).toBeLessThan(4);
  });
});

test("a large body advances during a flood of small requests", async () => {
  const sockets: Socket[] = [];
  let [received, receivedBeforeLast] = [0, 0];
  const { port, seen } = await sliced((answer, request) => {
    sockets.push(request.socket);
    if (request.method === "PUT") request.on("data", (chunk: Buffer) => (received += chunk.length));
    else if (request.url === "/") answer();
    else receivedBeforeLast = received;
  });
  const open = (text: string) =>
    connect(port, "127.0.0.1")
      .on("error", () => undefined)
      .write(text);
  open("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n");
  await expect.poll(() => seen.total).toBe(1);
  for (let i = 0; i < 65; i += 1) open("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  await expect.poll(() => seen.total).toBe(66);
  const [large, ...others] = sockets.splice(0);
  await new Promise(setImmediate);
  for (const socket of others) socket.push(Buffer.from("GET /again HTTP/1.1\r\nHost: a\r\n\r\n"));
  large?.push(Buffer.alloc(64 * 1024));
  await expect.poll(() => seen.total).toBe(131);
  expect(receivedBeforeLast).toBe(64 * 1024);
});

test("when too much is held, a client that pipelines behind an unfinished response is evicted, and not one that sends a body", async () => {
  const open: (() => void)[] = [];
  const { readThrottle, port } = await sliced((answer, received) => {
    if (received.method === "GET") open.push(answer);
    else received.resume().on("end", answer);
  }, 256 * 1024);
  const one = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
  const greedy = Array.from({ length: 12 }, () => {
    const socket = connect(port, "127.0.0.1", () => socket.write(one.repeat(2_000)));
    return socket.on("error", () => undefined);
  });
  while (readThrottle.status.evictions === 0) await new Promise((resolve) => setImmediate(resolve));
  const body = "b".repeat(60_000);
  for (let round = 0; round < 10; round += 1) {
    const sent = Buffer.from(
      `PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
    );
    expect(await inPieces(port, { sent, size: sent.length, answers: 1 })).toBe(1);
  }
  expect(readThrottle.status.heldBytes).toBeLessThanOrEqual(256 * 1024);
  for (const socket of greedy) socket.destroy();
});

/**
 * Sends in pieces of `size` bytes; settles with how many answers came, when these were so many or
 * the connection ended.
 */
function inPieces(
  port: number,
  {
    sent,
    size,
    answers,
  }: { readonly sent: Buffer; readonly size: number; readonly answers: number },
): Promise<number> {
  return new Promise((resolve) => {
    let seen = 0;
    let at = 0;
    const socket = connect({ port, host: "127.0.0.1", noDelay: true }, () => next());
    const next = (): void => {
      if (at >= sent.length || socket.destroyed) return;
      socket.write(sent.subarray(at, at + size));
      at += size;
      setImmediate(next);
    };
    socket.on("error", () => undefined);
    socket.on("data", (chunk: Buffer) => {
      seen += chunk.toString("latin1").split("HTTP/1.1 ").length - 1;
      if (seen >= answers) socket.destroy();
    });
    socket.on("close", () => resolve(seen));
  });
}
