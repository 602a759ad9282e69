/** Runs the guides' recipes that need more than the example runner gives them. */
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { startGuardedApi } from "../kit/api/guarded-api.ts";
import { freePorts } from "../kit/ports.ts";
import { eventually, until } from "../kit/until.ts";
import { blockOf, guideBlock, startKeyhold } from "../openapi/postgres/database.ts";
import { certificateOf, lab, replaceable } from "../src/node/security/tls/lab.ts";
import { toJavaScript } from "./example-runner.ts";
import { readPage, root } from "./pages.ts";
import { Shell } from "./shell.ts";

test("the pipeline's check accepts a partial override, and names a misspelled key or field", async () => {
  const shell = new Shell("");
  const write = (name: string, text: string) => writeFileSync(join(shell.directory, name), text);
  const blocks = readPage("docs/guides/environments.md").match(/(?<=^```ts\n).*?(?=^```$)/gms);
  write("schema.mts", blocks[0]);
  write("check.mts", blocks[1]);
  write("base.yaml", "{ maxItems: 50, maxItemsPerLine: 5, db: { host: localhost, port: 5432 } }");
  const bin = join(shell.directory, "node_modules/.bin");
  mkdirSync(bin, { recursive: true });
  symlinkSync(join(shell.directory, "../keyhold"), join(bin, "keyhold"));
  const check = async (override: string) => {
    write("prod.yaml", override);
    const program = shell.start(process.execPath, ["check.mts", "base.yaml", "prod.yaml"]);
    await until("the check ends", 60_000, () => program.isClosed);
    return [program.child.exitCode, program.errors];
  };

  expect(await check("db: { host: db1 }")).toEqual([0, ""]);
  expect(await check("maxItem: 80")).toEqual([1, expect.stringMatching(/\bmaxItem\b/)]);
  expect(await check("db: { hots: db1 }")).toEqual([1, expect.stringContaining("hots")]);
});

test("the cluster's copy of a zod schema accepts a partial override, and rejects invalid values", async () => {
  const { cluster, client } = await startKeyhold();
  const shell = new Shell(cluster.endpoints[0]);
  const page = "docs/guides/schemas-and-policies.md";
  const code = `import { createClient } from "@keyhold/client";
    const client = createClient("${cluster.endpoints[0]}");
    ${blockOf(page, "Use one zod schema for both checks", "ts")}
    client.close();`;
  writeFileSync(join(shell.directory, "set.mts"), code);
  expect(await shell.run(page, `"${process.execPath}" set.mts`)).toMatchObject({ code: 0 });
  const put = async (name: string, value: unknown) => {
    const written = await client.config.put(`prod/shop/overrides/${name}`, value);
    return written.ok ? "ok" : written.error.code;
  };

  expect(await put("db", { host: "db1" })).toBe("ok");
  expect(await put("maxItems", 80)).toBe("ok");
  expect(await put("maxItemsPerLine", 10)).toBe("ok");
  expect(await put("db", { hots: "db1" })).toBe("schema_violation");
  expect(await put("maxItemsPerLine", 11)).toBe("schema_violation");
});

test("the Express app answers its request and exits on SIGTERM, although clients keep their connections busy", async () => {
  const { cluster, client } = await startKeyhold();
  const shell = new Shell(cluster.endpoints[0]);
  const [port] = await freePorts(1);
  const code = guideBlock("ts")
    .replaceAll(/http:\/\/127\.0\.0\.1:700\d/g, cluster.endpoints[0])
    .replaceAll(/\b3000\b/g, `${port}`)
    // `timeoutMs` gives the node only half a second for its verdict, which a busy machine can miss.
    .replace("timeoutMs: 5_000", "waitMs: 5_000");
  writeFileSync(join(shell.directory, "app.mjs"), toJavaScript(code));
  // No request gets this lock, so the app never connects to PostgreSQL.
  expect((await client.locks.acquire("orders/1", { ttlMs: 600_000 })).ok).toBe(true);
  const app = shell.start(process.execPath, ["app.mjs"]);
  onTestFinished(() => void app.child.kill("SIGKILL"));
  await until(() => app.output.includes("listening"));

  const stalled = connect(port, "127.0.0.1").on("error", () => undefined);
  await once(stalled, "connect");
  stalled.write("POST /orders/1/pay HTTP/1.1\r\n");
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const post = () =>
    new Promise((resolve) => {
      request(`http://127.0.0.1:${port}/orders/1/pay`, { agent, method: "POST" })
        .on("response", (response) => resolve(response.resume().statusCode))
        .on("error", () => resolve("closed"))
        .end();
    });
  const first = post();
  const lock = `${cluster.endpoints[0]}/v1/locks/orders/1`;
  await until(async () => (await (await fetch(lock)).json()).queueLength === 1);
  app.child.kill("SIGTERM");

  expect(await first).toBe(409);
  await until("the app takes no more requests", 60_000, async () => (await post()) === "closed");
  await until("the app exits", 60_000, () => app.hasExited);
  expect(app.child.exitCode, app.errors).toBe(0);
});

const hasPython = process.env["CI"] === "true" || spawnSync("python3", ["-V"]).status === 0;

describe.skipIf(!hasPython)("follow.py", () => {
  async function startNode(grantedPrefix: string) {
    const credentials = replaceable(await certificateOf("n1"));
    const { on, admin, principal } = await startGuardedApi({
      tls: { credentials, certificates: "unasked" },
    });
    const client = createClient({ endpoints: [on.url], ca: lab.cert, token: admin });
    let stopped: Promise<void> | undefined;
    const stop = () => {
      client.close();
      stopped ??= on.stop();
      return stopped;
    };
    onTestFinished(stop);
    // Every node gives its first principal the same token.
    const token = await principal(
      [{ kind: "config", verbs: ["read"], prefix: grantedPrefix }],
      "app",
    );
    return { url: on.url, client, token, stop };
  }

  function follow(urls: readonly string[], token: string) {
    const shell = new Shell(urls[0]);
    writeFileSync(join(shell.directory, "ca.crt"), lab.cert);
    writeFileSync(join(shell.directory, "token"), `${token}\n`);
    return shell.start("python3", [join(root, "docs/examples/follow.py"), "shop/", "token"], {
      KEYHOLD_ENDPOINTS: urls.join(),
      KEYHOLD_CA_FILE: "ca.crt",
      no_proxy: "*",
    });
  }

  test("follows changes, reports a lost node, and keeps no key that the next snapshot lacks", async () => {
    const [first, second] = [await startNode("shop/"), await startNode("shop/")];
    await unwrap(first.client.config.put("shop/a", 1));
    await unwrap(second.client.config.put("shop/c", 3));
    const program = follow([first.url, second.url], first.token);
    const expectLast = (line: string) =>
      eventually(() => expect(program.output.split("\n").at(-2), program.errors).toBe(line));
    await expectLast('{"shop/a": 1}');

    await unwrap(first.client.config.put("shop/b", 2));
    await unwrap(first.client.config.delete("shop/a"));
    await expectLast('{"shop/b": 2}');

    await first.stop();
    await expectLast('{"shop/c": 3}');
    expect(program.output).toContain("stale\n");

    await unwrap(second.client.identity.putRole("app", []));
    await until(() => program.isClosed);
    expect([program.child.exitCode, program.errors]).toEqual([
      1,
      expect.stringContaining("grants read"),
    ]);
  });

  test.each([
    ["may read only a part of the prefix", undefined, "only a part of shop/"],
    ["is unknown", "wrong", "unauthenticated"],
  ])("fails without any values if its token %s", async (_, given, message) => {
    const { url, token } = await startNode("shop/public/");
    const program = follow([url], given ?? token);
    await until(() => program.isClosed);
    expect([program.child.exitCode, program.output]).toEqual([1, ""]);
    expect(program.errors).toContain(message);
  });
});
