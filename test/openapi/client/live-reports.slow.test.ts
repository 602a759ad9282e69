/** What the list of clients says about the live configs of real clients, on a real node. */
import { OpenFeature } from "@openfeature/server-sdk";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { z } from "zod";
import { openWatchSocket } from "../../../openapi/client/connection/socket.ts";
import { hostEnvironment } from "../../../openapi/client/environment.ts";
import {
  type ClientListOptions,
  type ClientOptions,
  createClient,
  type LiveCache,
} from "../../../openapi/client/index.ts";
import { toReport } from "../../../openapi/client/watches/reports.ts";
import { document } from "../../../openapi/generated/document.ts";
import { KeyholdProvider } from "../../../openapi/openfeature/provider.ts";
import { startGuardedApi } from "../../kit/api/guarded-api.ts";
import { until } from "../../kit/until.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connectTo = withTestCluster();
const schema = z.object({ max: z.number().default(20), theme: z.string().default("light") });

let count = 0;

/** A prefix of its own, an application, and an operator. */
function site(options: Partial<ClientOptions> = {}) {
  const prefix = `shop${++count}/`;
  const operator = connectTo();
  const environment = { warn() {}, ...options.environment };
  const app = connectTo({ name: "web-1", ...options, environment });
  onTestFinished(() => app.close());
  const rows = async (filter: ClientListOptions = { prefix }) =>
    (await must(operator.cluster.clients(filter))).items;
  return {
    prefix,
    operator,
    app,
    rows,
    put: async (key: string, value: unknown) =>
      (await must(operator.config.put(key, value))).modRevision,
    /** The first row that is not behind. */
    settled: (filter?: ClientListOptions) =>
      until(async () => (await rows(filter)).find(({ state }) => state !== "behind")),
  };
}

/** Real sockets, whose messages to the node are recorded and whose changes can be held back. */
function tappedSockets() {
  const tap = {
    sent: [] as { name: string; payload: Record<string, unknown> }[],
    held: undefined as (() => void)[] | undefined,
    breakAll: () => {},
    /** A message that this matches is not sent. Its sender goes to `delayed`. */
    delays: (_: object) => false,
    delayed: [] as (() => void)[],
  };
  const openSocket: typeof openWatchSocket = (options) => {
    const socket = openWatchSocket(options);
    return {
      ...socket,
      emit(name, payload, onAck) {
        tap.sent.push({ name, payload: payload as never });
        if (tap.delays(payload)) tap.delayed.push(() => socket.emit(name, payload, onAck));
        else socket.emit(name, payload, onAck);
      },
      on: (name, handler) =>
        socket.on(name, (body) => {
          if (tap.held === undefined) handler(body);
          else tap.held.push(() => handler(body));
        }),
      onClose(handler) {
        socket.onClose(handler);
        tap.breakAll = () => {
          socket.close();
          handler("broken");
        };
      },
    };
  };
  return { tap, environment: { openSocket } };
}

describe("a client's name", () => {
  test("is listed with its release, and owns its locks and leases", async () => {
    const { app, prefix, settled } = site({ name: "wéb 1 & co" });
    await must(app.config.live(prefix).ready());
    expect(await settled()).toMatchObject({
      name: "wéb 1 & co",
      release: document.info.version,
      transport: "socket",
      prefixes: [prefix],
      keys: [],
    });
    const hold = await must(app.locks.acquire(`${prefix}lock`, { ttlMs: 30_000 }));
    expect((await must(app.locks.inspect(`${prefix}lock`))).holders[0]?.owner).toBe("wéb 1 & co");
    await hold.release();
    const { leaseId } = await must(app.leases.grant({ ttlMs: 5_000 }));
    expect((await must(app.leases.get(leaseId))).owner).toBe("wéb 1 & co");
  });

  test("defaults to the default owner, and two clients of one process differ by id", async () => {
    const { app, prefix, rows, operator } = site({ name: "" });
    await must(app.config.live(prefix).ready());
    await must(operator.config.live(prefix).ready());
    const [first, second] = await rows();
    expect(first?.name).toMatch(new RegExp(` process ${process.pid}$`));
    expect(second?.name).toBe(first?.name);
    expect(second?.id).not.toBe(first?.id);
  });

  test.each(["a\nb", "é".repeat(129), 7])("throws if it is %j", (name) => {
    expect(() => site({ name })).toThrow("name must be a string of at most 256 bytes");
  });

  test("does not replace an owner that the program has set", async () => {
    const { app, prefix, rows } = site({ environment: { owner: () => "pod-7" } });
    await must(app.config.live(prefix).ready());
    const { leaseId } = await must(app.leases.grant({ ttlMs: 5_000 }));
    const { owner } = await must(app.leases.get(leaseId));
    expect([(await rows())[0].name, owner]).toEqual(["web-1", "pod-7"]);
  });

  test("is left out if the owner throws, and the id needs no randomness of the host", async () => {
    const fail = () => expect.unreachable();
    const host = vi.spyOn(hostEnvironment, "newRequestId").mockImplementation(fail);
    onTestFinished(() => host.mockRestore());
    const environment = { owner: fail, newRequestId: () => "own" };
    const { app, prefix } = site({ name: undefined, environment });
    await must(app.config.live(prefix).ready());
    const { items } = await must(app.cluster.clients({ prefix }));
    expect(items).toMatchObject([{ id: expect.stringContaining("own"), name: null }]);
  });
});

describe("a live config", () => {
  test("is rejected while it keeps the last valid value, and current after a valid one", async () => {
    const { app, prefix, put, settled } = site();
    await put(`${prefix}max`, 30);
    const live = app.config.live(prefix, { schema });
    await must(live.ready());
    const modRevision = await put(`${prefix}max`, "two");
    expect((await settled()).rejected).toEqual([
      { key: `${prefix}max`, fallback: "last_valid", modRevision },
    ]);
    expect((await settled({ key: `${prefix}theme` })).state).toBe("current");

    await put(`${prefix}max`, 40);
    expect(await settled()).toMatchObject({ state: "current", rejected: [] });
    expect(live.value?.max).toBe(40);
  });

  test("that starts with a rejected value says that its default stands in", async () => {
    const { app, prefix, put, settled } = site();
    await put(`${prefix}max`, "two");
    app.config.live(prefix, { schema });
    expect(await settled()).toMatchObject({
      state: "rejected",
      rejected: [{ fallback: "default" }],
    });
  });

  test("without a valid object is rejected for every key, also for a valid one", async () => {
    const { app, prefix, put, settled } = site();
    await put(`${prefix}theme`, "dark");
    app.config.live(prefix, { schema: z.object({ theme: z.string(), needed: z.string() }) });
    expect(await settled({ key: `${prefix}theme` })).toMatchObject({
      state: "rejected",
      rejected: [],
      incomplete: true,
    });
  });

  test("names a deletion that it rejects, and is current after one that it accepts", async () => {
    const { app, operator, prefix, put, settled } = site();
    await put(`${prefix}needed`, "a");
    await put(`${prefix}max`, 1);
    await must(app.config.live(prefix, { schema: schema.extend({ needed: z.string() }) }).ready());
    await must(operator.config.delete(`${prefix}max`));
    expect((await settled()).state).toBe("current");
    await must(operator.config.delete(`${prefix}needed`));
    expect((await settled()).rejected).toEqual([
      { key: `${prefix}needed`, fallback: "last_valid" },
    ]);
  });

  test("is current after a change that a later layer hides, and a rejection shows under every layer", async () => {
    const { app, prefix, put, settled } = site();
    const [base, prod] = [`${prefix}base/`, `${prefix}prod/`];
    await put(`${prod}max`, 2);
    await must(app.config.live([base, prod], { schema }).ready());
    await put(`${base}max`, 1);
    expect(await settled()).toMatchObject({ state: "current", prefixes: [base, prod] });
    await put(`${prod}theme`, 5);
    expect((await settled({ prefix: prod })).state).toBe("rejected");
    expect((await settled({ prefix: base })).state).toBe("rejected");
  });

  test("that rejects a value through a reference is rejected for the key that it refers to", async () => {
    const { app, prefix, put, settled } = site();
    const shared = `shared-${prefix}max`;
    await put(shared, 1);
    await must(app.config.live(prefix, { schema, resolve: true }).ready());
    await put(`${prefix}max`, { $ref: `keyhold:${shared}` });
    expect(await settled({ key: shared })).toMatchObject({ state: "current", keys: [shared] });
    await put(shared, "two");
    expect(await settled({ key: shared })).toMatchObject({
      state: "rejected",
      rejected: [{ key: `${prefix}max`, fallback: "last_valid", references: [shared] }],
    });
  });

  test("reports a reference to something that is no key", async () => {
    const { app, prefix, put, settled } = site();
    await put(`${prefix}max`, { $ref: `keyhold:${prefix}../x` });
    app.config.live(prefix, { resolve: true });
    expect((await settled()).rejected).toEqual([{ key: `${prefix}max`, fallback: "default" }]);
  });

  test("rejects a rollout's value only if its subject gets that value", async () => {
    const { app, operator, prefix, put, rows } = site();
    const other = connectTo({ name: "web-2" });
    await put(`${prefix}max`, 1);
    await must(app.config.live(prefix, { schema, subject: { id: "a" } }).ready());
    await must(other.config.live(prefix, { schema }).ready());
    await must(
      operator.config.rollouts.start(`${prefix}max`, "two", { steps: [{ percent: 100 }] }),
    );
    const states = await until(async () => {
      const all = await rows();
      return (
        all.every(({ state }) => state !== "behind") && all.map((row) => [row.name, row.state])
      );
    });
    expect(Object.fromEntries(states)).toEqual({ "web-1": "rejected", "web-2": "current" });
  });

  test("is behind while it runs on its cache, whatever revision that has", async () => {
    const { tap, environment } = tappedSockets();
    const { app, operator, prefix, put, rows, settled } = site({ environment });
    await put(`${prefix}max`, 2);
    const storeId = await must(operator.cluster.storeId());
    const values = [{ name: "max", value: 1 }];
    const text = JSON.stringify({ keyhold: 1, prefix, storeId, revision: 1, values });
    const cache: LiveCache = { read: async () => text, write: async () => {} };
    const live = app.config.live(prefix, { cache });
    const push = tap.sent.push.bind(tap.sent);
    tap.sent.push = (message) => {
      if (message.name === "watch:open") tap.held = [];
      return push(message);
    };
    await until(async () => (await rows()).length === 1);
    expect([live.value, await rows()]).toMatchObject([
      { max: 1 },
      [{ state: "behind", revision: 0 }],
    ]);

    const { held = [] } = tap;
    tap.held = undefined;
    for (const deliver of held) deliver();
    expect([(await settled()).state, live.value]).toEqual(["current", { max: 2 }]);
  });

  test("keeps its id and its rejection when it reconnects after other keys have changed", async () => {
    const { tap, environment } = tappedSockets();
    const { app, prefix, put, rows, settled } = site({ environment });
    await put(`${prefix}max`, "two");
    const live = app.config.live(prefix, { schema });
    const before = await settled();
    expect(await live.ready({ minRevision: await put(`other-${prefix}`, 1) })).toMatchObject({
      error: { code: "invalid_value" },
    });
    tap.breakAll();
    await until(async () =>
      (await rows()).every(({ connection }) => connection !== before.connection),
    );
    expect(await settled()).toMatchObject({ id: before.id, state: "rejected" });
  });

  test("is behind after a reconnect until the client's other live configs are back too", async () => {
    const { tap, environment } = tappedSockets();
    const { app, prefix, put, rows, settled } = site({ environment });
    const [first, second] = ["a/", "b/"].map((name) => app.config.live(prefix + name));
    await Promise.all([must(first.ready()), must(second.ready())]);
    const before = await settled();
    tap.delays = (payload) => JSON.stringify(payload).includes(`${prefix}b/`);
    tap.breakAll();
    await must(first.ready({ minRevision: await put(`${prefix}b/max`, 1) }));
    const moved = async () =>
      (await rows()).filter(({ connection }) => connection !== before.connection);
    expect(await moved()).toMatchObject([{ prefixes: [`${prefix}a/`], state: "behind" }]);

    second.close();
    await until(async () => (await moved())[0].state === "current");
  });

  test("reports a change with its next confirmation, once, and sends no value or message", async () => {
    const { tap, environment } = tappedSockets();
    const { app, prefix, put } = site({ environment });
    const secretive = z.object({ max: z.number({ error: "secret message" }).default(1) });
    const modRevision = await put(`${prefix}max`, "secret value");
    const live = app.config.live(prefix, { schema: secretive });
    const failed = { error: { code: "invalid_value" } };
    expect(await live.ready()).toMatchObject(failed);
    for (const other of [1, 2])
      expect(await live.ready({ minRevision: await put(`other-${prefix}`, other) })).toMatchObject(
        failed,
      );
    const rejected = [{ key: `${prefix}max`, fallback: "default", modRevision }];
    expect(tap.sent.slice(1, 3)).toEqual([
      {
        name: "watch:confirm",
        payload: { watchId: "w", report: { revision: modRevision, rejected, incomplete: true } },
      },
      { name: "watch:confirm", payload: { watchId: "w" } },
    ]);
  });

  test("with more rejections than a report holds is incomplete", async () => {
    const { app, operator, prefix, settled } = site();
    const writes = Array.from({ length: 33 }, (_, at) =>
      operator.config.put(`${prefix}k${at}`, "x"),
    );
    await Promise.all(writes.map(must));
    app.config.live(prefix, { schema: z.record(z.string(), z.number()) });
    const { rejected, incomplete } = await settled();
    expect([rejected.length, incomplete]).toEqual([32, true]);
  });
});

describe("a client with a live config that its node does not list", () => {
  const hasPrefix = (prefix: string) => (payload: object) =>
    JSON.stringify(payload).includes(prefix);

  test("is behind while that config is still opening, although the other one has reported", async () => {
    const { tap, environment } = tappedSockets();
    const { app, prefix, put, rows, settled } = site({ environment });
    const first = app.config.live(`${prefix}a/`);
    await must(first.ready());
    expect((await settled()).state).toBe("current");

    tap.delays = hasPrefix(`${prefix}b/`);
    const second = app.config.live(`${prefix}b/`);
    await must(first.ready({ minRevision: await put(`${prefix}b/max`, 1) }));
    expect(await rows()).toMatchObject([{ prefixes: [`${prefix}a/`], state: "behind" }]);

    tap.delays = () => false;
    for (const send of tap.delayed) send();
    expect([(await settled()).state, second.value]).toEqual(["current", { max: 1 }]);
  });

  test("is not current while that config waits for a node that has reached its cache", async () => {
    const { app, operator, prefix, put, rows, settled } = site({
      retry: { delayMsMin: 60_000, delayMsMax: 60_000 },
    });
    const first = app.config.live(`${prefix}a/`);
    await must(first.ready());
    const storeId = await must(operator.cluster.storeId());
    const cached = { keyhold: 1, prefix: `${prefix}b/`, storeId, revision: 1e9, values: [] };
    const cache: LiveCache = { read: async () => JSON.stringify(cached), write: async () => {} };
    const second = app.config.live(`${prefix}b/`, { cache });
    await until(() => second.status.lastError !== null);
    await must(first.ready({ minRevision: await put(`${prefix}b/max`, 1) }));
    expect((await rows())[0].state).toMatch(/^(unknown|behind)$/);

    second.close();
    await until(async () => (await settled()).state === "current");
  });
});

describe("a client with a live config whose watch has failed", () => {
  const reads = (...prefixes: string[]) =>
    prefixes.map((prefix) => ({ kind: "config", verbs: ["read"], prefix }) as const);

  async function afterFailure() {
    const api = await startGuardedApi();
    onTestFinished(() => api.on.stop());
    const tokens = [api.admin, await api.principal(reads("shop/", "other/"), "app")];
    const [operator, app] = tokens.map((token) =>
      createClient({ endpoints: [api.on.url], token, environment: { warn() {} } }),
    );
    onTestFinished(() => [operator, app].forEach((client) => void client.close()));
    const settled = () =>
      until(async () =>
        (await must(operator.cluster.clients({ prefix: "" }))).items.find(
          ({ state }) => state !== "behind",
        ),
      );
    const [shop, other] = ["shop/", "other/"].map((prefix) => app.config.live(prefix, { schema }));
    await Promise.all([must(shop.ready()), must(other.ready())]);
    expect((await settled()).state).toBe("current");
    await must(operator.identity.putRole("app", reads("other/")));
    await until(() => shop.status.watchFailure !== null);
    await must(operator.config.put("shop/max", 1));
    return { operator, shop, settled };
  }

  test("is unknown at once, still rejects other keys, and is current when that config is closed", async () => {
    const { operator, shop, settled } = await afterFailure();
    expect(await settled()).toMatchObject({ state: "unknown", revision: expect.any(Number) });
    await must(operator.config.put("other/max", "two"));
    expect((await settled()).state).toBe("rejected");
    await must(operator.config.put("other/max", 2));
    expect((await settled()).state).toBe("unknown");
    await shop.close();
    await until(async () => (await settled()).state === "current");
  });

  test("is current again when that watch has recovered", async () => {
    const { operator, shop, settled } = await afterFailure();
    await must(operator.identity.putRole("app", reads("shop/", "other/")));
    await until(async () => (await settled()).state === "current");
    expect(shop.value.max).toBe(1);
  });
});

test("a report is cut where its keys pass 4,096 characters", () => {
  const rejected = Array.from({ length: 17 }, (_, at) => ({
    key: `${at}`.padEnd(128, "k"),
    fallback: "default" as const,
    references: ["r".repeat(128)],
  }));
  const reportOf = (count: number) =>
    toReport({ storeId: "s", revision: 1, rejected: rejected.slice(0, count) }, 2);
  expect(reportOf(16)).toEqual({ revision: 2, rejected: rejected.slice(0, 16) });
  expect(reportOf(17)).toEqual({ revision: 2, rejected: rejected.slice(0, 16), incomplete: true });
});

test("a report leaves out a key that the node would refuse", () => {
  const rejected = [{ key: "a/../b", fallback: "default" as const }];
  expect(toReport({ storeId: "s", revision: 1, rejected }, 1)).toEqual({
    revision: 1,
    incomplete: true,
  });
});

test("the OpenFeature provider is listed as current, and a plain watch as unknown", async () => {
  const { app, prefix, put, settled } = site();
  onTestFinished(() => OpenFeature.clearProviders());
  await OpenFeature.setProviderAndWait(new KeyholdProvider(app, { prefix }));
  await put(`${prefix}flag`, true);
  expect(await settled()).toMatchObject({ name: "web-1", state: "current" });

  await app
    .watch({ prefix: `plain-${prefix}` })
    [Symbol.asyncIterator]()
    .next();
  expect((await settled({ prefix: `plain-${prefix}` })).state).toBe("unknown");
});
