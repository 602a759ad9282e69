/** The campaign's sampler and check, on one real node under waves of large values. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { buildSync } from "esbuild";
import { describe, expect, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { withSemiSpaceLimit } from "../../src/tools/cli/dev/node-options.ts";
import { freePorts } from "../kit/ports.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { keyholdMain } from "../kit/test-node.ts";
import { get } from "../kit/tls-files.ts";
import { until } from "../kit/until.ts";
import { lacks } from "../programs.ts";
import { judgeMemory } from "./checks/memory.ts";
import { buildMemorySampler } from "./memory-sampler.ts";

const waves = 8;
const writers = 16;

/** Returns JavaScript that runs `statement` in C. Each `dlopen` initializes the addon again. */
function inC(statement) {
  const addon = join(temporaryDirectory(), "leak.node");
  const input = `
    #include <stdlib.h>
    #include <string.h>
    #include <sys/mman.h>
    void *napi_register_module_v1(void *env, void *exports) { ${statement}; return exports; }`;
  execFileSync("cc", ["-shared", "-fPIC", "-o", addon, "-xc", "-"], { input });
  return `process.dlopen({ exports: {} }, ${JSON.stringify(addon)})`;
}

/** Judges a node that runs `leak` once for each wave. */
async function judgeNode(leak) {
  const directory = temporaryDirectory();
  const [script, planted] = [join(directory, "sampler.mjs"), join(directory, "leak.cjs")];
  buildSync({ entryPoints: [join(import.meta.dirname, "memory-process.ts")], outfile: script });
  writeFileSync(planted, `const kept = []; process.on("SIGWINCH", () => { ${leak} });`);
  const { nodeArguments, environment } = buildMemorySampler(directory, { script, intervalMs: 600 });
  const [apiPort, peerPort] = await freePorts(2);
  const url = `http://127.0.0.1:${apiPort}`;
  const node = spawn(process.execPath, [...nodeArguments, "-r", planted, keyholdMain, "server"], {
    env: {
      ...environment,
      NODE_OPTIONS: withSemiSpaceLimit(),
      KEYHOLD_DATA_DIR: join(directory, "data"),
      KEYHOLD_API_PORT: String(apiPort),
      KEYHOLD_PEER_PORT: String(peerPort),
      KEYHOLD_AUTH: "off",
      KEYHOLD_LOG_LEVEL: "error",
    },
    stdio: ["ignore", "inherit", "inherit", "pipe"],
  });
  const exited = once(node, "exit");
  const samples = [];
  createInterface({ input: node.stdio[3] }).on("line", (line) => samples.push(JSON.parse(line)));
  const client = createClient({ endpoints: [url] });
  const write = async (_, writer) => {
    for (let count = 0; count < 2; count++)
      await unwrap(client.config.put(`bulk/${writer}`, new Uint8Array(1_000_000)));
    return (await unwrap(client.config.delete(`bulk/${writer}`))).revision;
  };

  try {
    await until("the node is ready", 60_000, async () =>
      (await get(`${url}/readyz`))?.status === 200 ? true : undefined,
    );
    const judged = [];
    for (let wave = 0; wave < waves; wave++) {
      node.kill("SIGWINCH");
      samples.length = 0;
      const revisions = await Promise.all(Array.from({ length: writers }, write));
      await unwrap(client.cluster.compact(Math.max(...revisions)));
      // Each wave counts alike, however slow the machine is: its peak, and two samples after it.
      const wanted = samples.length + 3;
      await until("the node is sampled", 60_000, () => samples.length >= wanted || undefined);
      const [peak] = samples.toSorted((a, b) => b.mallocUsedMib - a.mallocUsedMib);
      judged.push(peak, ...samples.slice(-2));
    }
    return judgeMemory(judged);
  } finally {
    client.close();
    node.kill("SIGKILL");
    await exited;
  }
}

describe.skipIf(process.platform !== "linux" || lacks("cc"))("the check of memory", () => {
  test("passes a node without a leak", async () => {
    const { findings, summary } = await judgeNode("");
    expect(findings, summary).toEqual([]);
  });

  const mapping = "mmap(0, 24 << 20, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)";
  test.each([
    ["the heap", "MiB live", () => "kept.push(new Array(1 << 20).fill(0.5))"],
    ["buffers", "MiB live", () => "kept.push(Buffer.alloc(8 << 20, 1))"],
    [
      "malloc",
      "MiB native",
      () => inC("for (int i = 0; i < 8192; i++) memset(malloc(1024), 1, 1024)"),
    ],
    ["mappings", "MiB resident and not free", () => inC(`memset(${mapping}, 1, 24 << 20)`)],
  ])("finds a leak in %s", async (_, label, leak) => {
    const { findings, summary } = await judgeNode(leak());
    expect(findings[0] ?? "no finding", summary).toContain(label);
  });
});
