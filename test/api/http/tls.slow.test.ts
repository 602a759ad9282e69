import { once } from "node:events";
import { request as httpRequest } from "node:http";
import { request as httpsRequest, type RequestOptions } from "node:https";
import { connect as connectPlain } from "node:net";
import { connect, type SecureVersion } from "node:tls";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { createAuthority, issue } from "../../../src/node/security/ca/issuer.ts";
import type { Credentials } from "../../../src/node/security/tls/credentials.ts";
import { type GuardedApi, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { startApi, type TestApi } from "../../kit/api/harness.ts";
import { until } from "../../kit/until.ts";
import {
  certificateOf,
  clientHello,
  credentialsFrom,
  expired,
  foreign,
  hostCredentials,
  lab,
  replaceable,
  valid,
} from "../../src/node/security/tls/lab.ts";

type Told = { readonly status: number; readonly text: string };

/** Sends a liveness probe on a new connection. */
function ask(api: TestApi, options: RequestOptions = {}, scheme = "https"): Promise<Told> {
  return new Promise((resolve, reject) => {
    const [send, url] = [
      scheme === "https" ? httpsRequest : httpRequest,
      `${scheme}://127.0.0.1:${api.api.port}/livez`,
    ];
    const sent = send(url, { agent: false, ca: lab.cert, ...options }, (response) => {
      let text = "";
      response.on("data", (part) => {
        text += String(part);
      });
      response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
    });
    sent.on("error", reject);
    sent.end();
  });
}

const client = (name: string, { authority = lab, validity = valid } = {}) =>
  issue(authority, { name, uris: [`keyhold:client/${name}`], hosts: [] }, validity);

describe("an API with a certificate", async () => {
  const shown = replaceable(await certificateOf("n1"));
  let api: TestApi;
  beforeAll(async () => {
    api = await startApi({ tls: { credentials: shown, certificates: "unasked" } });
  });
  afterAll(() => api.stop());

  test("serves requests and watches to a client that trusts its CA", async () => {
    expect(api.url).toMatch(/^https:/);
    const sdk = createClient({ endpoints: [api.url], ca: lab.cert });
    try {
      const watch = sdk.watch({ prefix: "a" })[Symbol.asyncIterator]();
      expect((await sdk.config.put("a", 1)).ok).toBe(true);
      expect((await watch.next()).value).toMatchObject({ kind: "snapshot" });
    } finally {
      sdk.close();
    }
  });

  test("receives nothing from a client that does not trust its CA", async () => {
    const sdk = createClient({ endpoints: [api.url], retry: { attemptsMax: 1 } });
    const written = await sdk.config.put("a", 1);
    sdk.close();
    // Not outcome_unknown, because the client sent nothing.
    expect(written).toMatchObject({
      ok: false,
      error: { code: "unreachable", detail: expect.stringContaining("UNABLE_TO_VERIFY") },
    });
  });

  for (const [version, served] of [
    ["TLSv1.3", true],
    ["TLSv1.2", true],
    ["TLSv1.1", false],
  ] as const satisfies readonly (readonly [SecureVersion, boolean])[]) {
    test(`${served ? "accepts" : "rejects"} ${version}`, async () => {
      const asked = ask(api, {
        minVersion: version,
        maxVersion: version,
        ciphers: "DEFAULT:@SECLEVEL=0",
      });
      if (served) expect(await asked).toMatchObject({ status: 200 });
      else await expect(asked).rejects.toThrow();
    });
  }

  test("accepts any host name in its certificate, and only https origins", async () => {
    const headers = { host: "n1.example.org" };
    expect(await ask(api, { headers })).toMatchObject({ status: 200 });
    expect(
      await ask(api, { headers: { ...headers, origin: "https://n1.example.org" } }),
    ).toMatchObject({ status: 200 });
    expect(
      await ask(api, { headers: { ...headers, origin: "http://n1.example.org" } }),
    ).toMatchObject({ status: 403 });
    expect(
      await ask(api, { headers: { ...headers, origin: "https://elsewhere.org" } }),
    ).toMatchObject({ status: 403 });
  });

  test.for([
    ["a program", { origin: "http://n1.example.org" }, 101],
    ["a forged page", { origin: "http://n1.example.org", "user-agent": "Mozilla/5.0" }, 403],
    ["another site", { origin: "http://elsewhere.org" }, 403],
  ])("checks the http origin in the handshake of %s", async ([, given, status]) => {
    const headers = {
      ...given,
      host: "n1.example.org",
      connection: "Upgrade",
      upgrade: "websocket",
      "sec-websocket-version": 13,
      "sec-websocket-key": Buffer.alloc(16).toString("base64"),
    };
    const url = `${api.url}/v1/socket.io/?transport=websocket&EIO=4`;
    const sent = httpsRequest(url, { agent: false, ca: lab.cert, headers }).end();
    const response = await new Promise((resolve, reject) => {
      sent.on("upgrade", resolve).on("response", resolve).on("error", reject);
    });
    response.socket.destroy();
    expect(response.statusCode).toBe(status);
  });

  test("tells a plain HTTP client to use https", async () => {
    const told = await ask(api, {}, "http");
    expect(told).toMatchObject({
      status: 400,
      text: expect.stringContaining("https:// instead of http://"),
    });
    expect(api.logged.map(({ message }) => message)).toContain("client TLS handshake failed");
  });

  test("completes a handshake whose first record is fragmented", async () => {
    const hello = await clientHello();
    const socket = connectPlain({ port: api.api.port, host: "127.0.0.1", noDelay: true });
    const answered = new Promise((resolve) =>
      socket.once("data", (record: Buffer) => resolve(record[0])),
    );
    for (const piece of [
      hello.subarray(0, 1),
      hello.subarray(1, 7),
      hello.subarray(7, 100),
      hello.subarray(100),
    ]) {
      await new Promise((resolve) => socket.write(piece, resolve));
      // The pause makes the node read this byte by itself.
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(await answered).toBe(0x16);
    socket.destroy();
  });

  test("closes connections that do not complete a handshake", async () => {
    const hasty = await startApi({
      tls: { credentials: shown, certificates: "unasked" },
      limits: { headersTimeoutMs: 300 },
    });
    const socket = connectPlain(hasty.api.port, "127.0.0.1", () =>
      socket.write(Buffer.from([0x16, 3, 1])),
    );
    await new Promise((resolve) => socket.resume().on("close", resolve));
    await hasty.stop();
    expect(hasty.logged.map(({ fields }) => fields)).toContainEqual(
      expect.objectContaining({ why: "TLS handshake timed out" }),
    );
  });

  test("uses a reloaded certificate for new connections, and keeps existing ones", async () => {
    const old = connect({ host: "127.0.0.1", port: api.api.port, ca: lab.cert });
    await new Promise((resolve) => old.once("secureConnect", resolve));
    const next = await certificateOf("n1");
    shown.replace(next);
    const socket = connect({ host: "127.0.0.1", port: api.api.port, ca: lab.cert });
    await new Promise((resolve) => socket.once("secureConnect", resolve));
    expect(socket.getPeerX509Certificate()?.toString()).toBe(next.cert);
    socket.destroy();
    const answered = new Promise((resolve) => old.once("data", (data) => resolve(String(data))));
    old.write(`GET /livez HTTP/1.1\r\nHost: localhost:${api.api.port}\r\n\r\n`);
    expect(await answered).toMatch(/^HTTP\/1.1 200/);
    old.destroy();
  });
});

describe("an API that requires client certificates", async () => {
  let api: TestApi;
  beforeAll(async () => {
    api = await startApi({
      tls: { credentials: credentialsFrom(await certificateOf("n1")), certificates: "required" },
    });
  });
  afterAll(() => api.stop());

  test("serves clients that have one, and identifies them by it", async () => {
    expect(await ask(api, await client("ada"))).toMatchObject({ status: 200 });
    const answered = api.logged
      .filter(({ message }) => message === "answered")
      .map(({ fields }) => fields);
    expect(answered.at(-1)).toMatchObject({ route: "/livez", client: "keyhold:client/ada" });
  });

  const self = await createAuthority("ada", valid);
  for (const { name, shows, says } of [
    { name: "none", shows: {}, says: "the client presented no certificate" },
    { name: "one that it signed itself", shows: self, says: "the client certificate was rejected" },
    {
      name: "one of another CA",
      shows: await client("ada", { authority: foreign }),
      says: "the client certificate was rejected",
    },
    {
      name: "one that expired",
      shows: await client("ada", { validity: expired }),
      says: "CERT_HAS_EXPIRED",
    },
  ]) {
    test(`rejects a client that has ${name}, with the reason`, async () => {
      expect(await ask(api, shows)).toMatchObject({
        status: 400,
        text: expect.stringContaining(says),
      });
    });
  }
});

describe("an API whose client CA is withdrawn", () => {
  async function start() {
    const shown = replaceable(await certificateOf("n1"), `${lab.cert}\n${foreign.cert}`);
    const api = await startApi({ tls: { credentials: shown, certificates: "required" } });
    onTestFinished(() => api.stop());
    return { api, withdraw: () => shown.replace({ ca: lab.cert }) };
  }

  test.each([
    ["a keep-alive connection", "/livez", "", "200"],
    [
      "a WebSocket",
      "/v1/socket.io/?EIO=4&transport=websocket",
      "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n",
      "101",
    ],
    ["an event stream", "/v1/watch?prefix=a", "Accept: text/event-stream\r\n", "200"],
  ])("closes %s of its client, and keeps that of another CA", async (_, path, headers, status) => {
    const { api, withdraw } = await start();
    const open = async (authority: typeof lab) => {
      const shows = await client("ada", { authority });
      const socket = connect({ host: "127.0.0.1", port: api.api.port, ca: lab.cert, ...shows });
      socket.on("error", () => undefined);
      socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost:${api.api.port}\r\n${headers}\r\n`);
      expect(String(await once(socket, "data"))).toContain(`HTTP/1.1 ${status}`);
      return socket.resume();
    };
    const [withdrawn, kept] = [await open(foreign), await open(lab)];
    withdraw();
    await until(() => withdrawn.closed);
    expect(await ask(api, await client("ada", { authority: foreign }))).toMatchObject({
      status: 400,
    });
    expect(kept.closed).toBe(false);
    kept.destroy();
  });

  test("closes a connection whose handshake began before", async () => {
    const { api, withdraw } = await start();
    const shows = await client("ada", { authority: foreign });
    const socket = connect({
      host: "127.0.0.1",
      port: api.api.port,
      ca: lab.cert,
      ...shows,
      // The server has sent its certificate, and waits for the client's.
      checkServerIdentity: () => void withdraw(),
    });
    let response = "";
    socket.on("error", () => undefined).on("data", (part) => (response += part));
    socket.write(`GET /livez HTTP/1.1\r\nHost: localhost:${api.api.port}\r\n\r\n`);
    await until(() => socket.closed || response !== "");
    expect(response).toBe("");
  });
});

describe("an API with authentication and client certificates", () => {
  let guarded: GuardedApi;
  let peerCredentials: { current: Credentials; onChange: () => void };
  beforeAll(async () => {
    peerCredentials = {
      current: credentialsFrom(await certificateOf("n1")).current,
      onChange: () => undefined,
    };
    guarded = await startGuardedApi({
      tls: {
        credentials: credentialsFrom(await certificateOf("n1")),
        certificates: "required",
        peerCredentials,
      },
    });
    await guarded.principal([{ kind: "config", verbs: ["read", "write"], prefix: "a" }], "ada");
  });
  afterAll(() => guarded.on.stop());
  /** The caller's principal, or the error status. */
  const known = async (
    shows: { readonly cert: string; readonly key: string },
    headers: Record<string, string> = {},
  ) => {
    const { status, text } = await ask(guarded.on, {
      ...shows,
      headers,
      path: "/v1/identity/self",
    });
    return status === 200 ? (JSON.parse(text) as { readonly principal: string }).principal : status;
  };

  test("authenticates a principal by its certificate, for requests and watches", async () => {
    // A node would print a warning between the JSON lines of its log, for each connection.
    const warn = vi.spyOn(process, "emitWarning");
    onTestFinished(() => warn.mockRestore());
    const sdk = createClient({
      endpoints: [guarded.on.url],
      ca: lab.cert,
      ...(await client("ada")),
    });
    try {
      expect(await sdk.identity.whoami()).toMatchObject({
        value: { principal: "ada", token: null },
      });
      expect((await sdk.config.put("a", 1)).ok).toBe(true);
      expect(await sdk.config.put("b", 1)).toMatchObject({ error: { code: "permission_denied" } });
      const watch = sdk.watch({ prefix: "a" })[Symbol.asyncIterator]();
      expect((await watch.next()).value).toMatchObject({
        kind: "snapshot",
        config: [{ key: "a" }],
      });
    } finally {
      sdk.close();
    }
    expect(warn).not.toHaveBeenCalled();
  });

  test("rejects a certificate that names no principal, and prefers a token to a certificate", async () => {
    expect(await known(await client("eve"))).toBe(401);
    expect(await known(await client("ada"), { authorization: "Bearer khk_none" })).toBe(401);
    expect(await known(await client("ada"), { authorization: `Bearer ${guarded.admin}` })).toBe(
      "admin",
    );
  });

  test("accepts a forwarded principal only from a member", async () => {
    const forAdmin = { "keyhold-forwarded-principal": "admin" };
    const status = guarded.on.service.status();
    const members = [{ ...status.members[0], id: "n0" }, ...status.members];
    const spy = vi.spyOn(guarded.on.service, "status").mockReturnValue({ ...status, members });
    onTestFinished(() => spy.mockRestore());
    expect(await known(await client("ada"), forAdmin)).toBe("ada");
    expect(await known(await certificateOf("n1"))).toBe(401);
    expect(await known(await certificateOf("n1"), forAdmin)).toBe("admin");
    expect(await known(await certificateOf("n2"), forAdmin), "a node that is no member").toBe(401);
  });

  test("accepts a forwarded principal from a member's host only if its own peer certificate has only host names", async () => {
    const forwardedBy = async (host: string) => {
      const { cert, key } = (await hostCredentials(host)).current;
      return known({ cert, key }, { "keyhold-forwarded-principal": "admin" });
    };
    expect(await forwardedBy("n1.test")).toBe(401);
    peerCredentials.current = (await hostCredentials("n1.test")).current;
    expect(await forwardedBy("n1.test")).toBe("admin");
    expect(await forwardedBy("n2.test")).toBe(401);
  });

  test("rejects the certificate of a deleted principal", async () => {
    await guarded.principal([], "gone");
    expect(await known(await client("gone"))).toBe("gone");
    const headers = { authorization: `Bearer ${guarded.admin}` };
    const deleted = await ask(guarded.on, {
      ...(await client("ada")),
      headers,
      method: "DELETE",
      path: "/v1/identity/principals/gone",
    });
    expect(deleted.status).toBe(200);
    expect(await known(await client("gone"))).toBe(401);
  });
});
