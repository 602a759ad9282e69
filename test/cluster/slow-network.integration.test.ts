import { once } from "node:events";
import { get as httpsGet } from "node:https";
import { json } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { SlowNetwork } from "../kit/slow-network.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { get } from "../kit/tls-files.ts";
import { until } from "../kit/until.ts";
import { lab } from "../src/node/security/tls/lab.ts";

test("nodes that are 400 ms apart form a cluster with TLS, serve, and survive their leader's stop", {
  timeout: 120_000,
}, async () => {
  await using network = new SlowNetwork({ roundTripMs: 400 });
  await using cluster = await TestCluster.start({ network, tls: true });
  const leader = await cluster.leader();
  const follower = await cluster.follower();
  const client = createClient({ endpoints: [follower.apiUrl], ca: lab.cert });
  onTestFinished(() => client.close());

  const config = client.config.live("app/");
  const [hold] = await Promise.all([
    unwrap(client.locks.acquire("job", { ttlMs: 15_000 })),
    unwrap(client.config.put("app/theme", "dark")),
  ]);
  const [read, hurried, statuses] = await Promise.all([
    unwrap(client.config.get("app/theme")),
    getJson(`${follower.apiUrl}/v1/config/app/theme`, { "keyhold-timeout-ms": "300" }),
    getJson(`${follower.apiUrl}/v1/cluster/nodes`),
    until(() => config.status.state === "live"),
  ]);
  expect(read.value).toBe("dark");
  expect(hurried).toMatchObject({ status: 503, code: "no_leader" });
  expect(hurried.detail).toMatch(/^This node knows a leader/);
  expect(statuses.nodes.map(({ status }) => status?.nodeId)).toEqual(["n1", "n2", "n3"]);

  const roundTrips = async ({ apiUrl } = leader) => {
    const { text } = await until(() => get(`${apiUrl}/metrics`));
    const samples = text.matchAll(/^keyhold_peer_round_trip_seconds\{peer="n\d"\} (.+)$/gm);
    return [...samples].map(([, seconds]) => Number(seconds));
  };
  // The relays guarantee the lower bound, and the upper one only checks the unit.
  expect((await roundTrips()).map((s) => s > 0.39 && s < 100)).toEqual([true, true]);

  expect(await leader.stop()).toBe(0);
  expect(await hold.release()).toMatchObject({ ok: true });
  expect(await roundTrips(await cluster.leader())).toHaveLength(1);
});

async function getJson(url: string, headers = {}) {
  const [response] = await once(httpsGet(url, { ca: lab.cert, headers }), "response");
  return json(response);
}
