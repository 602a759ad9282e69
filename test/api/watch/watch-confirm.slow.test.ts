import { expect, onTestFinished, test, vi } from "vitest";
import { SocketWriter } from "../../../api/watch/socket-writer.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { atEachPosition } from "../../kit/api/positions.ts";
import { WatchClient } from "../../kit/api/watch-client.ts";
import { until } from "../../kit/until.ts";
import { configUnder, useWatchApi } from "./watch-fixture.ts";

const watched = useWatchApi();

async function open(api: TestApi = watched.api, prefix = "none/") {
  const client = await watched.client(api);
  const request = { watchId: "w", targets: configUnder(prefix), from: "now", confirm: true };
  await client.ask("watch:open", request);
  await client.until(() => client.of("watch:synced").length === 1);
  return client;
}

async function confirm(client: WatchClient, leaseIds?: readonly unknown[]) {
  const before = client.of("watch:confirmed").length;
  client.socket.emit("watch:confirm", { watchId: "w", leaseIds });
  await client.until(() => client.of("watch:confirmed").length > before);
  return client.of("watch:confirmed")[before];
}

async function start(options: Parameters<typeof startApi>[0]) {
  const api = await startApi(options);
  onTestFinished(() => api.stop());
  return api;
}

/** Holds the node's writes back until the returned function is called. */
function delayWrites({ service }: TestApi): () => void {
  const execute = service.execute.bind(service);
  let commit = () => {};
  const committing = new Promise((resolve) => {
    commit = resolve;
  });
  service.execute = (...args) => committing.then(() => execute(...args));
  return commit;
}

const grant = async (api: TestApi) =>
  (await send(api, "POST", "/v1/leases", { body: { ttlMs: 30_000 } })).body["leaseId"];

test("one exchange says that a watch is current and renews its client's leases", async () => {
  const leaseId = await grant(watched.api);
  const revision = await watched.put("other", "1");
  const confirmed = await confirm(await open(), ["l999999", leaseId]);
  expect(confirmed).toMatchObject({
    revision,
    renewals: [
      { leaseId: "l999999", ttlMs: null },
      { leaseId, ttlMs: 30_000 },
    ],
    position: expect.stringMatching(/\.\d+$/),
  });
  expect(confirmed["currentForMs"]).toBeGreaterThan(0);
});

test("renewals with too many requests to release for one message have no results", async () => {
  const name = (at: number) => `${"n".repeat(470)}${at}`;
  const each = async (path: (at: number) => string, body: object) => {
    const sent = Array.from({ length: 64 }, (_, at) =>
      send(watched.api, "POST", path(at), { body }),
    );
    return Promise.all(sent);
  };
  const holds = await each((at) => `/v1/locks/${name(at)}/acquire`, { ttlMs: 60_000 });
  await each((at) => `/v1/locks/${name(at)}/ask`, { reason: "x".repeat(1_024) });
  const leaseIds = holds.map(({ body }) => body["leaseId"]);
  const client = await open();
  expect((await confirm(client, leaseIds.slice(0, 32)))["renewals"]).toHaveLength(32);
  expect((await confirm(client, leaseIds))["renewals"]).toEqual([]);
});

test("a renewal that fails has no results, and the response still confirms the watch", async () => {
  const [leaseId, client] = [await grant(watched.api), await open()];
  watched.api.service.failNext({ kind: "noLeader" });
  const confirmed = await confirm(client, [leaseId]);
  expect(confirmed).toHaveProperty("currentForMs");
  expect(confirmed["renewals"]).toEqual([]);
});

test("only one watch of a socket renews leases at a time, and gets its result even while it lags", async () => {
  const api = await start({ watch: { windowPackets: 1, batchesPerPacketMax: 1 } });
  const [leaseId, client] = [await grant(api), await open(api, "slow/")];
  const request = { watchId: "v", targets: configUnder("none/"), from: "now", confirm: true };
  await client.ask("watch:open", request);
  client.acknowledges = false;
  for (const key of ["slow/1", "slow/2"]) await watched.put(key, "1", api);
  const commit = delayWrites(api);
  for (const watchId of ["w", "v"])
    client.socket.emit("watch:confirm", { watchId, leaseIds: [leaseId] });
  await client.until(() => client.of("watch:confirmed", "v").length === 1);
  expect(client.of("watch:confirmed", "v")[0]["renewals"]).toEqual([]);
  await client.ask("watch:open", { ...request, watchId: "no-leases" });
  client.socket.emit("watch:confirm", { watchId: "no-leases" });
  await client.until(() => client.of("watch:confirmed", "no-leases").length === 1);
  expect(client.of("watch:confirmed", "no-leases")[0]).not.toHaveProperty("renewals");
  commit();
  await client.until(() => client.of("watch:renewed", "w").length === 1);

  client.socket.emit("watch:confirm", { watchId: "v", leaseIds: [leaseId] });
  await client.until(() => client.of("watch:confirmed", "v").length === 2);
  expect(client.of("watch:confirmed", "v")[1]["renewals"], "it is no longer rejected").not.toEqual(
    [],
  );
});

test("a slow renewal does not delay the confirmation, and its result follows", async () => {
  const api = await start({});
  const [leaseId, client] = [await grant(api), await open(api)];
  const commit = delayWrites(api);
  expect(Object.keys(await confirm(client, [leaseId]))).toEqual([
    "watchId",
    "revision",
    "currentForMs",
  ]);
  commit();
  await client.until(() => client.of("watch:renewed").length === 1);
  expect(client.of("watch:renewed")).toMatchObject([{ renewals: [{ leaseId, ttlMs: 30_000 }] }]);
});

test("the renewals of many clients share log entries", async () => {
  const api = await start({});
  const clients = [];
  for (let i = 0; i < 20; i++) clients.push([await open(api), await grant(api)]);
  const before = api.service.position().appliedIndex;
  await Promise.all(clients.map(([client, leaseId]) => confirm(client, [leaseId])));
  expect(api.service.position().appliedIndex - before).toBeLessThan(10);
});

test("a watch gets no heartbeats, and a confirmation only after the changes that precede it", async () => {
  const api = await start({
    watch: { windowPackets: 1, batchesPerPacketMax: 1, progressIntervalMs: 20 },
  });
  const [slow, other] = [await open(api, "slow/"), await open(api)];
  slow.acknowledges = false;
  await watched.put("slow/1", "1", api);
  const last = await watched.put("slow/2", "1", api);
  // The second request is ignored.
  for (let i = 0; i < 2; i++) slow.socket.emit("watch:confirm", { watchId: "w" });
  for (let round = 0; round < 2; round++) await confirm(other);
  expect(slow.of("watch:confirmed")).toEqual([]);
  expect(other.of("watch:progress").filter((message) => "currentForMs" in message)).toEqual([]);

  slow.socket.emit("watch:ack", { watchId: "w" });
  await slow.until(() => slow.of("watch:confirmed").length > 0);
  await confirm(other);
  expect(slow.revisions("w").at(-1)).toBe(last);
  expect(slow.of("watch:confirmed")).toMatchObject([{ revision: last }]);
});

test("a watch that is catching up learns only that its node is alive", async () => {
  const api = await start({ watch: { windowPackets: 1, batchesPerPacketMax: 1 } });
  const revision = await watched.put("a/1", "1", api);
  await watched.put("a/2", "1", api);
  const client = await watched.client(api);
  client.acknowledges = false;
  const request = { watchId: "w", targets: configUnder("a/"), from: { revision }, confirm: true };
  await client.ask("watch:open", request);
  const confirmed = await confirm(client, [await grant(api)]);
  expect(Object.keys(confirmed).sort()).toEqual(["position", "renewals", "roundInMs", "watchId"]);
});

test.each([
  [[]],
  [["x"]],
  [["l9999999999999999"]],
  ...atEachPosition("l9999999999999999", ["l1", "l2"]).map((ids) => [ids]),
])("the lease IDs %j fail the watch", async (leaseIds) => {
  const client = await open();
  client.socket.emit("watch:confirm", { watchId: "w", leaseIds });
  await client.until(() => client.of("watch:error").length > 0);
  expect(client.of("watch:error")).toMatchObject([{ code: "invalid_request" }]);
});

test("only a client that asks for rare pings gets them", async () => {
  const intervalOf = async (query: object) => {
    const client = watched.keep(new WatchClient(watched.api, { query }));
    const { engine } = client.socket.io;
    const handshake = await new Promise((resolve) => engine.once("handshake", resolve));
    await client.until(() => client.of("hello").length > 0);
    return handshake.pingInterval;
  };
  expect([await intervalOf({}), await intervalOf({ ping: "rare" })]).toEqual([10_000, 60_000]);
});

test("a confirmation that carries a renewal's result allows the next renewal", async () => {
  const [leaseId, client] = [await grant(watched.api), await open()];
  const results = () => client.heard.flatMap(({ message }) => message.renewals ?? []);
  for (const count of [1, 2]) {
    expect((await confirm(client, [leaseId])).renewals).not.toEqual([]);
    await client.until(() => results().length === count);
  }
});

test("the rejection of an invalid watch names it and the field", async () => {
  const watchId = "w".repeat(64);
  const { error } = await (await watched.client()).ask("watch:open", {
    watchId,
    targets: 1,
    from: "now",
  });
  expect(error).toMatchObject({ watchId, detail: expect.stringContaining("targets") });
});

test("the greeting offers calls", async () => {
  expect((await watched.client()).of("hello")).toMatchObject([
    { calls: { connectionId: expect.any(String) } },
  ]);
});

test("an unexpected error while a session sends is logged, and closes the connection", async () => {
  const api = await startApi();
  onTestFinished(() => api.stop());
  const client = await watched.client(api);
  const fault = vi
    .spyOn(SocketWriter.prototype, "gathersMore", "get")
    .mockImplementationOnce(() => {
      throw new Error("a bug");
    });
  onTestFinished(() => fault.mockRestore());
  client.socket.emit("watch:open", { watchId: "w", targets: configUnder("a/"), from: "now" });
  await until(() => fault.mock.calls.length > 0);
  expect(api.logged.map(({ message }) => message)).toContain("watch message failed");
  await until(() => client.socket.disconnected);
});
