// `ready({ minRevision })`, with which a program waits for its own write.
import { expect, test, vi } from "vitest";
import { z } from "zod";
import { startSocketNodes } from "./socket-nodes.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

test.each([false, true])(
  "it waits for a write in or outside the prefix, with resolve: %s",
  async (resolve) => {
    const { config } = connect();
    const live = config.live(`${resolve}/`, { resolve });
    await must(live.ready());
    const outside = await must(config.put(`outside/${resolve}`, 1));
    expect(await must(live.ready({ minRevision: outside.modRevision }))).toEqual({});
    expect(live.revision).toBe(outside.modRevision);

    const next = live.ready({ minRevision: outside.modRevision + 1 });
    await must(config.put(`${resolve}/a`, 2));
    expect(await must(next)).toEqual({ a: 2 });
  },
);

test("a rejected write leaves the last valid values, and is not blamed for a timeout", async () => {
  const { config } = connect({ environment: { warn() {} } });
  await must(config.put("typed/a", 1));
  const live = config.live("typed/", { schema: z.object({ a: z.number() }) });
  await must(live.ready());
  const { modRevision } = await must(config.put("typed/a", "text"));
  expect(await must(live.ready({ minRevision: modRevision }))).toEqual({ a: 1 });
  expect((await live.ready({ minRevision: 9_999, timeoutMs: 0 })).error).toMatchObject({
    code: "unreachable",
    detail: expect.stringContaining(`at revision ${modRevision}, and did not reach 9999`),
  });
});

test("cached values do not count", async () => {
  const { config } = connect();
  const { modRevision } = await must(config.put("cached/a", 1));
  const write = vi.fn();
  const cache = { write, read: () => write.mock.lastCall?.[0] ?? null };
  config.live("cached/", { cache });
  await expect.poll(cache.read).not.toBeNull();

  const { client, finish } = startSocketNodes({ a: { isDown: true, cause: "down" } });
  const live = client.config.live("cached/", { cache });
  expect(await must(finish(live.ready({ timeoutMs: 500 })))).toEqual({ a: 1 });
  const { error } = await finish(live.ready({ timeoutMs: 500, minRevision: modRevision }));
  expect(error.detail).toContain("no node returned");
});

test("it asks its node sooner, but only while it waits", async () => {
  const { client, nodes, finish, pass } = startSocketNodes();
  const live = client.config.live("");
  await must(finish(live.ready()));
  const ready = live.ready({ minRevision: 2, timeoutMs: 60_000 });
  await pass(1_000);
  nodes.a.revision = 2;
  await pass(500);
  expect(await Promise.race([ready, "waiting"])).toEqual({ ok: true, value: {} });
  nodes.a.revision = 3;
  await pass(1_500);
  expect(live.revision).toBe(2);
});

test.each(["signal", "close"])("its wait ends with aborted after a %s", async (how) => {
  const live = connect().config.live("ended/");
  await must(live.ready());
  const stop = new AbortController();
  const ready = live.ready({ minRevision: 9_999, signal: stop.signal, timeoutMs: 600_000 });
  if (how === "signal") stop.abort();
  else live.close();
  expect((await ready).error.code).toBe("aborted");
});

test.each([-1, Number.NaN, "latest", { modRevision: 7 }])(
  "%o is a TypeError",
  async (minRevision) => {
    const live = connect({ environment: { warn() {} } }).config.live("wrong/");
    await expect(live.ready({ minRevision })).rejects.toThrow(TypeError);
  },
);
