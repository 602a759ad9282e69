/** A bundle in which `ws` takes an empty module for its addon, and throws on all but short messages. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startApi, type TestApi } from "../../kit/api/harness.ts";
import { projectRoot } from "../../kit/project-root.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { endAll, Running } from "../../src/tools/cli/command.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startApi();
});
afterAll(async () => {
  await endAll();
  await api.stop();
});

const watch = `
  const live = client.config.live(process.pid + "/");
  await unwrap(live.ready({ timeoutMs: 30000 }));
  const changed = new Promise((resolve) => live.onChange(resolve));
  await unwrap(client.config.put(process.pid + "/theme", "dark"));
  console.log((await changed).value.theme);`;
const lock = `
  while (warnings.length === 0) await unwrap(client.locks.using("a", { ttlMs: 30000 }, () => {}));`;

test.each([
  ["a watch", {}, watch],
  ["a call", {}, lock + watch],
  ["the token", { token: `khk_0123456789abcdef_${"A".repeat(43)}` }, watch],
])(
  "a client whose socket cannot send %s warns once, and works over HTTP",
  async (_, options, steps) => {
    const directory = temporaryDirectory();
    const [bufferutil, main] = [join(directory, "empty.cjs"), join(directory, "main.cjs")];
    writeFileSync(bufferutil, "");
    const contents = `
    import { createClient, unwrap } from "./openapi/client/index.ts";
    const warnings = [];
    const environment = { warn: (text) => warnings.push(text) };
    const client = createClient({ ...${JSON.stringify({ endpoints: [api.url], ...options })}, environment });
    (async () => {
      ${steps}
      console.error(warnings.join("\\n"));
      client.close();
    })();`;
    const stdin = { contents, resolveDir: projectRoot() };
    // Node.js 26.10 lacks this function, which `ws` prefers to the addon.
    const banner = { js: 'delete require("node:http").websocketMask;' };
    const alias = { bufferutil };
    await build({ stdin, banner, alias, bundle: true, platform: "node", outfile: main });
    expect(await new Running([], { main }).ended()).toEqual({
      status: 0,
      stdout: "dark\n",
      stderr: expect.stringMatching(/^.*cannot send: TypeError.*mask.*\n$/),
    });
  },
);
