// The list of clients, with plain Socket.IO clients, event streams, and stand-ins for other members.
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test } from "vitest";
import { encodeCursor } from "../../../../api/contract/cursor.ts";
import { Departures, ReportedTargets } from "../../../../api/watch/departures.ts";
import type { Grant } from "../../../../openapi/client/index.ts";
import { callsOf } from "../../../kit/api/calls.ts";
import { startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { type StartOptions, send, type TestApi } from "../../../kit/api/harness.ts";
import { WatchClient } from "../../../kit/api/watch-client.ts";
import { eventually, until } from "../../../kit/until.ts";

const reads = (prefix: string): Grant => ({ kind: "config", verbs: ["read"], prefix });
const readsIdentities: Grant = { kind: "identity", verbs: ["read"], prefix: "" };
const rejection = (key: string, more = {}) => ({ key, fallback: "last_valid", ...more });

async function start(options: StartOptions = {}) {
  const guarded = await startGuardedApi(options);
  const { on: api, admin } = guarded;
  onTestFinished(() => api.stop());
  const calls = callsOf(() => api, admin);
  const page = async (query = "", token = admin) =>
    (await callsOf(() => api, token).get(`clients?${query}`)).body;

  /** A plain client with the watch `w` on `targets`, which reports unless `open` says otherwise. */
  async function connect(
    targets: readonly object[],
    { client = "", token = admin, open = {} } = {},
  ) {
    const socket = new WatchClient(api, { auth: { token, client } });
    onTestFinished(() => socket.close());
    await socket.until(() => socket.of("hello").length === 1);
    const watch = async (watchId: string, all: readonly object[], more = {}) => {
      const request = { watchId, from: "snapshot", reports: true, ...more };
      await socket.ask("watch:open", {
        ...request,
        targets: all.map((one) => ({ kind: "config", ...one })),
      });
      await socket.until(() => socket.of("watch:synced", watchId).length === 1);
    };
    if (targets.length > 0) await watch("w", targets, open);
    const report = (fields: object = {}, watchId = "w") =>
      socket.ask("watch:report", {
        watchId,
        report: { revision: api.service.position().revision, ...fields },
      });
    return { socket, watch, report };
  }
  const gauge = async () => {
    const { text } = await send(api, "GET", "/metrics", {
      headers: { authorization: `Bearer ${admin}` },
    });
    return Number(/^keyhold_clients_rejecting (\d+)$/m.exec(text)?.[1]);
  };
  const rows = async (query?: string, token?: string) => (await page(query, token))["items"];
  const state = async (query?: string) => (await rows(query))[0].state;
  return { ...guarded, api, calls, page, rows, state, connect, gauge };
}

const shop = [{ prefix: "shop/" }];

describe("the state of a client", () => {
  test("is behind until it has reported every change that it was sent", async () => {
    const { calls, connect, rows, state } = await start();
    await calls.written("other", 0);
    const { socket, report } = await connect(shop);
    expect(await rows()).toMatchObject([{ state: "behind", revision: 0 }]);
    await report();
    const elsewhere = await calls.written("other", 1);
    expect(await rows()).toMatchObject([{ state: "current", revision: elsewhere }]);

    const first = await calls.written("shop/a", 1);
    const second = await calls.written("shop/a", 2);
    await socket.until(() => socket.revisions("w").includes(second));
    expect(await rows()).toMatchObject([{ state: "behind", revision: elsewhere }]);
    expect(await state(`revision=${elsewhere}`)).toBe("current");
    await report({ revision: first });
    expect([await state(`revision=${first}`), await state()]).toEqual(["current", "behind"]);
    await report();
    expect([await state(), await state(`revision=${second + 1}`)]).toEqual(["current", "behind"]);
  });

  test("is current only up to the revision of a split report", async () => {
    const { calls, connect, state } = await start();
    const { report } = await connect(shop);
    const reported = await calls.written("other", 0);
    await report({ split: true });
    await calls.written("other", 1);
    expect([await state(`revision=${reported}`), await state()]).toEqual(["current", "behind"]);
    await report({ revision: reported });
    expect(await state()).toBe("current");
  });

  test("is behind until its next report if the node ends another of its reporting watches", async () => {
    const { calls, connect, state } = await start();
    await calls.written("other", 0);
    const { socket, watch, report } = await connect(shop);
    await watch("plain", shop, { reports: false });
    await watch("reporting", shop);
    await report();
    const end = async (watchId: string) => {
      socket.socket.emit("watch:confirm", { watchId, leaseIds: "invalid" });
      await socket.until(() => socket.of("watch:error", watchId).length === 1);
    };
    await end("reporting");
    expect(await state()).toBe("behind");
    await report();
    await end("plain");
    expect(await state()).toBe("current");
  });

  test("is behind on a resumed watch until it reports the revision before the start", async () => {
    const { calls, connect, state } = await start();
    const seen = await calls.written("shop/a", 1);
    const missed = await calls.written("shop/a", 2);
    const { report } = await connect(shop, { open: { from: { revision: missed + 1 } } });
    await report({ revision: seen });
    expect(await state()).toBe("behind");
    await report({ revision: missed });
    expect(await state()).toBe("current");
  });

  test("is not current for a revision that the node has not reached, whatever it claims", async () => {
    const { connect, state } = await start();
    await (await connect(shop)).report({ revision: 1_000 });
    expect(await state("revision=999")).toBe("behind");
  });

  test("is rejected from the change that it first rejected, until a later change is on its way", async () => {
    const { calls, connect, rows, state, gauge } = await start();
    const { report } = await connect(shop);
    const valid = await calls.written("shop/a", 1);
    await report();
    const invalid = await calls.written("shop/a", "x");
    await report({ rejected: [rejection("shop/a")] });
    await calls.written("shop/a", "y");
    await calls.written("shop/b", "y");
    await report({ rejected: [rejection("shop/b"), rejection("shop/a")] });
    expect(await state(`revision=${valid}`)).toBe("current");
    expect(await rows(`revision=${invalid}`)).toMatchObject([
      { state: "rejected", rejected: [rejection("shop/a")] },
    ]);
    expect(await state("prefix=shop/c/")).toBe("rejected");
    expect([await state("key=shop/b"), await state("key=shop/c")]).toEqual(["rejected", "current"]);
    expect(await gauge()).toBe(1);

    await calls.written("shop/a", 2);
    expect(await rows()).toMatchObject([{ state: "behind", rejected: [] }]);
    await report();
    expect([await state(), await gauge()]).toEqual(["current", 0]);
  });

  test.each([
    ["incomplete", "named", { incomplete: true }, { rejected: [rejection("shop/a")] }],
    ["named", "incomplete", { rejected: [rejection("shop/a")] }, { incomplete: true }],
    ["incomplete", "incomplete", { incomplete: true }, { incomplete: true }],
  ])(
    "stays rejected at the first revision if a rejection is %s and then %s",
    async (_a, _b, before, after) => {
      const { calls, connect, state, gauge } = await start();
      const { report } = await connect(shop);
      const valid = await calls.written("shop/a", 1);
      await report();
      const invalid = await calls.written("shop/a", "x");
      await report(before);
      await calls.written("shop/b", 1);
      await report(after);
      expect([await state(`revision=${valid}`), await state(`revision=${invalid}`)]).toEqual([
        "current",
        "rejected",
      ]);
      expect(await gauge()).toBe(1);
    },
  );

  test("covers only the watches in the filter", async () => {
    const { calls, connect, rows, state } = await start();
    await calls.written("other", 0);
    const { watch, report } = await connect(shop);
    await watch("late", [{ key: "late" }]);
    await watch("plain", [{ prefix: "plain/" }], { reports: false });
    await report();
    expect(await rows()).toMatchObject([
      { prefixes: ["plain/", "shop/"], keys: ["late"], state: "behind", revision: 0 },
    ]);
    expect(
      await Promise.all(["prefix=s", "prefix=shop/a", "key=late", "prefix=plain/"].map(state)),
    ).toEqual(["current", "current", "behind", "unknown"]);
    expect(await rows("prefix=late/")).toEqual([]);
  });

  test("a list asks a client that is behind, once, and has its answer", async () => {
    let nowMs = 0;
    const { calls, connect, state } = await start({ monotonicMs: () => nowMs });
    const { socket, report } = await connect(shop);
    await report();
    expect(await state()).toBe("current");
    await calls.written("shop/a", 1);
    // The clock stands still, so the list waits for as long as the answer takes.
    const listed = state();
    await socket.until(() => socket.of("watch:asked").length === 1);
    expect(socket.heard.slice(-2).map(({ event }) => event)).toEqual([
      "watch:events",
      "watch:asked",
    ]);
    await report();
    expect(await listed).toBe("current");

    await calls.written("shop/a", 2);
    const unanswered = state();
    await socket.until(() => socket.of("watch:asked").length === 2);
    nowMs += 250;
    expect([await unanswered, await state()]).toEqual(["behind", "behind"]);
    await socket.ask("ping", {});
    expect([socket.of("watch:asked").length, socket.faults]).toEqual([2, []]);
  });
});

describe("a reporting client that has left", () => {
  test("is listed apart for a minute, with whether it closed", async () => {
    let nowMs = 0;
    const { connect, page, principal } = await start({ monotonicMs: () => nowMs });
    const [lost, closed, finished, plain] = [
      await connect(shop, { client: "id=a&ageMs=5000" }),
      await connect(shop, { client: "id=b" }),
      await connect(shop, { client: "id=c" }),
      await connect(shop, { client: "id=d", open: { reports: false } }),
    ];
    await finished.socket.ask("watch:close", { watchId: "w" });
    closed.socket.socket.disconnect();
    for (const { socket } of [lost, finished, plain]) socket.socket.io.engine.close();
    await eventually(async () => expect((await page())["items"]).toEqual([]));

    nowMs += 59_999;
    const { departed } = await page("prefix=shop/&limit=1");
    expect(departed).toMatchObject([
      { id: "a", prefixes: ["shop/"], departure: { closed: false } },
      { id: "b", departure: { closed: true } },
      { id: "c", departure: { closed: true } },
    ]);
    expect(departed[0].connectedAtMs - departed[0].startedAtMs).toBe(5_000);
    expect((await page("", await principal([reads("other/")])))["departed"]).toEqual([]);
    nowMs += 1;
    expect((await page())["departed"]).toEqual([]);
  });

  test.each([
    ["all of its permission", "other/"],
    ["a part of its permission", "shop/eu/"],
  ])("stays listed while it retries, after it has lost %s", async (_, prefix) => {
    let nowMs = 0;
    const { api, admin, connect, page, principal } = await start({ monotonicMs: () => nowMs });
    const token = await principal([reads("shop/")], "cart");
    const { socket } = await connect(shop, { client: "id=cart", token });
    const crashed = await connect(shop, { client: "id=crashed" });
    crashed.socket.socket.io.engine.close();
    await send(api, "PUT", "/v1/identity/roles/cart", {
      headers: { authorization: `Bearer ${admin}` },
      body: { grants: [reads(prefix)] },
    });
    await socket.until(() => socket.of("watch:error").length === 1);
    socket.socket.disconnect();
    const lost = async () =>
      (await page("prefix=shop/"))["departed"]
        .filter(({ departure }) => !departure.closed)
        .map(({ id, departure }) => [id, departure.retrying]);
    await eventually(async () => expect(await lost()).toHaveLength(2));

    // The SDK connects anew for each retry.
    const request = { watchId: "w", targets: [{ kind: "config", prefix: "shop/" }], from: "now" };
    for (const id of ["cart", "cart", "stranger"]) {
      nowMs += id === "cart" ? 40_000 : 0;
      const retry = await connect([], { client: `id=${id}`, token });
      await retry.socket.ask("watch:open", { ...request, reports: true });
      retry.socket.socket.disconnect();
    }
    expect(await lost()).toEqual([["cart", true]]);
    nowMs += 15_000;
    expect(await lost()).toEqual([["cart", undefined]]);
    nowMs += 45_000;
    expect(await lost()).toEqual([]);
  });

  test("has not closed if the node had ended its watch", async () => {
    const { connect, page } = await start();
    const { socket } = await connect(shop);
    socket.socket.emit("watch:ack", { watchId: "w", seq: "invalid" });
    await socket.until(() => socket.of("watch:error").length === 1);
    socket.socket.io.engine.close();
    await eventually(async () =>
      expect((await page())["departed"]).toMatchObject([{ departure: { closed: false } }]),
    );
  });

  test("gives way to the thousandth after it, but a lost one never to one that closed", () => {
    const departures = new Departures<number>(() => 0);
    departures.add(-1, false);
    for (let count = 0; count <= 1_000; count++) departures.add(count, true);
    const { all } = departures;
    expect([all.length, all.includes(-1), all.includes(0)]).toEqual([1_001, true, false]);
  });

  test("is remembered with a limited number of targets, of which the first stay", () => {
    const reported = new ReportedTargets();
    const targets = Array.from({ length: 100 }, (_, at) => ({
      kind: "config",
      key: `${at}`.padEnd(479, "k"),
    }));
    reported.noteOpen([{ targets, reports: {} }]);
    expect(reported.atEnd(false).targets).toEqual(targets.slice(0, 16).reverse());
  });
});

describe("a report", () => {
  test.each([
    ["has no revision", { revision: undefined }],
    ["has a message", { rejected: [rejection("shop/a", { detail: "too large" })] }],
    ["has a control character", { rejected: [rejection("shop/\u001b[2J")] }],
    ["names a key outside its watch", { rejected: [rejection("shop/a"), rejection("billing/a")] }],
    ["has 33 keys", { rejected: Array.from({ length: 33 }, (_, at) => rejection(`shop/${at}`)) }],
    [
      "has 4,097 characters",
      {
        rejected: [
          rejection(`shop/${"k".repeat(92)}`, { references: Array(10).fill("r".repeat(400)) }),
        ],
      },
    ],
  ])("that %s is refused, voids the last one, and ends no watch or renewal", async (_, fields) => {
    const { calls, connect, state } = await start();
    const { leaseId } = (await calls.post("leases", { ttlMs: 60_000 })).body;
    const { socket, report } = await connect(shop, { open: { confirm: true } });
    await report();
    expect(await report(fields)).toMatchObject({ ok: false, error: { code: "invalid_request" } });
    expect(await state()).toBe("behind");

    socket.socket.emit("watch:confirm", {
      watchId: "w",
      leaseIds: [leaseId],
      report: { revision: 9, ...fields },
    });
    await socket.until(() => socket.heard.some(({ message }) => "renewals" in message));
    const revision = await calls.written("shop/a", 1);
    await socket.until(() => socket.revisions("w").includes(revision));
    expect(socket.of("watch:error")).toEqual([]);
  });

  test("is refused for a watch that is not open with reports", async () => {
    const { connect } = await start();
    const { socket, report } = await connect(shop, { open: { reports: false } });
    const acks = [
      await report(),
      await report({}, "other"),
      await socket.ask("watch:report", null),
    ];
    expect(acks).toMatchObject(Array(3).fill({ error: { code: "invalid_request" } }));
  });

  test("is the eleventh of a second only as an answer", async () => {
    let nowMs = 0;
    const { calls, connect, state } = await start({ monotonicMs: () => nowMs });
    await calls.written("shop/a", 1);
    const { socket, report } = await connect(shop);
    for (let count = 0; count < 10; count++) expect(await report()).toEqual({ ok: true });
    expect(await report()).toMatchObject({ error: { code: "rate_limited", max: 10 } });
    const listed = state();
    await socket.until(() => socket.of("watch:asked").length === 1);
    expect([await report(), await listed]).toEqual([{ ok: true }, "current"]);
    nowMs += 100;
    expect(await report()).toEqual({ ok: true });
  });

  test("counts as incomplete while the node has no space for its keys", async () => {
    const { connect, rows, gauge } = await start({ watch: { reportedCharactersMax: 5 } });
    const [first, second] = [
      await connect(shop, { client: "id=a" }),
      await connect(shop, { client: "id=b" }),
    ];
    const rejected = [rejection("shop/a")];
    await first.report({ rejected });
    await first.report({ rejected });
    await second.report({ rejected });
    expect(await rows()).toMatchObject([
      { rejected },
      { state: "rejected", rejected: [], incomplete: true },
    ]);
    await first.socket.ask("watch:close", { watchId: "w" });
    await second.report({ rejected });
    expect([await rows("prefix="), await gauge()]).toMatchObject([[{ rejected }], 1]);
  });
});

describe("a caller", () => {
  test("sees only the keys that it may read, and identities only with read:identity", async () => {
    const { connect, rows, principal } = await start();
    const token = await principal([reads("")], "web");
    const { report } = await connect([{ prefix: "" }, { key: "secret/b" }], {
      token,
      client: "id=a",
    });
    await connect([{ prefix: "secret/" }], { client: "id=b" });
    await connect([], { client: "id=c" });
    await report({
      rejected: [
        rejection("secret/a", { modRevision: 1, references: ["shop/shared", "secret/b"] }),
        rejection("shop/a", { references: ["secret/b"] }),
        rejection("secret/c"),
      ],
    });

    const narrow = await rows("", await principal([reads("shop/")]));
    expect(narrow).toHaveLength(1);
    expect(narrow[0].prefixes).toEqual(["shop/"]);
    expect(narrow[0].rejected).toEqual([rejection("shop/shared"), rejection("shop/a")]);
    expect(JSON.stringify(narrow)).not.toMatch(/secret|address|principal|tokenId/);
    expect(await rows("", await principal([reads("other/")]))).toMatchObject([
      { state: "current", rejected: [] },
    ]);
    expect(await rows("prefix=other/", await principal([reads("other/")]))).toMatchObject([
      { state: "rejected", rejected: [], incomplete: true },
    ]);
    expect(await rows("", await principal([]))).toEqual([]);

    const operator = await principal([readsIdentities]);
    expect(await rows("", operator)).toMatchObject([
      {
        id: "a",
        address: "127.0.0.1",
        principal: "web",
        tokenId: "web",
        prefixes: [],
        state: "unknown",
      },
      { id: "b", prefixes: [] },
      { id: "c", prefixes: [] },
    ]);
    expect(await rows("prefix=")).toHaveLength(2);
  });

  test("is told of no reference that the client does not watch", async () => {
    const { connect, rows } = await start();
    const { report } = await connect([...shop, { key: "shared" }]);
    await report({ rejected: [rejection("shop/a", { references: ["shared", "shared2"] })] });
    expect((await rows())[0].rejected).toEqual([rejection("shop/a", { references: ["shared"] })]);
  });

  test("gets a cut row that still has the key that it asked for", async () => {
    const { connect, rows } = await start();
    const keys = Array.from({ length: 20 }, (_, at) => ({ key: `${at + 10}`.padEnd(400, "k") }));
    await connect([...keys, { key: "z" }]);
    const [row] = await rows("key=z");
    expect([row.truncated, row.keys.length, row.keys[0]]).toEqual([true, 10, "z"]);
  });
});

test("an invalid field of an introduction is ignored", async () => {
  const { connect, rows } = await start();
  await connect([], { client: "id=n1/x/1&name=a%1B%5B2J&release=2.0.0" });
  const [row] = await rows();
  expect(row).toMatchObject({ id: row.connection, name: null, release: "2.0.0" });
});

test("event streams are listed as unknown while they are open, and polls are not", async () => {
  const { api, admin, rows } = await start({ etcdApi: true });
  const closing = new AbortController();
  const open = (name: string, path: string, body?: object) =>
    fetch(api.url + path, {
      headers: {
        authorization: `Bearer ${admin}`,
        "content-type": "application/json",
        "keyhold-client": `id=${name}&name=${name}`,
      },
      signal: closing.signal,
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
  const responses = await Promise.all([
    open("etcd", "/v3/watch", { create_request: { key: btoa("shop/a") } }),
    open("get", "/v1/watch?prefix=shop/"),
    open("poll", "/v1/watch?prefix=shop/&waitMs=60000"),
    open("post", "/v1/watch", {
      watchId: "w",
      targets: [{ kind: "config", prefix: "shop/" }],
      from: "now",
      reports: true,
    }),
  ]);
  const listed = ["etcd", "get", "post"].map((name) => ({
    name,
    transport: "stream",
    state: "unknown",
  }));
  await eventually(async () => expect(await rows("prefix=shop/")).toMatchObject(listed));
  expect(responses.map(({ status }) => status)).toEqual([200, 200, 200, 200]);
  closing.abort();
  await until(async () => (await rows()).length === 0);
});

describe("other members", () => {
  type Respond = (response: ServerResponse, request: IncomingMessage) => void;

  /** Makes `api` believe in one further member for each responder, and returns their requests. */
  async function withMembers(
    api: TestApi,
    responders: Readonly<Record<string, Respond>>,
    fields = {},
  ) {
    const [own] = api.service.status().members;
    const requests: IncomingMessage[] = [];
    const members = [own];
    for (const [id, respond] of Object.entries(responders)) {
      const server = createServer((request, response) => {
        requests.push(request);
        respond(response, request);
      }).listen(0, "127.0.0.1");
      await once(server, "listening");
      onTestFinished(() => void server.close().closeAllConnections());
      const apiUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      members.push({ ...own, id, address: { ...own.address, apiUrl }, ...fields });
    }
    api.service.show({ members });
    return requests;
  }

  const replying =
    (status: number, body: unknown): Respond =>
    (response) =>
      response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
  const rowOf = (id: string, more = {}) => ({
    ...{ id, connection: `n2/${id}`, name: null, release: null, node: "n2", transport: "socket" },
    ...{
      connectedAtMs: 1,
      startedAtMs: 1,
      prefixes: ["shop/"],
      keys: [],
      state: "current",
      revision: 1,
      rejected: [],
    },
    ...more,
  });
  const pageOf = (api: TestApi, more = {}) => ({
    ...{ storeId: api.service.position().storeId, node: "n2", revision: 1 },
    ...{ items: [rowOf("x")], departed: [], cursor: null, missing: [], ...more },
  });

  test("are named with the reason if their clients are missing", async () => {
    const { api, page } = await start();
    await withMembers(api, {
      n2: replying(200, pageOf(api)),
      silent: () => {},
      busy: replying(503, { code: "overloaded" }),
      proxy: replying(404, "<html>"),
      junk: replying(200, { items: 7 }),
      shared: replying(200, pageOf(api)),
      restored: replying(200, pageOf(api, { node: "restored", storeId: "other" })),
    });
    const { items, missing } = await page();
    expect(items).toEqual([rowOf("x")]);
    expect(Object.fromEntries(missing.map(({ node, reason }) => [node, reason]))).toEqual({
      silent: "unreachable",
      busy: "refused",
      proxy: "unreachable",
      junk: "unreachable",
      shared: "unreachable",
      restored: "unreachable",
    });
  });

  test("get the caller's token, filter and revision, unless the list is local or they have not joined", async () => {
    const { api, admin, calls, page } = await start();
    const revision = await calls.written("k", 1);
    const requests = await withMembers(api, { n2: replying(200, pageOf(api)) });
    await page("local=true");
    await page("prefix=a%26b+c&limit=7");
    expect(requests.map(({ headers }) => headers.authorization)).toEqual([`Bearer ${admin}`]);
    const { searchParams } = new URL(requests[0].url ?? "", api.url);
    expect(Object.fromEntries(searchParams)).toEqual({
      prefix: "a&b c",
      limit: "7",
      local: "true",
      revision: `${revision}`,
    });

    const unjoined = await withMembers(api, { n3: () => {} }, { kind: "learner", version: null });
    expect([(await page())["missing"], unjoined]).toEqual([
      [{ node: "n3", reason: "unreachable" }],
      [],
    ]);
  });

  test("cannot show the caller more than it may see", async () => {
    const { api, rows, principal } = await start();
    const identity = { address: "10.0.0.1", principal: "web", tokenId: "t1" };
    const rejected = [rejection("secret/a"), rejection("shop/a", { references: ["secret/b"] })];
    const items = [
      rowOf("a", { ...identity, prefixes: [""], keys: ["secret/b"], state: "rejected", rejected }),
      rowOf("b", { prefixes: ["secret/"] }),
      rowOf("c", { prefixes: [] }),
    ];
    await withMembers(api, { n2: replying(200, pageOf(api, { items })) });
    expect(await rows("", await principal([reads("shop/")]))).toEqual([
      rowOf("a", { state: "rejected", rejected: [rejection("shop/a")] }),
    ]);
    expect(await rows()).toMatchObject([identity, { id: "b" }, { id: "c" }]);
  });

  test("and this node share pages in the order of the ids, all at the first page's revision", async () => {
    const { api, calls, connect, page } = await start();
    for (const id of ["g", "a", "d", "e", "f"])
      await connect(shop, { client: `id=${id}`, open: { reports: false } });
    // Its first page ends early, as one with large rows does.
    const cursor = encodeCursor("listClients", { after: "b n2/b", revision: null });
    const pages = [{ items: [rowOf("b")], cursor }, { items: [rowOf("c")] }, { items: [] }];
    await withMembers(api, {
      n2: (response) => response.end(JSON.stringify(pageOf(api, pages.shift()))),
    });

    const first = await page("limit=3");
    await calls.written("k", 1);
    const second = await page(`limit=3&cursor=${first["cursor"]}`);
    const third = await page(`limit=3&cursor=${second["cursor"]}`);
    const all = [first, second, third];
    expect(all.map(({ items }) => items.map(({ id }) => id).join(""))).toEqual(["ab", "cde", "fg"]);
    expect([third["revision"], third["cursor"]]).toEqual([first["revision"], null]);
  });

  test("can receive each page of this node, however large its rows are", async () => {
    const { connect, page } = await start();
    const keys = Array.from({ length: 25 }, (_, at) => ({ key: `${at + 10}${"€".repeat(150)}` }));
    await Promise.all(
      Array.from({ length: 25 }, () => connect(keys, { open: { reports: false } })),
    );
    const first = await page("local=true");
    const second = await page(`local=true&cursor=${first["cursor"]}`);
    expect(Buffer.byteLength(JSON.stringify(first))).toBeLessThan(256 * 1024);
    expect([first["items"].length + second["items"].length, second["cursor"]]).toEqual([25, null]);
  });
});
