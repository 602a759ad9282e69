// The expected messages are those of etcd 3.4, except that a watch from a compacted revision is
// given the revision at which to resume.
import { request } from "node:http";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { toRevision } from "../../../src/core/service/service.ts";
import { startGuardedApi } from "../../kit/api/guarded-api.ts";
import { send, type TestApi } from "../../kit/api/harness.ts";
import { transcript } from "../../kit/transcript.ts";
import { until } from "../../kit/until.ts";
import { callEtcd, encoded, listenEtcd, startEtcdApi } from "./etcd-calls.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startEtcdApi({ watch: { progressIntervalMs: 50 } });
});
afterAll(() => api.stop());

const result = (text: string): unknown => ({ result: JSON.parse(encoded(text)) });
const watchPrefix = { key: "<w/>", range_end: "<w0>" };

// The other tests write only to nodes of their own, so these revisions are exact.
describe("the history of one prefix", transcript, () => {
  test("a watch reports every later change under a prefix, with previous values", async () => {
    const messages = listenEtcd(api, "/watch", {
      create_request: { ...watchPrefix, prev_kv: true },
    });
    expect((await messages.next()).value).toEqual(
      result('{"header":{"revision":"2"},"created":true}'),
    );
    const changes: readonly (readonly [path: string, change: object, events: string])[] = [
      [
        "/kv/put",
        { key: "<w/a>", value: "<1>" },
        '[{"kv":{"key":"<w/a>","create_revision":"3","mod_revision":"3","version":"1","value":"<1>"}}]',
      ],
      [
        "/kv/put",
        { key: "<w/a>", value: "<2>" },
        '[{"kv":{"key":"<w/a>","create_revision":"3","mod_revision":"4","version":"2","value":"<2>"},"prev_kv":{"key":"<w/a>","create_revision":"3","mod_revision":"3","version":"1","value":"<1>"}}]',
      ],
      [
        "/kv/txn",
        {
          success: [
            { request_delete_range: { key: "<w/a>" } },
            { request_put: { key: "<w/b>" } },
            { request_put: { key: "<x>" } },
          ],
        },
        '[{"type":"DELETE","kv":{"key":"<w/a>","mod_revision":"5"},"prev_kv":{"key":"<w/a>","create_revision":"3","mod_revision":"4","version":"2","value":"<2>"}},{"kv":{"key":"<w/b>","create_revision":"5","mod_revision":"5","version":"1"}}]',
      ],
    ];
    for (const [place, [path, change, events]] of changes.entries()) {
      expect((await callEtcd(api, path, change)).status).toBe(200);
      expect((await messages.next()).value).toEqual(
        result(`{"header":{"revision":"${place + 3}"},"events":${events}}`),
      );
    }
    await messages.return();
    await until(() => api.service.status().watches === 0);
  });

  test("a watch starts at a revision, applies filters, and sends progress notifications", async () => {
    const filtered = {
      ...watchPrefix,
      start_revision: "3",
      filters: ["NOPUT"],
      progress_notify: true,
      watch_id: 7,
    };
    const messages = listenEtcd(api, "/watch", { create_request: filtered });
    expect((await messages.next()).value).toEqual(
      result('{"header":{"revision":"5"},"watch_id":"7","created":true}'),
    );
    const deletion = '{"type":"DELETE","kv":{"key":"<w/a>","mod_revision":"5"}}';
    expect((await messages.next()).value).toEqual(
      result(`{"header":{"revision":"5"},"watch_id":"7","events":[${deletion}]}`),
    );
    expect((await messages.next()).value).toEqual(
      result('{"header":{"revision":"5"},"watch_id":"7"}'),
    );
    await messages.return();
  });

  test("a watch from a future revision is created at once, and skips the changes before it", async () => {
    const messages = listenEtcd(api, "/watch", {
      create_request: { key: "<later>", start_revision: 8 },
    });
    expect((await messages.next()).value).toEqual(
      result('{"header":{"revision":"5"},"created":true}'),
    );
    for (let i = 0; i < 3; i++) await callEtcd(api, "/kv/put", { key: "<later>" });
    expect((await messages.next()).value).toMatchObject({
      result: { events: [{ kv: { mod_revision: "8", version: "3" } }] },
    });
    await messages.return();
  });
});

test("a watch can start at the compaction revision, and an earlier one is directed there", async () => {
  const own = await startEtcdApi();
  onTestFinished(() => own.stop());
  await callEtcd(own, "/kv/put", { key: "<w/a>" });
  await callEtcd(own, "/kv/txn", {
    success: [{ request_delete_range: { key: "<w/a>" } }, { request_put: { key: "<w/b>" } }],
  });
  await callEtcd(own, "/kv/put", { key: "<w/b>" });
  expect((await send(own, "POST", "/v1/compact", { body: { revision: 2 } })).status).toBe(200);
  const afterCreation = async (create_request: object, count: number) => {
    const seen: unknown[] = [];
    for await (const { result } of listenEtcd(own, "/watch", { create_request }))
      if (seen.push(result) > count) break;
    return seen.slice(1);
  };
  const deleted = { type: "DELETE", kv: { key: encoded("<w/a>"), mod_revision: "2" } };
  expect(await afterCreation({ ...watchPrefix, start_revision: 2 }, 2)).toMatchObject([
    { events: [deleted, { kv: { key: encoded("<w/b>"), mod_revision: "2" } }] },
    { events: [{ kv: { mod_revision: "3" } }] },
  ]);
  expect(await afterCreation({ key: "<w/a>", start_revision: 2 }, 1)).toMatchObject([
    { events: [deleted] },
  ]);
  expect(await afterCreation({ ...watchPrefix, start_revision: 1 }, 1)).toMatchObject([
    { canceled: true, compact_revision: "2" },
  ]);
});

test("a watch from a compacted revision gets the revision at which to resume", async () => {
  api.service.refuseNextWatch({ kind: "compacted", compactRevision: toRevision(5) });
  const messages = listenEtcd(api, "/watch", {
    create_request: { key: "<w/a>", start_revision: 2 },
  });
  expect((await messages.next()).value).toMatchObject({ result: { created: true } });
  expect((await messages.next()).value).toMatchObject({
    result: { canceled: true, compact_revision: "6" },
  });
  expect((await messages.next()).done).toBe(true);
});

test("each message is its own HTTP chunk, because some clients parse chunk by chunk", async () => {
  api.service.refuseNextWatch({ kind: "compacted", compactRevision: toRevision(5) });
  const parts: unknown[] = [];
  await new Promise((resolve, reject) => {
    const asked = request(`${api.url}/v3/watch`, { method: "POST", agent: false }, (response) => {
      response
        .on("data", (part: Buffer) => void parts.push(JSON.parse(part.toString())))
        .on("end", resolve);
    });
    asked.on("error", reject).end(encoded('{"create_request":{"key":"<w/a>"}}'));
  });
  expect(parts).toMatchObject([{ result: { created: true } }, { result: { canceled: true } }]);
});

test("a watch that throws is closed, and the error is logged", async () => {
  api.service.failNextWatch(new Error("a broken disk"));
  const messages = listenEtcd(api, "/watch", { create_request: { key: "<w/a>" } });
  expect((await messages.next()).value).toMatchObject({ result: { created: true } });
  expect((await messages.next()).done).toBe(true);
  expect(api.logged).toContainEqual(
    expect.objectContaining({ level: "error", message: "etcd API stream failed" }),
  );
});

test("a watch of a range with an empty key starts at the first key", async () => {
  const own = await startEtcdApi();
  onTestFinished(() => own.stop());
  const messages = listenEtcd(own, "/watch", { create_request: { key: "", range_end: "AA==" } });
  expect((await messages.next()).value).toMatchObject({ result: { created: true } });
  await callEtcd(own, "/kv/put", { key: "<a>" });
  expect((await messages.next()).value).toMatchObject(result('{"events":[{"kv":{"key":"<a>"}}]}'));
  await messages.return();
});

test("an invalid watch request is rejected", async () => {
  expect(await callEtcd(api, "/watch", {})).toMatchObject({ status: 400, body: { code: 3 } });
  expect(await callEtcd(api, "/watch", { create_request: {} })).toMatchObject({
    status: 400,
    body: { error: "etcdserver: key is not provided" },
  });
});

test("with authentication, a watch shows only what its caller may read", async () => {
  const guarded = await startGuardedApi({ etcdApi: true });
  const token = await guarded.principal([{ kind: "config", verbs: ["read"], prefix: "w/mine" }]);
  const refused = await callEtcd(guarded.on, "/watch", { create_request: { key: "<x>" } }, token);
  const messages = listenEtcd(guarded.on, "/watch", { create_request: watchPrefix }, token);
  await messages.next();
  for (const key of ["<w/a>", "<w/mine>"])
    await callEtcd(guarded.on, "/kv/put", { key }, guarded.admin);
  const seen = (await messages.next()).value;
  await messages.return();
  await guarded.on.stop();
  expect(refused).toMatchObject({ status: 403, body: { code: 7 } });
  expect(seen).toMatchObject({ result: { events: [{ kv: { key: encoded("<w/mine>") } }] } });
});

test("a watch that scans history without a match yields to the event loop", async () => {
  const own = await startEtcdApi({ watch: { batchesPerPacketMax: 1 } });
  onTestFinished(() => own.stop());
  for (let i = 0; i < 5; i += 1) await callEtcd(own, "/kv/put", { key: "<w/a>" });
  await callEtcd(own, "/kv/deleterange", { key: "<w/a>" });
  let [turn, counting] = [0, setImmediate(count)];
  function count() {
    [turn, counting] = [turn + 1, setImmediate(count)];
  }
  onTestFinished(() => clearImmediate(counting));
  const readIn: number[] = [];
  const openWatch = own.service.openWatch.bind(own.service);
  own.service.openWatch = (options) => {
    const opened = openWatch(options);
    if (!opened.ok) return opened;
    const next = opened.value.next.bind(opened.value);
    opened.value.next = (bounds) => {
      readIn.push(turn);
      return next(bounds);
    };
    return opened;
  };
  const messages = listenEtcd(own, "/watch", {
    create_request: { ...watchPrefix, start_revision: 1, filters: ["NOPUT"] },
  });
  await messages.next();
  expect((await messages.next()).value).toMatchObject({ result: { events: [{ type: "DELETE" }] } });
  await messages.return(undefined);
  expect(new Set(readIn.slice(0, 6)).size).toBe(6);
});
