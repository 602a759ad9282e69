/** What a person sees: the built CLI on a pseudo-terminal with color, through an emulator. */

import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, type TestContext, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { blocksOf, outputPattern, readPage } from "../../../docs/pages.ts";
import { freeBasePort } from "../../../kit/ports.ts";
import { projectRoot } from "../../../kit/project-root.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { eventually } from "../../../kit/until.ts";
import { endAll, keyhold, Running, startDev } from "./command.ts";
import { Screen, type ScreenOptions } from "./screen.ts";

const ctrlC = "\u0003";
const ctrlD = "\u0004";

/** Serves on loopback until the test ends, and returns the URL. */
async function listen({ onTestFinished }: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe("keyhold dev", () => {
  test("opens with its banner, serves the README's tour, and shows a later election", async (context) => {
    const port = await freeBasePort(3);
    const dev = new Screen(context, `keyhold dev --base-port ${port}`);
    await dev.shows("Press Ctrl-C to stop");
    expect(dev.text.split("Keyhold is ready")[0]).not.toContain(" info ");

    const env = { KEYHOLD_ENDPOINTS: [1, 2, 3].map((n) => `http://127.0.0.1:${port + n}`).join() };
    const screens = new Map<string, Screen>();
    for (const { kind, name, text } of blocksOf("README.md")) {
      if (kind === "output") {
        await screens.get(name).shows(new RegExp(outputPattern(text.trim())));
        continue;
      }
      const program = `cd "${projectRoot()}"; node docs/examples/${name}`;
      const command = name === "" ? text.replaceAll(":7001", `:${port + 1}`) : program;
      screens.set(name, new Screen(context, command, { env, columns: 200 }));
    }

    // The ports have one more digit than those in the README.
    const status = new Screen(context, "npx keyhold status", { env, columns: 81 });
    expect(await status.closed).toBe(0);
    const shape = (text: string) =>
      text
        .replace(/leader|follower/g, "role")
        .replace(/[\d.]+( k?B)?/g, "0")
        .replace(/ +/g, " ");
    expect(shape(readPage("README.md"))).toContain(`text\n${shape(status.text)}\n`);
    expect(status.find("NODE")).toEqual({ column: 0, isBold: true, color: undefined });
    expect(status.find("leader")).toEqual({ column: 6, isBold: false, color: "green" });

    const [, leader] = /^(n\d) +leader/m.exec(status.text);
    const [, pid] = new RegExp(`${leader} .*process (\\d+)`).exec(dev.text);
    // A killed node would restart while the commands run.
    process.kill(Number(pid), "SIGSTOP");
    try {
      await dev.shows(/Press Ctrl-C[\s\S]* info .*leader/);
      const down = new Screen(context, "(keyhold status; keyhold doctor) 2>/dev/null", { env });
      await down.closed;
      expect(down.find("unreachable").color).toBe("red");
      expect(down.text).toContain("Procedure: ");
      expect(down.wrappedRows).toEqual([]);
    } finally {
      process.kill(Number(pid), "SIGKILL");
    }
    dev.type(ctrlC);
    expect(await dev.closed).toBe(0);
  }, 180_000);

  test.for([
    "keyhold dev $FLAGS --log-level info",
    "KEYHOLD_LOG_LEVEL=info keyhold dev $FLAGS",
    "keyhold dev $FLAGS | (trap '' INT; cat)",
  ])("%s logs from the beginning", async (command, context) => {
    const env = { FLAGS: `--one --base-port ${await freeBasePort(1)}` };
    const dev = new Screen(context, command, { env });
    await dev.shows(/ info [\s\S]*Keyhold is ready/);
    expect(dev.find("n1 |").color).toBeUndefined();
    dev.type(ctrlC);
    await dev.closed;
  });

  test("shows a warning at once, and the whole log of a failed start", async (context) => {
    const crash = `if (process.argv[2] === "server") {
      console.log("10:00:00.000 info  opening\\n10:00:00.001 warn  slow disk");
      while (!require("fs").existsSync("crash")) require("child_process").execSync("sleep 0.1");
      process.exit(1);
    }`;
    const start = `NODE_OPTIONS="-r ./crash.cjs" keyhold dev --one --base-port ${await freeBasePort(1)}`;
    const dev = new Screen(context, `echo '${crash}' > crash.cjs; ${start}`);
    const early = await dev
      .shows("slow disk")
      .then(() => dev.text)
      .finally(() => writeFileSync(join(dev.directory, "crash"), ""));
    expect(await dev.closed).toBe(1);
    expect(early).toBe("n1 | 10:00:00.001 warn  slow disk");
    expect(dev.find("warn").color).toBe("yellow");
    expect(dev.text).toMatch(/info {2}opening\nkeyhold: n1 exited/);
  });
});

test("a node that has no files to reload exits on SIGHUP if it runs on a terminal", async (context) => {
  const port = await freeBasePort(1);
  const flags = `--data-dir data --api-port ${port + 1} --peer-port ${port + 101} --log-format text`;
  const node = new Screen(context, `echo $$; exec node "${keyholdMain}" server ${flags}`);
  await node.shows("leader");
  process.kill(Number.parseInt(node.text, 10), "SIGHUP");
  expect(await node.closed).toBe(129);
});

test.for([
  [
    "doctor",
    /^It checks the nodes.* also checks the\nscheduled jobs, the values that clients reject, and the administrator/m,
  ],
  ["lock run", /supervised:\n(- .*\n){3} {2}exited/],
  ["server", /^ {2}--api-port <port>\n {6}The port/m],
] as const)("the help of %s wraps at words", async ([command, shown], context) => {
  const screen = new Screen(context, `keyhold ${command} --help`);
  await screen.closed;
  expect(screen.text).toMatch(shown);
});

describe("on a cluster", () => {
  const key = "prod/flags/free-shipping-threshold";
  const comment = "Checkouts were waiting for connections during the weekend sale";
  const pool = { host: "orders-db.eu-central-1.prod.example.com", size: 20 };
  let directory: string;
  let env: Record<string, string>;
  let client: KeyholdClient;

  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "keyhold-screen-"));
    const dev = await startDev(1, ["--auth", "--data-dir", directory]);
    env = { KEYHOLD_ENDPOINTS: dev.endpoints, KEYHOLD_TOKEN: `@${directory}/n1/admin-token` };
    const token = (await keyhold(["token", "create", "admin", "--expires", "30d"], { env })).stdout;
    client = createClient({ endpoints: dev.urls, token: token.trim() });
    await unwrap(client.config.put(key, pool, { comment }));
    await unwrap(client.config.put("app/挨拶", "こんにちは"));
    await unwrap(client.config.put("app/theme", "dark\n\u001b[31m", { contentType: "text/plain" }));
    await unwrap(client.locks.acquire("reports/nightly", { ttlMs: 600_000, owner: comment }));
    await keyhold(["job", "once", "ledger", "--rerun", "--tick", "1", "--", "false"], { env });
    await keyhold(["job", "once", "purge", "--rerun", "--tick", "2026-01-05", "--", "false"], {
      env,
    });
    await unwrap(client.jobs.retry("purge"));
    await keyhold(["job", "once", "purge", "--rerun", "--tick", "2026-01-05", "--", "true"], {
      env,
    });
    await unwrap(client.jobs.pause("purge", { reason: comment }));
    await keyhold(["request", "propose", `${key}-in-austria`, "1", `${key}-in-spain`, "2"], {
      env,
    });
  }, 180_000);
  afterAll(async () => {
    client?.close();
    await endAll();
    rmSync(directory, { recursive: true, force: true });
  });

  const start = (context: TestContext, command: string, options: ScreenOptions = {}) =>
    new Screen(context, command, { ...options, env: { ...env, ...options.env } });
  const run = async (...args: Parameters<typeof start>) => {
    const screen = start(...args);
    await screen.closed;
    return screen;
  };

  test.for([
    [
      "ls prod/",
      /^prod\/flags\/free-shipping-threshold {2}\{"host.*\.\.\. +\d+ {2}(.* ago|just now)$/m,
    ],
    [`history ${key}`, /T\d\d:\d\d:\d\d\.\d{3}Z[\s\S]*Checkouts/],
    ["history prod/", /-threshold .*\n {4}updated: \S+Z {2}author: admin\n {4}comment: .* sale$/m],
    ["audit", /\.\d{3}Z {2}admin +tokenCreated/],
    ["login", /^keyhold: the cluster has no single sign-on.*\n {2}\S/],
    ["restore", /^\(use `keyhold snapshot restore`.*\n {2}\S/m],
    ["ls --endpoints localhost:7001", /^error: .*\n {2}.* such as http:/],
    ["lock ls", /^reports\/nightly {2}Checkouts.*\.\.\. /m],
    ["lease ls", /lock reports\/nightly$/m],
    ["member ls", /^NODE {2}KIND {3}API +PEERS\nn1 /],
    ["token ls", /in 29 days/],
    ["role ls", /^ +read,\S+:audit$/m],
    ["request ls --state all", /keys: prod\/\S+-in-austria and 1 more$/m],
    ["job show ledger", /^Health: {7}failing.*\n {14}\S[\s\S]* failed /m],
    [
      "job ls",
      /^purge +paused .* succeeded .*\n(.+\n)*\n- purge was paused by admin .*\n {2}\S.* sale$/m,
    ],
    ["job show purge", /^Paused: {7}by admin at .*\n {14}\S.* sale$/m],
    ["audit --action jobRetried", /purge {2}(details: )?2026-01-05T00:00:00Z/],
    [
      "job once purge --rerun --tick 2026-02-01 -- false",
      /purge cannot start, because the job\s+was paused/,
    ],
    ["doctor", /^warning {2}the job ledger is failing\n {9}Action: .*\n {9}\S/m],
  ] as const)("%s fits 80 columns", async ([command, shown], context) => {
    const screen = await run(context, `keyhold ${command}`);
    expect(screen.text).toMatch(shown);
    expect(screen.text).not.toContain("u001b");
    expect(screen.wrappedRows).toEqual([]);
  });

  test("a paused job is yellow, and not green like a healthy one", async (context) => {
    expect((await run(context, "keyhold job ls")).find("paused").color).toBe("yellow");
  });

  test("a wide terminal shows more of a value", async (context) => {
    const { text } = await run(context, "keyhold ls prod/", { columns: 140 });
    expect(text).toMatch(/^KEY +VALUE +REVISION {2}UPDATED\n.*prod\.example\.com/);
  });

  test("wide characters keep the columns, and stored text sets no color", async (context) => {
    const screen = await run(context, "keyhold ls app/");
    expect(["VALUE", '"こ', '"dark'].map((text) => screen.find(text).column)).toEqual([11, 11, 11]);
    expect(screen.find("\\u001b[31m").color).toBeUndefined();
  });

  test("a pipe gets every column, exact times and no style", async (context) => {
    const { written } = await run(
      context,
      "(keyhold status; keyhold ls prod/; keyhold doctor) | cat",
    );
    expect(written).toMatch(/USED {2}VERSION {2}URL[\s\S]*\d{3}Z\r\n +FINDING +ACTION/);
    expect(written).not.toContain("\u001b");
  });

  test.for([
    [{ NO_COLOR: "1" }, false],
    [{ TERM: "dumb" }, false],
    [{ FORCE_COLOR: "0" }, false],
    [{ NO_COLOR: "" }, true],
  ] as const)("with %j, styles are %s", async ([env, isStyled], context) => {
    const screen = await run(context, "keyhold status", { env });
    expect(screen.text).toMatch(/^NODE .* USED {2}URL/);
    expect(screen.written.includes("\u001b")).toBe(isStyled);
  });

  test("status shows VERSION while a node supports a newer one than the cluster uses", async (context) => {
    const status = await unwrap(client.cluster.status());
    const node = createServer((_, response) => {
      const members = status.members.map((member) => ({ ...member, apiUrl: url }));
      response.setHeader("content-type", "application/json");
      response.end(
        JSON.stringify({ ...status, members, clusterVersion: status.clusterVersion - 1 }),
      );
    });
    const url = await listen(context, node);
    const { text } = await run(context, `keyhold status --endpoints ${url}`);
    expect(text).toMatch(/^NODE .* VERSION {2}URL +RELEASE\nn1 /);
  });

  test.for(["SIGINT", "SIGTERM", "SIGHUP"] as const)(
    "snapshot save leaves no file after %s",
    async (signal, context) => {
      const stalled = await listen(
        context,
        createServer((_, response) => response.flushHeaders()),
      );
      const cwd = memoryDirectory();
      const save = new Running(
        ["snapshot", "save", "backup", "--endpoints", stalled, "--timeout", "5m"],
        { cwd },
      );
      await eventually(() => expect(readdirSync(cwd)).toEqual([`backup.${save.child.pid}.part`]));
      save.child.kill(signal);
      await save.ended();
      expect([save.child.signalCode, readdirSync(cwd)]).toEqual([signal, []]);
    },
  );

  test("snapshot verify leaves no copy of the data after SIGTERM", async () => {
    const cwd = memoryDirectory();
    await keyhold(["snapshot", "save", "backup"], { cwd, env });
    const killer = `const fs = require("fs"), { mkdirSync } = fs;
      fs.mkdirSync = (...args) => (process.kill(process.pid), mkdirSync(...args));
      require("module").syncBuiltinESMExports();`;
    writeFileSync(join(cwd, "killer.cjs"), killer);
    const verify = new Running(["snapshot", "verify", "backup", "--temp-dir", "."], {
      cwd,
      env: { NODE_OPTIONS: "-r ./killer.cjs" },
    });
    await verify.ended();
    expect([verify.child.signalCode, readdirSync(cwd)]).toEqual([
      "SIGTERM",
      ["backup", "killer.cjs"],
    ]);
  });

  test("an error is red although standard output is redirected", async (context) => {
    const screen = await run(context, "keyhold get missing > file");
    expect(screen.find("keyhold:").color).toBe("red");
  });

  test("status --watch keeps earlier output, follows a resize, and ends with Ctrl-C", async (context) => {
    const screen = start(context, "echo earlier; keyhold status -w --every 1h; echo prompt");
    await screen.shows(/^earlier\nNODE .* URL +RELEASE\nn1 /);
    screen.resize(47, 24);
    await eventually(() =>
      expect(screen.visibleText).toMatch(/^NODE.{36}RELEASE\nn1 .*\n {4}url: /),
    );
    screen.resize(47, 4);
    await eventually(() => expect(screen.visibleText).toMatch(/^NODE.*\nn1 .*\n.* more lines$/));
    screen.type(ctrlC);
    await screen.shows(/\^C\nprompt$/);
  });

  test.for([
    ["xterm", 1],
    ["dumb", 2],
  ] as const)("with TERM=%s, two refreshes leave %i tables", async ([TERM, count], context) => {
    const screen = start(context, "keyhold status -w --every 50ms", { env: { TERM } });
    await eventually(() => expect(screen.written).toMatch(/reachable[\s\S]*NODE[\s\S]*reachable/));
    screen.type(ctrlC);
    expect(await screen.closed).toBe(0);
    expect(screen.text.match(/^NODE/gm).slice(0, 2)).toHaveLength(count);
  });

  test("import shows a counter, and erases it", async (context) => {
    const screen = await run(
      context,
      "seq -f 'N%g=1' 90 > a.env; keyhold import a.env --prefix many/",
    );
    expect(screen.written).toMatch(/\r(64|26) of 90\r/);
    expect(screen.text).toMatch(/the file is not\.\n90 keys written in 2 transactions\.$/);
  });

  test("diff shows where two long values differ", async (context) => {
    const edit = "keyhold export prod/ | sed 's/size: 20/size: 32/' > a.yaml";
    const { text } = await run(context, `${edit}; keyhold diff a.yaml`);
    expect(text).toMatch(/current: \.\.\..*"size":20\}\s+new: \.\.\..*"size":32\}/);
  });

  test("edit falls back to vi, and shows a conflict as a table", async (context) => {
    await unwrap(client.config.put("edited", pool));
    const vi = '#!/bin/sh\nsed -i s/orders/yours/ "$1"; echo editing; read line';
    writeFileSync(join(directory, "vi"), vi, { mode: 0o755 });
    const screen = start(context, `PATH="${directory}:$PATH" TMPDIR=. keyhold edit edited`);
    await screen.shows("editing");
    await unwrap(client.config.put("edited", { ...pool, host: "theirs" }));
    screen.type("\n");
    await screen.closed;
    expect(screen.text).toMatch(
      /^\.host {2}conflict\n {4}base: "orders.*theirs: "theirs"\n {4}yours: /m,
    );
    expect(screen.find("conflict").color).toBe("red");
  });

  test.for([
    ["y\n", /\[y\/N\] y\n\d versions? of secret purged/],
    [ctrlD, /\[y\/N\] \nkeyhold: nothing was purged$/],
  ] as const)("purge asks first, and takes %j for an answer", async ([keys, shown], context) => {
    for (const value of [1, 2]) await unwrap(client.config.put("secret", value));
    const screen = start(context, "keyhold purge secret --all");
    await screen.shows("[y/N]");
    screen.type(keys);
    await screen.shows(shown);
  });

  test.for([
    ["get app/theme", /^dark\n\\u001b\[31m\nprompt$/],
    ["snapshot save -", /standard output is a terminal/],
    ["job once twice --rerun --tick 1 -- true", /Skipped twice/],
    ["job retry retried --wait 1ms", /Waiting for a scheduler/],
  ] as const)("%s says more on a terminal than in a pipe", async ([command, shown], context) => {
    if (command.includes("retried"))
      await keyhold(["job", "once", "retried", "--rerun", "--tick", "1", "--", "false"], { env });
    await keyhold(command.split(" "), { env });
    const { stdout, stderr } = await keyhold(command.split(" "), { env });
    expect(`${stdout}${stderr}prompt`).not.toMatch(shown);
    expect((await run(context, `keyhold ${command}; echo prompt`)).text).toMatch(shown);
  });
});
