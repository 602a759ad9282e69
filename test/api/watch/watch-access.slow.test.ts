import { connect as connectPlain } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { type GuardedApi, sendAs, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { voidTokens } from "../../kit/api/invalid-tokens.ts";
import { WatchClient } from "../../kit/api/watch-client.ts";
import { newProvider, newVerifier, provider } from "../../src/node/security/jwt/provider.ts";
import { handshakeWith, websocketHeaders } from "./watch-fixture.ts";

let api: GuardedApi;
const clients: WatchClient[] = [];
beforeAll(async () => {
  api = await startGuardedApi();
  for (const key of ["a/1", "a/2", "b/1"])
    await sendAs(api.on, api.admin, { method: "PUT", path: `/v1/config/${key}`, body: {} });
});
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});
afterAll(() => api.on.stop());

function connect(token: string | undefined): WatchClient {
  const client = new WatchClient(api.on, token === undefined ? {} : { auth: { token } });
  clients.push(client);
  return client;
}

async function connected(token: string): Promise<WatchClient> {
  const client = connect(token);
  await client.until(() => client.of("hello").length === 1);
  return client;
}

const watchOf = (watchId: string, target: object) => ({
  watchId,
  targets: [target],
  from: "snapshot",
});

describe("a connection", () => {
  test.each(Object.entries(voidTokens))(
    "with %s is rejected, and receives nothing",
    async (_, make) => {
      const client = connect((await make(api)) ?? undefined);
      const error = await new Promise<Error & { data?: object }>((resolve) =>
        client.socket.on("connect_error", resolve),
      );
      expect([error.message, error.data, client.heard]).toEqual([
        "unauthenticated",
        expect.objectContaining({ code: "unauthenticated", status: 401 }),
        [],
      ]);
    },
  );
});

test.each([
  ["asks for several sessions at once", ["40/watch,", "40/watch,", "40/watch,"], [], 0],
  ["leaves its session", ["40/watch,"], ["41/watch,"], 1],
])("a connection that %s is closed", async (_, first, afterHello, hellos) => {
  // It must not be closed for the pings that it does not answer.
  const { on, admin } = await startGuardedApi({ watch: { pingIntervalMs: 3_600_000 } });
  onTestFinished(() => on.stop());
  const packets = first.map((packet) => packet + JSON.stringify({ token: admin }));
  // Masked with zeros, and short enough for a length of one byte.
  const frames = (texts: readonly string[]) =>
    Buffer.concat(
      texts.flatMap((text) => [Buffer.of(0x81, 0x80 + text.length, 0, 0, 0, 0), Buffer.from(text)]),
    );
  const socket = connectPlain(on.api.port, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  let heard = "";
  socket.on("data", (part) => {
    heard += part.toString("latin1");
  });
  socket.write(`${handshakeWith(on)}${websocketHeaders}\r\n`);
  await expect.poll(() => heard).toContain('"sid"');
  socket.write(frames(packets));
  await expect.poll(() => heard.split('"hello"').length - 1).toBeGreaterThanOrEqual(hellos);
  socket.write(frames(afterHello));
  // A frame that closes, without a reason.
  await expect
    .poll(() => [heard.endsWith("\x88\x00"), heard.split('"hello"').length - 1])
    .toEqual([true, hellos]);
});

test("watch:open shows what the caller may read and fails if that is nothing, and watch:close needs no permission", async () => {
  const client = await connected(
    await api.principal([{ kind: "config", verbs: ["read"], prefix: "a/" }]),
  );
  expect(
    await client.ask("watch:open", watchOf("all", { kind: "config", prefix: "" })),
  ).toMatchObject({ ok: true });
  await client.until(() => client.of("watch:synced", "all").length === 1);
  const shown = client
    .of("watch:snapshot", "all")
    .flatMap((part) => (part["config"] ?? []) as { readonly key: string }[]);
  expect(shown.map(({ key }) => key)).toEqual(["a/1", "a/2"]);
  for (const key of ["b/2", "a/3"])
    await sendAs(api.on, api.admin, { method: "PUT", path: `/v1/config/${key}`, body: {} });
  await client.until(() => client.batches("all").length > 0);
  expect(
    client.batches("all").flatMap(({ events }) => events.map((event) => event["key"])),
  ).toEqual(["a/3"]);
  for (const target of [
    { kind: "config", prefix: "b/" },
    { kind: "config", key: "b/1" },
    { kind: "lock", prefix: "" },
    { kind: "member" },
  ])
    expect(
      await client.ask("watch:open", watchOf("x", target)),
      JSON.stringify(target),
    ).toMatchObject({
      ok: false,
      error: { code: "permission_denied" },
    });
  expect(api.on.logged.map(({ fields }) => fields)).toContainEqual(
    expect.objectContaining({ route: "watch:open", status: 403 }),
  );
  client.socket.emit("watch:ack", { watchId: "x" });
  expect(await client.ask("watch:close", { watchId: "x" })).toEqual({ ok: true });
});

test("lease:keepalive renews the leases of its caller, and no others", async () => {
  const grants = [{ kind: "lease", verbs: ["write"], prefix: "" }] as const;
  const [mine, other] = [await api.principal(grants), await api.principal(grants)];
  const granted = await sendAs(api.on, mine, {
    method: "POST",
    path: "/v1/leases",
    body: { ttlMs: 30_000 },
  });
  const { leaseId } = granted.body as { readonly leaseId: string };
  const renewals = async (token: string) =>
    (await (await connected(token)).ask("lease:keepalive", { leaseIds: [leaseId] }))["renewals"];
  expect(await renewals(other)).toEqual([{ leaseId, ttlMs: null }]);
  expect(await renewals(mine)).toEqual([{ leaseId, ttlMs: 30_000 }]);
});

test("messages about locks require the acquire permission, and change only the holds of their caller", async () => {
  const grants = [{ kind: "lock", verbs: ["acquire"], prefix: "a/" }] as const;
  const [mine, other] = [
    await connected(await api.principal(grants)),
    await connected(await api.principal(grants)),
  ];
  const asked = { name: "a/1", ttlMs: 30_000, reentryKey: "same" };
  const { leaseId, fence } = (await mine.ask("lock:acquire", asked))["value"] as {
    leaseId: string;
    fence: number;
  };
  const messages = [
    ["lock:acquire", asked, "lock_held"],
    ["lock:proclaim", { leaseId, fence, value: "v" }, "not_holder"],
    ["lock:release", { leaseId, fence }, "not_holder"],
  ] as const;
  for (const [event, message, code] of messages) {
    expect(await mine.ask(event, { ...message, name: "b/1" })).toMatchObject({
      error: { code: "permission_denied" },
    });
    expect(await other.ask(event, { ...message, name: "a/1" })).toMatchObject({ error: { code } });
    expect(await mine.ask(event, { ...message, name: "a/1" })).toMatchObject({
      ok: true,
      value: { fence },
    });
  }
});

test("a prefix that is narrowed to what may be read keeps its filter", async () => {
  const client = await connected(
    await api.principal([{ kind: "config", verbs: ["read"], prefix: "f/" }]),
  );
  await client.ask(
    "watch:open",
    watchOf("w", { kind: "config", prefix: "", events: ["configDeleted"] }),
  );
  await sendAs(api.on, api.admin, { method: "PUT", path: "/v1/config/f/1", body: {} });
  await sendAs(api.on, api.admin, { method: "DELETE", path: "/v1/config/f/1" });
  await client.until(() => client.batches("w").length > 0);
  expect(client.batches("w")).toMatchObject([{ events: [{ kind: "configDeleted" }] }]);
});

test("a watch is rejected whose prefixes are narrowed to too many targets", async () => {
  const grants = Array.from(
    { length: 64 },
    (_, i) => ({ kind: "config", verbs: ["read"], prefix: `g${i}/` }) as const,
  );
  const client = await connected(await api.principal(grants));
  const open = (length: number) => {
    const targets = Array.from({ length }, () => ({ kind: "config", prefix: "" }));
    return client.ask("watch:open", { watchId: `w${length}`, targets, from: "now" });
  };
  expect(await open(17)).toMatchObject({ ok: true });
  expect(await open(18)).toMatchObject({
    error: { code: "limit_reached", limit: "narrowedTargets", max: 1_124 },
  });
});

test("an open connection loses everything with its token", async () => {
  const token = await api.principal([{ kind: "config", verbs: ["read"], prefix: "" }], "leaving");
  const client = await connected(token);
  await client.ask("watch:open", watchOf("w", { kind: "config", prefix: "" }));
  await sendAs(api.on, api.admin, { method: "DELETE", path: "/v1/identity/tokens/leaving" });
  await client.until(() => client.of("watch:error", "w").length === 1);
  expect(client.of("watch:error", "w")).toEqual([
    expect.objectContaining({ code: "unauthenticated" }),
  ]);
  const again = await client.ask("watch:open", watchOf("v", { kind: "config", prefix: "" }));
  expect(again).toMatchObject({ ok: false, error: { code: "unauthenticated" } });
  expect(await client.ask("lease:keepalive", { leaseIds: ["l1"] })).toMatchObject({
    ok: false,
    error: { code: "unauthenticated" },
  });
});

test("a socket that renews a lease receives lock notices only while it has permission", async () => {
  const asAdmin = (method: "POST" | "DELETE", path: string, body?: object) =>
    sendAs(api.on, api.admin, { method, path, ...(body && { body }) });
  const manage = { kind: "lease", verbs: ["manage"], prefix: "" } as const;
  const read = { kind: "lock", verbs: ["read"], exact: "asked" } as const;
  const [knowing, revoked, other] = [
    await connected(await api.principal([manage, read])),
    await connected(await api.principal([manage, read], "revoked")),
    await connected(await api.principal([manage])),
  ];
  const { leaseId } = (await asAdmin("POST", "/v1/locks/asked/acquire", { ttlMs: 60_000 })).body;
  const renew = (client: WatchClient) => client.ask("lease:keepalive", { leaseIds: [leaseId] });
  for (const client of [revoked, other, knowing]) await renew(client);
  await asAdmin("DELETE", "/v1/identity/tokens/revoked");
  await asAdmin("POST", "/v1/locks/asked/ask", { reason: "why" });
  await knowing.until(() => knowing.of("lock:asked").length === 1);
  expect(await renew(knowing)).toMatchObject({ renewals: [{ releaseAsked: { name: "asked" } }] });
  expect(await renew(revoked)).toMatchObject({ error: { code: "unauthenticated" } });
  expect([await renew(other), other.of("lock:asked"), revoked.of("lock:asked")]).toEqual([
    { ok: true, renewals: [{ leaseId, ttlMs: 60_000 }] },
    [],
    [],
  ]);
});

test("a connection is closed some time after its token has ended, and others stay", async () => {
  let skippedMs = 0;
  const own = await startGuardedApi({
    monotonicMs: () => performance.now() + skippedMs,
    watch: { progressIntervalMs: 50 },
  });
  onTestFinished(() => own.on.stop());
  const [staying, leaving] = [
    new WatchClient(own.on, { auth: { token: await own.principal([]) } }),
    new WatchClient(own.on, { auth: { token: await own.principal([], "leaving") } }),
  ];
  clients.push(staying, leaving);
  for (const client of [staying, leaving])
    await client.until(() => client.of("hello").length === 1);
  await sendAs(own.on, own.admin, { method: "DELETE", path: "/v1/identity/tokens/leaving" });
  for (; leaving.socket.connected; skippedMs += 1_000) await delay(20);
  expect(await staying.ask("watch:close", { watchId: "w" })).toEqual({ ok: true });
});

test("a connection ends when the key of its JWT is withdrawn", async () => {
  const keys = { current: provider.keys };
  const verifier = newVerifier({ keys });
  const own = await startGuardedApi({ verifyJwt: (token) => verifier.verify(token) });
  onTestFinished(() => own.on.stop());
  await sendAs(own.on, own.admin, {
    method: "PUT",
    path: "/v1/identity/principals/jwt:ann",
    body: { roles: ["admin"] },
  });
  const client = new WatchClient(own.on, { auth: { token: provider.tokenOf() } });
  await client.until(() => client.of("hello").length === 1);
  const stream = await fetch(`${own.on.url}/v1/watch`, {
    headers: { authorization: `Bearer ${provider.tokenOf()}` },
  });
  keys.current = newProvider("two").keys;
  own.on.skip(2_000);
  await expect(stream.text()).rejects.toThrow();
  await client.until(() => client.socket.disconnected);
});

test("a socket without auth.token is authenticated by its Authorization header", async () => {
  const outcomeWith = (token: string) => {
    const client = new WatchClient(api.on, { extraHeaders: { authorization: `Bearer ${token}` } });
    clients.push(client);
    return new Promise((resolve) => {
      client.socket
        .on("hello", () => resolve("hello"))
        .on("connect_error", ({ message }) => resolve(message));
    });
  };
  expect([await outcomeWith(api.admin), await outcomeWith("wrong")]).toEqual([
    "hello",
    "unauthenticated",
  ]);
});

test("a watch whose denial cannot be confirmed is told to try another node", async () => {
  const spy = vi
    .spyOn(api.on.service, "visibleTargets")
    .mockResolvedValue({ ok: false, error: { kind: "noLeader" } });
  onTestFinished(() => spy.mockRestore());
  const client = await connected(api.admin);
  expect(await client.ask("watch:open", watchOf("w", { kind: "member" }))).toMatchObject({
    error: { code: "recovering" },
  });
});
