import { createServer, type Server } from "node:http";
import { Gauge, Registry } from "@prometheus-io/client";
import type { BridgeCounts } from "./bridge.ts";

/**
 * Serves `GET /metrics` on a loopback port until the server is closed. Rejects if the port is in
 * use.
 */
export async function serveMetrics(port: number, counts: BridgeCounts): Promise<Server> {
  const registry = new Registry();
  const add = (name: string, help: string, read: () => number) =>
    registry.registerMetric(
      new Gauge({
        name: `keyhold_bridge_${name}`,
        help,
        registers: [],
        collect() {
          this.set(read());
        },
      }),
    );
  add("active", "1 if this bridge holds the lock and writes to Redis, 0 if it is on standby", () =>
    counts.isActive ? 1 : 0,
  );
  add("revision", "Latest revision that this bridge has confirmed in Redis", () => counts.revision);
  add(
    "writes",
    "Number of revisions and full copies that this bridge has written to Redis",
    () => counts.writes,
  );
  add("failures", "Number of times that mirroring failed and was restarted", () => counts.failures);
  add(
    "last_write_timestamp_seconds",
    "Unix time at which this bridge last confirmed that Redis was up to date",
    () => counts.lastWriteMs / 1000,
  );
  const server = createServer((request, response) => {
    if (request.url !== "/metrics") return void response.writeHead(404).end();
    void registry
      .metrics()
      .then((text) => response.writeHead(200, { "Content-Type": registry.contentType }).end(text));
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen({ host: "127.0.0.1", port }, resolve);
  });
  return server;
}
