/** Clusters with TLS for clients and peers: normal operation, wrong certificates and rotation. */

import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { createClient } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { CallClient } from "../kit/api/call-client.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { get, writeCertificate } from "../kit/tls-files.ts";
import { until } from "../kit/until.ts";
import { certificateOf, expired, foreign, lab } from "../src/node/security/tls/lab.ts";

test("nodes with certificates need no secret, forward to the leader, and let a new node join", async () => {
  await using cluster = await TestCluster.start({ tls: true });
  const follower = await cluster.follower();
  const client = createClient({ endpoints: [follower.apiUrl], ca: lab.cert });
  expect(await client.config.put("a", "b")).toMatchObject({ ok: true });
  // The follower forwards this to the leader's API.
  const { node, member } = await cluster.newcomer("n4");
  expect(await client.cluster.addLearner(member)).toMatchObject({ ok: true });
  node.start();
  await node.untilReady();
  const joined = createClient({ endpoints: [node.apiUrl], ca: lab.cert });
  expect(await joined.config.get("a")).toMatchObject({ ok: true, value: { value: "b" } });
  client.close();
  joined.close();
});

test("a socket may write once its client has reached the batch route of another node", async () => {
  const environment = { KEYHOLD_AUTH: "required" };
  await using cluster = await TestCluster.start({ tls: true, environment });
  const file = await until("there is a first admin", 60_000, () =>
    cluster.nodes.map(({ dataDir }) => join(dataDir, "admin-token")).find(existsSync),
  );
  const token = readFileSync(file, "utf8").trim();
  const [near, far] = cluster.nodes;
  const socket = await CallClient.open({ url: near.apiUrl }, { ca: lab.cert, auth: { token } });
  const body = JSON.stringify({ operations: [], connectionId: socket.greeting.connectionId });
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const posted = request(`${far.apiUrl}/v1/batch`, { method: "POST", headers, ca: lab.cert });
  const [response] = await once(posted.end(body), "response");
  expect(response.resume().statusCode).toBe(200);
  expect((await socket.call({ operation: "putConfig", key: "k", value: 1 })).status).toBe(201);
});

test("a node with a wrong certificate is rejected with a logged reason, and the right one needs no restart", async () => {
  await using cluster = await TestCluster.start({ tls: true, steady: true });
  const victim = await cluster.follower();
  const tls = join(dirname(victim.dataDir), "tls");
  await victim.stop();
  const leader = await cluster.leader(victim);
  const { term } = await statusAt(leader);
  const untilLogged = (node: TestNode, what: string) =>
    until(`${node.id} says ${what}`, 20_000, () => node.output.includes(what) || undefined);

  // The node itself rejects another node's certificate.
  writeCertificate(tls, victim.id, await certificateOf("n9"));
  victim.start();
  expect(await victim.untilEnded(20_000)).toBe(2);
  expect(victim.lastOutput).toContain("belongs to node n9");

  // This one passes its own check, because it trusts a second CA.
  writeCertificate(tls, victim.id, await certificateOf(victim.id, { authority: foreign }));
  writeFileSync(join(tls, "other-ca.crt"), foreign.cert + lab.cert);
  const foreignNode = victim.with({
    environment: { KEYHOLD_CLUSTER_CA_FILE: join(tls, "other-ca.crt") },
  });
  foreignNode.start();
  await untilLogged(leader, "certificate_refused");
  await foreignNode.kill();

  writeCertificate(tls, victim.id, await certificateOf(victim.id, { validity: expired }));
  victim.start();
  await untilLogged(leader, "CERT_HAS_EXPIRED");
  expect((await statusAt(leader)).term).toBe(term);
  writeCertificate(tls, victim.id, await certificateOf(victim.id));
  process.kill(victim.pid, "SIGHUP");
  await victim.untilReady();
});

test("certificates are rotated under load with no failed write or term change", async () => {
  await using cluster = await TestCluster.start({ tls: true, steady: true });
  const tls = join(dirname(at(cluster.nodes, 0).dataDir), "tls");
  const client = createClient({ endpoints: cluster.urls, ca: lab.cert });
  const { term } = await statusAt(await cluster.leader());
  let isOver = false;
  const failures: unknown[] = [];
  const writers = Array.from({ length: 4 }, async (_, writer) => {
    for (let count = 0; !isOver; count += 1) {
      const written = await client.config.put(`w/${writer}`, count);
      if (!written.ok) failures.push(written.error);
    }
  });
  for (const node of cluster.nodes) {
    writeFileSync(join(tls, `${node.id}.crt`), "half a certificate");
    process.kill(node.pid, "SIGHUP");
    await until(
      `${node.id} refuses it`,
      10_000,
      () => node.output.includes("the old ones stay in use") || undefined,
    );
    await node.untilReady();
    const before = node.output.split("certificate in use").length;
    writeCertificate(tls, node.id, await certificateOf(node.id));
    process.kill(node.pid, "SIGHUP");
    // One for peers, one for clients.
    await until(
      `${node.id} uses the new one`,
      10_000,
      () => node.output.split("certificate in use").length === before + 2 || undefined,
    );
  }
  isOver = true;
  await Promise.all(writers);
  client.close();
  expect(failures).toEqual([]);
  for (const node of cluster.nodes) expect((await statusAt(node)).term).toBe(term);
});

async function statusAt({
  apiUrl,
}: {
  readonly apiUrl: string;
}): Promise<{ readonly term: number }> {
  return JSON.parse((await get(`${apiUrl}/v1/cluster`))?.text ?? "{}");
}
