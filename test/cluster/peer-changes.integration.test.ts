import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { issue } from "../../src/node/security/ca/issuer.ts";
import { freePorts } from "../kit/ports.ts";
import { TestCluster, testPeerSecret } from "../kit/test-cluster.ts";
import { keyholdMain, type TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { lab, valid } from "../src/node/security/tls/lab.ts";
import { Running } from "../src/tools/cli/command.ts";
import { Counter, numberIn } from "./counters.ts";
import { RotatingCaller } from "./rest.ts";

type Settings = Readonly<Record<string, string>>;

/**
 * Counts by compare-and-set. `progress` waits for more acknowledged writes, and `finish` checks
 * that none was lost.
 */
function startWriter({ urls }: TestCluster) {
  const counter = new Counter(urls, 0);
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const running = counter.run(stopping.signal);
  return {
    async progress() {
      const wanted = counter.steps.length + 3;
      await until(
        "writes are acknowledged",
        30_000,
        () => counter.steps.length >= wanted || undefined,
      );
    },
    async finish() {
      stopping.abort();
      await running;
      expect(counter.violations).toEqual([]);
      expect(numberIn(await new RotatingCaller(urls, 0).repeat({ path: counter.path }))).toBe(
        counter.value,
      );
    },
  };
}

/** Restarts one node at a time. The other two must commit writes while it is down. */
async function roll(
  { nodes }: TestCluster,
  writer: ReturnType<typeof startWriter>,
  settings: Settings,
): Promise<void> {
  for (const node of nodes) {
    await node.stop();
    await writer.progress();
    await start(node, settings);
  }
}

async function start(node: TestNode, settings: Settings): Promise<void> {
  node.start(keyholdMain, settings);
  await node.untilReady();
}

function clientOf({ urls }: TestCluster) {
  const client = createClient({ endpoints: urls });
  onTestFinished(client.close);
  return client;
}

test("a cluster moves from a peer secret to one shared host certificate while it serves writes", {
  timeout: 300_000,
}, async () => {
  await using cluster = await TestCluster.start();
  const writer = startWriter(cluster);
  const client = clientOf(cluster);
  const secureUrls = cluster.peerUrls.map((url) => url.replace("http", "https"));
  const { cert, key } = await issue(
    lab,
    { name: "keyhold", uris: [], hosts: ["127.0.0.1"] },
    valid,
  );
  const file = (name: string, text: string) => {
    const path = join(dirname(at(cluster.nodes, 0).dataDir), name);
    writeFileSync(path, text);
    return path;
  };
  const tls = {
    KEYHOLD_CLUSTER_CA_FILE: file("ca.crt", lab.cert),
    KEYHOLD_PEER_CERT_FILE: file("tls.crt", cert),
    KEYHOLD_PEER_KEY_FILE: file("tls.key", key),
  };
  expect(await client.cluster.update("n1", { peerUrl: at(secureUrls, 0) })).toMatchObject({
    error: {
      code: "member_unreachable",
      detail: expect.stringContaining("has no peer certificate"),
    },
  });

  await roll(cluster, writer, tls);
  for (const [index, { id }] of cluster.nodes.entries()) {
    expect(await client.cluster.update(id, { peerUrl: at(secureUrls, index) })).toMatchObject({
      ok: true,
    });
    await writer.progress();
  }
  const list = cluster.nodes.map(({ id, apiUrl }, i) => `${id}=${at(secureUrls, i)}|${apiUrl}`);
  await roll(cluster, writer, {
    ...tls,
    KEYHOLD_PEER_SECRET: "",
    KEYHOLD_INITIAL_CLUSTER: list.join(),
  });

  await writer.finish();
  for (const node of cluster.nodes) expect(node.lastOutput).not.toContain("NOT ENCRYPTED");
  const audit = await new RotatingCaller(cluster.urls, 0).repeat({ path: "/v1/audit" });
  expect(audit.body["items"]).toContainEqual(
    expect.objectContaining({
      action: "memberUpdated",
      target: "n1",
      about: [secureUrls[0], cluster.urls[0]],
    }),
  );
});

test("the peer secret is rotated node by node while the cluster serves writes", {
  timeout: 300_000,
}, async () => {
  const next = "the-next-secret-of-this-test-cluster";
  await using cluster = await TestCluster.start({
    environment: { KEYHOLD_PEER_SECRET: `${testPeerSecret} ${next}` },
  });
  const writer = startWriter(cluster);
  await roll(cluster, writer, { KEYHOLD_PEER_SECRET: `${next}\n${testPeerSecret}` });
  await roll(cluster, writer, { KEYHOLD_PEER_SECRET: next });
  await writer.finish();
  for (const node of cluster.nodes) expect(node.output).not.toContain("different peer secrets");
});

test("a node that was down while another one moved forms a quorum with it", {
  timeout: 300_000,
}, async () => {
  await using cluster = await TestCluster.start();
  const writer = startWriter(cluster);
  const [n1, n2, n3] = [at(cluster.nodes, 0), at(cluster.nodes, 1), at(cluster.nodes, 2)];
  const [port] = await freePorts(1);
  await n3.stop();
  await writer.progress();
  // Without n3, the change needs n1, so it must be made before n1 moves.
  const update = [
    "member",
    "update",
    "n1",
    "--peer-url",
    `http://127.0.0.1:${port}`,
    "--endpoints",
    n2.apiUrl,
  ];
  const refused = await new Running(update).ended();
  expect(refused.stderr).toContain("the leader cannot reach it there");
  expect(await new Running([...update, "--force"]).ended()).toMatchObject({ status: 0 });
  await n1.stop();
  await start(n1, { KEYHOLD_PEER_PORT: String(port), KEYHOLD_INITIAL_CLUSTER: "" });
  await writer.progress();
  await writer.finish();

  await n2.stop();
  await start(n3, {});
  const written = await new RotatingCaller([n3.apiUrl], 0).repeat({
    method: "PUT",
    path: "/v1/config/after",
    json: 1,
  });
  expect([200, 201]).toContain(written.status);
  expect(n3.lastOutput).toContain("responds at the one that it announces");
});
