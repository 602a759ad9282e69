import { afterEach, expect, test } from "vitest";
import { findCluster } from "../../../../src/node/bootstrap/join.ts";
import { realPorts } from "../../../../src/node/bootstrap/real-ports.ts";
import type { NodeSettings } from "../../../../src/node/settings/settings.ts";
import type { FormedCluster } from "../../../../src/node/transport/cluster-info.ts";
import { openRecorded, type Recorded } from "../transport/http-harness.ts";

const secret = "known-to-all-nodes-of-the-test-cluster";
const membership = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  addresses: {},
  removed: [],
};
const formed: FormedCluster = {
  kind: "established",
  clusterId: "test",
  membership,
  first: {},
  instances: {},
  removed: [],
};
const opened: Recorded[] = [];

async function open(...parameters: Parameters<typeof openRecorded>): Promise<string> {
  const recorded = await openRecorded(...parameters);
  opened.push(recorded);
  return recorded.address.peerUrl;
}

afterEach(async () => {
  await Promise.all(opened.splice(0).map(({ transport }) => transport.close()));
});

/** Queries the URLs in order, as node n9. */
function join(...joinUrls: string[]): Promise<FormedCluster> {
  // A query times out after one election timeout, and a retry would upset the request counts.
  const config = {
    nodeId: "n9",
    joinUrls,
    peerSecret: secret,
    insecure: false,
    tickMs: 400,
    electionTicks: 25,
  };
  const log = { info: () => undefined, warn: () => undefined };
  return findCluster(config, {
    log,
    signal: AbortSignal.timeout(20_000),
    ports: realPorts(config as unknown as NodeSettings, {}),
  });
}

const stranger = () =>
  open("n8", { access: { kind: "secret", secret: "another-secret-that-nobody-here-knows" } });

test("a join succeeds if one URL rejects the node and another accepts it, in either order", async () => {
  const [refusing, member] = [await stranger(), await open("n1", { onClusterInfo: () => formed })];
  expect(await join(refusing, member)).toEqual(formed);
  expect(await join(member, refusing)).toEqual(formed);
});

test("a starting member is retried although another URL rejects the node", async () => {
  let asked = 0;
  const member = await open("n1", {
    onClusterInfo: () => {
      asked += 1;
      return asked > 2 ? formed : undefined;
    },
  });
  expect(await join(await stranger(), member)).toEqual(formed);
  expect(asked).toBe(3);
});

test("a join fails with the reason if every URL rejects the node", async () => {
  await expect(join(await stranger(), await stranger())).rejects.toThrow(
    /^cannot join, because every member rejected this node: .*refused with 401: unauthorized: peer authentication failed/,
  );
});
