import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { certifyNode } from "../../src/cli/certificate-settings.ts";
import { freePorts } from "../kit/ports.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { endAll, keyhold, Running } from "../src/cli/command.ts";

afterEach(endAll);

/** The first release of every tested major version leaks. */
const version = `${Number.parseInt(process.versions.node, 10)}.0.0`;
const preload = `Object.defineProperty(process.versions,'node',{value:'${version}'})`;

test("a node that would leak founds no cluster beyond loopback, but restarts as a member", async () => {
  const directory = temporaryDirectory();
  const { settings, ca } = await certifyNode("n1", { dir: directory, hosts: [], days: 1 });
  const [apiPort, peerPort] = await freePorts(2);
  const apiUrl = `https://127.0.0.1:${apiPort}`;
  const local = {
    ...settings,
    NODE_OPTIONS: `--import=data:text/javascript,${preload}`,
    KEYHOLD_NODE_ID: "n1",
    KEYHOLD_DATA_DIR: join(directory, "data"),
    KEYHOLD_API_PORT: `${apiPort}`,
    KEYHOLD_PEER_PORT: `${peerPort}`,
    KEYHOLD_INITIAL_CLUSTER: `n1=https://127.0.0.1:${peerPort}|${apiUrl}`,
  };
  const exposed = { ...local, KEYHOLD_PEER_HOST: "0.0.0.0" };
  const leaks = `Node.js ${version} leaks memory`;
  const doctorOn = async (env: Record<string, string>) => {
    const node = new Running(["server"], { env });
    await expect
      .poll(() => keyhold(["healthcheck"], { env }), { interval: 500, timeout: 30_000 })
      .toMatchObject({ status: 0 });
    const { stdout } = await keyhold(["doctor"], {
      env: { KEYHOLD_ENDPOINTS: apiUrl, KEYHOLD_CA_FILE: ca },
    });
    await node.end();
    return stdout;
  };

  for (const command of [["server"], ["config", "check"]]) {
    const { status, stdout, stderr } = await keyhold(command, { env: exposed });
    expect([status, stdout + stderr]).toEqual([78, expect.stringContaining(leaks)]);
  }
  expect(await doctorOn(local)).not.toContain("leaks memory");
  expect(await doctorOn(exposed)).toContain("leaks memory");
}, 120_000);
