import { EventEmitter } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { expect, test, vi } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { pingFrame } from "../../../../src/node/transport/frame.ts";
import { IncomingStream } from "../../../../src/node/transport/incoming-stream.ts";
import { keepaliveHeaders } from "../../../../src/node/transport/keepalive.ts";

test("a receiver sends four keepalives in a timeout", () => {
  const headers = keepaliveHeaders(1_000);
  const request = Object.assign(new EventEmitter(), { headers });
  const response = { on: vi.fn(), writeHead: vi.fn(), flushHeaders: vi.fn(), write: vi.fn() };
  const stream = IncomingStream.open({
    receiver: toNodeId("n1"),
    sender: toNodeId("n2"),
    headers: {},
    peerUrl: undefined,
    incarnationId: "run",
    peerTimeoutMs: 1_000,
    request: request as IncomingMessage,
    response: response as unknown as ServerResponse,
    onMessage: () => null,
    onReport: () => undefined,
    onClosed: () => undefined,
  });
  for (let interval = 0; interval < 8; interval++) {
    request.emit("data", pingFrame);
    stream.tick();
  }
  expect(response.write).toHaveBeenCalledTimes(4);
});
