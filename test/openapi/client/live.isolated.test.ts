import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import type { LiveCache, LiveChange, LiveStatus } from "../../../openapi/client/index.ts";
import { createClient } from "../../../openapi/client/index.ts";
import { cacheFile } from "../../../openapi/node/cache-file.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { until } from "../../kit/until.ts";
import { entryAt, type FakeWatchNode, type Opened, startFakeWatchNode } from "./fake-watch-node.ts";
import { ManualClock } from "./manual-clock.ts";

type Stored = Readonly<Record<string, unknown>>;
const entriesOf = (stored: Stored) =>
  Object.entries(stored).map(([key, value]) => ({
    ...entryAt(9, `app/${key}`),
    ...(value === zeroAndOne ? bytes : { value }),
  }));
const zeroAndOne = new Uint8Array([0, 1]);
const bytes = { value: "AAE=", encoding: "base64" as const };

/** Starts a node that serves `stored` at `revision`, and records the last watch opened. */
async function startNode(stored: Stored, revision = 40) {
  const sessions: Opened[] = [];
  const node = await startFakeWatchNode((session) => {
    sessions.push(session);
    session.accept(revision + 1);
    if (session.request.from === "snapshot") session.snapshot(revision, entriesOf(stored));
    session.synced(revision);
  });
  const put = (at: number, changes: Stored) =>
    sessions.at(-1)?.events([
      {
        revision: at,
        wallTimeMs: 1,
        events: entriesOf(changes).map((entry) => ({ ...entry, kind: "configPut" as const })),
      },
    ]);
  const remove = (at: number, key: string) =>
    sessions.at(-1)?.events([
      {
        revision: at,
        wallTimeMs: 1,
        events: [{ kind: "configDeleted", key: `app/${key}`, revision: at } as never],
      },
    ]);
  const endWatch = () => sessions.at(-1)?.fail("permission_denied");
  return { node, put, remove, endWatch };
}

function clientOf(nodes: readonly Pick<FakeWatchNode, "url">[], environment = {}) {
  const client = createClient({
    endpoints: nodes.map(({ url }) => url),
    environment: { random: () => 0, ...environment },
  });
  onTestFinished(() => client.close());
  return client;
}

/** Nothing listens there. */
const unreachable = { url: "http://127.0.0.1:1" };

describe("a live config", () => {
  test("accepts onStatus as an option", async () => {
    const { node } = await startNode({ theme: "dark" });
    const states: string[] = [];
    const live = clientOf([node]).config.live("app/", {
      onStatus: ({ state }) => states.push(state),
    });
    await until("it is live", () => live.status.state === "live");
    expect(states.at(-1)).toBe("live");
  });

  test("has the values under its prefix by name, and reports the differences of each change", async () => {
    const { node, put, remove } = await startNode({ theme: "dark", "pool/size": 20 });
    const live = clientOf([node]).config.live("app/");
    expect([live.value, live.status.state]).toEqual([undefined, "connecting"]);
    expect(await live.ready()).toEqual({ ok: true, value: { theme: "dark", "pool/size": 20 } });
    await until("it is live", () => live.status.state === "live");

    const changes: LiveChange<unknown>[] = [];
    const stop = live.onChange((change) => changes.push(change));
    put(41, { theme: "dark", mode: 1 });
    remove(42, "pool/size");
    await until("both changes", () => changes.length === 2);
    expect(changes).toEqual([
      {
        value: { theme: "dark", "pool/size": 20, mode: 1 },
        differences: [{ name: "mode", before: undefined, after: 1 }],
        revision: 41,
        storeId: "s1",
      },
      {
        value: { theme: "dark", mode: 1 },
        differences: [{ name: "pool/size", before: 20, after: undefined }],
        revision: 42,
        storeId: "s1",
      },
    ]);
    expect(live.value).toBe(changes[1]?.value);
    stop();
    put(43, { mode: 2 });
    await until("the third change", () => live.value?.["mode"] === 2);
    expect(changes).toHaveLength(2);
  });

  test("has a frozen value and status", async () => {
    const defaults = { limits: { max: 5 } };
    const { node, put } = await startNode({ pool: { hosts: ["a"], size: 20 } });
    const live = clientOf([node]).config.live("app/", { defaults });
    await live.ready();
    const changes: LiveChange<unknown>[] = [];
    live.onChange((change) => changes.push(change));
    const read = live.value as unknown as {
      pool: { hosts: string[]; size: number };
      limits: { max: number };
    };
    expect(() => read.pool.hosts.push("b")).toThrow(TypeError);
    expect(() => Object.assign(read.pool, { size: 1 })).toThrow(TypeError);
    expect(() => Object.assign(read.limits, { max: 1 })).toThrow(TypeError);
    expect(() => Object.assign(read, { other: 1 })).toThrow(TypeError);
    expect(() => Object.assign(live.status, { state: "closed" })).toThrow(TypeError);
    put(41, { pool: { hosts: ["a", "b"], size: 20 } });
    await until("the change", () => changes.length === 1);
    expect(changes[0]?.differences).toEqual([
      { name: "pool", before: { hosts: ["a"], size: 20 }, after: { hosts: ["a", "b"], size: 20 } },
    ]);
  });

  test("is readable at once with defaults, which fill in for missing keys", async () => {
    const { node, remove } = await startNode({ theme: "dark", size: 3 });
    const live = clientOf([node]).config.live("app/", { defaults: { theme: "light", size: 3 } });
    const changed: string[][] = [];
    live.onChange(({ differences }) => changed.push(differences.map(({ name }) => name)));
    expect([live.value, live.status.source]).toEqual([{ theme: "light", size: 3 }, "defaults"]);
    await live.ready();
    // Storing the default value is not a change.
    expect(changed).toEqual([["theme"]]);
    expect([live.value, live.status.source]).toEqual([{ theme: "dark", size: 3 }, "cluster"]);
    remove(41, "theme");
    await until("the default is back", () => live.value["theme"] === "light");
  });

  test("keeps its values while disconnected, reports that, and resumes where it stopped", async () => {
    const first = await startNode({ theme: "dark" });
    const second = await startNode({ theme: "dark" });
    const live = clientOf([first.node, second.node]).config.live("app/");
    const states: string[] = [];
    live.onStatus(({ state }) => states.push(state));
    await until("it is live", () => live.status.state === "live");
    await first.node.close();
    await until("it is live again", () => states.join() === "connecting,live,away,live");
    expect(second.node.opened[0]?.from).toEqual({ revision: 41 });
    second.put(41, { theme: "light" });
    await until("the change", () => live.value?.["theme"] === "light");
  });

  test("is closed with its client, and can still be read", async () => {
    const { node } = await startNode({ theme: "dark" });
    const client = clientOf([node]);
    const live = client.config.live("app/");
    await live.ready();
    client.close();
    await live[Symbol.asyncDispose]();
    expect([live.status.state, live.value]).toEqual(["closed", { theme: "dark" }]);
    await until("the socket has ended", () => node.connected() === 0);
  });

  test("is not ready if no node responds in time or the caller aborts", async () => {
    const clock = new ManualClock();
    const live = clientOf([unreachable], { clock }).config.live("app/", { defaults: {} });
    const ready = live.ready({ timeoutMs: 500 });
    clock.advance(500);
    expect(await ready).toMatchObject({ ok: false, error: { code: "unreachable" } });
    expect(await live.ready({ signal: AbortSignal.abort() })).toMatchObject({
      ok: false,
      error: { code: "aborted" },
    });
    live.close();
    expect(await live.ready()).toMatchObject({ ok: false, error: { code: "aborted" } });
  });
});

describe("a schema", () => {
  const schema = z.object({
    theme: z.enum(["dark", "light"]),
    size: z.number().max(10).default(3),
  });

  test("determines the values", async () => {
    const { node } = await startNode({ theme: "dark", unknown: 1 });
    const config = clientOf([node]).config;
    const live = config.live("app/", { schema });
    const safe = config.live("app/", { schema, defaults: { theme: "light" } });
    expect(safe.value).toEqual({ theme: "light", size: 3 });
    expect(await live.ready()).toEqual({ ok: true, value: { theme: "dark", size: 3 } });
  });

  test("keeps the last valid value of a rejected key, accepts the rest, and names the key in the status", async () => {
    const { node, put } = await startNode({ theme: "dark", size: 4 });
    const live = clientOf([node]).config.live("app/", { schema });
    await live.ready();
    put(41, { theme: "light", size: 11 });
    await until("the good half", () => live.value?.theme === "light");
    expect(live.value?.size).toBe(4);
    expect(live.status.rejected).toEqual([
      { name: "size", detail: expect.stringMatching(/^size: /) },
    ]);
    put(42, { size: 5 });
    await until("the repaired value", () => live.value?.size === 5);
    expect(live.status.rejected).toEqual([]);
  });

  test("that rejects only a combination keeps all the last valid values", async () => {
    const range = z
      .object({ min: z.number(), max: z.number() })
      .refine(({ min, max }) => min <= max, "min is above max");
    const { node, put } = await startNode({ min: 1, max: 2 });
    const live = clientOf([node]).config.live("app/", { schema: range });
    await live.ready();
    put(41, { min: 5 });
    await until("the refusal", () => live.status.rejected.length === 1);
    expect([live.value, live.status.rejected[0]]).toEqual([
      { min: 1, max: 2 },
      { name: "min", detail: "the value: min is above max" },
    ]);
    put(42, { max: 6 });
    await until("what goes together", () => live.value?.max === 6);
    expect(live.value).toEqual({ min: 5, max: 6 });
  });

  test("that rejects the first values publishes nothing until they are fixed", async () => {
    const { node, put } = await startNode({ theme: 7 });
    const live = clientOf([node]).config.live("app/", { schema });
    expect(await live.ready()).toMatchObject({
      ok: false,
      error: { code: "invalid_value", issues: [{ path: ["theme"] }] },
    });
    expect([live.value, live.status.source]).toEqual([undefined, "nothing"]);
    put(41, { theme: "dark" });
    await until("a value", () => live.value !== undefined);
    expect(await live.ready()).toMatchObject({ ok: true });
  });

  test("that rejects the defaults, or is asynchronous, is a TypeError", () => {
    const { config } = clientOf([unreachable]);
    expect(() => config.live("app/", { schema, defaults: { theme: "blue" as "dark" } })).toThrow(
      /^the defaults do not match the schema: theme: /,
    );
    const later = schema.refine(async () => true);
    expect(() => config.live("app/", { schema: later, defaults: { theme: "dark" } })).toThrow(
      TypeError,
    );
  });
});

test("nested values are frozen although the schema has frozen their parent", async () => {
  const { node } = await startNode({ db: { pool: { hosts: ["a"] } } });
  const db = z.object({ pool: z.object({ hosts: z.array(z.string()) }) }).readonly();
  const live = clientOf([node]).config.live("app/", { schema: z.object({ db }).readonly() });
  await live.ready();
  expect(live.value).toEqual({ db: { pool: { hosts: ["a"] } } });
  expect([live.value.db.pool, live.value.db.pool.hosts].map(Object.isFrozen)).toEqual([true, true]);
});

describe("the cache", () => {
  test("provides the last valid values to a program that starts while the cluster is unreachable", async () => {
    const directory = temporaryDirectory();
    const path = join(directory, "made/settings.json");
    const { node, put } = await startNode({ theme: "dark" });
    {
      await using live = clientOf([node]).config.live("app/", { cache: cacheFile(path) });
      await live.ready();
      put(41, { icon: "x" });
      await until("the change", () => live.value?.["icon"] === "x");
    }
    expect([readdirSync(join(directory, "made")), statSync(path).mode & 0o777]).toEqual([
      ["settings.json"],
      0o600,
    ]);

    const clock = new ManualClock();
    const live = clientOf([unreachable], { clock }).config.live("app/", { cache: cacheFile(path) });
    await until("the cached values", () => live.value !== undefined);
    const ready = live.ready({ timeoutMs: 100 });
    clock.advance(100);
    expect(await ready).toEqual({ ok: true, value: { theme: "dark", icon: "x" } });
    expect(live.status).toMatchObject({ state: "connecting", source: "cache", cacheFailure: null });
  });

  test("is never followed by an older state of the same store", async () => {
    const behind = await startNode({ theme: "old" }, 30);
    const ahead = await startNode({ theme: "new" }, 50);
    const text = JSON.stringify({
      keyhold: 1,
      prefix: "app/",
      storeId: "s1",
      revision: 40,
      values: [{ name: "theme", value: "dark" }],
    });
    const cache: LiveCache = { read: async () => text, write: async () => undefined };
    const live = clientOf([behind.node, ahead.node]).config.live("app/", { cache });
    const seen: unknown[] = [];
    live.onChange(({ value }) => seen.push(value));
    await until("the newest state", () => live.value?.["theme"] === "new");
    expect(seen).toEqual([{ theme: "dark" }, { theme: "new" }]);

    // The next snapshot, at revision 50, is newer than the cache but older than this change.
    ahead.put(51, { theme: "newest" });
    await until("the change", () => live.revision === 51);
    ahead.endWatch();
    await until(
      "it takes that snapshot, or asks for another",
      () => live.revision === 50 || ahead.node.opened.length > 2,
    );
    expect([live.value, live.revision]).toEqual([{ theme: "newest" }, 51]);
  });

  test("that has other content, or cannot be written, is reported and otherwise ignored", async () => {
    const directory = temporaryDirectory();
    const path = join(directory, "settings.json");
    writeFileSync(path, '{"keyhold":1,"prefix":"other/","storeId":"s1","revision":1,"values":[]}');
    const { node } = await startNode({ bytes: 1 });
    const statuses: LiveStatus[] = [];
    const file = cacheFile(path);
    const live = clientOf([node], { clock: new ManualClock() }).config.live("app/", {
      cache: { ...file, write: () => Promise.reject(new Error("disk full")) },
    });
    live.onStatus((status) => statuses.push(status));
    expect(await live.ready()).toMatchObject({ ok: true });
    await until(
      "the failed write",
      () => live.status.cacheFailure === "the cache cannot be written: Error: disk full",
    );
    expect(statuses[0]?.cacheFailure).toBe(
      'the cache cannot be read: Error: it was written for the prefix "other/"',
    );
    expect(readFileSync(path, "utf8")).toContain("other/");
  });

  test("that hangs does not block the live config, and bytes stay bytes", async () => {
    const written: string[] = [];
    const clock = new ManualClock();
    const { node } = await startNode({ text: "x", bytes: zeroAndOne });
    const silent: LiveCache = {
      read: () => new Promise(() => undefined),
      write: async (text) => void written.push(text),
    };
    const live = clientOf([node], { clock }).config.live("app/", { cache: silent });
    clock.advance(1_000);
    expect(await live.ready()).toEqual({ ok: true, value: { text: "x", bytes: zeroAndOne } });
    await until("the write", () => written.length === 1);

    const cache: LiveCache = { read: async () => written[0] ?? "", write: async () => undefined };
    const next = clientOf([unreachable]).config.live("app/", { cache });
    await until("the cached values", () => next.value !== undefined);
    expect(next.value).toEqual({ text: "x", bytes: zeroAndOne });
  });
});
