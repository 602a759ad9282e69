import { connect, type Socket } from "node:net";
import { afterEach, describe, expect, test } from "vitest";
import { BodyBudget } from "../../../api/limits/body-budget.ts";
import { defaultApiLimits } from "../../../api/limits/defaults.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";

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

test("a body is reassembled exactly, however it is chunked", async () => {
  const running = await start();
  const value = Array.from({ length: 3_000 }, (_, i) => `piece ${i};`).join("");
  for (const [key, steps] of [
    ["a", [7]],
    ["b", [5_000]],
    ["c", [40_000]],
    ["d", [3, 2_000, 700, 700, 1_024, 1]],
  ] as const) {
    const { socket, answer } = begin(running, `PUT /v1/config/${key} HTTP/1.1`);
    socket.setNoDelay(true);
    const chunked = key !== "a";
    socket.write(
      chunked ? "Transfer-Encoding: chunked\r\n\r\n" : `Content-Length: ${value.length}\r\n\r\n`,
    );
    for (let [at, count] = [0, 0]; at < value.length; count++) {
      const piece = value.slice(at, at + (steps[count % steps.length] ?? 1));
      at += piece.length;
      socket.write(chunked ? `${piece.length.toString(16)}\r\n${piece}\r\n` : piece);
      if (at % 50 === 0) await delay(0);
    }
    if (chunked) socket.write("0\r\n\r\n");
    while (answer() === "") await delay(5);
    expect(answer()).toMatch(/^HTTP\/1\.1 201 /);
    const kept = (await send(running, "GET", `/v1/config/${key}`)).body["value"];
    expect(Buffer.from(String(kept), "base64").toString() === value).toBe(true);
  }
  expect(await gauge(running, "keyhold_bodies_unfinished_bytes")).toBe(0);
}, 60_000);

describe("when incomplete bodies exceed the budget", () => {
  let nowMs = 0;
  const bodyLimits = {
    unfinishedBytesMax: 100,
    smallBytesMax: 4,
    progressWindowMs: 1_000,
    progressBytesMin: 10,
  };
  function budget() {
    const ended: string[] = [];
    const bodies = new BodyBudget(bodyLimits, () => nowMs);
    return { bodies, ended, begin: (name: string) => bodies.begin(() => void ended.push(name)) };
  }

  test("the longest-stalled one is evicted, even if it trickles, not an older active one or the newest", () => {
    const { bodies, ended, begin: open } = budget();
    const [flows, drips, still] = [open("flows"), open("drips"), open("still")];
    flows.grew(20, 20);
    drips.grew(20, 20);
    nowMs += 500;
    still.grew(20, 20);
    nowMs += 1_500;
    flows.grew(20, 40);
    drips.grew(1, 21);
    open("arrives").grew(30, 30);
    expect(ended).toEqual(["drips"]);
    open("next").grew(20, 20);
    expect(ended).toEqual(["drips", "still"]);
    expect(bodies.status).toEqual({ bytes: 90, evictions: 2 });
  });

  test("the oldest is evicted if all are active, and small ones last", () => {
    const { bodies, ended, begin: open } = budget();
    open("small").grew(4, 4);
    nowMs += 10_000;
    open("older").grew(50, 50);
    open("newer").grew(50, 50);
    expect(ended).toEqual(["older"]);
    for (let i = 0; i < 12; i += 1) open(`s${i}`).grew(4, 4);
    expect(ended).toEqual(["older", "newer"]);
    for (let i = 12; i < 24; i += 1) open(`s${i}`).grew(4, 4);
    expect(ended).toEqual(["older", "newer"]);
    open("last").grew(4, 4);
    expect(ended).toEqual(["older", "newer", "small"]);
    expect(bodies.status.bytes).toBe(100);
  });

  test("a complete body is not counted or evicted", () => {
    const { bodies, ended, begin: open } = budget();
    const body = open("complete");
    body.grew(90, 90);
    body.finished();
    body.finished();
    open("other").grew(90, 90);
    expect(ended).toEqual([]);
    expect(bodies.status.bytes).toBe(90);
  });
});
