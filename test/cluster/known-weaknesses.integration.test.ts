/**
 * Tests for classes of vulnerabilities published for etcd, Consul and Socket.IO, against a real
 * process with TLS, tokens and an identity provider.
 */

import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { type RequestOptions, request } from "node:https";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { io } from "socket.io-client";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { at } from "../../src/core/base/assert.ts";
import { issue } from "../../src/node/security/ca/issuer.ts";
import { startApi } from "../kit/api/harness.ts";
import { privateValue, refuseSecretsIn } from "../kit/logged-secrets.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { newProvider, provider, rules } from "../src/node/security/jwt/provider.ts";
import { certificateOf, expired, foreign, lab, valid } from "../src/node/security/tls/lab.ts";

let cluster: TestCluster;
let node: TestNode;
let admin: string;
/** May read and write the key `mine`, and nothing else. */
const ann = provider.tokenOf();
const base64 = (plain: string) => Buffer.from(plain).toString("base64");

type SendOptions = RequestOptions & {
  readonly token?: string;
  readonly json?: unknown;
  readonly url?: string;
};

/** `line` is a method and a path. */
async function send(
  line: string,
  { token = ann, json, url = node.apiUrl, headers, ...options }: SendOptions = {},
) {
  const [method, path] = line.split(" ");
  const sent = request(url + path, {
    method,
    ca: lab.cert,
    servername: "localhost",
    agent: false,
    ...options,
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json", ...headers },
  });
  const [response] = await once(sent.end(JSON.stringify(json)), "response");
  return { status: response.statusCode, text: await text(response) };
}

beforeAll(async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "keyhold-weaknesses-"));
  writeFileSync(join(dataDir, "jwks.json"), provider.jwks);
  const environment = {
    KEYHOLD_AUTH: "required",
    KEYHOLD_ETCD_API: "true",
    KEYHOLD_LOG_LEVEL: "trace",
    KEYHOLD_JWT_ISSUER: rules.issuer,
    KEYHOLD_JWT_AUDIENCE: rules.audience,
    KEYHOLD_JWT_KEYS: join(dataDir, "jwks.json"),
  };
  cluster = await TestCluster.start({ nodes: 1, tls: true, dataDir, environment });
  node = at(cluster.nodes, 0);
  const tokenFile = join(node.dataDir, "admin-token");
  admin = await until("there is an admin", 60_000, () =>
    existsSync(tokenFile) ? readFileSync(tokenFile, "utf8").trim() : undefined,
  );
  for (const [path, json] of [
    [
      "identity/roles/mine",
      { grants: [{ kind: "config", verbs: ["read", "write"], exact: "mine" }] },
    ],
    ["identity/principals/jwt:ann", { roles: ["mine"] }],
    ["config/mine", { $ref: "keyhold:mine-not" }],
    ["config/mine-not", privateValue],
  ] as const)
    expect((await send(`PUT /v1/${path}`, { token: admin, json })).status).toBeLessThan(300);
});
afterAll(() => cluster?.[Symbol.asyncDispose]());

/** Checks that this request shows the hidden value to the admin and not to Ann. */
async function expectHidden(line: string, json?: object): Promise<void> {
  const shown = new RegExp(`${privateValue}|${base64(JSON.stringify(privateValue))}`);
  expect((await send(line, { json, token: admin })).text, line).toMatch(shown);
  expect((await send(line, { json })).text, line).not.toMatch(shown);
}

test("a check that is missing on one path of the API (etcd, 2026)", async () => {
  expect((await send("GET /v1/config/mine")).status).toBe(200);
  for (const path of [
    "config/mine-not",
    "config/mine-not?consistency=stale",
    "history/mine-not",
    "snapshot",
    "watch?from=1&waitMs=0",
  ])
    await expectHidden(`GET /v1/${path}`);
  await expectHidden("POST /v3/kv/range", { key: base64("mine-not") });
});

test("a check that differs in a nested operation (etcd, 2026)", async () => {
  await expectHidden("GET /v1/resolve/mine");
  await expectHidden("POST /v1/batch", {
    operations: [{ operation: "getConfig", key: "mine-not" }],
  });
  await expectHidden("POST /v3/kv/txn", {
    success: [{ request_range: { key: base64("mine-not") } }],
  });
});

test("a permission for one key that opens a range (etcd, 2026)", async () => {
  await expectHidden("GET /v1/config?prefix=mine");
  await expectHidden("POST /v3/kv/range", { key: base64("mine"), range_end: base64("minf") });
});

test("DNS rebinding (etcd, CVE-2018-1099)", async () => {
  // With TLS, the certificate lacks the attacker's name. Without it, the node checks Host.
  await expect(send("GET /v1/config/mine", { servername: "attacker.example" })).rejects.toThrow(
    "does not match",
  );
  const plain = await startApi();
  onTestFinished(() => plain.stop());
  const host = `attacker.example:${plain.api.port}`;
  const [response] = await once(
    get(`${plain.url}/v1/config/mine`, { agent: false, headers: { host } }),
    "response",
  );
  expect(response.resume().statusCode).toBe(421);
});

test("credentials in the log (etcd, CVE-2021-28235)", async () => {
  for (const token of [admin, ann, newProvider("one").tokenOf()]) {
    await send("POST /v3/auth/authenticate", { json: { name: "admin", password: token } });
    await send(`GET /v1/config/mine?access_token=${token}`, { token });
  }
  await send("GET /livez", { headers: { "keyhold-request-id": "the-last-one" } });
  await expect.poll(() => node.output).toContain("the-last-one");
  refuseSecretsIn(node.output);
  for (const secret of [admin, ann, privateValue])
    expect(() => refuseSecretsIn(secret)).toThrow("was logged");
});

test("a second listener that does not check certificates (etcd, GHSA-3wh4)", async () => {
  const ofClient = await issue(
    lab,
    { name: "n1", uris: ["keyhold:client/admin"], hosts: ["localhost"] },
    valid,
  );
  for (const shown of [
    {},
    ofClient,
    await certificateOf("n1", { authority: foreign }),
    await certificateOf("n1", { validity: expired }),
  ])
    for (const line of ["GET /raft/v1/genesis", "POST /raft/v1/stream", "POST /raft/v1/snapshot"])
      expect((await send(line, { ...shown, url: at(cluster.peerUrls, 0) })).text, line).toContain(
        "certificate_",
      );
});

test("unlimited connections before authentication (Consul, CVE-2020-7219)", async () => {
  const ports = [node.apiUrl, at(cluster.peerUrls, 0)].map((url) => Number(new URL(url).port));
  const silent = ports.flatMap((port) =>
    Array.from({ length: 200 }, () =>
      connect(port, "127.0.0.1")
        .on("error", () => undefined)
        .resume(),
    ),
  );
  expect((await send("GET /v1/config/mine")).status).toBe(200);
  await expect.poll(() => silent.filter((socket) => !socket.destroyed).length).toBe(0);
});

test("an uncaught exception for a crafted packet (Socket.IO)", async () => {
  const packets = [
    '2/watch,[{"toString":"foo"}]',
    '2/watch,["error"]',
    '2/watch,["disconnect"]',
    "5999999999-/watch,[]",
    '0/watch,{"token":{"toString":1}}',
  ];
  for (const packet of packets) {
    const socket = io(`${node.apiUrl}/watch`, {
      path: "/v1/socket.io",
      transports: ["websocket"],
      reconnection: false,
      forceNew: true,
      ca: lab.cert,
      auth: { token: ann },
    });
    onTestFinished(() => void socket.close());
    await new Promise((resolve) => socket.once("hello", resolve));
    socket.io.engine.write(packet);
    // Either way the node has read the packet.
    await new Promise((resolve) =>
      socket.once("disconnect", resolve).emit("watch:close", { watchId: "w" }, resolve),
    );
    expect((await send("GET /v1/config/mine")).status, packet).toBe(200);
  }
});
