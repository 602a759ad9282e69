import { afterEach, expect, test } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import {
  clusterInfoPath,
  type FormedCluster,
  requestClusterInfo,
} from "../../../../src/node/transport/cluster-info.ts";
import { until } from "../../../kit/until.ts";
import { connect, numbered, openRecorded, type Recorded, testAccess } from "./http-harness.ts";
import { rawRequest } from "./raw-peer.ts";

const [n1, n2] = [toNodeId("n1"), toNodeId("n2")];
const opened: Recorded[] = [];

async function open(...parameters: Parameters<typeof openRecorded>): Promise<Recorded> {
  const recorded = await openRecorded(...parameters);
  opened.push(recorded);
  return recorded;
}

afterEach(async () => {
  await Promise.all(opened.splice(0).map(({ transport }) => transport.close()));
});

const genesis: FormedCluster = {
  kind: "established",
  clusterId: "test",
  membership: {
    voters: [n1],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    addresses: { n1: { peerUrl: "http://n1:7101", apiUrl: "http://n1:7001" } },
    removed: [],
  },
  first: { n1: "folder-1" },
  instances: { n1: "folder-1", n3: "folder-3" },
  removed: ["n0"],
};
const caller = { nodeId: toNodeId("n4"), access: testAccess, timeoutMs: 2000, expected: null };

test("a joining node receives the initial members, the instance ids and the removed ids", async () => {
  const member = await open("n1", { onClusterInfo: () => genesis });
  expect(await requestClusterInfo(member.address.peerUrl, caller)).toEqual({
    ok: true,
    value: genesis,
  });
});

test("a joiner receives the requirements", async () => {
  const { address } = await open("n1", {
    onClusterInfo: () => ({ ...genesis, requires: ["encryption"] }),
  });
  expect(await requestClusterInfo(address.peerUrl, caller)).toMatchObject({
    value: { requires: ["encryption"] },
  });
});

test("a forming node reports its state, and the responder must be the expected node", async () => {
  const members = [{ id: n1, peerUrl: "http://n1:7101", apiUrl: "http://n1:7001" }];
  const forming = { instanceId: "folder-1", clusterName: "c", members };
  for (const answer of [
    { kind: "new", ...forming } as const,
    { kind: "locked", ...forming, set: { n1: "folder-1" } } as const,
  ]) {
    const member = await open("n1", { onClusterInfo: () => answer });
    const { peerUrl } = member.address;
    expect(await requestClusterInfo(peerUrl, { ...caller, expected: n1 })).toEqual({
      ok: true,
      value: answer,
    });
    const another = await requestClusterInfo(peerUrl, { ...caller, expected: n2 });
    expect(another.ok ? "" : another.error.detail).toContain(
      "expected node n2 at this address, but found n1",
    );
    await member.transport.close();
  }
});

test("a client without the secret, with the server's own id or with another protocol learns nothing", async () => {
  const member = await open("n1", { onClusterInfo: () => genesis });
  const url = member.address.peerUrl;
  for (const [wrong, reason] of [
    [{ ...caller, access: { kind: "secret", secret: "guessed" } }, "401"],
    [{ ...caller, access: { kind: "open" } }, "401"],
    [{ ...caller, nodeId: n1 }, "sender_invalid"],
  ] as const) {
    const refused = await requestClusterInfo(url, wrong);
    expect(refused).toMatchObject({
      ok: false,
      error: { kind: reason === "401" ? "unauthorized" : "refused" },
    });
    expect(!refused.ok && refused.error.detail).toContain(reason);
  }
  const answer = await rawRequest(url, {
    method: "GET",
    path: clusterInfoPath,
    headers: { "keyhold-from": "n4", "keyhold-protocol": "9" },
  });
  expect([answer.status, answer.body.includes("protocol_version_unsupported")]).toEqual([
    400,
    true,
  ]);
});

test("a node that does not know its cluster yet, or does not listen, causes a retryable failure", async () => {
  const starting = await open("n1");
  expect(await requestClusterInfo(starting.address.peerUrl, caller)).toMatchObject({
    ok: false,
    error: { kind: "unreachable" },
  });
  await starting.transport.close();
  expect(await requestClusterInfo(starting.address.peerUrl, caller)).toMatchObject({
    ok: false,
    error: { kind: "unreachable" },
  });
});

test("a response that does not name its own cluster is rejected", async () => {
  const member = await open("n1", { onClusterInfo: () => ({ ...genesis, clusterId: "another" }) });
  expect(await requestClusterInfo(member.address.peerUrl, caller)).toMatchObject({
    ok: false,
    error: { kind: "refused" },
  });
});

test("a non-member gets responses at its stated address until it disconnects", async () => {
  const known = await open("n1");
  const leader: Recorded = await open("n2", { ownUrl: () => leader.address.peerUrl });
  await connect(leader, "n1", known.address.peerUrl);
  await until(() => known.transport.stats().get(n2)?.connected === true);
  known.transport.send(numbered("n1", "n2", 7));
  await until(() => leader.received.length === 1);
  // Who becomes a member keeps its stream.
  known.transport.setPeers(new Map([[n2, leader.address]]));
  expect(known.transport.stats().get(n2)?.connected).toBe(true);
  known.transport.setPeers(new Map());
  expect(known.transport.stats().has(n2)).toBe(false);
});

test("a non-member that disconnects is forgotten", async () => {
  const known = await open("n1");
  const leader: Recorded = await open("n2", { ownUrl: () => leader.address.peerUrl });
  await connect(leader, "n1", known.address.peerUrl);
  await until(() => known.transport.stats().has(n2));
  leader.transport.setPeers(new Map());
  await until(() => !known.transport.stats().has(n2));
});

test("nodes that know of a removal report it and close the stream, and other nodes keep theirs", async () => {
  const removed = new Set<string>();
  const tellers: string[] = [];
  const knows = await open("n1", { isRemoved: (id) => removed.has(id) });
  const outcast = await open("n2", {
    onRejectedPermanently: (by, code) => tellers.push(`${by} ${code}`),
  });
  await connect(outcast, "n1", knows.address.peerUrl);
  expect(tellers).toEqual([]);
  removed.add("n2");
  await until(() => tellers.includes("n1 member_removed"));
  expect(
    knows.events.some((event) => event.kind === "callerRefused" && event.code === "member_removed"),
  ).toBe(true);
  expect(outcast.transport.stats().get(n1)?.connected).toBe(false);
});

test("a foreign server on a reused port cannot tell a node that it was removed", async () => {
  const tellers: string[] = [];
  const stranger = await open("n9", { isRemoved: () => true });
  const node = await open("n2", {
    onRejectedPermanently: (by, code) => tellers.push(`${by} ${code}`),
  });
  // It calls n1 there, and n9 answers.
  node.transport.setPeers(new Map([[n1, stranger.address]]));
  await until(() => typeof node.transport.stats().get(n1)?.lastError === "string");
  expect(tellers).toEqual([]);
});

test("an address that no header can carry fails the requests without crashing the node", async () => {
  const callee = await open("n2");
  const caller = await open("n1", { ownUrl: () => "http://\u0142:7101" });
  caller.transport.setPeers(new Map([[n2, callee.address]]));
  await until(
    () => caller.transport.stats().get(n2)?.lastError?.includes("request failed") === true,
  );
  expect(callee.received).toEqual([]);
});

test("a cluster info request to an unusable address fails with the reason", async () => {
  for (const peerUrl of ["https://127.0.0.1:9", "http://300.1.1.1:9"]) {
    const answer = await requestClusterInfo(peerUrl, caller);
    expect(answer.ok ? "" : answer.error.kind).toBe("unreachable");
  }
});
