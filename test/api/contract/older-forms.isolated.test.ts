/** Forms on the wire that the SDK does not use, but that the spec promises to other clients. */
import { readFileSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { createClient } from "../../../openapi/client/index.ts";
import { callsOf, outcomeOf } from "../../kit/api/calls.ts";
import { sendRaw, startApi } from "../../kit/api/harness.ts";
import { configUnder, useWatchApi } from "../watch/watch-fixture.ts";

const fixture = useWatchApi();
const { get } = callsOf(() => fixture.api);

describe("watches", () => {
  test("without timeoutMs, messages are numbered from the snapshot on, and acknowledging seq opens the window", async () => {
    const api = await startApi({ watch: { windowPackets: 2, batchesPerPacketMax: 1 } });
    onTestFinished(() => api.stop());
    await fixture.put("seq/before", "0", api);
    const client = await fixture.client(api);
    client.acknowledges = false;
    const numbers = () => client.heard.flatMap(({ message }) => message["seq"] ?? []);
    const ack = (seq: number) => client.socket.emit("watch:ack", { watchId: "w", seq });
    await client.ask("watch:open", {
      watchId: "w",
      targets: configUnder("seq/"),
      from: "snapshot",
    });
    const revisions: number[] = [];
    for (let i = 0; i < 5; i++) revisions.push(await fixture.put(`seq/${i}`, "1", api));
    // A duplicate must not count twice.
    ack(1);
    ack(1);
    await client.until(() => numbers().length >= 3);
    for (let i = 0; i < 3; i++) await client.ask("watch:close", { watchId: "round-trip" });
    expect(numbers()).toEqual([1, 2, 3]);
    ack(3);
    await client.until(() => numbers().length >= 5);
    ack(5);
    await client.until(() => numbers().length >= 6);
    expect(numbers()).toEqual([1, 2, 3, 4, 5, 6]);
    expect(client.revisions("w")).toEqual(revisions);
  });

  test("watchers of the same change each get their own seq, or none if they sent timeoutMs", async () => {
    const open = async (more: object) => {
      const client = await fixture.client();
      await client.ask("watch:open", {
        watchId: "w",
        targets: configUnder("shared/"),
        from: "now",
        ...more,
      });
      return client;
    };
    const early = await open({});
    await fixture.put("shared/a", "1");
    await early.until(() => early.batches("w").length === 1);
    const clients = [early, await open({}), await open({ timeoutMs: 5_000 })];
    const revision = await fixture.put("shared/b", "1");
    for (const client of clients)
      await client.until(() => client.revisions("w").includes(revision));
    expect(clients.map((client) => client.of("watch:events").at(-1)?.["seq"])).toEqual([
      2,
      1,
      undefined,
    ]);
  });

  test("a malformed acknowledgement fails its watch, and an unknown event gets an error", async () => {
    const client = await fixture.client();
    await client.ask("watch:open", { watchId: "w", targets: configUnder("bad/"), from: "now" });
    client.socket.emit("watch:ack", { watchId: "w", upTo: 3 });
    await client.until(() => client.of("watch:error").length > 0);
    expect(client.of("watch:error")).toMatchObject([{ watchId: "w", code: "invalid_request" }]);
    expect(await client.socket.emitWithAck("watch:pause", {})).toMatchObject({
      ok: false,
      error: { code: "invalid_request" },
    });
  });
});

describe("values", () => {
  const nested = (depth: number, leaf = "1") =>
    `${'{"a":'.repeat(depth)}${leaf}${"}".repeat(depth)}`;
  const put = (key: string, body: string, type = "application/json") =>
    sendRaw(fixture.api, "PUT", `/v1/config/${key}`, { headers: { "content-type": type }, body });
  const raw = async (key: string) =>
    (await fetch(`${fixture.api.url}/v1/config/${key}?raw=true`)).text();

  test.each([
    ["150 levels", nested(150), "application/json"],
    ["20,000 levels", nested(20_000), "application/json"],
    ["an escaped lone surrogate", '"cut \\ud83d"', "application/json"],
    [
      "60,000 items and a 64-bit integer",
      `[${"0,".repeat(60_000)}12345678901234567890]`,
      "application/json",
    ],
    ["an ISO-8859-1 label", "plain", "text/plain; charset=ISO-8859-1"],
  ])("a value with %s is stored and returned unchanged", async (_, body, type) => {
    expect((await put("kept", body, type)).status).toBeLessThan(300);
    expect(await raw("kept")).toBe(body);
  });

  test("routes that look inside a deeply nested value reject it or treat it as a whole", async () => {
    const from = (await put("deep", nested(20_000))).body["modRevision"];
    await put("deep", nested(20_000, "2"));
    const headers = { "content-type": "application/merge-patch+json" };
    expect(
      await outcomeOf(
        sendRaw(fixture.api, "PATCH", "/v1/config/deep", { headers, body: '{"b":1}' }),
      ),
    ).toBe("invalid_request");
    expect(await outcomeOf(get("resolve/deep"))).toBe("reference_broken");
    const diff = await fetch(`${fixture.api.url}/v1/diff/deep?from=${from}`);
    expect([diff.status, (await diff.text()).includes('{"op":"replace","path":"",')]).toEqual([
      200,
      true,
    ]);
  });

  test("the SDK stores such values even among calls that it batches", async () => {
    const client = createClient({ endpoints: [fixture.api.url] });
    onTestFinished(() => client.close());
    for (const value of [JSON.parse(nested(150)), "cut \ud83d"]) {
      const results = await Promise.all(
        [1, value, 2].map((one, i) => client.config.put(`batched/${i}`, one)),
      );
      expect(results.map(({ ok }) => ok)).toEqual([true, true, true]);
      expect(await raw("batched/1")).toBe(JSON.stringify(value));
    }
  });
});

test("the SDK holds a lock with a custom clock that has no wallTimeMs", async () => {
  const setTimer = (delayMs: number, callback: () => void) => {
    const timer = setTimeout(callback, delayMs);
    return () => clearTimeout(timer);
  };
  const client = createClient({
    endpoints: [fixture.api.url],
    environment: { clock: { monotonicMs: () => performance.now(), setTimer } },
  });
  onTestFinished(() => client.close());
  expect(await client.locks.using("clock", { ttlMs: 60_000 }, () => "done")).toEqual({
    ok: true,
    value: "done",
  });
});

test("both packages, the OpenAPI spec and /v1/cluster have the same version", async () => {
  const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
  const { version } = JSON.parse(read("package.json"));
  const spec = parse(read("openapi/keyhold.yaml").split("\npaths:")[0] ?? "");
  const others = [
    JSON.parse(read("openapi/package.json")).version,
    spec.info.version,
    (await get("cluster")).body["version"],
  ];
  expect(others).toEqual([version, version, version]);
});
