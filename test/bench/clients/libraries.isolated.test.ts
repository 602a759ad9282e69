import { once } from "node:events";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { projectRoot } from "../../kit/project-root.ts";
import { libraries } from "./libraries.ts";

test("an SDK client does not reuse the idle connection of another", async () => {
  const ports = new Set<number>();
  const server = createServer((request, response) => {
    if (request.method === "PUT") ports.add(request.socket.remotePort);
    response.setHeader("content-type", "application/json").end('{"modRevision":1}');
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const target = { urls: [`http://127.0.0.1:${server.address().port}`], root: projectRoot() };
  for (let caller = 0; caller < 5; caller++) await (await libraries.sdk(target)).put(caller);
  expect(ports.size).toBe(5);
});
