import { once } from "node:events";
import { connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { keyhold } from "../cli/command.ts";
import { hasBrowser, openPage, startBrowser } from "./browser.ts";

/** Opens as many watches as this address may have connections, so that none is left idle. */
async function fill({ apiUrl }): Promise<void> {
  const metrics = await (await fetch(`${apiUrl}/metrics`)).text();
  const max = Math.ceil(Number(/^keyhold_connections_max (\d+)/m.exec(metrics)[1]) / 100);
  for (let open = 0; open < max;) {
    const socket = connect(Number(new URL(apiUrl).port), "127.0.0.1").on("error", () => {});
    onTestFinished(() => void socket.destroy());
    socket.write("GET /v1/watch?prefix=a/ HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
    if (String(await once(socket, "data")).startsWith("HTTP/1.1 200")) open += 1;
    else socket.destroy();
  }
}

test.skipIf(!hasBrowser)(
  "the CLI and the console distinguish a full node from a dead one",
  async () => {
    await using cluster = await TestCluster.start({
      steady: true,
      environment: { KEYHOLD_ADDRESS_CONNECTIONS_PERCENT: "1" },
    });
    const leader = await cluster.leader();
    const [full, free] = cluster.nodes.filter((node) => node !== leader);
    await Promise.all([fill(leader), fill(full)]);
    const run = (command: string, node = free) =>
      keyhold([command, "--endpoints", node.apiUrl, "--timeout", "3s"]);
    const atLimit = "is running, but rejects requests at its limit connectionsPerAddress";

    const [status, doctor, alone] = await Promise.all([
      run("status"),
      run("doctor"),
      run("status", full),
    ]);
    expect(status).toMatchObject({
      status: 0,
      stderr: expect.stringContaining(`${full.id} ${atLimit}`),
    });
    expect(doctor).toMatchObject({
      status: 10,
      stdout: expect.stringContaining(`${leader.id} ${atLimit}`),
    });
    expect(status.stdout + status.stderr + doctor.stdout).not.toMatch(
      /quorum|unreachable|Procedure/,
    );
    expect(alone.stderr).toContain(`${full.apiUrl} ${atLimit}`);

    await using browser = await startBrowser();
    const { page, problems } = await openPage(browser, `${free.apiUrl}/ui#cluster`);
    await page.getByLabel("Checks").getByText(`${full.id} ${atLimit}`).waitFor();
    await page.getByRole("main").getByText(`${leader.id} is the leader.`).waitFor();
    expect(await page.getByText(/unreachable|no quorum/i).count()).toBe(0);
    await full.kill();
    await page.getByLabel("Checks").getByText(`${full.id} is unreachable`).waitFor();

    // The page keeps its connections, so its own node's rejection is borrowed from the full leader.
    const body = await (await fetch(`${leader.apiUrl}/v1/cluster`)).text();
    await page.route("**/v1/**", (route) => route.fulfill({ status: 503, body }));
    await page.getByText(`The node that served this page ${atLimit}`).waitFor();
    expect(problems).toEqual([]);
  },
);
