/** A cluster whose members advertise API URLs that nothing reaches, as behind published ports. */
import { expect, test } from "vitest";
import { createClient, unwrap } from "../../../../openapi/client/index.ts";
import { freePorts } from "../../../kit/ports.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { builtRelease } from "../../../upgrade/releases.ts";
import { keyhold } from "../cli/command.ts";
import { hasBrowser, openPage, startBrowser } from "./browser.ts";

async function hideMembers(cluster: TestCluster): Promise<void> {
  const client = createClient({ endpoints: cluster.urls });
  const ports = await freePorts(cluster.nodes.length);
  for (const [index, { id }] of cluster.nodes.entries())
    await unwrap(client.cluster.update(id, { apiUrl: `http://127.0.0.1:${ports[index]}` }));
  await client.close();
  await expect
    .poll(async () => {
      const texts = cluster.urls.map(async (url) => (await fetch(`${url}/v1/cluster`)).text());
      return (await Promise.all(texts)).every((text) => text.includes(`:${ports.at(-1)}"`));
    })
    .toBe(true);
}

test.each([
  ["this release", () => ({})],
  ["the last release", () => ({ main: builtRelease().main })],
])(
  "status and doctor report the quorum of hidden nodes of %s, and its loss",
  async (_, options) => {
    await using cluster = await TestCluster.start({ steady: true, ...options() });
    await hideMembers(cluster);
    const [leader, follower] = [await cluster.leader(), await cluster.follower()];
    const run = (command: string, ...urls: string[]) =>
      keyhold([command, "--endpoints", urls.join()]);
    const working = `1 of 3 voters are reachable, but the leader ${leader.id} has a quorum`;

    for (const { apiUrl } of [leader, follower])
      expect(await run("status", apiUrl)).toMatchObject({
        status: 0,
        stderr: expect.stringContaining(working),
      });
    expect(await run("status", ...cluster.urls)).toMatchObject({
      status: 0,
      stderr: expect.stringContaining("3 of 3 voters are reachable: the cluster can tolerate 1"),
    });
    const { stdout } = await run("doctor", follower.apiUrl);
    expect(stdout).toContain(working);
    expect(stdout).not.toMatch(/^wrong|Procedure|cannot serve/m);

    // The leader keeps its role for seconds.
    await Promise.all(cluster.nodes.filter((node) => node !== leader).map((node) => node.kill()));
    expect(await run("status", leader.apiUrl)).toMatchObject({
      status: 5,
      stderr: expect.stringContaining("there is no quorum"),
    });
  },
);

test.skipIf(!hasBrowser)(
  "the console reports the quorum of hidden nodes, and its loss",
  async () => {
    await using cluster = await TestCluster.start({ steady: true });
    await hideMembers(cluster);
    const [leader, follower] = [await cluster.leader(), await cluster.follower()];
    await using browser = await startBrowser();
    const { page } = await openPage(browser, `${follower.apiUrl}/ui#cluster`);

    await page.getByText(`the leader ${leader.id} has a quorum`).waitFor();
    expect(await page.getByTestId("headline").textContent()).toBe("1 of 3 voters is reachable");
    await page.getByRole("button", { name: `Remove ${follower.id}` }).click();
    await page.getByText("fault tolerance depend on the unreachable").waitFor();

    await Promise.all(cluster.nodes.filter((node) => node !== follower).map((node) => node.kill()));
    await page.getByTestId("headline").getByText("No quorum").waitFor();
  },
);
