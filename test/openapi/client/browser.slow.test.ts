/**
 * Runs a bundle of the client without anything from Node.js: no `process`, `require` or `Buffer`.
 */
import { createContext, runInContext } from "node:vm";
import { build } from "esbuild";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createTestCluster, type TestCluster } from "../../../src/server/test-cluster.ts";

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.stop());

const root = new URL("../../..", import.meta.url).pathname;

/** `main(url)` resolves with its results as JSON. */
const program = `
import { createClient } from "./openapi/client/index.ts";
globalThis.main = async (url) => {
  const client = createClient(url);
  const put = await client.config.put("page/bytes", new Uint8Array([0, 1]));
  const locked = await client.locks.using("page", { ttlMs: 5000 }, (hold) => hold.state);
  const got = await client.config.get("page/bytes");
  const told = [put.ok, locked.ok && locked.value, got.ok && got.value.value.length];
  const ready = await client.config.live("page/").ready();
  told.push(ready.ok && ready.value.bytes[1]);
  await client.locks.using("page", { ttlMs: 5000 }, () => client.shutdown({ timeoutMs: 600000 }));
  return JSON.stringify(told);
};`;

/** Returns the bundle and its input files. Rejects if one of them is not available in a browser. */
async function bundlePage(): Promise<{ readonly text: string; readonly files: readonly string[] }> {
  const stdin = { contents: program, resolveDir: root };
  const bundled = await build({
    stdin,
    bundle: true,
    platform: "browser",
    format: "iife",
    minify: true,
    write: false,
    metafile: true,
  });
  if (bundled.warnings.length > 0)
    throw new Error(bundled.warnings.map(({ text }) => text).join("; "));
  return { text: bundled.outputFiles[0]?.text ?? "", files: Object.keys(bundled.metafile.inputs) };
}

/** Only the globals that browsers have too. */
const inBrowsers = [
  ...[
    "AbortController",
    "AbortSignal",
    "Blob",
    "FormData",
    "Headers",
    "ReadableStream",
    "Request",
    "Response",
    "TextDecoder",
  ],
  ...[
    "TextEncoder",
    "URL",
    "URLSearchParams",
    "WebSocket",
    "atob",
    "btoa",
    "clearTimeout",
    "crypto",
    "fetch",
    "performance",
  ],
  ...["queueMicrotask", "setTimeout"],
];

test("a browser bundle reads, writes, locks and watches without Node.js APIs", {
  timeout: 60_000,
}, async () => {
  const { text, files } = await bundlePage();
  expect(files.filter((path) => /^openapi\/(node|redis)|^src|^api/.test(path))).toEqual([]);
  const globals = Object.fromEntries(
    inBrowsers.map((name) => [name, (globalThis as Record<string, unknown>)[name]]),
  );
  const context = createContext(globals);
  runInContext("globalThis.self = globalThis; globalThis.window = globalThis;", context);
  runInContext(text, context);
  // Node.js has a WebSocket of its own from version 22 on. Before that, the watch falls back.
  const reported: unknown = await runInContext(
    `main(${JSON.stringify(cluster.endpoints[0])})`,
    context,
  );
  expect(reported).toBe(JSON.stringify([true, "held", 2, 1]));
});
