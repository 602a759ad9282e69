import { connect as connectPlain } from "node:net";
import { connect as connectTls, createServer, type TLSSocket } from "node:tls";
import { afterEach, expect, test } from "vitest";
import { toNodeId, toTerm } from "../../../../src/core/raft/types.ts";
import { createAuthority, type Issued, issue } from "../../../../src/node/security/ca/issuer.ts";
import { requestClusterInfo } from "../../../../src/node/transport/cluster-info.ts";
import { PeerAgents } from "../../../../src/node/transport/peer-connection.ts";
import type { HttpTransportOptions } from "../../../../src/node/transport/transport.ts";
import { until } from "../../../kit/until.ts";
import {
  certificateOf,
  credentialsFrom,
  credentialsOf,
  expired,
  foreign,
  hostCredentials,
  lab,
  replaceable,
  valid,
} from "../security/tls/lab.ts";
import { connect, numbered, openRecorded, type Recorded, testAccess } from "./http-harness.ts";
import { bareRequest } from "./raw-peer.ts";

const [n1, n2] = [toNodeId("n1"), toNodeId("n2")];
const opened: Recorded[] = [];

async function open(id: string, options: Partial<HttpTransportOptions> = {}): Promise<Recorded> {
  // Nothing but certificates decides.
  const recorded = await openRecorded(id, {
    access: { kind: "closed" },
    credentials: await credentialsOf(id),
    ...options,
  });
  opened.push(recorded);
  return recorded;
}

/** Idle connections of theirs are closed by the node that was asked. */
const agentsOf = async (id: string) => new PeerAgents(await credentialsOf(id));

afterEach(async () => {
  await Promise.all(opened.map(({ transport }) => transport.close()));
  opened.length = 0;
});

const refusals = ({ events }: Recorded) =>
  events.flatMap((event) =>
    event.kind === "callerRefused" ? [`${event.code}: ${event.detail}`] : [],
  );

const alone = await createAuthority("n1", valid);
const wrongCallers: readonly {
  readonly name: string;
  readonly shown: Issued;
  readonly says: string;
}[] = [
  {
    name: "a foreign CA of the same name",
    shown: await certificateOf("n1", { authority: foreign }),
    says: "certificate_refused",
  },
  { name: "nobody but itself", shown: alone, says: "certificate_refused" },
  {
    name: "the CA, until yesterday",
    shown: await certificateOf("n1", { validity: expired }),
    says: "CERT_HAS_EXPIRED",
  },
  {
    name: "the CA, for a client",
    shown: await issue(lab, { name: "n1", uris: ["keyhold:client/n1"], hosts: ["n1"] }, valid),
    says: "names no node",
  },
  {
    name: "the CA, for a host, while the receiver's has a node URI,",
    shown: await issue(lab, { name: "n1", uris: [], hosts: ["127.0.0.1"] }, valid),
    says: "names no node",
  },
  {
    name: "the CA, for another node",
    shown: await certificateOf("n3"),
    says: "claims to be n1, but its certificate names n3 instead of n1",
  },
];
for (const { name, shown, says } of wrongCallers) {
  test(`a client whose certificate was signed by ${name} is rejected with the reason, and delivers nothing`, async () => {
    const receiver = await open("n2");
    const caller = await open("n1", { credentials: credentialsFrom(shown) });
    caller.transport.setPeers(new Map([[n2, receiver.address]]));
    await until(() => (caller.transport.stats().get(n2)?.lastError ?? "").includes(says));
    expect(refusals(receiver).join()).toContain(says);
    caller.transport.send(numbered("n1", "n2", 1));
    const reconnects = () => caller.transport.stats().get(n2)?.reconnects ?? 0;
    const before = reconnects();
    await until(() => reconnects() > before + 1);
    expect(receiver.received).toEqual([]);
  });
}

test("a node sends nothing to a server that has the certificate of another node", async () => {
  const sent: Buffer[] = [];
  const connections: TLSSocket[] = [];
  const server = createServer(
    { ...(await certificateOf("n3")), ca: lab.cert, requestCert: true },
    (socket) => {
      connections.push(socket);
      socket.on("data", (data) => sent.push(data));
      socket.on("error", () => undefined);
    },
  );
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  const peerUrl = `https://127.0.0.1:${typeof address === "object" ? address?.port : ""}`;
  try {
    const caller = await open("n1");
    caller.transport.setPeers(new Map([[n2, { peerUrl, apiUrl: "" }]]));
    await until(() => (caller.transport.stats().get(n2)?.reconnects ?? 0) > 1);
    expect(caller.transport.stats().get(n2)?.lastError).toContain(
      "the peer's certificate names n3 instead of n2",
    );
    const chunk = caller.transport.sendChunk(
      n2,
      { transferId: "t", term: toTerm(1), sequence: 0 },
      Buffer.from("state"),
      20_000,
    );
    await expect(chunk).rejects.toThrow("instead of n2");
    const asker = {
      nodeId: n1,
      access: { kind: "closed" },
      agents: await agentsOf("n1"),
      timeoutMs: 20_000,
    } as const;
    const asked = await requestClusterInfo(peerUrl, { ...asker, expected: n2 });
    expect(asked.ok ? "" : asked.error.detail).toContain("instead of n2");
    expect(Buffer.concat(sent).toString()).toBe("");
  } finally {
    for (const connection of connections) connection.destroy();
    await new Promise((resolve) => server.close(resolve));
  }
});

test("chunks and cluster info requests use TLS too", async () => {
  const genesis = { kind: "new", instanceId: "i", clusterName: "c", members: [] } as const;
  const receiver = await open("n2", {
    onClusterInfo: () => genesis,
    peerTimeoutMs: 10_000,
    onSnapshotChunk: async (_, { sequence }) => ({
      kind: "next",
      sequence: sequence + 1,
      complete: false,
    }),
  });
  const caller = await open("n1");
  await connect(caller, "n2", receiver.address.peerUrl);
  const header = { transferId: "t", term: toTerm(1), sequence: 4 };
  expect(await caller.transport.sendChunk(n2, header, Buffer.alloc(1e6), 20_000)).toMatchObject({
    sequence: 5,
  });
  const asker = {
    nodeId: toNodeId("n9"),
    access: { kind: "closed" },
    timeoutMs: 20_000,
    expected: null,
  } as const;
  const asked = await requestClusterInfo(receiver.address.peerUrl, {
    ...asker,
    agents: await agentsOf("n9"),
  });
  expect(asked).toEqual({ ok: true, value: genesis });
  const without = await requestClusterInfo(receiver.address.peerUrl, asker);
  expect(without.ok ? "" : without.error.detail).toContain("has no peer certificate");
  const other = await requestClusterInfo(receiver.address.peerUrl, {
    ...asker,
    agents: await agentsOf("n8"),
  });
  expect(other.ok ? "" : other.error.detail).toContain("certificate_mismatch");
});

const chunkHeader = { transferId: "t", term: toTerm(1), sequence: 4 };

test("nodes that share a certificate with only host names exchange messages, chunks and liveness connections", async () => {
  const credentials = await hostCredentials("127.0.0.1");
  const receiver = await open("n2", {
    credentials,
    onSnapshotChunk: async () => ({ kind: "next", sequence: 5, complete: false }),
  });
  const caller = await open("n1", { credentials, onStalled: () => undefined });
  receiver.transport.setPeers(new Map([[n1, caller.address]]));
  await connect(caller, "n2", receiver.address.peerUrl);
  caller.transport.send(numbered("n1", "n2", 1));
  await until(
    () =>
      receiver.received.length === 1 && caller.events.some(({ kind }) => kind === "livenessOpened"),
  );
  expect(await caller.transport.sendChunk(n2, chunkHeader, Buffer.alloc(10), 20_000)).toMatchObject(
    { sequence: 5 },
  );
});

test.each([
  {
    as: "a member at another host",
    isMember: true,
    own: "https://n3.example.org",
    says: "not valid for 127.0.0.1",
  },
  {
    as: "a new node at another host",
    isMember: false,
    own: "https://n1.example.org",
    says: "not valid for n1.example.org",
  },
  {
    as: "a new node without a URL",
    isMember: false,
    own: null,
    says: "the peer URL of n1 is not known",
  },
])("a certificate with only host names cannot act as $as", async ({ isMember, own, says }) => {
  const receiver = await open("n2", { credentials: await hostCredentials("127.0.0.1") });
  if (isMember) receiver.transport.setPeers(new Map([[n1, receiver.address]]));
  const caller = await open("n1", {
    credentials: await hostCredentials("n3.example.org"),
    ownUrl: () => own,
  });
  caller.transport.setPeers(new Map([[n2, receiver.address]]));
  await until(() => (caller.transport.stats().get(n2)?.lastError ?? "").includes(says));
  await expect(
    caller.transport.sendChunk(n2, chunkHeader, Buffer.alloc(10), 20_000),
  ).rejects.toThrow("certificate_mismatch");
  expect(receiver.events.filter(({ kind }) => kind === "incomingOpened")).toEqual([]);
});

test("a node sends nothing to a member whose certificate is for another host", async () => {
  const receiver = await open("n2", { credentials: await hostCredentials("n3.example.org") });
  const caller = await open("n1", { credentials: await hostCredentials("127.0.0.1") });
  caller.transport.setPeers(new Map([[n2, receiver.address]]));
  await until(() =>
    (caller.transport.stats().get(n2)?.lastError ?? "").includes("is not valid for 127.0.0.1"),
  );
  expect(receiver.events.filter(({ kind }) => kind === "incomingOpened")).toEqual([]);
});

test("a joining node's certificate must be valid for the URL that it advertises", async () => {
  const genesis = { kind: "new", instanceId: "i", clusterName: "c", members: [] } as const;
  const credentials = await hostCredentials("*.keyhold.default.svc");
  const receiver = await open("n2", { credentials, onClusterInfo: () => genesis });
  const asker = {
    nodeId: n1,
    access: { kind: "closed" },
    agents: new PeerAgents(credentials),
    timeoutMs: 20_000,
  } as const;
  const ask = (ownUrl?: string) =>
    requestClusterInfo(receiver.address.peerUrl, { ...asker, ownUrl, expected: null });
  expect(await ask("https://n1.keyhold.default.svc:7101")).toEqual({ ok: true, value: genesis });
  expect(await ask()).toEqual({ ok: true, value: genesis });
  expect(await ask("https://n1.keyhold.other.svc:7101")).toMatchObject({
    error: { kind: "refused" },
  });
});

test("plain connections are accepted with the secret, and rejected if none is set", async () => {
  const [both, tlsOnly] = [await open("n2", { access: testAccess }), await open("n3")];
  const plainUrl = ({ address }: Recorded) => address.peerUrl.replace("https", "http");
  const caller = await open("n1", { access: testAccess, credentials: undefined });
  await connect(caller, "n2", plainUrl(both));
  caller.transport.send(numbered("n1", "n2", 1));
  await until(() => both.received.length === 1);
  const refused = await bareRequest(plainUrl(tlsOnly), {
    method: "GET",
    path: "/raft/v1/challenge",
    headers: {},
  });
  expect(refused).toMatchObject({ status: 401, body: expect.stringContaining("tls_required") });
});

test("a replaced certificate applies to new connections, and open ones stay", async () => {
  const shown = replaceable(await certificateOf("n2"));
  const receiver = await open("n2", { credentials: shown });
  const caller = await open("n1");
  await connect(caller, "n2", receiver.address.peerUrl);
  const next = await certificateOf("n2");
  shown.replace(next);
  const n3 = await certificateOf("n3");
  const serial = await new Promise((resolve, reject) => {
    const { port } = receiver.transport.address;
    const socket = connectTls({ host: "127.0.0.1", port, ca: lab.cert, ...n3 }, () => {
      resolve(socket.getPeerX509Certificate()?.toString());
      socket.destroy();
    });
    socket.on("error", reject);
  });
  expect(serial).toBe(next.cert);
  caller.transport.send(numbered("n1", "n2", 1));
  await until(() => receiver.received.length === 1);
  expect(caller.transport.stats().get(n2)?.reconnects).toBe(0);
});

const strangers = [
  { name: "says nothing", bytes: "" },
  { name: "speaks another protocol", bytes: "\0\x01\x02 hello" },
  { name: "begins a handshake that it never ends", bytes: "\x16\x03\x01\x02\x00\x01" },
  { name: "sends noise as a handshake", bytes: `\x16\x03\x01\x00\x40${"x".repeat(64)}` },
];
test("unauthenticated clients are disconnected whatever they send, and do not crowd out a node", async () => {
  // Each kind has its own node. They run at once, because two of them wait for a timeout.
  const runs = strangers.map(async ({ name, bytes }) => {
    const receiver = await open("n2", { peerTimeoutMs: 1000 });
    const sockets = Array.from({ length: 60 }, () => {
      const socket = connectPlain(receiver.transport.address.port, "127.0.0.1", () =>
        socket.write(Buffer.from(bytes, "latin1")),
      );
      socket.on("error", () => undefined);
      return socket.resume();
    });
    const caller = await open("n1");
    await connect(caller, "n2", receiver.address.peerUrl);
    await until(`a client that ${name} is disconnected`, () =>
      sockets.every((socket) => socket.destroyed || socket.readableEnded),
    );
    expect(caller.transport.stats().get(n2)?.connected, name).toBe(true);
  });
  await Promise.all(runs);
});

const bothCas = `${lab.cert}\n${foreign.cert}`;

test("withdrawing a CA closes both streams and both liveness connections of a peer that it signed", async () => {
  const shown = replaceable(await certificateOf("n1"), bothCas);
  const stays = await open("n1", { credentials: shown, onStalled: () => undefined });
  const leaves = await open("n2", {
    credentials: credentialsFrom(await certificateOf("n2", { authority: foreign }), bothCas),
    onStalled: () => undefined,
  });
  await connect(stays, "n2", leaves.address.peerUrl);
  await connect(leaves, "n1", stays.address.peerUrl);
  await until(() =>
    [stays, leaves].every(({ events }) => events.some(({ kind }) => kind === "livenessOpened")),
  );

  shown.replace({ ca: lab.cert });
  stays.transport.send(numbered("n1", "n2", 1));
  await until(() => refusals(stays).join().includes("certificate_refused"));
  await until(() => /verify|signature|self-signed/.test(lastErrorOf(stays)));
  leaves.transport.send(numbered("n2", "n1", 1));
  expect(stays.transport.stats().get(n2)).toMatchObject({ connected: false, receiving: false });
  expect([stays.received, leaves.received]).toEqual([[], []]);
});

const lastErrorOf = ({ transport }: Recorded) => transport.stats().get(n2)?.lastError ?? "";

test("withdrawing a CA fails a snapshot chunk that is in flight to a peer that it signed", async () => {
  const shown = replaceable(await certificateOf("n1"), bothCas);
  let hasArrived = false;
  const caller = await open("n1", { credentials: shown });
  const receiver = await open("n2", {
    credentials: credentialsFrom(await certificateOf("n2", { authority: foreign }), bothCas),
    onSnapshotChunk: () => {
      hasArrived = true;
      return new Promise(() => undefined);
    },
  });
  await connect(caller, "n2", receiver.address.peerUrl);
  const send = () => caller.transport.sendChunk(n2, chunkHeader, Buffer.alloc(10), 20_000);
  const chunk = send();
  await until(() => hasArrived);
  shown.replace({ ca: lab.cert });
  await expect(chunk).rejects.toThrow("a CA was withdrawn");
  await expect(send()).rejects.toThrow(/verify|signature|self-signed/);
});

test("a peer of the remaining CA is reached again after a withdrawal, and adding a CA closes nothing", async () => {
  const shown = replaceable(await certificateOf("n1"));
  const caller = await open("n1", { credentials: shown });
  const receiver = await open("n2");
  await connect(caller, "n2", receiver.address.peerUrl);
  shown.replace({ ca: bothCas });
  expect(caller.transport.stats().get(n2)?.connected).toBe(true);
  shown.replace({ ca: lab.cert });
  await until(() => caller.transport.stats().get(n2)?.connected === true);
  caller.transport.send(numbered("n1", "n2", 1));
  await until(() => receiver.received.length === 1);
});
