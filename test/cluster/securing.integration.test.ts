/** The manual's steps that secure a running cluster, while applications use it. */
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { get, tlsSettings } from "../kit/tls-files.ts";
import { eventually, until } from "../kit/until.ts";
import { lab } from "../src/node/security/tls/lab.ts";
import { keyhold } from "../src/tools/cli/command.ts";

/** Starts a writer, a waiter and a live config at each of `urls`, and one holder. */
async function startApplications(urls: readonly string[], options) {
  const connect = (preferredEndpoint) => {
    const client = createClient({ requestTimeoutMs: 60_000, preferredEndpoint, ...options });
    onTestFinished(() => client.close());
    return client;
  };
  const holder = connect(urls[0]);
  const terms = { ttlMs: 30_000, waitMs: 600_000 };
  const hold = await unwrap(holder.locks.acquire("billing/run", terms));
  const [waits, lives, grants, errors] = [[], [], [], []];
  const follow = (url) => {
    lives.push(connect(url).config.live("billing/"));
    return unwrap(lives.at(-1).ready({ timeoutMs: 60_000 }));
  };
  for (const url of urls) {
    waits.push(connect(url).locks.using("billing/run", terms, () => grants.push(url)));
    await eventually(async () =>
      expect((await unwrap(holder.locks.inspect("billing/run"))).queueLength).toBe(waits.length),
    );
    await follow(url);
  }

  let writes = 0;
  let isOver = false;
  onTestFinished(() => {
    isOver = true;
  });
  const writers = urls.map(connect).map(async (client) => {
    while (!isOver && errors.length === 0) {
      const added = await client.config.add("billing/count", 1);
      if (added.ok) writes += 1;
      else errors.push(added.error);
    }
  });

  return {
    /** Also checks applications that start now, whichever endpoint they pick. */
    async expectProgress() {
      for (const url of urls) {
        await follow(url);
        await unwrap(connect(url).config.add("billing/count", 1));
        writes += 1;
      }
      const wanted = writes + 20;
      await until("writes succeed", 60_000, () => writes >= wanted || errors[0]);
      expect(errors).toEqual([]);
    },
    async expectNothingLost() {
      isOver = true;
      await Promise.all(writers);
      expect([errors, grants, hold.signal.aborted]).toEqual([[], [], false]);
      await unwrap(hold.release());
      for (const wait of waits) await unwrap(wait);
      expect(grants).toEqual(urls);
      await eventually(() =>
        expect(lives.map((live) => live.value.count)).toEqual(lives.map(() => writes)),
      );
    },
  };
}

async function run(endpoints: readonly string[], ...words: string[]): Promise<string> {
  const { status, stdout, stderr } = await keyhold([...words, "--endpoints", endpoints.join()]);
  expect(status, stderr).toBe(0);
  return stdout.trim();
}

test("the API moves to HTTPS, and no write, hold, queue position or live config is lost", async () => {
  await using cluster = await TestCluster.start();
  const secure = (url: string) => url.replace("http:", "https:");
  const endpoints = cluster.urls.flatMap((url) => [url, secure(url)]);
  const applications = await startApplications(cluster.urls, { endpoints, ca: lab.cert });

  for (const node of cluster.nodes) {
    const tls = await tlsSettings(join(dirname(node.dataDir), "tls"), node.id);
    await node.stop();
    const url = secure(node.apiUrl);
    const list = cluster.nodes.map(
      (one, i) => `${one.id}=${cluster.peerUrls[i]}|${one === node ? url : one.apiUrl}`,
    );
    node.start(undefined, { ...tls, KEYHOLD_INITIAL_CLUSTER: list.join() });
    await until(`${node.id} is ready`, 60_000, async () =>
      (await get(`${url}/readyz`))?.status === 200 ? true : undefined,
    );
    const ca = tls.KEYHOLD_CLUSTER_CA_FILE;
    await run(endpoints, "member", "update", node.id, "--api-url", url, "--ca", ca);
    await applications.expectProgress();
  }
  await applications.expectNothingLost();

  const forgotten = createClient({ endpoints: cluster.urls });
  onTestFinished(() => forgotten.close());
  expect((await forgotten.config.put("k", 1)).error).toMatchObject({
    code: "invalid_request",
    detail: "This port serves HTTPS. Use https:// instead of http://.",
  });
}, 180_000);

test("authentication is turned on, and no write, hold, queue position or live config is lost", async () => {
  await using cluster = await TestCluster.start();
  const endpoints = cluster.urls;
  const grants = ["read,write:config:billing/*", "read,acquire:lock:billing/*"];
  await run(endpoints, "token", "create", "me", "--role", "admin");
  const tokenWith = async (name: string, ...given: string[]) => {
    await run(endpoints, "role", "set", name, ...given);
    return run(endpoints, "token", "create", name, "--role", name);
  };
  const token = await tokenWith("invoices", ...grants, "manage:lease");
  const applications = await startApplications(endpoints, { endpoints, token });
  const narrow = createClient({ endpoints, token: await tokenWith("reports", ...grants) });
  onTestFinished(() => narrow.close());
  const hold = await unwrap(narrow.locks.acquire("billing/report", { ttlMs: 30_000 }));

  for (const node of cluster.nodes) {
    await node.stop();
    node.start(undefined, { KEYHOLD_AUTH: "required" });
    await node.untilReady();
    expect((await get(`${node.apiUrl}/v1/config/billing/count`)).status).toBe(401);
    await applications.expectProgress();
  }
  await applications.expectNothingLost();

  // Without manage:lease, a holder keeps its lock too, but cannot release it early.
  await unwrap(narrow.leases.keepAlive(hold.leaseId));
  expect(hold.signal.aborted).toBe(false);
  expect((await hold.release()).error?.code).toBe("not_holder");
}, 180_000);
