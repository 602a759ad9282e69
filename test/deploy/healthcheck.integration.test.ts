import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { certifyNode } from "../../src/tools/cli/certificate-settings.ts";
import { startApi } from "../kit/api/harness.ts";
import { freePorts } from "../kit/ports.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { standIn } from "../src/node/backup/s3-stand-in.ts";
import { endAll, keyhold, Running } from "../src/tools/cli/command.ts";

afterEach(endAll);

test("a node that requires client certificates passes, with its settings in a file", async () => {
  const directory = temporaryDirectory();
  const certify = (name: string) =>
    certifyNode("n1", { dir: join(directory, name), hosts: [], days: 1 });
  const [cluster, clients] = [await certify("cluster"), await certify("clients")];
  const [apiPort, peerPort] = await freePorts(2);
  const file = join(directory, "n1.json");
  writeFileSync(file, JSON.stringify({ apiPort, peerPort, apiClientCaFile: clients.ca }));
  const env = { ...cluster.settings, KEYHOLD_CONFIG: file };
  expect(await keyhold(["healthcheck"], { env })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(`https://127.0.0.1:${apiPort}/readyz is not ready`),
  });

  new Running(["server", "--node-id", "n1", "--data-dir", join(directory, "data")], { env });
  await expect
    .poll(() => keyhold(["healthcheck"], { env }), { interval: 500 })
    .toEqual({ status: 0, stdout: "", stderr: "" });
  const withoutCertificate = { ...env, KEYHOLD_API_CLIENT_CA_FILE: "" };
  expect(await keyhold(["healthcheck"], { env: withoutCertificate })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("requires a client certificate"),
  });
});

test("every failure has exit code 1 and names its cause", async () => {
  const { url, faults } = await standIn(({ response }) => response.end());
  // Without the node's flags, these settings would be rejected as unsafe.
  const env = { KEYHOLD_API_HOST: "0.0.0.0", KEYHOLD_API_PORT: new URL(url).port };
  const failure = (cause: string) => ({ status: 1, stderr: expect.stringContaining(cause) });
  faults.push(
    ({ response }) => response.writeHead(503).end('{ "detail": "There is no leader." }'),
    ({ response }) => response.writeHead(200).write("{"),
  );
  expect(await keyhold(["healthcheck"], { env })).toMatchObject(
    failure("HTTP 503 There is no leader."),
  );
  expect(await keyhold(["healthcheck"], { env })).toMatchObject(
    failure("no complete response within 2.5 s"),
  );
  expect(await keyhold(["healthcheck"], { env })).toMatchObject({ status: 0 });
  expect(await keyhold(["healthcheck"], { env: { KEYHOLD_API_PORT: "many" } })).toMatchObject(
    failure("KEYHOLD_API_PORT"),
  );
});

test.each([
  { connectionsMax: 1, addressConnectionsPercent: 100 },
  { connectionsMax: 2, addressConnectionsPercent: 50 },
])("a ready node passes at the connection limit of %o", async (limits) => {
  // The clock stands still, so the first connection never counts as idle.
  const node = await startApi({ limits, monotonicMs: () => 0 });
  onTestFinished(() => node.stop());
  const { port } = node.api;
  const client = connect(port, "127.0.0.1");
  client.write(`GET /livez HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\n\r\n`);
  await once(client, "data");
  const env = { KEYHOLD_API_PORT: String(port) };
  expect(await keyhold(["healthcheck"], { env })).toMatchObject({ status: 0 });
  expect((await fetch(`${node.url}/readyz`)).status).toBe(503);
});

test("the port may come from the environment file of a systemd unit", async () => {
  const [port] = await freePorts(1);
  const file = join(temporaryDirectory(), "keyhold.env");
  writeFileSync(file, `KEYHOLD_API_PORT=${port}\n`);
  expect(await keyhold(["healthcheck", "--config", file])).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(`http://127.0.0.1:${port}/readyz is not ready`),
  });
});
