import { once } from "node:events";
import { type AddressInfo, connect as connectTo, createServer, type Socket } from "node:net";
import { OpenFeature, ProviderEvents } from "@openfeature/server-sdk";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { valueFor } from "../../../openapi/client/index.ts";
import { KeyholdProvider } from "../../../openapi/openfeature/provider.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
afterEach(() => OpenFeature.clearProviders());

/** An OpenFeature client in a domain of its own, with the events that it has received. */
function observe(domain: string) {
  const flags = OpenFeature.getClient(domain);
  const events: string[] = [];
  for (const event of [
    ProviderEvents.Ready,
    ProviderEvents.Stale,
    ProviderEvents.Error,
    ProviderEvents.ConfigurationChanged,
  ])
    flags.addHandler(event, (details) => {
      if (details?.providerName === "keyhold")
        events.push(`${event} ${details.flagsChanged ?? ""}`.trim());
    });
  return { flags, events };
}

async function open(prefix: string) {
  const observed = observe(prefix);
  await OpenFeature.setProviderAndWait(prefix, new KeyholdProvider(connect(), { prefix }));
  return observed;
}

/** A client whose connections to the node pass through a proxy that can be switched off. */
async function connectThroughProxy() {
  const { port } = new URL(connect.endpoints()[0]);
  const sockets = new Set<Socket>();
  let isUp = true;
  const proxy = createServer((near) => {
    if (!isUp) return void near.destroy();
    const far = connectTo(Number(port), "127.0.0.1");
    for (const socket of [near, far]) sockets.add(socket.on("error", () => undefined));
    near.pipe(far).pipe(near);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const setUp = (to: boolean) => {
    isUp = to;
    if (!to) for (const socket of sockets) socket.destroy();
  };
  onTestFinished(() => {
    setUp(false);
    proxy.close();
  });
  return {
    client: connect({ endpoints: [`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`] }),
    setUp,
  };
}

test("each type of value resolves with the reason STATIC", async () => {
  const { config } = connect();
  const { modRevision } = await must(config.put("types/on", false));
  await must(config.put("types/theme", "dark", { contentType: "text/plain" }));
  await must(config.put("types/limit", 0));
  await must(config.put("types/shop/regions", ["eu"]));
  const { flags } = await open("types/");
  expect(await flags.getBooleanDetails("on", true)).toEqual({
    flagKey: "on",
    value: false,
    variant: "stable",
    reason: "STATIC",
    flagMetadata: { modRevision },
  });
  expect(await flags.getStringValue("theme", "light")).toBe("dark");
  expect(await flags.getNumberValue("limit", 5)).toBe(0);
  expect(await flags.getObjectValue("shop/regions", [])).toEqual(["eu"]);
});

test("a missing flag or a value of another type gives the default value and an error code", async () => {
  const { config } = connect();
  await must(config.put("errors/text", "true"));
  await must(config.put("errors/null", null));
  await must(config.put("errors/bytes", new Uint8Array([1])));
  const { flags } = await open("errors/");
  for (const name of ["missing", "constructor", "__proto__"])
    expect(await flags.getObjectDetails(name, [1])).toMatchObject({
      value: [1],
      reason: "ERROR",
      errorCode: "FLAG_NOT_FOUND",
    });
  for (const name of ["text", "null", "bytes"])
    expect(await flags.getObjectDetails(name, [1])).toMatchObject({
      value: [1],
      reason: "ERROR",
      errorCode: "TYPE_MISMATCH",
    });
  expect((await flags.getBooleanDetails("text", false)).errorMessage).toBe(
    'The value of "errors/text" has the type string, not boolean.',
  );
});

test("a rollout selects by labels, then by targeting key as valueFor does", async () => {
  const { config } = connect();
  await must(config.put("split/checkout", "old"));
  await must(
    config.rollouts.start("split/checkout", "new", {
      steps: [{ percent: 30 }],
      labels: { ring: "1", staff: "true" },
    }),
  );
  const entry = await must(config.get("split/checkout"));
  const { flags } = await open("split/");
  const outcome = async (context) => {
    const { value, variant, reason } = await flags.getStringDetails(
      "checkout",
      "fallback",
      context,
    );
    return `${value} ${variant} ${reason}`;
  };
  expect(await outcome({ ring: 1, staff: true })).toBe("new candidate TARGETING_MATCH");
  expect(await outcome({ ring: "1" })).toBe("old stable DEFAULT");
  expect(await outcome({ targetingKey: "" })).toBe("old stable DEFAULT");
  const ids = Array.from({ length: 200 }, (_, index) => `customer-${index}`);
  const outcomes = await Promise.all(ids.map((targetingKey) => outcome({ targetingKey })));
  expect(new Set(outcomes)).toEqual(new Set(["new candidate SPLIT", "old stable SPLIT"]));
  expect(outcomes.map((text) => text.split(" ")[0])).toEqual(
    ids.map((id) => valueFor(entry, { id })),
  );
  expect((await flags.getStringDetails("checkout", "")).flagMetadata["rolloutPercent"]).toBe(30);
});

test("writes, rollouts and deletes each emit one change event, after which evaluation sees them", async () => {
  const { config } = connect();
  const { flags, events } = await open("changes/");
  const seen: unknown[] = [];
  flags.addHandler(ProviderEvents.ConfigurationChanged, async () => {
    const { value, reason } = await flags.getNumberDetails("a", -1, { targetingKey: "x" });
    seen.push(`${value} ${reason}`);
  });
  const changes = [
    () =>
      config.transact({ writes: ["a", "b"].map((name) => ({ key: `changes/${name}`, value: 1 })) }),
    () => config.rollouts.start("changes/a", 2, { steps: [{ percent: 100 }] }),
    () => config.rollouts.promote("changes/a"),
    () => config.delete("changes/a"),
  ];
  for (const [index, change] of changes.entries()) {
    await must(change());
    await expect.poll(() => seen.length).toBe(index + 1);
  }
  expect(seen).toEqual(["1 STATIC", "2 SPLIT", "2 STATIC", "-1 ERROR"]);
  expect(events).toEqual([
    "PROVIDER_READY",
    ...["a,b", "a", "a", "a"].map((names) => `PROVIDER_CONFIGURATION_CHANGED ${names}`),
  ]);
});

test("while disconnected the provider is stale and keeps its values, and then it catches up", async () => {
  const { config } = connect();
  await must(config.put("outage/size", 1));
  const { client, setUp } = await connectThroughProxy();
  const { flags, events } = observe("outage");
  await OpenFeature.setProviderAndWait(
    "outage",
    new KeyholdProvider(client, { prefix: "outage/" }),
  );
  setUp(false);
  await expect.poll(() => flags.providerStatus).toBe("STALE");
  await must(config.put("outage/size", 2));
  expect(await flags.getNumberDetails("size", 0)).toMatchObject({ value: 1, reason: "STALE" });
  setUp(true);
  await expect
    .poll(() => flags.getNumberDetails("size", 0))
    .toMatchObject({ value: 2, reason: "STATIC" });
  expect(events.filter((event) => !event.includes("CHANGED"))).toEqual([
    "PROVIDER_READY",
    "PROVIDER_STALE",
    "PROVIDER_READY",
  ]);
});

test("initialization fails without a cluster, and the provider becomes ready when one appears", async () => {
  await must(connect().config.put("late/on", true));
  const { client, setUp } = await connectThroughProxy();
  setUp(false);
  const { flags } = observe("late");
  const provider = new KeyholdProvider(client, { prefix: "late/", timeoutMs: 50 });
  await expect(OpenFeature.setProviderAndWait("late", provider)).rejects.toThrow(
    'Cannot load the flags under "late/"',
  );
  expect(flags.providerStatus).toBe("ERROR");
  expect(await flags.getBooleanDetails("on", false)).toMatchObject({
    value: false,
    errorCode: "PROVIDER_NOT_READY",
  });
  setUp(true);
  await expect.poll(() => flags.providerStatus).toBe("READY");
  expect(await flags.getBooleanValue("on", false)).toBe(true);
});

test("with a cache, the provider starts stale without a cluster, rollouts included", async () => {
  const { config } = connect();
  await must(config.put("cached/theme", "old"));
  await must(
    config.rollouts.start("cached/theme", "new", {
      steps: [{ percent: 0 }],
      labels: { ring: "canary" },
    }),
  );
  let saved: string | null = null;
  const cache = {
    read: async () => saved,
    write: async (text: string) => {
      saved = text;
    },
  };
  const first = new KeyholdProvider(connect(), { prefix: "cached/", cache });
  await first.initialize();
  await first.onClose();

  const { client, setUp } = await connectThroughProxy();
  setUp(false);
  const { flags } = observe("cached");
  await OpenFeature.setProviderAndWait(
    "cached",
    new KeyholdProvider(client, { prefix: "cached/", cache, timeoutMs: 50 }),
  );
  await expect.poll(() => flags.providerStatus).toBe("STALE");
  expect(await flags.getStringDetails("theme", "", { ring: "canary" })).toMatchObject({
    value: "new",
    reason: "STALE",
  });
  setUp(true);
  await expect.poll(() => flags.providerStatus).toBe("READY");
});

test("a closed provider leaves the client open and can be initialized again, and closing the client is an error", async () => {
  const client = connect();
  const provider = new KeyholdProvider(client, { prefix: "closing/" });
  await provider.initialize();
  await provider.onClose();
  await provider.onClose();
  expect(await provider.resolveBooleanEvaluation("on", false, {})).toMatchObject({
    errorCode: "PROVIDER_NOT_READY",
  });
  await must(client.config.put("closing/on", true));
  const { flags } = observe("closing");
  await OpenFeature.setProviderAndWait("closing", provider);
  client.close();
  await expect.poll(() => flags.providerStatus).toBe("ERROR");
  expect(await flags.getBooleanDetails("on", false)).toMatchObject({
    value: true,
    reason: "STALE",
  });
});

test("a deep merge combines object flags after each key's rollout has selected", async () => {
  const { config } = connect();
  await must(config.put("deep/all/db", { host: "a", port: 1 }));
  await must(config.put("deep/prod/db", { host: "b" }));
  const { flags, events } = observe("deep");
  const options = { prefix: ["deep/all/", "deep/prod/"], merge: "deep" } as const;
  await OpenFeature.setProviderAndWait("deep", new KeyholdProvider(connect(), options));
  expect(await flags.getObjectValue("db", {})).toEqual({ host: "b", port: 1 });
  expect((await flags.getNumberDetails("db/port", 0)).errorCode).toBe("FLAG_NOT_FOUND");

  const rule = { steps: [{ percent: 0 }], labels: { ring: "canary" } };
  await must(config.rollouts.start("deep/all/db", { host: "c", port: 2 }, rule));
  await expect.poll(() => events).toContain("PROVIDER_CONFIGURATION_CHANGED db");
  expect(await flags.getObjectDetails("db", {}, { ring: "canary" })).toMatchObject({
    value: { host: "b", port: 2 },
    variant: "candidate",
    flagMetadata: { key: "deep/prod/db" },
  });
  expect(await flags.getObjectValue("db", {})).toEqual({ host: "b", port: 1 });
});

test("without a merge rule, a flag that drops a field fails the start, or the rollout's evaluations", async () => {
  const client = connect({ environment: { warn: () => {} } });
  await must(client.config.put("whole/all/db", { host: "a", port: 1 }));
  await must(client.config.put("whole/prod/db", { host: "b" }));
  const provider = new KeyholdProvider(client, { prefix: ["whole/all/", "whole/prod/"] });
  const { flags } = observe("whole");
  const errorMessage = expect.stringMatching(/lacks "db\/port".*"deep".*"replace"/);
  await expect(OpenFeature.setProviderAndWait("whole", provider)).rejects.toThrow(
    'lacks "db/port"',
  );
  expect(await flags.getObjectDetails("db", {})).toMatchObject({ reason: "ERROR", errorMessage });

  await must(client.config.put("whole/prod/db", { host: "b", port: 2 }));
  await expect.poll(() => flags.providerStatus).toBe("READY");
  const rule = { steps: [{ percent: 0 }], labels: { ring: "canary" } };
  await must(client.config.rollouts.start("whole/prod/db", { host: "c" }, rule));
  await expect
    .poll(() => flags.getObjectDetails("db", {}, { ring: "canary" }))
    .toMatchObject({ reason: "ERROR", errorCode: "PARSE_ERROR", errorMessage });
  expect(await flags.getObjectValue("db", {})).toEqual({ host: "b", port: 2 });
});

test("a rejected flag is stale if its key had a valid value, and otherwise an error", async () => {
  const client = connect({ environment: { warn: () => {} } });
  const values = { "all/new": 1, "all/fine": 2, "prod/old": 3 };
  for (const [name, value] of Object.entries(values))
    await must(client.config.put(`bad/${name}`, value));
  const provider = new KeyholdProvider(client, { prefix: ["bad/all/", "bad/prod/"] });
  await OpenFeature.setProviderAndWait("bad", provider);
  const outcome = async (name: string) => {
    const { value, reason, errorCode } = await OpenFeature.getClient("bad").getNumberDetails(
      name,
      0,
    );
    return `${value} ${errorCode ?? reason}`;
  };
  for (const name of ["new", "only", "old"])
    await must(client.config.put(`bad/prod/${name}`, { $ref: "keyhold:bad/all/nothing" }));
  await expect
    .poll(() => Promise.all(["new", "only", "old", "fine"].map(outcome)))
    .toEqual(["0 PARSE_ERROR", "0 PARSE_ERROR", "3 STALE", "2 STATIC"]);
});

test("references resolve, also in a rollout's value", async () => {
  const { config } = connect();
  for (const color of ["blue", "green"]) await must(config.put(`colors/${color}`, color));
  await must(config.put("refs/color", { $ref: "keyhold:colors/blue" }));
  const rule = { steps: [{ percent: 0 }], labels: { ring: "canary" } };
  await must(config.rollouts.start("refs/color", { $ref: "keyhold:colors/green" }, rule));
  const { flags } = await open("refs/");
  expect(await flags.getStringValue("color", "")).toBe("blue");
  expect(await flags.getStringValue("color", "", { ring: "canary" })).toBe("green");
});

test("a provider for a pattern throws", () => {
  expect(() => new KeyholdProvider(connect(), { prefix: "flags/*" })).toThrow(
    "ends with a separator",
  );
});

test("a later layer overrides a flag, and its rollout selects by that layer's key", async () => {
  const { config } = connect();
  await must(config.put("layers/all/color", "grey"));
  await must(config.put("layers/all/size", 1));
  await must(config.put("layers/prod/color", "blue"));
  await must(
    config.rollouts.start("layers/prod/color", "green", {
      steps: [{ percent: 50 }],
    }),
  );
  const entry = await must(config.get("layers/prod/color"));
  const prefix = ["layers/all/", "layers/prod/"];
  await OpenFeature.setProviderAndWait("layers", new KeyholdProvider(connect(), { prefix }));
  const flags = OpenFeature.getClient("layers");
  expect(await flags.getNumberDetails("size", 0)).toMatchObject({
    value: 1,
    flagMetadata: { key: "layers/all/size" },
  });
  for (const id of "abcdefghijklmnop")
    expect(await flags.getStringValue("color", "", { targetingKey: id })).toBe(
      valueFor(entry, { id }),
    );
});
