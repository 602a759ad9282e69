/** `keyhold clients` and `doctor` beside the nodes and the SDK of 1.2.0, which know no reports. */
import { expect, test } from "vitest";
import { TestCluster } from "../kit/test-cluster.ts";
import { liveNumbers, startApplication } from "../src/cli/clients/kit.ts";
import { keyhold } from "../src/cli/command.ts";
import { builtRelease } from "./releases.ts";

test("during an upgrade from 1.2.0, the wait succeeds only for a client that reports", async () => {
  const { root, main } = builtRelease("c6d08827");
  await using cluster = await TestCluster.start({ main });
  const run = (line: string) => keyhold([...line.split(" "), "--endpoints", cluster.urls.join()]);
  const [upgraded, old] = cluster.nodes;
  await liveNumbers({ endpoints: [old.apiUrl], name: "on-old-node" }, "shop/");
  expect(await run("clients shop/ --wait 1m")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("needs a node of release 1.3.0"),
  });
  expect((await run("doctor")).stdout).not.toContain("client");

  await upgraded.stop();
  await cluster.startAll();
  await startApplication({ endpoints: [upgraded.apiUrl] }, root);
  const unconfirmed = await run("clients shop/ --wait 1s");
  expect(unconfirmed.status).toBe(3);
  expect(unconfirmed.stderr).toContain("the state of 1 client is unknown");

  const live = await liveNumbers({ endpoints: [upgraded.apiUrl], name: "web" }, "shop/");
  expect((await run("put shop/size 2")).status).toBe(0);
  const confirmed = await run("clients shop/ --wait 1m");
  expect([confirmed.status, live.value]).toEqual([0, { size: 2 }]);
  expect(confirmed.stdout).toMatch(/^1 client has/);
  expect(confirmed.stderr.match(/n\d(?= runs a release before 1.3.0)/g).sort()).toEqual([
    "n2",
    "n3",
  ]);
});
