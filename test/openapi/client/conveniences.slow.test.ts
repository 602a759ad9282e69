import { once } from "node:events";
import { hostname } from "node:os";
import { describe, expect, test } from "vitest";
import { createClient, KeyholdError, unwrap } from "../../../openapi/client/index.ts";
import { eventually } from "../../kit/until.ts";
import { json, startFakeNode } from "./fake-node.ts";
import { must, waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

const day = 86_400_000;

describe("createClient without endpoints", () => {
  const reading = (variables: Record<string, string>) => ({
    environment: {
      variable: (name: string) => variables[name],
      readFile: (path: string) => `in-${path}\n`,
    },
  });

  test("reads the endpoints and the token from variables, and reads none when it has endpoints", async () => {
    const node = await startFakeNode(() => json(200, {}));
    const KEYHOLD_ENDPOINTS = ` ${node.url}, `;
    for (const options of [
      reading({ KEYHOLD_ENDPOINTS, KEYHOLD_TOKEN: "plain" }),
      reading({ KEYHOLD_ENDPOINTS, KEYHOLD_TOKEN: "@file" }),
      { ...reading({ KEYHOLD_ENDPOINTS, KEYHOLD_TOKEN: "plain" }), token: "option" },
      { ...reading({ KEYHOLD_TOKEN: "plain" }), endpoints: [node.url] },
    ])
      await createClient(options).cluster.status();
    await node.close();
    const sent = node.received.map(({ headers }) => headers.authorization);
    expect(sent).toEqual(["Bearer plain", "Bearer in-file", "Bearer option", undefined]);
  });

  test("throws without the variable, and for a misspelled option", () => {
    expect(() => createClient(reading({}))).toThrow("KEYHOLD_ENDPOINTS");
    const misspelled = {
      ...reading({ KEYHOLD_ENDPOINTS: "http://127.0.0.1:1" }),
      endpoint: "http://127.0.0.1:2",
    };
    expect(() => createClient(misspelled)).toThrow(TypeError);
  });
});

test("locks and leases are owned by the host and process, and a candidate has no default", async () => {
  const client = connect();
  const owner = `${hostname()} process ${process.pid}`;
  await must(client.locks.acquire("owned/one", { ttlMs: day }));
  await must(client.locks.acquireAll(["owned/all"], { ttlMs: day }));
  await must(client.locks.acquire("owned/named", { ttlMs: day, owner: "me" }));
  await must(client.elections.campaign("owned/vote", { ttlMs: day }));
  const { items } = await must(client.locks.list({ prefix: "owned/" }));
  expect(items.map(({ holders }) => holders[0]?.owner)).toEqual([owner, "me", owner, null]);
  const ownerOfLease = async (options: object) =>
    (
      await must(
        client.leases.get((await must(client.leases.grant({ ttlMs: day, ...options }))).leaseId),
      )
    ).owner;
  expect([await ownerOfLease({}), await ownerOfLease({ requestId: "shared" })]).toEqual([
    owner,
    null,
  ]);
});

test("unwrap returns a value, and throws an error with its code and fields", async () => {
  const client = connect();
  const { modRevision } = await unwrap(client.config.put("unwrapped", 1));
  expect(unwrap(await client.config.get("unwrapped")).value).toBe(1);
  const error = await unwrap(client.config.put("unwrapped", 2, { expect: "absent" })).catch(
    (thrown) => thrown,
  );
  expect(error).toBeInstanceOf(KeyholdError);
  expect(error).toMatchObject({ code: "revision_mismatch", cause: { actual: modRevision } });
});

describe("closing", () => {
  const holdersOf = async (name: string) =>
    (await must(connect().locks.inspect(name))).holders.length;

  test("keeps the lock while its work runs, and releases it when the work returns", async () => {
    const client = connect();
    const [started, finish] = [new AbortController(), new AbortController()];
    const led = client.elections.lead("cron", { ttlMs: day }, async () => {
      started.abort();
      await once(finish.signal, "abort");
    });
    await once(started.signal, "abort");
    await client.shutdown({ timeoutMs: 50 });
    expect(await holdersOf("cron")).toBe(1);
    finish.abort();
    await client.shutdown();
    expect(await holdersOf("cron")).toBe(0);
    expect(await led).toMatchObject({ error: { code: "aborted" } });
  });

  test("keeps a lock from acquire until the caller releases it", async () => {
    const client = connect();
    const hold = await must(client.locks.acquire("manual", { ttlMs: day }));
    await client.shutdown();
    expect([hold.signal.aborted, await holdersOf("manual")]).toEqual([true, 1]);
    await must(hold.release());
    expect(await holdersOf("manual")).toBe(0);
  });

  test("takes a waiter out of the queue, and acquires nothing afterwards", async () => {
    const [holder, waiter] = [connect(), connect()];
    await must(holder.locks.acquire("queued", { ttlMs: day }));
    const waiting = waiter.locks.acquire("queued", { ttlMs: day, waitMs: day });
    await eventually(async () => expect(await waitersOf(holder, "queued")).toBe(1));
    await waiter.shutdown();
    expect(await waitersOf(holder, "queued")).toBe(0);
    expect(await waiting).toMatchObject({ error: { code: "aborted" } });
    expect(await waiter.locks.acquire("late", { ttlMs: day })).toEqual({
      ok: false,
      error: {
        code: "aborted",
        detail: "the client was shut down or closed, or the call's signal aborted",
      },
    });
  });
});

describe("live config with resolve", () => {
  const ref = (key: string) => ({ $ref: `keyhold:${key}` });

  test("resolves as the server does, and follows keys outside its prefix", async () => {
    const { config } = connect();
    await must(config.put("hosts/db", "db1", { contentType: "text/plain" }));
    await must(config.put("shared/db", { host: ref("hosts/db") }));
    await must(config.put("shop/size", 20));
    await must(config.put("shop/db", [ref("shared/db"), ref("shop/size"), { $ref: "#/other" }]));
    const [live, plain] = [config.live("shop/"), config.live("shop/", { resolve: false })];
    const db = [{ host: "db1" }, 20, { $ref: "#/other" }];
    expect(await must(live.ready())).toEqual({ db, size: 20 });
    expect((await must(config.resolve("shop/db"))).value).toEqual(db);
    expect((await must(plain.ready()))["db"]).toContainEqual(ref("shop/size"));
    await must(config.put("hosts/db", "db2"));
    await eventually(() => expect(live.value?.["db"]).toContainEqual({ host: "db2" }));
  });

  test("keeps the last valid value while a reference is broken", async () => {
    const { config } = connect();
    await must(config.put("app/a", 1));
    const live = config.live("app/", { resolve: true });
    await must(live.ready());
    for (const [key, why] of [
      ["app/a", "creates a reference cycle"],
      ["x/../y", "is not a valid key"],
      ["later", "does not exist"],
    ] as const) {
      await must(config.put("app/a", ref(key)));
      await eventually(() =>
        expect(live.status.rejected).toEqual([
          { name: "a", detail: `app/a refers to ${key}, which ${why}` },
        ]),
      );
      expect(live.value).toEqual({ a: 1 });
    }
    await must(config.put("later", 2));
    await eventually(() => expect([live.value, live.status.rejected]).toEqual([{ a: 2 }, []]));
  });
});
