/** A node whose responses a test scripts. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { onTestFinished } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { ManualClock } from "./manual-clock.ts";

export type ReceivedRequest = {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingMessage["headers"];
  readonly body: Buffer;
  readonly json: () => unknown;
};

/** How to handle a request: respond, drop the connection, or hang. */
export type FakeResponse =
  | {
      readonly kind: "json";
      readonly status: number;
      readonly body: unknown;
      readonly headers?: Record<string, string>;
    }
  | {
      readonly kind: "raw";
      readonly status: number;
      readonly body: string;
      readonly contentType: string;
    }
  | { readonly kind: "drop" }
  | { readonly kind: "hang" };

export type FakeNode = {
  readonly url: string;
  readonly received: ReceivedRequest[];
  reply: (received: ReceivedRequest, count: number) => FakeResponse | Promise<FakeResponse>;
  readonly close: () => Promise<void>;
};

export function json(
  status: number,
  body: unknown,
  headers: Record<string, string> = {},
): FakeResponse {
  return { kind: "json", status, body, headers };
}

/** An error response. `extra` has the fields specific to its code. */
export function problem(status: number, code: string, extra: object = {}): FakeResponse {
  const body = {
    type: `urn:keyhold:problem:${code}`,
    title: code,
    status,
    detail: code,
    code,
    ...extra,
  };
  return json(status, body, { "content-type": "application/problem+json" });
}

/**
 * Starts a scripted HTTP node on a free loopback port. It records its requests, and stops when the
 * test ends.
 */
export async function startFakeNode(reply: FakeNode["reply"]): Promise<FakeNode> {
  const received: ReceivedRequest[] = [];
  const server = createServer((request, response) => {
    void serve(node, request, response);
  });
  server.on("upgrade", (_, socket) =>
    socket
      .on("error", () => {})
      .end("HTTP/1.1 400 Bad Request\r\n\r\n")
      .resume(),
  );
  const node: FakeNode = { received, reply, ...(await listen(server)) };
  return node;
}

/** Starts a fake node, and a client of it that has a manual clock and never backs off. */
export async function connectToFakeNode(reply: FakeNode["reply"]) {
  const clock = new ManualClock();
  const node = await startFakeNode(reply);
  const environment = { clock, random: () => 0, warn: () => {} };
  const client = createClient({ endpoints: [node.url], environment });
  onTestFinished(() => client.close());
  return { clock, node, client };
}

/** Serves on a free loopback port until `close` is called or the test ends. */
export async function listen(
  server: Server,
  stop = (done: () => void): unknown => server.close(done),
) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const close = () =>
    new Promise<void>((resolve) => {
      stop(() => resolve());
      server.closeAllConnections();
    });
  onTestFinished(close);
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, close };
}

async function serve(
  node: FakeNode,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  const body = Buffer.concat(chunks);
  const url = new URL(request.url ?? "/", "http://node");
  const received: ReceivedRequest = {
    method: request.method ?? "",
    path: url.pathname,
    query: url.searchParams,
    headers: request.headers,
    body,
    json: () => JSON.parse(body.toString("utf8")) as unknown,
  };
  // Each client sends this probe before its first mutation. It is not part of any script.
  if (received.path === "/livez") {
    response.writeHead(200, { "content-type": "application/json", "keyhold-position": "s1.7" });
    response.end('{"status":"ok"}');
    return;
  }
  node.received.push(received);
  const reply = await node.reply(received, node.received.length);
  switch (reply.kind) {
    case "json":
      response.writeHead(reply.status, { "content-type": "application/json", ...reply.headers });
      response.end(JSON.stringify(reply.body));
      return;
    case "raw":
      response.writeHead(reply.status, { "content-type": reply.contentType });
      response.end(reply.body);
      return;
    case "drop":
      request.socket.destroy();
      return;
    case "hang":
      return;
    default:
      throw new Error(`unknown answer ${JSON.stringify(reply satisfies never)}`);
  }
}
