import { afterEach, expect, test } from "vitest";
import { freePorts } from "../../../../kit/ports.ts";
import { temporaryDirectory } from "../../../../kit/temporary-directory.ts";
import { endAll, Running } from "../../../tools/cli/command.ts";

afterEach(endAll);

test("SIGHUP does not kill a node that is waiting for its first peers", async () => {
  const [api, peer, otherApi, otherPeer] = await freePorts(4);
  const env = {
    KEYHOLD_PEER_SECRET: "a-secret-that-only-this-one-test-uses",
    KEYHOLD_INITIAL_CLUSTER: `n1=http://127.0.0.1:${peer}|http://127.0.0.1:${api},n2=http://127.0.0.1:${otherPeer}|http://127.0.0.1:${otherApi}`,
  };
  const flags = [
    "--node-id",
    "n1",
    "--data-dir",
    temporaryDirectory(),
    "--api-port",
    `${api}`,
    "--peer-port",
    `${peer}`,
  ];
  const node = new Running(["server", ...flags], { env });
  await expect
    .poll(() => node.stdout + node.stderr, { timeout: 30_000 })
    .toContain("waiting for n2");
  node.child.kill("SIGHUP");
  node.child.kill("SIGTERM");
  expect((await node.ended()).status).toBe(0);
});
