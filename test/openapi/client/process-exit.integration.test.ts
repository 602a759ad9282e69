import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

/** Runs a program that never closes its client. Resolves with what it says as it exits. */
async function run(body: string) {
  const program = `
    import { createRequire } from "node:module";
    import { createClient, unwrap } from "@keyhold/client";
    const client = createClient("${connect.endpoints()[0]}");
    const modules = createRequire(import.meta.url).cache;
    const hasSockets = () => Object.keys(modules).some((path) => path.includes("/ws/"));
    ${body}
    await new Promise((resolve) => setImmediate(resolve));
    const keepers = process.getActiveResourcesInfo().filter((kind) => /TCP|Timeout/.test(kind));
    process.on("exit", () => console.log(JSON.stringify({ hasSockets: hasSockets(), keepers })));`;
  const { stdout } = await promisify(execFile)(process.execPath, [
    "--input-type=module",
    "-e",
    program,
  ]);
  return JSON.parse(stdout);
}

test("a short script loads no socket library", async () => {
  const body = `await unwrap(client.config.put("k", 1)); await unwrap(client.config.get("k"));`;
  expect(await run(body)).toEqual({ hasSockets: false, keepers: [] });
});

test("a watch keeps its process alive, and the idle connection after it does not", async () => {
  const body = `
    for await (const { kind } of client.watch({ prefix: "late" })) {
      if (kind === "events") break;
      if (kind !== "synced") continue;
      const { leaseId } = await unwrap(client.leases.grant({ ttlMs: 60_000 }));
      setTimeout(() => (globalThis.put = client.config.put("late", leaseId)), 1_500).unref();
    }
    await unwrap(globalThis.put);
    await unwrap(client.config.get("late"));`;
  expect(await run(body)).toEqual({ hasSockets: true, keepers: [] });
});
