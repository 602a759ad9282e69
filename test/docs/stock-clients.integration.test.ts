/** Runs the manual's clients that do without the SDK, against nodes that fail. */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { RotatingCaller } from "../cluster/rest.ts";
import { startApi } from "../kit/api/harness.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { eventually, until } from "../kit/until.ts";
import { certificateOf, lab, replaceable } from "../src/node/security/tls/lab.ts";
import { startExampleNode } from "./example-node.ts";
import { blocksOf, root } from "./pages.ts";
import { Shell } from "./shell.ts";

async function startCluster() {
  const cluster = await TestCluster.start();
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  return cluster;
}

const callerOf = (urls) => async (method: string, path: string, json?: unknown) => {
  const { status, body } = await new RotatingCaller(urls, 0).repeat({ method, path, json }, 60_000);
  expect(status, JSON.stringify(body)).toBeLessThan(300);
  return body;
};

test("the map of the Socket.IO example equals the store through snapshots, deletes and killed nodes", async () => {
  const cluster = await startCluster();
  const call = callerOf(cluster.urls);
  for (let part = 0; part < 12; part++) {
    const writes = Array.from({ length: 50 }, (_, i) => ({
      key: `jobs/many/${part}/${i}`,
      value: i,
    }));
    await call("POST", "/v1/txn", { writes });
  }
  const shell = new Shell(cluster.urls[0]);
  const { text } = blocksOf("docs/guides/watches.md").find(({ name }) => name === "socket.mjs");
  const report = 'setInterval(() => console.log("copy", JSON.stringify([...copy])), 200);\n';
  const code = text.replaceAll(/http:[^"]*:700(\d)/g, (_, node) => cluster.urls[node - 1]);
  writeFileSync(join(shell.directory, "socket.mjs"), report + code);
  const program = shell.start(process.execPath, ["socket.mjs"]);
  onTestFinished(() => void program.child.kill("SIGCONT"));

  const expectCopy = async (size: number) => {
    const { items } = await call("GET", "/v1/config?prefix=jobs/&limit=1000");
    expect(items).toHaveLength(size);
    await eventually(() => {
      const copy = JSON.parse(program.output.match(/(?<=^copy ).*\n/gm).at(-1));
      expect(Object.fromEntries(copy)).toEqual(
        Object.fromEntries(items.map(({ key, value }) => [key, value])),
      );
    });
  };
  /** The program is paused, so it can learn of the deletion only from its next snapshot. */
  const deleteWhileAway = async (node, prefix: string) => {
    program.child.kill("SIGSTOP");
    await node.kill();
    await call("DELETE", `/v1/config?prefix=${prefix}`);
    program.child.kill("SIGCONT");
  };
  await expectCopy(600);

  // More messages than a node sends without an acknowledgement.
  for (let value = 0; value < 100; value++) await call("PUT", "/v1/config/jobs/kept", value);
  await call("DELETE", "/v1/config?prefix=jobs/many/0/");
  await expectCopy(551);

  await deleteWhileAway(cluster.nodes[0], "jobs/many/");
  await expectCopy(1);

  await cluster.startAll();
  await deleteWhileAway(cluster.nodes[1], "jobs/");
  await expectCopy(0);
});

const hasPython = process.env["CI"] === "true" || spawnSync("python3", ["-V"]).status === 0;

describe.skipIf(!hasPython)("the Python worker", () => {
  const start = (urls, env = {}) =>
    new Shell(urls[0]).start("python3", [join(root, "docs/examples/worker.py"), ...urls], {
      no_proxy: "*",
      ...env,
    });
  const lock = "/v1/locks/exports/nightly";

  test("keeps its lock beyond the TTL, with a silent node and then a killed one", async () => {
    const cluster = await startCluster();
    const worker = start(cluster.urls);
    const reaches = (step: number) =>
      until(() => worker.output.includes(`step ${step} `) || worker.isClosed);
    await reaches(1);
    cluster.nodes[0].pause();
    await reaches(4);
    cluster.nodes[0].resume();
    await reaches(8);
    await cluster.nodes[1].kill();

    await until("the worker ends", 90_000, () => worker.isClosed);
    expect([worker.child.exitCode, worker.errors]).toEqual([0, ""]);
    const call = callerOf(cluster.urls);
    expect(await call("GET", "/v1/config/exports/progress")).toMatchObject({
      value: 20,
      version: 20,
    });
    expect((await call("GET", lock)).holders).toEqual([]);
  });

  test("takes KEYHOLD_ENDPOINTS if it has no arguments", async () => {
    const { url } = await startExampleNode();
    const worker = start([], { KEYHOLD_ENDPOINTS: `${url},${url}` });
    await until(() => worker.output.includes("\n") || worker.isClosed);
    expect(worker.output, worker.errors).toContain("step 1 ");
  });

  test("waits for the lock, and fails when its hold is broken", async () => {
    const { url } = await startExampleNode();
    const call = callerOf([url]);
    const first = start([url]);
    await until(() => first.output !== "");
    const second = start([url]);
    await until(async () => (await call("GET", lock)).queueLength === 1);
    // Three more steps outlast a poll, which ends with 202.
    first.output = "";
    await until(() => first.output.split("\n").length > 3);
    expect(second.output).toBe("");

    await call("DELETE", `${lock}/holder`);
    await until(() => first.isClosed && second.output !== "");
    expect([first.child.exitCode, first.errors]).toEqual([
      1,
      expect.stringContaining("not_holder"),
    ]);
    await second.stop();
    expect((await call("GET", lock)).holders).toEqual([]);
  });
});

const hasWebSocket =
  process.env["CI"] === "true" ||
  spawnSync("/usr/bin/python3", ["-c", "import websocket"]).status === 0;

// python3-socketio connects through this library, which sends an http:// origin even over TLS. Its own
// client cannot be tested here: it reads and writes one TLS socket from two threads, and so drops some
// connections to any server.
test.skipIf(!hasWebSocket)("Debian's python3-websocket opens a watch over TLS", async () => {
  const credentials = replaceable(await certificateOf("n1"));
  const api = await startApi({ tls: { credentials, certificates: "unasked" } });
  onTestFinished(() => api.stop());
  const shell = new Shell(api.url);
  const ca = join(shell.directory, "ca.crt");
  writeFileSync(ca, lab.cert);
  const program = `
import json, sys, websocket
socket = websocket.create_connection(sys.argv[1].replace("https", "wss") + "/v1/socket.io/?transport=websocket&EIO=4")
def receive(start):
    return next(text[len(start):] for text in iter(socket.recv, "") if text.startswith(start))
receive("0")
socket.send("40/watch,")
receive("40/watch,")
watch = {"watchId": "w", "targets": [{"kind": "config", "prefix": "jobs/"}], "from": "now"}
socket.send("42/watch,1" + json.dumps(["watch:open", watch]))
print("opened", json.loads(receive("43/watch,1"))[0]["ok"])
`;
  const python = shell.start("/usr/bin/python3", ["-c", program, api.url], {
    WEBSOCKET_CLIENT_CA_BUNDLE: ca,
  });
  await until(() => python.isClosed);
  expect(python.output, python.errors).toBe("opened True\n");
});
