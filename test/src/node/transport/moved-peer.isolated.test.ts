import { expect, onTestFinished, test } from "vitest";
import { toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import { accessOf } from "../../../../src/node/transport/authentication.ts";
import type { HttpTransportOptions } from "../../../../src/node/transport/transport.ts";
import { freePorts } from "../../../kit/ports.ts";
import { until } from "../../../kit/until.ts";
import { credentialsOf } from "../security/tls/lab.ts";
import { connect, numbered, openRecorded, type Recorded } from "./http-harness.ts";

const [n1, n2] = [toNodeId("n1"), toNodeId("n2")];
const chunkHeader = { transferId: "t", term: toTerm(1), sequence: 0 };

async function open(id: string, options: Partial<HttpTransportOptions> = {}): Promise<Recorded> {
  const recorded = await openRecorded(id, {
    onStalled: () => undefined,
    onSnapshotChunk: async () => ({ kind: "next", sequence: 1, complete: false }),
    ...options,
  });
  onTestFinished(() => recorded.transport.close());
  return recorded;
}

async function expectAllChannels(from: Recorded, to: Recorded): Promise<void> {
  await until(() => from.events.some(({ kind }) => kind === "livenessOpened"));
  from.transport.send(numbered("n1", "n2", 1));
  await until(() => to.received.length === 1);
  expect(await from.transport.sendChunk(n2, chunkHeader, Buffer.alloc(10), 20_000)).toMatchObject({
    sequence: 1,
  });
}

test("a node that missed a peer's move reaches it at the URL that the peer announces once it knows it", async () => {
  const oldUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  let ownUrl = oldUrl;
  const [lagging, moved] = [await open("n1"), await open("n2", { ownUrl: () => ownUrl })];
  lagging.transport.setPeers(new Map([[n2, { peerUrl: oldUrl, apiUrl: "" }]]));
  await connect(moved, "n1", lagging.address.peerUrl);
  ownUrl = moved.address.peerUrl;
  await expectAllChannels(lagging, moved);
  expect(lagging.events).toContainEqual({
    kind: "reachedElsewhere",
    peer: "n2",
    peerUrl: oldUrl,
    announcedUrl: ownUrl,
  });
});

test("a node never leaves an https:// peer URL for an announced http:// one", async () => {
  const node = await open("n1", { credentials: await credentialsOf("n1") });
  const plain: Recorded = await open("n2", { ownUrl: () => plain.address.peerUrl });
  await connect(plain, "n1", node.address.peerUrl.replace("https", "http"));
  node.transport.setPeers(
    new Map([[n2, { peerUrl: plain.address.peerUrl.replace("http", "https"), apiUrl: "" }]]),
  );
  await until(() => (node.transport.stats().get(n2)?.reconnects ?? 0) >= 3);
  expect(plain.events.filter(({ kind }) => kind === "incomingOpened")).toEqual([]);
});

test("a probe succeeds only for the expected node of this cluster, which may be the caller", async () => {
  const [node, peer] = [await open("n1"), await open("n2")];
  const [foreign, otherSecret] = [
    await open("n2", { clusterId: "other" }),
    await open("n2", withSecrets(newSecret)),
  ];
  const probe = (id: typeof n1, url: string) => node.transport.probe(id, url, 20_000);
  expect(await probe(n2, peer.address.peerUrl)).toBe(undefined);
  expect(await probe(n1, node.address.peerUrl)).toBe(undefined);
  expect(await probe(n1, peer.address.peerUrl)).toBe('response from node "n2" instead of n1');
  expect(await probe(n2, foreign.address.peerUrl)).toBe(
    'response from cluster "other" instead of "test"',
  );
  expect(await probe(n2, otherSecret.address.peerUrl)).toContain("peer authentication failed");
  expect(await probe(n2, peer.address.peerUrl.replace("http", "https"))).toContain(
    "has no peer certificate",
  );
  expect(await probe(n2, `http://127.0.0.1:${(await freePorts(1))[0]}`)).toContain("ECONNREFUSED");
});

const [oldSecret, newSecret] = ["o".repeat(32), "n".repeat(32)];
const withSecrets = (peerSecret: string) => ({ access: accessOf({ peerSecret, insecure: false }) });

test.each([
  ["the old secret", "both, the old one first", oldSecret, `${oldSecret} ${newSecret}`],
  ["the old secret", "both, the new one first", oldSecret, `${newSecret}\r\n${oldSecret}`],
  ["both, the new one first", "the new secret", `${newSecret} ${oldSecret}`, newSecret],
])(
  "a node with %s reaches one with %s on every channel",
  async (_caller, _receiver, callerSecrets, receiverSecrets) => {
    const [caller, receiver] = [
      await open("n1", withSecrets(callerSecrets)),
      await open("n2", withSecrets(receiverSecrets)),
    ];
    await connect(caller, "n2", receiver.address.peerUrl);
    await expectAllChannels(caller, receiver);
  },
);

test("a node with two secrets rejects a third", async () => {
  const [caller, receiver] = [
    await open("n1"),
    await open("n2", withSecrets(`${newSecret} ${oldSecret}`)),
  ];
  expect(await caller.transport.probe(n2, receiver.address.peerUrl, 20_000)).toContain(
    "refused with 401",
  );
});
