import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient, type LiveCache } from "../../../openapi/client/index.ts";
import { ExactNumber, exactJson } from "../../../src/base/exact-json.ts";
import { createTestCluster, type TestCluster } from "../../../src/server/test-cluster.ts";

let cluster: TestCluster;
let client: KeyholdClient;
beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints, json: exactJson });
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

const text = '{"id":12345678901234567890}';
const value = { id: new ExactNumber("12345678901234567890") };
const stored = async (key: string) =>
  (await fetch(`${cluster.endpoints[0]}/v1/config/${key}?raw=true`)).text();

test("a put, batched puts, a transaction and an update write every digit", async () => {
  await client.config.put("written/alone", value);
  await Promise.all(["a", "b", "c"].map((name) => client.config.put(`written/${name}`, value)));
  await client.config.transact({ writes: [{ key: "written/txn", value }] });
  await client.config.update("written/alone", (current) => ({
    ...(current?.value as object),
    size: 1,
  }));
  expect(await stored("written/alone")).toBe('{"id":12345678901234567890,"size":1}');
  for (const name of ["a", "b", "c", "txn"])
    expect(await stored(`written/${name}`), name).toBe(text);
});

test("a get, batched gets, a list, a history and a watch read every digit", async () => {
  await client.config.put("read/a", value);
  const read = await Promise.all([
    client.config.get("read/a"),
    client.config.get("read/a"),
    client.config.get("read/a"),
  ]);
  const [list, history] = [
    await client.config.list({ prefix: "read/" }),
    await client.config.history("read/a"),
  ];
  const found = [...read, list, history].map((result) => {
    if (!result.ok) return result.error;
    return "items" in result.value ? result.value.items[0]?.value : result.value.value;
  });
  expect(found).toEqual(Array(5).fill(value));
  const watched: unknown[] = [];
  for await (const item of client.watch({ prefix: "read/" })) {
    if (item.kind === "snapshot") watched.push(item.config[0]?.value);
    if (item.kind === "synced") await client.config.put("read/a", [value]);
    if (item.kind !== "events") continue;
    watched.push(...item.events.map((event) => "value" in event && event.value));
    break;
  }
  expect(watched).toEqual([value, [value]]);
});

test("a live config notices a change in the last digit, and its cache keeps it", async () => {
  let kept: string | null = null;
  const cache: LiveCache = {
    read: async () => kept,
    write: async (next) => {
      kept = next;
    },
  };
  await client.config.put("live/a", value);
  const live = client.config.live("live/", { cache });
  expect(await live.ready()).toEqual({ ok: true, value: { a: value } });
  const after = { id: new ExactNumber("12345678901234567891") };
  await client.config.put("live/a", after);
  await expect.poll(() => live.value, { timeout: 10_000 }).toEqual({ a: after });
  await live[Symbol.asyncDispose]();
  expect(kept).toContain('"value":{"id":12345678901234567891}');
});
