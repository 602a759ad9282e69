import { get, type IncomingMessage } from "node:http";
import { expect, test } from "vitest";
import { toRevision } from "../../../../src/core/service/service.ts";
import { send, startApi, type TestApi } from "../../../kit/api/harness.ts";
import { ttlMs } from "../../../kit/api/samples.ts";

const put = async (api: TestApi, key: string, value: unknown) =>
  Number((await send(api, "PUT", `/v1/config/${key}`, { body: { value } })).body["modRevision"]);

/** Reads the existing events from a revision on. */
const past = async (api: TestApi, query: string, headers = {}) =>
  (await send(api, "GET", `/v1/watch?waitMs=0&${query}`, { headers })).text;

/** A stream that stays open. */
async function listen(
  api: TestApi,
  query: string,
): Promise<{ readonly response: IncomingMessage; readonly heard: () => string }> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(`${api.url}/v1/watch?${query}`, resolve).on("error", reject);
  });
  let text = "";
  response.setEncoding("utf8").on("data", (chunk: string) => {
    text += chunk;
  });
  response.on("error", () => undefined);
  return { response, heard: () => text };
}

export function describeChanges(api: () => TestApi): void {
  test("each revision that changes a key under the prefix has one event, and other revisions have none", async () => {
    const first = await put(api(), "events/a", 1);
    await put(api(), "elsewhere", 1);
    const second = await put(api(), "events/b", 2);
    const text = await past(api(), `prefix=events/&from=${first}`);
    expect(
      [...text.matchAll(/^id: (\d+)\nevent: change\ndata: (.*)\n\n/gm)].map(([, id]) => Number(id)),
    ).toEqual([first, second]);
    const [, data = ""] = /data: (.*)/.exec(text) ?? [];
    expect(JSON.parse(data)).toMatchObject({
      revision: first,
      events: [{ kind: "configPut", key: "events/a", value: { value: 1 } }],
    });
    expect(await past(api(), "prefix=events/", { "last-event-id": String(first) })).toMatch(
      new RegExp(`^id: ${first}\nevent: progress\n.*\n\nid: ${second}\n`),
    );
  });

  test("a quiet stream begins with its position, so a client that reconnects misses nothing", async () => {
    const at = await put(api(), "elsewhere", 2);
    const first = `id: ${at}\nevent: progress\ndata: {"revision":${at}}\n\n`;
    expect(await past(api(), "prefix=quiet/")).toBe(first);
    const { response, heard } = await listen(api(), "prefix=quiet/");
    await expect.poll(heard).toBe(first);
    response.destroy();
    await put(api(), "quiet/a", 1);
    expect(await past(api(), "prefix=quiet/", { "last-event-id": String(at) })).toContain(
      '"key":"quiet/a"',
    );
  });

  test("a value with line breaks stays in its event", async () => {
    const headers = { "content-type": "application/json" };
    const written = await send(api(), "PUT", "/v1/config/lines", {
      headers,
      body: '{\r\n "a": "b\\n" }\n',
    });
    const text = await past(api(), `prefix=lines&from=${written.body["modRevision"]}`);
    expect(text.split("\n")).toHaveLength(5);
    expect(JSON.parse(text.split("\n")[2]?.slice("data: ".length) ?? "")).toMatchObject({
      events: [{ value: { a: "b\n" } }],
    });
  });

  test("changes are streamed as they happen, until the client disconnects", async () => {
    const watches = () => api().service.status().watches;
    const before = watches();
    const { response, heard } = await listen(api(), "prefix=live/");
    expect(response.headers["content-type"]).toBe("text/event-stream");
    for (const value of [1, 2]) {
      await put(api(), "live/a", value);
      await expect.poll(heard).toContain(`"value":{"value":${value}}`);
    }
    response.destroy();
    await expect.poll(watches).toBe(before);
  });

  test("locks can be watched, and a stream ends after waitMs without a change", async () => {
    const granted = '"kind":"lockGranted","name":"live"';
    const { response, heard } = await listen(api(), "kind=lock&prefix=live&waitMs=60000");
    const { body } = await send(api(), "POST", "/v1/locks/live/acquire", {
      body: { ttlMs },
    });
    await expect.poll(heard).toContain(granted);
    response.destroy();
    expect(
      (await send(api(), "GET", `/v1/watch?kind=lock&prefix=live&from=${body["fence"]}&waitMs=50`))
        .text,
    ).toContain(granted);
  });

  test("a compacted or future revision is rejected before the stream starts", async () => {
    using _ = api().service.giveTime();
    const answer = await send(api(), "GET", "/v1/watch?from=999999", {
      headers: { "keyhold-timeout-ms": "200" },
    });
    expect(answer.body["code"]).toBe("future_revision");
    const last = { "last-event-id": String(Number.MAX_SAFE_INTEGER), "keyhold-timeout-ms": "200" };
    expect((await send(api(), "GET", "/v1/watch?waitMs=0", { headers: last })).body["code"]).toBe(
      "future_revision",
    );
    api().service.refuseNextWatch({ kind: "compacted", compactRevision: toRevision(7) });
    const compacted = await send(api(), "GET", "/v1/watch?from=1&waitMs=0");
    expect(compacted.body).toMatchObject({ code: "compacted", compactRevision: 7 });
  });

  test("a stream counts toward the node's watch limit until its client disconnects", async () => {
    const small = await startApi({ watch: { watchesMax: 1 } });
    const { response } = await listen(small, "prefix=a/");
    const refused = await send(small, "GET", "/v1/watch?waitMs=0");
    expect([refused.status, refused.body]).toMatchObject([
      429,
      { code: "limit_reached", limit: "watchesPerNode", max: 1 },
    ]);
    response.destroy();
    await expect
      .poll(async () => (await send(small, "GET", "/v1/watch?waitMs=0")).status)
      .toBe(200);
    // A stream that was rejected or has ended frees its slot.
    expect((await send(small, "GET", "/v1/watch?waitMs=0&kind=nothing")).status).toBe(400);
    expect((await send(small, "GET", "/v1/watch?waitMs=0")).status).toBe(200);
    await small.stop();
  });

  test("an idle stream reports progress, and a shutdown ends it", async () => {
    const other = await startApi({ watch: { progressIntervalMs: 50 } });
    const { response, heard } = await listen(other, "prefix=none/");
    await put(other, "a", 1);
    // A progress event may precede the write.
    await expect
      .poll(heard)
      .toMatch(
        /^id: \d+\nevent: progress\n.*\n\n(?::\n\n)*id: \d+\nevent: progress\ndata: \{"revision":\d+\}\n\n/,
      );
    await other.stop();
    await expect.poll(() => response.complete).toBe(true);
  });
}
