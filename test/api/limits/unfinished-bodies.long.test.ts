import { connect, type Socket } from "node:net";
import { afterEach, expect, test } from "vitest";
import { defaultApiLimits } from "../../../api/limits/defaults.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { bytesKept } from "../../kit/kept-memory.ts";

const MIB = 1024 * 1024;
const limits = { ...defaultApiLimits.bodies, unfinishedBytesMax: 8 * MIB };

let api: TestApi | undefined;
const sockets: Socket[] = [];
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  await api?.stop();
  api = undefined;
});

async function start(): Promise<TestApi> {
  api = await startApi({ limits: { bodies: limits, bodyTimeoutMs: 60_000 } });
  return api;
}

const delay = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

async function gauge(running: TestApi, name: string): Promise<number> {
  const { text } = await running.api.metrics.render();
  return Number(new RegExp(`^${name} (\\S+)$`, "m").exec(text)?.[1]);
}

/** Begins a request; what is answered is collected. */
function begin(
  running: TestApi,
  head: string,
): { readonly socket: Socket; readonly answer: () => string } {
  const socket = connect(running.api.port, "127.0.0.1");
  let answer = "";
  socket.on("error", () => undefined);
  socket.on("data", (chunk: Buffer) => {
    answer += chunk.toString();
  });
  socket.write(`${head}\r\nHost: 127.0.0.1:${running.api.port}\r\n`);
  sockets.push(socket);
  return { socket, answer: () => answer };
}

test("300 values that lack one byte take a bounded amount of memory, and honest writes of any size pass beside them", async () => {
  const running = await start();
  const before = bytesKept();
  const almost = Buffer.alloc(MIB - 1, "x");
  const answers: (() => string)[] = [];
  const statuses = new Set<number>();
  let most = 0;
  for (let i = 0; i < 300; i += 1) {
    const { socket, answer } = begin(running, `PUT /v1/config/b/${i} HTTP/1.1`);
    answers.push(answer);
    socket.write(`Content-Length: ${MIB}\r\n\r\n`);
    socket.write(almost);
    if (i % 20 !== 0) continue;
    statuses.add((await send(running, "PUT", "/v1/config/small", { body: "1" })).status);
    statuses.add(
      (await send(running, "PUT", "/v1/config/large", { body: "y".repeat(MIB - 2) })).status,
    );
    most = Math.max(most, await gauge(running, "keyhold_bodies_unfinished_bytes"));
  }
  while ((await gauge(running, "keyhold_bodies_ended_total")) < 280) await delay(20);
  expect([...statuses].sort()).toEqual([200, 201]);
  expect(most).toBeGreaterThan(MIB);
  expect(most).toBeLessThanOrEqual(limits.unfinishedBytesMax);
  expect(bytesKept() - before).toBeLessThan(100 * MIB);
  const refused = () => answers.map((answer) => answer()).filter((text) => text.length > 0);
  await expect.poll(() => refused().length).toBeGreaterThan(200);
  for (const text of refused()) {
    expect(text).toMatch(
      /^HTTP\/1\.1 503 [\s\S]*"code":"overloaded"[\s\S]*"limit":"unfinishedBodyBytes"/,
    );
    expect(text).toMatch(/connection: close/i);
  }
}, 60_000);

test("of a body in tiny chunks its bytes are held, not the framing", async () => {
  const running = await start();
  const before = bytesKept();
  const { socket } = begin(running, "PUT /v1/config/tiny HTTP/1.1");
  socket.write("Transfer-Encoding: chunked\r\n\r\n");
  const unit = Buffer.from(`1;${"e".repeat(8_000)}\r\na\r\n`.repeat(500));
  for (let i = 0; i < 50; i += 1) await new Promise((resolve) => socket.write(unit, resolve));
  expect(await gauge(running, "keyhold_bodies_unfinished_bytes")).toBeLessThanOrEqual(64 * 1024);
  expect(bytesKept() - before).toBeLessThan(60 * MIB);
}, 60_000);
