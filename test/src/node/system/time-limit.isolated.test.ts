// The other side responds at once, while this process is blocked beyond its time limit.
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { httpNodeCall } from "../../../../api/http/node-call.ts";
import { readText, requestText, send } from "../../../../src/node/system/http-client.ts";
import { lookup } from "../../../../src/node/system/lookup.ts";
import { Subprocess } from "../../../../src/node/system/subprocess.ts";
import { TimeLimit, timeLimitSignal, timeLimits } from "../../../../src/node/system/time-limit.ts";
import { block } from "../../../kit/block.ts";

const timeoutMs = 400;
let server: Worker;
let url: string;
beforeAll(async () => {
  server = new Worker(
    `const server = require("node:http").createServer(({ url }, response) => {
      if (url !== "/parts") return response.end("whole");
      response.write("first ");
      setTimeout(() => response.end("second"), 50);
    });
    server.listen(0, "127.0.0.1", () => require("node:worker_threads").parentPort.postMessage(server.address().port));`,
    { eval: true },
  );
  url = `http://127.0.0.1:${(await once(server, "message"))[0]}`;
});
afterAll(() => server.terminate());

test("no wait for a response blames the other side for a pause of this process", async () => {
  const program = "serve((request, respond) => respond(request));";
  const child = new Subprocess({ program, args: [], flags: [], env: {}, failure: Error });
  onTestFinished(() => child.kill(new Error("the test has ended")));
  const ask = (afterMs) => child.request("echo", { afterMs, error: () => new Error("late") });
  await ask(60_000);
  const streamed = await send({ url: `${url}/parts`, timeoutMs: 60_000, stallMs: timeoutMs });
  const forwarded = { url, path: "/", method: "GET", headers: {}, timeoutMs };

  const results = Promise.allSettled([
    readText(streamed.body, 100),
    requestText({ url, timeoutMs, bytesMax: 100 }).then(({ text }) => text),
    fetch(url, { signal: timeLimitSignal(timeoutMs) }).then((response) => response.text()),
    httpNodeCall(timeLimits, undefined, lookup)(forwarded).then((result) => result.value?.body),
    ask(timeoutMs),
  ]);
  await new Promise(setImmediate);
  // Only the timers that are already running can fire. The responses may then take any time.
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  block(timeoutMs + 50);
  expect((await results).map(({ value, reason }) => value ?? String(reason))).toEqual([
    "first second",
    "whole",
    "whole",
    "whole",
    "echo",
  ]);
});

test("a restart postpones a limit, but revives none that has passed or was cancelled", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const fired = [];
  const [kept, cancelled] = ["kept", "cancelled"].map(
    (name) => new TimeLimit(100, () => fired.push(name)),
  );
  cancelled.cancel();
  const after = (ms) => {
    for (const limit of [kept, cancelled]) limit.restart();
    vi.advanceTimersByTime(ms);
    return [...fired];
  };
  expect([after(90), after(90), after(110), after(110)]).toEqual([[], [], ["kept"], ["kept"]]);
});
