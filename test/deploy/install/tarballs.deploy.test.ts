/**
 * Both tarballs in one empty project. It has no lock file, so it gets the dependency versions that
 * users get today.
 */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { promisify } from "node:util";
import { build } from "esbuild";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { readPage } from "../../docs/pages.ts";
import { freePorts } from "../../kit/ports.ts";
import { projectRoot } from "../../kit/project-root.ts";
import { lacks, program } from "../../programs.ts";
import { Running, startDev } from "../../src/tools/cli/command.ts";
import { hasBrowser } from "../../src/tools/console/browser.ts";
import { artifacts } from "../artifacts.ts";
import {
  cleanUp,
  emptyProject,
  expectCliToWork,
  expectSdkToWork,
  installTimeoutMs,
  npm,
  run,
  sdkOutput,
  sdkProgram,
  startCluster,
  temporaryDirectory,
} from "./project.ts";
import { vitePageText } from "./vite-page.ts";

const project = emptyProject();
const cli = join(project, "node_modules/.bin/keyhold");
const write = (name: string, text: string) => writeFileSync(join(project, name), text);
let tarballs: string[];

async function pack(): Promise<string[]> {
  // The suite has built the checkout already.
  const which = ["--include-workspace-root", "--workspaces", "--ignore-scripts"];
  const packed: { filename: string }[] = JSON.parse(
    await npm(projectRoot(), "pack", "--json", "--pack-destination", project, ...which),
  );
  return packed.map(({ filename }) => join(project, filename));
}

beforeAll(async () => {
  tarballs = artifacts?.tarballs ?? (await pack());
  // TypeScript 5 is the last version that supports `node10` without a deprecation error.
  await npm(
    project,
    "install",
    ...tarballs,
    "jest@30",
    "vitest@5",
    "@openfeature/server-sdk@1",
    "typescript@5",
    "@types/node@26",
  );
}, installTimeoutMs);
afterAll(cleanUp);

test("publint and arethetypeswrong accept both tarballs", async () => {
  expect(tarballs).toHaveLength(2);
  expect(
    await run(project, [
      "node",
      join(projectRoot(), "test/deploy/install/lint-package.mjs"),
      ...tarballs,
    ]),
  ).toBe("");
});

test("the tarballs hold no tests, sources or source maps, and the SDK's only page is its user README", async () => {
  const listings = await Promise.all(tarballs.map((file) => run(project, ["tar", "-tzf", file])));
  const paths = listings.flatMap((listing) => listing.match(/(?<=^package\/).*/gm) ?? []);
  expect(
    paths.filter((path) => /(^|\/)(test|node_modules)\/|\.map$|(?<!\.d)\.ts$/.test(path)),
  ).toEqual([]);
  expect(paths.filter((path) => path.endsWith(".md"))).toEqual(["README.md", "README.md"]);
  expect(readFileSync(join(project, "node_modules/@keyhold/client/README.md"), "utf8")).toBe(
    readFileSync(join(projectRoot(), "openapi/README.md"), "utf8"),
  );
});

// `npm publish --dry-run` does not check this.
test.each(["keyhold", "@keyhold/client"])("%s is not private, so npm can publish it", (name) => {
  const manifest = readFileSync(join(project, "node_modules", name, "package.json"), "utf8");
  expect(JSON.parse(manifest)).not.toHaveProperty("private");
});

describe("on a cluster started by the installed CLI", () => {
  let endpoints: string[];
  let pagePort = 0;
  beforeAll(async () => {
    [pagePort = 0] = await freePorts(1);
    endpoints = await startCluster(cli, { KEYHOLD_ALLOWED_HOSTS: `127.0.0.1:${pagePort}` });
  }, installTimeoutMs);

  test("the CLI puts, watches and locks", () => expectCliToWork(cli, endpoints));

  test.each(["@keyhold/client", "keyhold/client"])("%s puts, watches and locks", (name) =>
    expectSdkToWork(project, name, endpoints),
  );

  /** With `cause`, the program must warn once that it has no socket. Otherwise it must not warn. */
  async function expectToWork([file, ...args]: string[], cause?: RegExp, env = {}) {
    const options = { cwd: project, env: { ...process.env, ...env } };
    const { stdout, stderr } = await promisify(execFile)(file, args, options);
    expect(stdout).toBe(sdkOutput);
    expect(stderr.match(/.+/g) ?? []).toEqual(cause ? [expect.stringMatching(cause)] : []);
  }

  const connections = readFileSync(join(projectRoot(), "docs/reference/connections.md"), "utf8");
  const banner = { js: /--banner:js='(.*?)'/.exec(connections)?.[1] };
  test.each([
    ["cjs", "with a socket", {}, undefined],
    ["esm", "without a socket", {}, /cannot use a WebSocket.*Dynamic require/],
    ["esm", "with an external socket library", { external: ["socket.io-client"] }, undefined],
    ["esm", "with a socket, given the manual's banner", { banner }, undefined],
  ])("an esbuild bundle in %s puts, watches and locks %s", async (format, _, options, cause) => {
    // Only the project has node_modules.
    const directory = options.external ? project : temporaryDirectory();
    const outfile = join(directory, format === "esm" ? "bundle.mjs" : "bundle.cjs");
    const stdin = { contents: sdkProgram("@keyhold/client", endpoints), resolveDir: project };
    await build({ stdin, bundle: true, platform: "node", format, outfile, ...options });
    await expectToWork(["node", outfile], cause);
  });

  test("the CommonJS build puts, watches and locks with a socket", async () => {
    const source = sdkProgram("@keyhold/client", endpoints);
    write("required.cjs", source.replaceAll(/import (.*) from (.*);/g, "const $1 = require($2);"));
    await expectToWork(["node", "--no-require-module", "required.cjs"]);
  });

  test.skipIf(lacks("deno")).each([
    ["--allow-net", /cannot use a WebSocket.*--allow-env/],
    ["--allow-net --allow-env", undefined],
  ])("Deno puts, watches and locks with %s", async (flags, cause) => {
    write("deno.mjs", sdkProgram("@keyhold/client", endpoints));
    const env = { DENO_DIR: temporaryDirectory(), DENO_NO_UPDATE_CHECK: "1" };
    await expectToWork([program("deno"), "run", ...flags.split(" "), "deno.mjs"], cause, env);
  });

  test.skipIf(lacks("bun"))("Bun puts, watches and locks", async () => {
    write("bun.mjs", sdkProgram("@keyhold/client", endpoints));
    const env = { BUN_RUNTIME_TRANSPILER_CACHE_PATH: "0", DO_NOT_TRACK: "1" };
    await expectToWork([program("bun"), "--no-install", "bun.mjs"], undefined, env);
  });

  test("pnpm installs both tarballs with the setting in the manual, and they work", {
    timeout: installTimeoutMs,
  }, async () => {
    const [tools, own] = [emptyProject(), emptyProject()];
    await npm(tools, "install", "pnpm@12");
    const manual = readFileSync(join(projectRoot(), "docs/getting-started.md"), "utf8");
    writeFileSync(join(own, "pnpm-workspace.yaml"), /`(allowBuilds: .*?)`/.exec(manual)?.[1] ?? "");
    await run(own, [join(tools, "node_modules/.bin/pnpm"), "add", ...tarballs, "tsx"]);
    const { urls } = await startDev(1, [], {
      cwd: own,
      main: join(own, "node_modules/keyhold/dist/bin/keyhold.js"),
    });
    writeFileSync(join(own, "app.mts"), sdkProgram("@keyhold/client", urls));
    expect(await run(own, ["node_modules/.bin/tsx", "app.mts"])).toBe(sdkOutput);
  });

  test.skipIf(!hasBrowser)("a page bundled by Vite puts, watches and locks", async () => {
    expect(await vitePageText(project, { port: pagePort, nodeUrl: endpoints[0] ?? "" })).toBe(
      "true held dark light",
    );
  });
});

test("in Node.js, require and import give the same classes", async () => {
  const program = `for (const name of ["@keyhold/client", "keyhold/client"])
    import(name).then(({ LockLostError }) => console.log(typeof LockLostError, LockLostError === require(name).LockLostError));`;
  expect(await run(project, ["node", "--eval", program])).toBe("function true\nfunction true\n");
});

test.each([
  ["commonjs", "node10", "ts", "js"],
  ["node16", "node16", "cts", "cjs"],
  ["nodenext", "nodenext", "mts", "mjs"],
])(
  "TypeScript compiles a program with module %s and resolution %s, and it runs",
  async (module, resolution, source, output) => {
    write(
      `typed.${source}`,
      `import { createClient, type Hold } from "@keyhold/client";
    import { cacheFile } from "@keyhold/client/node";
    import { KeyholdProvider } from "@keyhold/client/openfeature";
    import { fencedPostgres } from "@keyhold/client/postgres";
    import { fencedRedis } from "@keyhold/client/redis";
    import type { Provider } from "@openfeature/server-sdk";
    import * as client from "keyhold/client";
    import * as node from "keyhold/client/node";
    import * as openfeature from "keyhold/client/openfeature";
    import * as postgres from "keyhold/client/postgres";
    import * as redis from "keyhold/client/redis";
    import { createTestCluster } from "keyhold/testing";

    // @ts-expect-error A key is a string. If the types were \`any\`, this directive would be an error.
    const wrong = () => createClient("").config.get(1);
    const toMain = (hold: Hold): client.Hold => hold;
    const fromMain = (hold: client.Hold): Hold => hold;
    const all = [createClient, cacheFile, fencedRedis, client.createClient, node.cacheFile, redis.fencedRedis, fencedPostgres, postgres.claimFence, createTestCluster];
    const providers: Provider[] = [
      new KeyholdProvider(createClient("http://127.0.0.1:1"), { prefix: "flags/" }),
      new openfeature.KeyholdProvider(client.createClient("http://127.0.0.1:1"), { prefix: "flags/" }),
    ];
    console.log(all.filter((one) => typeof one === "function").length, providers.map(({ metadata }) => metadata.name).join());`,
    );
    const flags = `--strict --exactOptionalPropertyTypes --target es2022 --types node --module ${module} --moduleResolution ${resolution}`;
    // Checking the declaration files themselves takes most of the time, so only the strictest mode
    // does it.
    const lib = [
      "--lib",
      "es2023,esnext.disposable",
      module === "node16" ? "--skipDefaultLibCheck" : "--skipLibCheck",
    ];
    const tsc = ["node_modules/.bin/tsc", `typed.${source}`, ...lib, ...flags.split(" ")];
    await run(project, tsc).catch((error: Error) => {
      // OpenFeature's own declarations contradict @types/node 26 in one place, without Keyhold too.
      const theirs = /^node_modules\/@openfeature\/server-sdk\/.* error TS2344: Type '\[never\]'/;
      expect(error.message.match(/^.*error TS.*/gm)).toEqual([expect.stringMatching(theirs)]);
    });
    expect(await run(project, ["node", `typed.${output}`])).toBe("9 keyhold,keyhold\n");
  },
);

const jestTest = `
  test("the SDK works against a test cluster", async () => {
    const cluster = await createTestCluster();
    const client = createClient({ endpoints: cluster.endpoints });
    try {
      await client.config.put("app/bytes", Buffer.from([1, 2]));
      expect([...(await client.config.get("app/bytes")).value.value]).toEqual([1, 2]);
      expect((await client.locks.using("job", { ttlMs: 30000 }, (hold) => hold.state)).value).toBe("held");
      const hold = (await client.locks.acquire("lost", { ttlMs: 3600000 })).value;
      await cluster.breakLock("lost");
      expect(hold.signal.aborted).toBe(true);
      await client.config.put("live/theme", "dark");
      expect((await client.config.live("live/").ready()).value).toEqual({ theme: "dark" });
      await OpenFeature.setProviderAndWait(new KeyholdProvider(client, { prefix: "live/" }));
      expect(await OpenFeature.getClient().getStringValue("theme", "light")).toBe("dark");
      await OpenFeature.close();
      expect(await cacheFile("missing.json").read()).toBe(null);
    } finally {
      client.close();
      await cluster.stop();
    }
  }, 120000);`;

test.each([
  [
    "without configuration",
    "cjs",
    "",
    (name: string, from: string) => `const { ${name} } = require("${from}");`,
  ],
  [
    "in ES module mode",
    "mjs",
    "--experimental-vm-modules",
    (name: string, from: string) => `import { ${name} } from "${from}";`,
  ],
])(
  "Jest %s runs the SDK and createTestCluster, and exits",
  async (_, extension, NODE_OPTIONS, load) => {
    const imports = [
      load("createClient", "@keyhold/client"),
      load("cacheFile", "keyhold/client/node"),
      load("KeyholdProvider", "@keyhold/client/openfeature"),
      load("OpenFeature", "@openfeature/server-sdk"),
      load("createTestCluster", "keyhold/testing"),
    ];
    write(`sdk.test.${extension}`, imports.join("\n") + jestTest);
    const jest = ["node_modules/.bin/jest", "--json", "--no-cache", `sdk.test.${extension}`];
    expect(JSON.parse(await run(project, jest, { NODE_OPTIONS }))).toMatchObject({
      numPassedTests: 1,
      numFailedTests: 0,
    });
  },
);

const guideTests = /^## Test your code$.*?^```js\n(.*?)^```$/ms.exec(
  readPage("docs/guides/sdk.md"),
)[1];
const withoutVitest = guideTests.replace(/^import .* from "vitest";$/m, "");

test.each([
  ["vitest run", "guide-vitest.test.mjs", guideTests],
  [
    "jest --no-cache",
    "guide-jest.test.cjs",
    withoutVitest.replaceAll(/^import (.*) from (.*);$/gm, "const $1 = require($2);"),
  ],
])(
  "%s passes the guide's tests of an outage, a live config and a tick, and exits",
  async (command, file, text) => {
    write(file, text);
    const report = command.startsWith("jest") ? "--json" : "--reporter=json";
    const flags = `${report} --outputFile=${file}.json --testTimeout=120000`;
    await run(project, `node_modules/.bin/${command} ${flags} ${file}`.split(" "));
    expect(JSON.parse(readFileSync(join(project, `${file}.json`), "utf8"))).toMatchObject({
      numPassedTests: 3,
      numFailedTests: 0,
    });
  },
);

test.each(["before", "after"])(
  "a node that goes silent %s the WebSocket upgrade leaks no sockets",
  async (when) => {
    const open = new Set<Duplex>();
    let attempts = 0;
    const silent = createServer().on("upgrade", (request, socket) => {
      attempts++;
      open.add(socket);
      const closed = () => open.delete(socket.destroy());
      socket.on("end", closed).on("error", closed).resume();
      if (when === "before") return;
      // RFC 6455, section 4.2.2, and then Engine.IO's "open" packet in a text frame.
      const key = `${request.headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
      const accept = createHash("sha1").update(key).digest("base64");
      socket.write(
        `HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
      );
      const packet = Buffer.from(
        '0{"sid":"a","upgrades":[],"pingInterval":900000,"pingTimeout":900000}',
      );
      socket.write(Buffer.concat([Buffer.from([0x81, packet.length]), packet]));
    });
    onTestFinished(() => void silent.close());
    await once(silent.listen(0, "127.0.0.1"), "listening");
    write(
      "silent.mjs",
      `import { createClient } from "@keyhold/client";
    const client = createClient({ endpoints: [process.argv[2]], attemptTimeoutMs: 200 });
    client.config.live("app/");
    process.once("SIGTERM", () => client.close());`,
    );
    const url = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const program = new Running([url], { main: join(project, "silent.mjs") });
    onTestFinished(() => void program.child.kill("SIGKILL"));

    await expect.poll(() => attempts).toBeGreaterThanOrEqual(4);
    // The current attempt, and the previous one if its close is still in flight.
    expect(open.size).toBeLessThanOrEqual(2);
    program.child.kill("SIGTERM");
    await expect.poll(() => program.child.exitCode).toBe(0);
  },
);
