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
    const keepers = process.getActiveResourcesInfo().filter((kind) => /TCP|Timeout|Write/.test(kind));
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

test.each([
  ["a request of its own", "[1]"],
  ["a batch", "[1, 2]"],
  ["a large upload", "[Buffer.alloc(2 ** 25)]"],
])("a write that is aborted in %s does not keep its process alive", async (_, values) => {
  const body = `
    const { createServer } = await import("node:http");
    const task = new AbortController();
    const silent = createServer(({ method, socket }, response) => {
      socket.unref();
      if (method === "GET") response.writeHead(200, { "keyhold-position": "s.1" }).end("{}");
      else task.abort();
    });
    await new Promise((resolve) => silent.unref().listen(0, "127.0.0.1", resolve));
    const { config } = createClient("http://127.0.0.1:" + silent.address().port);
    await Promise.all(${values}.map((value) => config.put("k", value, { signal: task.signal })));
    task.signal.aborted || process.exit(1);
    await new Promise((resolve) => setImmediate(resolve));`;
  expect((await run(body)).keepers).toEqual([]);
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

test.each(["", "process.exit();"])(
  "an unchecked failure is printed at the exit: %j",
  async (end) => {
    const program = `
    import { createClient } from "@keyhold/client";
    const client = createClient("${connect.endpoints()[0]}");
    globalThis.kept = await client.config.put("absent", 1, { expect: "exists" });
    ${end}`;
    const { stderr } = await promisify(execFile)(process.execPath, [
      "--input-type=module",
      "-e",
      program,
    ]);
    expect(stderr).toMatch(/^keyhold: config.put of "absent" failed with revision_mismatch.*\n$/);
  },
);

test("an error that the function of an ignored using throws is an unhandled rejection", async () => {
  const body = `void client.locks.using("ignored", () => { throw new Error("not awaited"); });`;
  await expect(run(body)).rejects.toThrow(/^Error: not awaited$/m);
});
