// Starts the API on a real node and sends requests to it. Every response is validated against the
// OpenAPI spec and recorded.

import { request as httpRequest, type IncomingHttpHeaders } from "node:http";
import supertest from "supertest";
import { createContract } from "../../../api/contract/contract.ts";
import type { ApiTls } from "../../../api/http/listen.ts";
import type { Pages } from "../../../api/http/pages.ts";
import type { ApiLimits } from "../../../api/limits/defaults.ts";
import type { ApiPorts } from "../../../api/ports.ts";
import { type ApiServer, createApiServer } from "../../../api/server.ts";
import { document } from "../../../openapi/generated/document.ts";
import { Scheduler } from "../../../src/core/flow/scheduler.ts";
import { clusterVersionSupported } from "../../../src/core/machine/versions.ts";
import { writeSnapshot } from "../../../src/node/backup/snapshot-writer.ts";
import { realApiPorts, realTime } from "../../../src/server/real-ports.ts";
import { refuseSecretsIn } from "../logged-secrets.ts";
import { until } from "../until.ts";
import { type Observed, record } from "./contract-recorder.ts";
import { FaultyService } from "./faulty-service.ts";
import { testLimits } from "./limits.ts";
import { type PendingLimits, type RealNode, startRealNode } from "./real-node.ts";
import { skippableTime } from "./skippable-time.ts";

/** A node with its API on a free port. */
export type TestApi = {
  readonly api: ApiServer;
  readonly service: FaultyService;
  readonly url: string;
  /** What the API logged, in order. */
  readonly logged: { readonly level: string; readonly message: string; readonly fields: object }[];
  /**
   * Moves the API's monotonic clock ahead, and runs once each of its timers that is then due. Its
   * other timers and the node keep real time.
   */
  skip(ms: number): void;
  stop(): Promise<void>;
};

export type StartOptions = {
  readonly limits?: Partial<ApiLimits>;
  readonly watch?: Partial<ApiLimits["watch"]>;
  readonly voters?: readonly string[];
  /** Lower limits for the node's pending requests. */
  readonly pending?: Partial<PendingLimits>;
  readonly hostNames?: readonly string[];
  readonly noLeaderAdvice?: () => string;
  readonly pages?: Pages;
  readonly auth?: "off" | "required";
  readonly etcdApi?: boolean;
  readonly tls?: ApiTls;
  readonly verifyJwt?: ApiPorts["verifyJwt"];
  readonly signOn?: ApiPorts["signOn"];
  /** Replaces the API's requests to other nodes. */
  readonly callNode?: ApiPorts["callNode"];
  /** Replaces the API's monotonic clock. Timers and the node keep real time. */
  readonly monotonicMs?: () => number;
  /** Time slices end after an amount of work only, so a busy machine does not split a burst. */
  readonly untimedSlices?: boolean;
};

const contract = createContract(document);

/**
 * Starts an API on a new node. Resolves once the node leads at the newest cluster version. A node
 * with other voters never has a quorum, so it is returned at once.
 */
export async function startApi(options: StartOptions = {}): Promise<TestApi> {
  const scheduler = options.untimedSlices
    ? new Scheduler({ nowMs: () => 0, soon: setImmediate })
    : realTime.scheduler;
  const real: RealNode = await startRealNode(options.voters, options.pending, false, scheduler);
  const service = new FaultyService(real.node);
  const logged: { level: string; message: string; fields: object }[] = [];
  const log = (level: string) => (fields: object, message: string) =>
    void logged.push({ level, message, fields });
  const { monotonicMs, timers, skip } = skippableTime();
  const { callNode } = options;
  const ports = { ...realApiPorts(), timers, scheduler, ...(callNode && { callNode }) };
  const clock = { ...ports.clock, monotonicMs: options.monotonicMs ?? monotonicMs };
  // The text is generated at once, because these tables are not pinned.
  const fullSnapshot = () => [...writeSnapshot(real.node.inside.tables, real.node.status())];
  const backups = {
    status: async () => undefined,
    openSnapshot: async () => ({ text: fullSnapshot(), close: () => undefined }),
  };
  const api = await createApiServer({
    service,
    ports: { ...ports, clock, backups, verifyJwt: options.verifyJwt, signOn: options.signOn },
    document,
    contract,
    logger: { debug: log("debug"), info: log("info"), warn: log("warn"), error: log("error") },
    limits: { ...testLimits, ...options.limits, watch: { ...testLimits.watch, ...options.watch } },
    listen: { host: "127.0.0.1", port: 0 },
    tls: options.tls,
    ...(options.pages === undefined ? {} : { pages: options.pages }),
    ...(options.auth === undefined ? {} : { auth: options.auth }),
    etcdApi: options.etcdApi ?? false,
    ...(options.hostNames === undefined ? {} : { hostNames: options.hostNames }),
    ...(options.noLeaderAdvice === undefined ? {} : { noLeaderAdvice: options.noLeaderAdvice }),
  });
  if (options.voters === undefined) {
    await until(() => real.node.status().clusterVersion === clusterVersionSupported);
    // Otherwise the node's own `memberHello` could enter the log in the middle of a test.
    await until(
      () => real.node.inside.tables.get("nodes", real.node.status().nodeId) !== undefined,
    );
  }
  return {
    api,
    service,
    url: api.url,
    logged,
    skip,
    async stop() {
      // The connection of a stream that `close` ends would stay open until the deadline.
      const closing = setInterval(() => api.server.closeIdleConnections(), 20);
      await api.close(1_000);
      clearInterval(closing);
      await real.stop();
      refuseSecretsIn(
        logged
          .map((line) =>
            JSON.stringify(line, (_, field) => (field instanceof Error ? field.stack : field)),
          )
          .join("\n"),
      );
    },
  };
}

export type Method = "GET" | "HEAD" | "PUT" | "POST" | "DELETE" | "PATCH" | "OPTIONS";
export type RequestOptions = {
  readonly headers?: Readonly<Record<string, string>>;
  /** An object is sent as JSON with that content type. Text and bytes are sent unchanged. */
  readonly body?: object | string | Buffer;
};

/** A response. `body` is the parsed body if it is JSON. */
export type Answer = {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Record<string, unknown>;
  readonly text: string;
};

/** Sends through supertest, with the headers of an ordinary client. */
export async function send(
  api: TestApi,
  method: Method,
  path: string,
  options: RequestOptions = {},
): Promise<Answer> {
  const { headers = {}, body } = options;
  const test = supertest(api.url)
    [method.toLowerCase() as "get"](path)
    .buffer(true)
    .parse(asBytes as never);
  for (const [name, value] of Object.entries(headers)) test.set(name, value);
  if (typeof body === "object" && !Buffer.isBuffer(body))
    test.set("content-type", "application/json").send(JSON.stringify(body));
  else if (typeof body === "string" && headers["content-type"] === undefined)
    test.set("content-type", "text/plain").send(body);
  // supertest would serialize bytes as a JSON object, whatever their content type.
  else if (body !== undefined) test.serialize(((bytes: Buffer) => bytes) as never).send(body);
  const response = await test;
  return observe({
    method,
    path,
    status: response.status,
    headers: response.headers,
    bytes: bytesOf(response.body),
  });
}

/** Sends with node:http, which leaves malformed paths, headers and bodies unchanged. */
export function sendRaw(
  api: TestApi,
  method: Method,
  path: string,
  options: RawOptions = {},
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const request = httpRequest(
      {
        host: "127.0.0.1",
        port: api.api.port,
        method,
        path,
        headers: options.headers ?? {},
        agent: false,
      },
      (response) => {
        const chunks: Buffer[] = [];
        response.on("data", (chunk: Buffer) => chunks.push(chunk));
        response.on("end", () => {
          const { statusCode = 0, headers } = response;
          resolve(
            observe({ method, path, status: statusCode, headers, bytes: Buffer.concat(chunks) }),
          );
        });
        response.on("error", reject);
      },
    );
    request.on("error", reject);
    request.end(options.body);
  });
}
/** Headers and body of a request that is sent byte for byte. */
export type RawOptions = {
  readonly headers?: Record<string, string | string[]>;
  readonly body?: string | Buffer;
};

type Received = {
  readonly method: string;
  readonly path: string;
  readonly status: number;
  readonly headers: IncomingHttpHeaders | Record<string, string>;
  readonly bytes: Buffer;
};

function observe({ method, path, status, headers, bytes }: Received): Answer {
  const flat = Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [name, String(value)]),
  );
  const text = bytes.toString("utf8");
  const isJson =
    /^application\/(problem\+)?json(;|$)/.test(flat["content-type"] ?? "") && text !== "";
  const body: unknown = isJson ? JSON.parse(text) : undefined;
  const observed: Observed = { method, path, status, headers: flat, body, text };
  record(observed);
  return { status, headers: flat, body: (body ?? {}) as Record<string, unknown>, text };
}

/** superagent's types know parsers of text only; its parsers get the response and a callback. */
function asBytes(
  response: NodeJS.ReadableStream,
  done: (error: Error | null, body: Buffer) => void,
): void {
  const chunks: Buffer[] = [];
  response.on("data", (chunk: Buffer) => chunks.push(chunk));
  response.on("end", () => done(null, Buffer.concat(chunks)));
}

function bytesOf(body: unknown): Buffer {
  return Buffer.isBuffer(body) ? body : Buffer.alloc(0);
}
