// The expected responses are those of etcd 3.4 to the same requests, except for the revisions.
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { gatewayCalls } from "../../../api/etcd/gateway.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { atEachPosition } from "../../kit/api/positions.ts";
import { transcript } from "../../kit/transcript.ts";
import { callEtcd, encoded, startEtcdApi } from "./etcd-calls.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startEtcdApi();
});
afterAll(() => api.stop());

/** A message as text, with `<a>` for the base64 of `a`. */
const message = (text: string): unknown => JSON.parse(encoded(text));

describe("a sequence of requests gets etcd's responses", transcript, () => {
  // The responses hold revisions, so nothing else may write to this node.
  let fresh: TestApi;
  beforeAll(async () => {
    fresh = await startEtcdApi();
  });
  afterAll(() => fresh.stop());

  const range = '"key":"<a/>","range_end":"<a0>"';
  const a = '"key":"<a/1>","create_revision":"1"';
  const [b, c] = [
    '"key":"<a/2>","create_revision":"4","mod_revision":"4","version":"1"',
    '"key":"<a/3>","create_revision":"5","mod_revision":"5","version":"1"',
  ];
  const ofThree = `{"header":{"revision":"5"},"kvs":[{${a},"mod_revision":"3","version":"3"},{${b},"value":"<zz>"},{${c},"value":"<aa>"}],"count":"3"}`;
  const lock = '"compare":[{"key":"<l>","result":"EQUAL","target":"CREATE","create_revision":0}]';
  const calls: readonly (readonly [path: string, request: string, answer: string])[] = [
    ["/kv/put", '{"key":"<a/1>","value":"<1>"}', '{"header":{"revision":"1"}}'],
    [
      "/kv/put",
      '{"key":"<a/1>","value":"<2>","prevKv":true,"unknown":1}',
      `{"header":{"revision":"2"},"prev_kv":{${a},"mod_revision":"1","version":"1","value":"<1>"}}`,
    ],
    ["/kv/put", '{"key":"<a/1>"}', '{"header":{"revision":"3"}}'],
    ["/kv/put", '{"key":"<a/2>","value":"<zz>"}', '{"header":{"revision":"4"}}'],
    ["/kv/put", '{"key":"<a/3>","value":"<aa>"}', '{"header":{"revision":"5"}}'],
    ["/kv/range", `{${range}}`, ofThree],
    ["/kv/range", '{"key":"AA==","range_end":"AA=="}', ofThree],
    ["/kv/range", `{${range},"count_only":true}`, '{"header":{"revision":"5"},"count":"3"}'],
    [
      "/kv/range",
      `{${range},"keys_only":true,"min_mod_revision":"4","max_mod_revision":4}`,
      `{"header":{"revision":"5"},"kvs":[{${b}}],"count":"3"}`,
    ],
    [
      "/kv/range",
      `{${range},"sort_order":"DESCEND","sort_target":3,"limit":"1"}`,
      `{"header":{"revision":"5"},"kvs":[{${c},"value":"<aa>"}],"more":true,"count":"3"}`,
    ],
    [
      "/kv/range",
      `{${range},"sort_target":"VALUE","keys_only":true}`,
      `{"header":{"revision":"5"},"kvs":[{${a},"mod_revision":"3","version":"3"},{${c}},{${b}}],"count":"3"}`,
    ],
    // This is how clients read the page after "a/1".
    [
      "/kv/range",
      `{"key":"${Buffer.from("a/1\0").toString("base64")}","range_end":"<a0>","limit":1,"keys_only":true}`,
      `{"header":{"revision":"5"},"kvs":[{${b}}],"more":true,"count":"2"}`,
    ],
    ["/kv/range", '{"key":"<a/2>","range_end":"<a/1>"}', '{"header":{"revision":"5"}}'],
    [
      "/kv/range",
      '{"key":"<a/1>","revision":"2"}',
      `{"header":{"revision":"5"},"kvs":[{${a},"mod_revision":"2","version":"2","value":"<2>"}],"count":"1"}`,
    ],
    [
      "/kv/txn",
      `{${lock},"success":[{"request_put":{"key":"<l>","value":"<x>"}}],"failure":[{"request_range":{"key":"<l>"}}]}`,
      '{"header":{"revision":"6"},"succeeded":true,"responses":[{"response_put":{"header":{"revision":"6"}}}]}',
    ],
    [
      "/kv/txn",
      `{${lock},"success":[{"request_put":{"key":"<l>","value":"<x>"}}],"failure":[{"request_range":{"key":"<l>"}}]}`,
      '{"header":{"revision":"6"},"responses":[{"response_range":{"header":{"revision":"6"},"kvs":[{"key":"<l>","create_revision":"6","mod_revision":"6","version":"1","value":"<x>"}],"count":"1"}}]}',
    ],
    [
      "/kv/txn",
      '{"compare":[{"key":"<l>","target":"VALUE","value":"<x>"}],"success":[{"requestDeleteRange":{"key":"<l>"}},{"request_range":{"key":"<l>"}}]}',
      '{"header":{"revision":"7"},"succeeded":true,"responses":[{"response_delete_range":{"header":{"revision":"7"},"deleted":"1"}},{"response_range":{"header":{"revision":"7"}}}]}',
    ],
    [
      "/kv/txn",
      '{"success":[{"request_range":{"key":"<l>"}},{"request_put":{"key":"<l>","value":"<y>","prev_kv":true}},{"request_range":{"key":"<l>","keys_only":true}}]}',
      '{"header":{"revision":"8"},"succeeded":true,"responses":[{"response_range":{"header":{"revision":"7"}}},{"response_put":{"header":{"revision":"8"}}},{"response_range":{"header":{"revision":"8"},"kvs":[{"key":"<l>","create_revision":"8","mod_revision":"8","version":"1"}],"count":"1"}}]}',
    ],
    ["/kv/txn", "{}", '{"header":{"revision":"8"},"succeeded":true}'],
    [
      "/kv/txn",
      '{"compare":[{"key":"<none>","target":"VALUE","result":"NOT_EQUAL","value":"<x>"}]}',
      '{"header":{"revision":"8"}}',
    ],
    ["/kv/txn", '{"compare":[{"key":"<none>"}]}', '{"header":{"revision":"8"},"succeeded":true}'],
    [
      "/kv/txn",
      '{"compare":[{"key":"<a/1>","result":1,"version":"2"},{"key":"<a/1>","target":"MOD","result":"LESS","mod_revision":4}]}',
      '{"header":{"revision":"8"},"succeeded":true}',
    ],
    ["/kv/put", '{"key":"<a/2>","ignore_value":true}', '{"header":{"revision":"9"}}'],
    [
      "/kv/deleterange",
      '{"key":"<a/2>","prev_kv":true}',
      '{"header":{"revision":"10"},"deleted":"1","prev_kvs":[{"key":"<a/2>","create_revision":"4","mod_revision":"9","version":"2","value":"<zz>"}]}',
    ],
    ["/kv/deleterange", '{"key":"<a/2>"}', '{"header":{"revision":"10"}}'],
    ["/kv/compaction", '{"revision":"4"}', '{"header":{"revision":"10"}}'],
    ["/kv/deleterange", `{${range}}`, '{"header":{"revision":"11"},"deleted":"2"}'],
  ];
  test.each(calls)("%s %s", async (path, request, answer) => {
    expect(await callEtcd(fresh, path, request)).toEqual({ status: 200, body: message(answer) });
  });
});

describe("an invalid request gets etcd's error code and message", () => {
  const write = '{"request_put":{"key":"<x>"}}';
  const keys = (from: number) => Array.from({ length: 33 }, (_, i) => `{"key":"<k${from + i}>"}`);
  const calls: readonly (readonly [
    path: string,
    request: string,
    status: number,
    code: number,
    error: string,
  ])[] = [
    ["/kv/put", '{"value":"<x>"}', 400, 3, "etcdserver: key is not provided"],
    ["/kv/put", "", 400, 3, "etcdserver: key is not provided"],
    ["/kv/put", '{"key":"Zm9vY"}', 400, 3, "key must be base64."],
    ["/kv/put", '{"key":"Zg="}', 400, 3, "key must be base64."],
    ["/kv/put", '{"key":"Zm.v"}', 400, 3, "key must be base64."],
    ["/kv/put", '{"key":"/w=="}', 400, 3, "The key must be valid UTF-8."],
    [
      "/kv/put",
      '{"key":"<a/../b>"}',
      400,
      3,
      "A key or lock name must not contain a `.` or `..` segment, because clients and proxies resolve them.",
    ],
    ["/kv/put", '{"key":"<x>","lease":"77"}', 404, 5, "etcdserver: requested lease not found"],
    [
      "/kv/put",
      '{"key":"<x>","lease":7587862094434113123}',
      404,
      5,
      "etcdserver: requested lease not found",
    ],
    ["/kv/put", '{"key":"<x>","lease":1.5}', 400, 3, "lease must be a 64-bit integer."],
    [
      "/kv/put",
      '{"key":"<x>","value":"<x>","ignore_value":true}',
      400,
      3,
      "etcdserver: value is provided",
    ],
    ["/kv/put", '{"key":"<none>","ignore_value":true}', 400, 3, "etcdserver: key not found"],
    [
      "/kv/put",
      '{"key":"<x>","lease":"7","ignore_lease":true}',
      400,
      3,
      "etcdserver: lease is provided",
    ],
    ["/kv/range", '{"range_end":"AA=="}', 400, 3, "etcdserver: key is not provided"],
    [
      "/kv/range",
      '{"key":"<x>","revision":"999999"}',
      400,
      11,
      "etcdserver: mvcc: required revision is a future revision",
    ],
    [
      "/kv/range",
      '{"key":"<x>","revision":"9223372036854775807"}',
      400,
      11,
      "etcdserver: mvcc: required revision is a future revision",
    ],
    [
      "/kv/range",
      '{"key":"<x>","sort_order":"UP"}',
      400,
      3,
      "sort_order must be one of NONE, ASCEND, DESCEND.",
    ],
    [
      "/kv/txn",
      `{"success":[${write},${write}]}`,
      400,
      3,
      "etcdserver: duplicate key given in txn request",
    ],
    [
      "/kv/txn",
      `{"failure":[${Array(65).fill(write).join()}]}`,
      400,
      3,
      "etcdserver: too many operations in txn request",
    ],
    [
      "/kv/txn",
      `{"compare":[${keys(0)}],"success":[${keys(33).map((key) => `{"request_delete_range":${key}}`)}]}`,
      400,
      3,
      "etcdserver: too many operations in txn request",
    ],
    [
      "/kv/txn",
      '{"success":[{"request_txn":{}}]}',
      501,
      12,
      "Each operation in a transaction must be a put, a range or a delete. Nested transactions are not supported.",
    ],
    ["/kv/txn", '{"compare":5}', 400, 3, "compare must be a list of at most 64 items."],
    [
      "/kv/txn",
      '{"compare":[{"key":"<x>","range_end":"<y>"}]}',
      501,
      12,
      "Range comparisons are not supported in a transaction. Compare single keys.",
    ],
    [
      "/kv/compaction",
      '{"revision":"999999"}',
      400,
      11,
      "etcdserver: mvcc: required revision is a future revision",
    ],
    ["/kv/compaction", "{}", 400, 11, "etcdserver: mvcc: required revision has been compacted"],
    [
      "/auth/authenticate",
      '{"name":"a","password":"b"}',
      400,
      9,
      "etcdserver: authentication is not enabled",
    ],
  ];
  test.each(calls)("%s %s", async (path, request, status, code, error) => {
    const answer = await callEtcd(api, path, request);
    expect(answer).toMatchObject({ status, body: { error, code, message: error } });
  });
});

test("a transaction succeeds only if each of its comparisons holds", async () => {
  const version = (version: number) => ({ key: "<never-written>", target: "VERSION", version });
  const holding = [version(0), version(0)] as const;
  expect((await callEtcd(api, "/kv/txn", { compare: holding })).body).toHaveProperty("succeeded");
  for (const compare of atEachPosition(version(1), holding))
    expect((await callEtcd(api, "/kv/txn", { compare })).body).toEqual({
      header: expect.anything(),
    });
});

test.each(["success", "failure"])(
  "a duplicate or a nested transaction is found anywhere in %s",
  async (branch) => {
    const [a, b] = ["<a>", "<b>"].map((key) => ({ request_put: { key } }));
    const run = async (list: unknown[]) =>
      (await callEtcd(api, "/kv/txn", { [branch]: list })).body;
    for (const list of atEachPosition(b, [a, a]))
      expect(await run(list)).toMatchObject({
        error: "etcdserver: duplicate key given in txn request",
      });
    for (const list of atEachPosition({ request_txn: {} }, [a, b]))
      expect(await run(list)).toMatchObject({ code: 12 });
  },
);

test("a value keeps its bytes, and its content type is inferred from them", async () => {
  const values = {
    object: '{"a": 1}',
    list: "[1]",
    number: "1",
    text: "h\u00e9",
    broken: "{a",
    bytes: Buffer.of(0xff, 0),
  };
  const types: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(values)) {
    const bytes = Buffer.from(value).toString("base64");
    await callEtcd(api, "/kv/put", { key: `<type/${name}>`, value: bytes });
    const { body } = await callEtcd(api, "/kv/range", { key: `<type/${name}>` });
    expect(body).toMatchObject({ kvs: [{ value: bytes }] });
    types[name] = (await send(api, "GET", `/v1/config/type/${name}`)).body["contentType"];
  }
  const [json, text] = ["application/json", "text/plain"];
  expect(types).toEqual({
    object: json,
    list: json,
    number: text,
    text,
    broken: text,
    bytes: "application/octet-stream",
  });
});

test("concurrent transactions that increment one key lose no update", async () => {
  await callEtcd(api, "/kv/put", { key: "<count>", value: "<0>" });
  const countUp = async (): Promise<void> => {
    for (;;) {
      const { body } = await callEtcd(api, "/kv/range", { key: "<count>" });
      const value = (body as { kvs: { value: string }[] }).kvs[0]?.value ?? "";
      const next = String(Number(Buffer.from(value, "base64")) + 1);
      const compare = [{ key: "<count>", target: "VALUE", value }];
      const done = await callEtcd(api, "/kv/txn", {
        compare,
        success: [{ request_put: { key: "<count>", value: `<${next}>` } }],
      });
      if ((done.body as { succeeded?: boolean }).succeeded === true) return;
    }
  };
  await Promise.all(Array.from({ length: 8 }, countUp));
  expect((await callEtcd(api, "/kv/range", { key: "<count>" })).body).toMatchObject({
    kvs: [{ value: Buffer.from("8").toString("base64") }],
  });
});

test("a response over 4 MiB is rejected, and the range can be read in pages", async () => {
  const value = Buffer.alloc(1024 * 1024).toString("base64");
  for (let i = 0; i < 4; i++)
    expect((await callEtcd(api, "/kv/put", { key: `<large/${i}>`, value })).status).toBe(200);
  const range = { key: "<large/>", range_end: "<large0>" };
  expect(await callEtcd(api, "/kv/range", range)).toMatchObject({ status: 429, body: { code: 8 } });
  expect(await callEtcd(api, "/kv/range", { ...range, count_only: true })).toMatchObject({
    status: 200,
    body: { count: "4" },
  });
  const part = await callEtcd(api, "/kv/range", { ...range, limit: 2 });
  expect(part).toMatchObject({
    status: 200,
    body: { more: true, count: "4", kvs: [{ value }, { value }] },
  });
});

describe("a range among 3,000 keys", () => {
  beforeAll(async () => {
    for (let from = 1_000; from < 4_000; from += 500) {
      const operations = Array.from({ length: 500 }, (_, i) => ({
        operation: "putConfig",
        key: `walk/${from + i}`,
        value: 0,
      }));
      await send(api, "POST", "/v1/batch", { body: { inOrder: false, operations } });
    }
  });

  /**
   * Returns the response and the number of pages read. The node's own reads ignore the request's
   * timeout.
   */
  async function walked(request: object, headers = {}) {
    const { read } = api.service;
    const reads = vi
      .spyOn(api.service, "read")
      .mockImplementation((query, options) => read(query, { ...options, timeoutMs: 5_000 }));
    onTestFinished(() => reads.mockRestore());
    const body = encoded(JSON.stringify({ count_only: true, ...request }));
    const response = await fetch(`${api.url}/v3/kv/range`, { method: "POST", headers, body });
    const pages = reads.mock.calls.filter(([{ kind }]) => kind === "configList").length;
    return { status: response.status, body: await response.json(), pages };
  }

  test("scans little more than its own keys", async () => {
    expect(await walked({ key: "<walk/2998>", range_end: "<walk/3002>" })).toMatchObject({
      body: { count: "4" },
      pages: 1,
    });
  });

  test("is read to its end", async () => {
    expect(await walked({ key: "<walk/1500>", range_end: "<walk/3900>" })).toMatchObject({
      body: { count: "2400" },
    });
  });

  test("stops at the request's deadline", async () => {
    const hurried = { "keyhold-timeout-ms": "1" };
    expect(await walked({ key: "<walk/>", range_end: "<walk0>" }, hurried)).toMatchObject({
      status: 504,
      pages: 1,
    });
  });
});

test("preconditionRequired is satisfied by the client's comparisons, not by conditions that the node adds", async () => {
  await callEtcd(api, "/kv/put", { key: "<strict/k>" });
  const policy = await send(api, "PUT", "/v1/config/_policies/strict/", {
    body: { preconditionRequired: true },
  });
  expect(policy.status, policy.text).toBe(201);
  const [key, compare] = ["<strict/k>", [{ key: "<strict/k>", target: "VERSION", version: 1 }]];
  const blind = [
    ["/kv/put", { key }],
    ["/kv/put", { key, prev_kv: true }],
    ["/kv/put", { key, ignore_lease: true }],
    ["/kv/deleterange", { key }],
    ["/kv/deleterange", { key: "<strict/>", range_end: "<strict0>" }],
    ["/kv/txn", { compare: [{ key }], failure: [{ request_put: { key } }] }],
  ] as const;
  for (const [path, request] of blind)
    expect((await callEtcd(api, path, request)).body, JSON.stringify(request)).toMatchObject({
      code: 9,
    });
  const compared = await callEtcd(api, "/kv/txn", {
    compare,
    success: [{ request_delete_range: { key } }],
  });
  expect(compared.body).toMatchObject({ succeeded: true });
});

test("values over 1 MiB in total are rejected, whether they are sent or kept", async () => {
  const tooLarge = { status: 400, body: { code: 3, error: "etcdserver: request is too large" } };
  const put = (key: string, bytes: number) =>
    callEtcd(api, "/kv/put", { key, value: Buffer.alloc(bytes).toString("base64") });
  expect(await put("<kept/a>", 1024 * 1024 + 1)).toMatchObject(tooLarge);
  for (const key of ["<kept/a>", "<kept/b>"]) expect((await put(key, 600 * 1024)).status).toBe(200);
  const success = ["<kept/a>", "<kept/b>"].map((key) => ({
    request_put: { key, ignore_value: true },
  }));
  expect(await callEtcd(api, "/kv/txn", { success })).toMatchObject(tooLarge);
  expect((await callEtcd(api, "/kv/txn", { success: success.slice(1) })).status).toBe(200);
});

test("a range bound may be at most one byte longer than a key", async () => {
  const from = (bytes: number) => ({
    key: `<${"z".repeat(bytes)}>`,
    range_end: `<${"z".repeat(bytes - 1)}~>`,
  });
  expect((await callEtcd(api, "/kv/range", from(481))).status).toBe(200);
  const long = from(5_000);
  const calls = {
    "/kv/range": long,
    "/kv/deleterange": long,
    "/kv/txn": { success: [{ request_range: long }] },
    "/watch": { create_request: long },
  };
  for (const [path, request] of Object.entries(calls))
    expect(await callEtcd(api, path, request), path).toMatchObject({
      status: 400,
      body: { code: 3 },
    });
});

test("only puts and transactions may be large, because other requests stay in memory while they wait", async () => {
  const padded = { key: "<padded>", name: "<padded>", unknown: "x".repeat(20_000) };
  const taken: string[] = [];
  for (const path of [...Object.keys(gatewayCalls), "/auth/authenticate"]) {
    const response = await fetch(`${api.url}/v3${path}`, {
      method: "POST",
      body: encoded(JSON.stringify(padded)),
    });
    if (!(await response.text()).includes("16384 bytes")) taken.push(path);
  }
  expect(taken).toEqual(["/kv/put", "/kv/txn"]);
});

test("the node reports its version, cluster and address", async () => {
  expect(await (await fetch(`${api.url}/version`)).json()).toEqual({
    etcdserver: "3.5.0",
    etcdcluster: "3.5.0",
  });
  const status = await callEtcd(api, "/maintenance/status");
  const members = await callEtcd(api, "/cluster/member/list");
  const id = expect.stringMatching(/^[1-9][0-9]{0,18}$/);
  expect(status).toMatchObject({
    status: 200,
    body: { version: "3.5.0", leader: id, raftTerm: "1" },
  });
  expect(members).toMatchObject({
    status: 200,
    body: {
      members: [
        {
          ID: id,
          name: "n1",
          clientURLs: ["http://n1.test:7001"],
          peerURLs: ["http://n1.test:7101"],
        },
      ],
    },
  });
});

test("the etcd-compatible API is off by default", async () => {
  const plain = await startApi();
  const { status } = await callEtcd(plain, "/kv/range", { key: "<a>" });
  await plain.stop();
  expect(status).toBe(404);
});

test("base64 may lack its padding, and may have the alphabet for URLs", async () => {
  const own = await startEtcdApi();
  onTestFinished(() => own.stop());
  await callEtcd(own, "/kv/put", { key: "YWI_Yw", value: "-_8" });
  expect((await callEtcd(own, "/kv/range", { key: "YWI/Yw==" })).body).toMatchObject({
    kvs: [{ key: "YWI/Yw==", value: "+/8=" }],
  });
});
