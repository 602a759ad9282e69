/** Each issuer with each kind of name, at each port. On the peer port, OpenSSL alone decides. */
import "reflect-metadata";
import { createPrivateKey, subtle, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { Agent, get } from "node:https";
import { text } from "node:stream/consumers";
import * as x509 from "@peculiar/x509";
import { describe, expect, onTestFinished, test } from "vitest";
import { UnauthenticatedConnections } from "../../../../../src/node/net/unauthenticated-connections.ts";
import { createAuthority, type Issued, issue } from "../../../../../src/node/security/ca/issuer.ts";
import { callerNodeOf } from "../../../../../src/node/security/tls/certificate-names.ts";
import { checkCredentials } from "../../../../../src/node/security/tls/credentials.ts";
import { requireCertificates } from "../../../../../src/node/transport/tls-listener.ts";
import { startGuardedApi } from "../../../../kit/api/guarded-api.ts";
import { certificateOf, credentialsFrom, expired, lab, replaceable, valid } from "./lab.ts";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
type Authority = Issued & { readonly name: string; readonly keys: CryptoKeyPair };

/** With `keys`, it certifies an existing CA a second time. */
async function authority(
  name: string,
  parent?: Authority,
  { keys = undefined, isCa = true, validity = valid, keyIdOf = undefined } = {},
): Promise<Authority> {
  const own = keys ?? (await subtle.generateKey(algorithm, true, ["sign", "verify"]));
  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${name}`,
    issuer: `CN=${parent?.name ?? name}`,
    notBefore: new Date(validity.fromMs),
    notAfter: new Date(validity.untilMs),
    publicKey: own.publicKey,
    signingKey: (parent?.keys ?? own).privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(isCa, undefined, true),
      await x509.SubjectKeyIdentifierExtension.create((keyIdOf ?? own).publicKey),
    ],
  });
  const der = Buffer.from(await subtle.exportKey("pkcs8", own.privateKey));
  const key = createPrivateKey({ key: der, format: "der", type: "pkcs8" }).export({
    type: "pkcs8",
    format: "pem",
  });
  return { name, keys: own, cert: `${certificate.toString("pem")}\n`, key };
}

/** What `openssl x509` appends for these flags. */
const trustSettings = {
  "-addtrust clientAuth": "300c300a06082b06010505070302",
  "-addtrust serverAuth": "300c300a06082b06010505070301",
  "-addtrust anyExtendedKeyUsage": "300830060604551d2500",
  "-addreject clientAuth": "300ca00a06082b06010505070302",
};

function marked({ cert }: Authority, flag: keyof typeof trustSettings): { cert: string } {
  const der = Buffer.concat([
    new X509Certificate(cert).raw,
    Buffer.from(trustSettings[flag], "hex"),
  ]);
  const lines = der.toString("base64").replaceAll(/.{1,64}/g, "$&\n");
  return {
    cert: `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`,
  };
}

const root = await authority("cluster");
const middle = await authority("middle", root);
const lower = await authority("lower", middle);
const company = await authority("company");
const team = await authority("team", company);
const sibling = await authority("sibling", company);
const namesake = await authority("cluster", undefined, { keyIdOf: root.keys });
const notCa = await authority("company", root, { keys: company.keys, isCa: false });
const lapsed = await authority("company", root, { keys: company.keys, validity: expired });
const lapsedRoot = await authority("company", undefined, { keys: company.keys, validity: expired });
const trustedTeam = marked(team, "-addtrust clientAuth");
const pem = (all: readonly { cert: string }[]) => all.map(({ cert }) => cert).join("");

const members = {
  "the cluster's CA": { issuer: root },
  "the cluster's CA, which is the clients' too": { issuer: root, clients: [root] },
  "the second CA of the file": { issuer: company, cluster: [root, company] },
  "an intermediate CA that the caller sends": { issuer: middle, sent: [middle] },
  "two intermediate CAs": { issuer: lower, sent: [lower, middle] },
  "two intermediate CAs in another order": { issuer: lower, sent: [root, middle, lower] },
  "an intermediate CA in the file": { issuer: middle, cluster: [middle, root] },
  "a trusted intermediate CA": { issuer: team, cluster: [trustedTeam] },
  "an intermediate CA that is trusted for any use": {
    issuer: team,
    cluster: [marked(team, "-addtrust anyExtendedKeyUsage")],
  },
};
const others = {
  "a root that is only in the node's own chain": { issuer: company, ownChain: [company] },
  "the clients' CA": { issuer: company },
  "the clients' intermediate CA": { issuer: team, sent: [team, company] },
  "the clients' CA, sent with the cluster's": { issuer: company, sent: [middle, root] },
  "a CA with the name and key ID of the cluster's": { issuer: namesake, clients: [namesake] },
  "a sibling of the cluster's CA": { issuer: sibling, sent: [sibling], cluster: [trustedTeam] },
  "the parent of the cluster's CA": { issuer: company, cluster: [trustedTeam] },
  "an intermediate CA whose root has left the file": { issuer: team, cluster: [root, team] },
  "a key that the cluster certified, but not as a CA": { issuer: company, sent: [notCa] },
  "an expired intermediate CA": { issuer: company, sent: [lapsed] },
  "an expired CA": { issuer: company, cluster: [root, lapsedRoot] },
  "a CA that is trusted only for servers": {
    issuer: company,
    cluster: [root, marked(company, "-addtrust serverAuth")],
  },
  "a rejected intermediate CA": {
    issuer: middle,
    sent: [middle],
    clients: [middle],
    cluster: [root, marked(middle, "-addreject clientAuth")],
  },
};
const names = {
  node: { uris: ["keyhold:node/n1"], hosts: [] },
  host: { uris: [], hosts: ["n1.test"] },
  client: { uris: ["keyhold:client/ada"], hosts: ["n1.test"] },
};

async function startPorts({ cluster = [root], clients = [company], ownChain = [] }) {
  const own = await certificateOf("n1");
  const peers = replaceable(own, pem(cluster));
  peers.replace({ hasOnlyHosts: true, cert: own.cert + pem(ownChain) });
  const credentials = credentialsFrom(own, pem([...clients, ...cluster]));
  const guarded = await startGuardedApi({
    tls: { credentials, certificates: "required", peerCredentials: peers },
  });
  onTestFinished(() => guarded.on.stop());
  await guarded.principal([], "ada");

  const server = createServer(({ socket }, response) =>
    response.end(JSON.stringify({ principal: callerNodeOf(socket) && "a node" })),
  );
  const waiting = new UnauthenticatedConnections({ allMax: 100, perAddressMax: 100 });
  requireCertificates(server, {
    credentials: peers,
    plain: { kind: "certificate" },
    handshakeMsMax: 30_000,
    waiting,
    onRejected() {},
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { peers, api: guarded.on.api.port, peer: server.address().port };
}

/** Who the port takes the caller for when it forwards a request of `admin`, or the error status. */
async function callerAt(port: number, agent: Agent): Promise<string | number> {
  const headers = { "keyhold-forwarded-principal": "admin" };
  const [response] = await once(
    get(`https://127.0.0.1:${port}/v1/identity/self`, { agent, headers }),
    "response",
  );
  return JSON.parse(await text(response)).principal ?? response.statusCode;
}

async function agentOf({ issuer, sent = [] }, kind: string, options = {}): Promise<Agent> {
  const { cert, key } = await issue(issuer, { name: "caller", ...names[kind] }, valid);
  const agent = new Agent({ ca: lab.cert, cert: cert + pem(sent), key, ...options });
  onTestFinished(() => agent.destroy());
  return agent;
}

async function callersOf(row) {
  const { api, peer } = await startPorts(row);
  const callers = {};
  for (const kind of Object.keys(names)) {
    const agent = await agentOf(row, kind);
    // After a wrong signature, Node.js may close the connection before the response.
    const atPeer = await callerAt(peer, agent).catch((error) =>
      error.code === "ECONNRESET" ? 401 : error,
    );
    callers[kind] = [await callerAt(api, agent), atPeer];
  }
  return callers;
}

test.each(Object.entries(members))(
  "a node's names make a member if they come from %s",
  async (_, row) => {
    expect(await callersOf(row)).toEqual({
      node: ["admin", "a node"],
      host: ["admin", "a node"],
      client: ["ada", 401],
    });
  },
);

test.each(Object.entries(others))("no name makes a member if it comes from %s", async (_, row) => {
  expect(await callersOf(row)).toEqual({
    node: [401, 401],
    host: [401, 401],
    client: ["ada", 401],
  });
});

describe.each(["TLSv1.2", "TLSv1.3"])("with %s", (maxVersion) => {
  test("a caller that offers to resume its session is treated as before", async () => {
    const { api } = await startPorts({});
    const member = await agentOf({ issuer: middle, sent: [middle] }, "node", { maxVersion });
    const client = await agentOf({ issuer: company }, "node", { maxVersion });
    for (let i = 0; i < 3; i++)
      expect([await callerAt(api, member), await callerAt(api, client)]).toEqual(["admin", 401]);
  });
});

test("the node's own intermediate CA completes a member's chain", async () => {
  const { api } = await startPorts({ clients: [middle], ownChain: [middle] });
  expect(await callerAt(api, await agentOf({ issuer: middle }, "node"))).toBe("admin");
});

test("open connections follow the replacement of a cluster CA that clients still use", async () => {
  const { api, peers } = await startPorts({ clients: [root, company] });
  const before = await agentOf({ issuer: middle, sent: [middle] }, "node", { keepAlive: true });
  const after = await agentOf({ issuer: company }, "node", { keepAlive: true });
  const callers = async () => [await callerAt(api, before), await callerAt(api, after)];
  expect(await callers()).toEqual(["admin", 401]);
  peers.replace({ ca: pem([root, company]) });
  expect(await callers()).toEqual(["admin", "admin"]);
  peers.replace({ ca: company.cert });
  expect(await callers()).toEqual([401, "admin"]);
});

test("a renewed CA that is not valid yet does not hide the current one", async () => {
  const validity = { fromMs: valid.untilMs - 60_000, untilMs: valid.untilMs + 60_000 };
  const renewed = await authority("cluster", undefined, { keys: root.keys, validity });
  const own = await certificateOf("n1", { authority: root });
  const { value } = await checkCredentials({ ...own, ca: pem([root, renewed]) }, "n1");
  expect(value.startsAtMs).toBeLessThanOrEqual(valid.fromMs);
});

test("a generated CA has a critical constraint that forbids intermediate CAs", async () => {
  const { cert } = await createAuthority("new", valid);
  const constraints = new x509.X509Certificate(cert).getExtension(x509.BasicConstraintsExtension);
  expect(constraints).toMatchObject({ ca: true, pathLength: 0, critical: true });
});
