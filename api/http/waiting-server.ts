/**
 * Stands in for the API while a node waits to form or join a cluster, so that probes and
 * `keyhold doctor` can see the cause. `/livez` is 200, `/readyz` is 503 `not_ready`, and `/metrics`
 * has only the reason. Everything else is 503 `no_leader`, which makes clients retry on another node.
 * The node has no tokens to check yet, so no response says more than `/readyz`.
 */
import { createServer, type IncomingMessage } from "node:http";
import type { Wait } from "../../src/core/base/waiting.ts";
import { UnauthenticatedConnections } from "../../src/node/net/unauthenticated-connections.ts";
import { terminateTls } from "../../src/node/security/tls/tls-port.ts";
import { noLeaderProblem, notReady, problemReply } from "../contract/problem.ts";
import type { Reply } from "../contract/reply.ts";
import { defaultApiLimits } from "../limits/defaults.ts";
import { metricSpecs } from "../metrics/definitions.ts";
import { type ApiTls, type ListenOptions, listen } from "./listen.ts";
import { jsonHeaders } from "./responder.ts";

const connectionsMax = 256;

export type WaitingServer = {
  /** Sets the cause. The first call opens the port. */
  show(cause: Wait): void;
  /** Resolves when the port is free. */
  close(): Promise<void>;
};

export function createWaitingServer(options: {
  readonly listen: ListenOptions;
  readonly tls: ApiTls | undefined;
  readonly onListenFailed: (error: unknown) => void;
}): WaitingServer {
  const { handshakes, headersTimeoutMs } = defaultApiLimits;
  let cause: Wait;
  let listening: Promise<unknown> | undefined;
  const server = createServer((request, response) => {
    const { status, headers, body } = replyTo(request, cause);
    response.writeHead(status, [...headers, "Connection", "close"]).end(body);
  });
  server.maxConnections = connectionsMax;
  server.timeout = headersTimeoutMs;
  const waiting = new UnauthenticatedConnections(handshakes);
  return {
    show(next) {
      cause = next;
      if (listening !== undefined) return;
      if (options.tls !== undefined) {
        terminateTls(server, {
          ...options.tls,
          versionMin: "TLSv1.2",
          handshakeMsMax: headersTimeoutMs,
          waiting,
          refuse: () => undefined,
          onPlain: (socket) => socket.destroy(),
          onWrongCertificate: (socket) => socket.destroy(),
          onFailed: () => undefined,
        });
      }
      listening = listen(server, options.listen).catch(options.onListenFailed);
    },
    async close() {
      await listening;
      if (!server.listening) return;
      await new Promise((resolve) => {
        server.close(resolve);
        server.closeAllConnections();
        waiting.closeAll();
      });
    },
  };
}

function replyTo({ url = "" }: IncomingMessage, { detail, ...waiting }: Wait): Reply {
  const [path, query] = url.split("?");
  if (path === "/livez")
    return { status: 200, headers: jsonHeaders, body: JSON.stringify({ status: "ok" }) };
  if (path === "/metrics") return metricsReply(waiting);
  if (path !== "/readyz")
    return problemReply({ ...noLeaderProblem(detail), extensions: { waiting } });
  const checks = new URLSearchParams(query).has("verbose")
    ? [{ name: "formation", ok: false, reason: waiting.reason, detail }]
    : undefined;
  return problemReply(notReady(`formation: ${detail}`, checks));
}

function metricsReply({ reason }: Pick<Wait, "reason">): Reply {
  const name = "keyhold_not_ready";
  const { help, type } = metricSpecs[name];
  return {
    status: 200,
    headers: ["Content-Type", "text/plain; version=0.0.4; charset=utf-8"],
    body: `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${name}{reason="${reason}"} 1\n`,
  };
}
