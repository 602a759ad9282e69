/**
 * Feature flags in an Express app. Requests read the flags from memory, and a watch updates every
 * instance.
 *
 * Start a cluster with `make run`, then:
 *   node openapi/examples/feature-flags.ts [URL...]
 *   keyhold put flags/banner '"Closed on Monday"'
 */
import type { AddressInfo } from "node:net";
import express from "express";
import { z } from "zod";
import { createClient, unwrap } from "../client/index.ts";

const urls = process.argv.slice(2);
const client = createClient({ endpoints: urls.length > 0 ? urls : ["http://127.0.0.1:7001"] });

const flags = client.config.live("flags/", {
  schema: z.object({ checkout: z.enum(["old", "new"]), banner: z.string().max(80).nullable() }),
  defaults: { checkout: "old", banner: null },
});
// Serve nothing without the stored flags.
await unwrap(flags.ready());

const app = express();
app.get("/", (_request, response) => {
  const { checkout, banner } = flags.value;
  response.json({ checkout, banner });
});
app.get("/health", (_request, response) => {
  // Report stale flags, but do not fail the health check for them.
  response.json({ flags: flags.status });
});

const server = app.listen(0, "127.0.0.1", () => {
  process.stdout.write(`http://127.0.0.1:${(server.address() as AddressInfo).port}\n`);
});
for (const signal of ["SIGINT", "SIGTERM"])
  process.on(signal, () => {
    server.close();
    client.close();
  });
