import { afterEach, describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { decodeEntry, encodeComment, encodeValue } from "../../../openapi/client/config/value.ts";
import { createClient, type Environment } from "../../../openapi/client/index.ts";
import { until } from "../../kit/until.ts";
import { type FakeNode, json, problem, startFakeNode } from "./fake-node.ts";
import { ManualClock } from "./manual-clock.ts";

let node: FakeNode | undefined;
afterEach(() => node?.close());

async function connect(reply: FakeNode["reply"], environment: Partial<Environment> = {}) {
  const fake = await startFakeNode(reply);
  node = fake;
  const client = createClient({
    endpoints: [fake.url],
    environment: { random: () => 0, ...environment },
  });
  onTestFinished(client.close);
  return { fake, client };
}

const meta = {
  version: 3,
  createRevision: 7,
  modRevision: 41,
  leaseId: null,
  author: null,
  comment: null,
  updatedAt: "2026-01-01T00:00:00.000Z",
};
const written = json(200, {
  key: "k",
  created: false,
  version: 4,
  createRevision: 7,
  modRevision: 42,
});

describe("values", () => {
  test("a put sends the bytes that its buffer had at the call", async () => {
    const { fake, client } = await connect(() => written);
    const buffer = Buffer.from("one");
    const first = client.config.put("k", buffer);
    buffer.write("two");
    const second = client.config.put("k", buffer);
    buffer.fill(0);
    await Promise.all([first, second]);
    expect(fake.received.map(({ body }) => String(body))).toEqual(["one", "two"]);
  });

  const encoded = [
    {
      name: "an object is JSON",
      value: { a: 1 },
      contentType: undefined,
      bytes: '{"a":1}',
      sent: "application/json",
    },
    {
      name: "a string without a type is JSON",
      value: "on",
      contentType: undefined,
      bytes: '"on"',
      sent: "application/json",
    },
    {
      name: "null is JSON",
      value: null,
      contentType: undefined,
      bytes: "null",
      sent: "application/json",
    },
    {
      name: "a string of a text type is itself",
      value: "a: 1\n",
      contentType: "text/yaml",
      bytes: "a: 1\n",
      sent: "text/yaml",
    },
    {
      name: "a +json type is JSON",
      value: [1],
      contentType: "application/ld+json",
      bytes: "[1]",
      sent: "application/ld+json",
    },
    {
      name: "bytes are themselves",
      value: new Uint8Array([0, 255]),
      contentType: undefined,
      bytes: new Uint8Array([0, 255]),
      sent: "application/octet-stream",
    },
  ];
  for (const { name, value, contentType, bytes, sent } of encoded) {
    test(`${name}`, () =>
      expect(encodeValue(value, contentType, JSON)).toEqual({ bytes, contentType: sent }));
  }

  test("a value that JSON cannot serialize is a TypeError", () => {
    expect(() => encodeValue(undefined, undefined, JSON)).toThrow(TypeError);
    expect(() => encodeValue({ a: 1 }, "text/plain", JSON)).toThrow(TypeError);
  });

  test("base64 is returned as bytes, without the encoding field", () => {
    const decoded = decodeEntry({
      key: "k",
      value: "AP8=",
      encoding: "base64",
      contentType: "image/png",
      ...meta,
    });
    expect(decoded).toEqual({
      key: "k",
      value: new Uint8Array([0, 255]),
      contentType: "image/png",
      ...meta,
    });
  });

  test("a JSON string that looks like base64 stays a string", () => {
    const decoded = decodeEntry({
      key: "k",
      value: "AP8=",
      contentType: "application/json",
      ...meta,
    });
    expect(decoded.value).toBe("AP8=");
  });

  const comments = [
    { comment: "more load", header: "more load" },
    { comment: "50% größer\n✓", header: "50%25 gr%C3%B6%C3%9Fer%0A%E2%9C%93" },
    { comment: "~!$&", header: "~!$&" },
    { comment: "  in  between ", header: "%20%20in  between%20" },
    { comment: " ", header: "%20" },
  ];
  for (const { comment, header } of comments) {
    test(`the comment ${JSON.stringify(comment)} travels as ${header}`, () =>
      expect(encodeComment(comment)).toBe(header));
  }
});

test("a comment or an override that cannot be encoded is invalid, and nothing is sent", async () => {
  const { fake, client } = await connect(() => json(200, {}));
  const results = await Promise.all([
    client.config.put("k", new Uint8Array(1), { comment: "\ud800" }),
    client.config.delete("k", { override: "\ud800" }),
    client.config.rollback("k", { toRevision: 1, override: "\ud800" }),
  ]);
  expect(results.map(({ error }) => error?.code)).toEqual(Array(3).fill("invalid_request"));
  expect(fake.received.filter(({ method }) => method !== "GET")).toEqual([]);
});

test("add sends the amount and its limits, and returns the sum", async () => {
  const { fake, client } = await connect(() =>
    json(200, {
      key: "n",
      value: 4,
      created: false,
      version: 4,
      createRevision: 7,
      modRevision: 42,
    }),
  );
  expect(await client.config.add("n", -1, { min: 0, expect: "exists" })).toMatchObject({
    ok: true,
    value: { value: 4 },
  });
  expect(
    fake.received.map((received) => [received.method, received.path, received.json()]),
  ).toEqual([["POST", "/v1/add/n", { by: -1, min: 0, expect: "exists" }]]);
});

describe("a transaction", () => {
  test("sends holds and versions as conditions, and values of any type", async () => {
    const { fake, client } = await connect(() =>
      json(200, { succeeded: false, unmet: 1, revision: 42 }),
    );
    const done = await client.config.transact({
      conditions: [
        { lock: { name: "orders/42", fence: 44 } },
        { key: "a", expect: { revision: 7 } },
        { key: "b", expect: "absent" },
      ],
      writes: [
        { key: "a", value: { size: 1 }, comment: "why" },
        { key: "b", value: new Uint8Array([0, 255]) },
        { key: "c", value: "x", contentType: "text/plain", leaseId: "l7" },
        { key: "d", value: "é", contentType: "application/yaml" },
        { key: "e", delete: true },
      ],
    });
    expect(done).toEqual({ ok: true, value: { succeeded: false, unmet: 1, revision: 42 } });
    const [received] = fake.received;
    expect([received?.method, received?.path]).toEqual(["POST", "/v1/txn"]);
    expect(received?.json()).toEqual({
      conditions: [
        { lock: "orders/42", fence: 44 },
        { key: "a", expect: 7 },
        { key: "b", expect: "absent" },
      ],
      writes: [
        { key: "a", value: { size: 1 }, contentType: "application/json", comment: "why" },
        { key: "b", value: "AP8=", encoding: "base64", contentType: "application/octet-stream" },
        { key: "c", value: "x", contentType: "text/plain", leaseId: "l7" },
        { key: "d", value: "w6k=", encoding: "base64", contentType: "application/yaml" },
        { key: "e", delete: true },
      ],
      otherwise: [],
    });
  });

  test("guarded by a hold is addressed to the store that granted it", async () => {
    const { fake, client } = await connect(() =>
      json(200, { succeeded: true, unmet: null, revision: 9 }),
    );
    const lock = (storeId: string) => ({ lock: { name: "a", fence: 44, storeId } });
    const writes = [{ key: "a", value: 1 }];
    expect((await client.config.transact({ conditions: [lock("s1")], writes })).ok).toBe(true);
    expect(fake.received[0]?.headers["keyhold-store"]).toBe("s1");
    const done = await client.config.transact({ conditions: [lock("s1"), lock("s2")], writes });
    expect(done).toMatchObject({ ok: false, error: { code: "store_changed" } });
    expect(fake.received).toHaveLength(1);
  });

  test("guarded by a hold from another store is not sent", async () => {
    const { fake, client } = await connect(() => json(200, {}, { "keyhold-position": "s2.7" }));
    await client.config.get("a");
    const lock = { name: "a", fence: 44, storeId: "s1" };
    const done = await client.config.transact({
      conditions: [{ lock }],
      writes: [{ key: "a", value: 1 }],
    });
    expect(done).toMatchObject({ ok: false, error: { code: "store_changed" } });
    expect(fake.received).toHaveLength(1);
  });

  test("with a value that JSON cannot serialize is a TypeError", async () => {
    const { fake, client } = await connect(() => written);
    await expect(
      client.config.transact({ writes: [{ key: "a", value: undefined }] }),
    ).rejects.toThrow(TypeError);
    expect(fake.received).toEqual([]);
  });
});

describe("requests", () => {
  test("a put sends bytes, type, condition, lease and comment", async () => {
    const { fake, client } = await connect(() => written);
    const put = await client.config.put("payments/db pool/größe", "x=1", {
      contentType: "text/plain",
      expect: { revision: 41 },
      leaseId: "l44",
      comment: "50%",
    });
    expect(put).toEqual({
      ok: true,
      value: { key: "k", created: false, version: 4, createRevision: 7, modRevision: 42 },
    });
    const received = fake.received[0];
    expect(`${received?.method} ${received?.path}`).toBe("PUT /v1/config/-");
    expect(received?.query.get("exactKey")).toBe("payments/db pool/größe");
    expect(received?.query.get("lease")).toBe("l44");
    expect(received?.headers["content-type"]).toBe("text/plain");
    expect(received?.headers["if-match"]).toBe('"41"');
    expect(received?.headers["keyhold-comment"]).toBe("50%25");
    expect(received?.body.toString()).toBe("x=1");
  });

  test("bytes arrive as they are", async () => {
    const { fake, client } = await connect(() => written);
    await client.config.put("k", new Uint8Array([0, 128, 255]), { expect: "absent" });
    expect([...(fake.received[0]?.body ?? [])]).toEqual([0, 128, 255]);
    expect(fake.received[0]?.headers["if-none-match"]).toBe("*");
    expect(fake.received[0]?.headers["content-type"]).toBe("application/octet-stream");
  });

  test("a list sends its options and decodes its items", async () => {
    const items = [
      { key: "a", value: "AA==", encoding: "base64", contentType: "image/png", ...meta },
    ];
    const { fake, client } = await connect(() => json(200, { items, cursor: "c2", revision: 50 }));
    const page = await client.config.list({
      prefix: "a/ü",
      limit: 10,
      cursor: "c1",
      consistency: "stale",
      minRevision: 9,
    });
    expect(page).toEqual({
      ok: true,
      value: {
        items: [{ key: "a", value: new Uint8Array([0]), contentType: "image/png", ...meta }],
        cursor: "c2",
        revision: 50,
      },
    });
    expect(Object.fromEntries(fake.received[0]?.query ?? [])).toEqual({
      prefix: "a/ü",
      limit: "10",
      cursor: "c1",
      consistency: "stale",
      minRevision: "9",
    });
  });
});

describe("update", () => {
  const entry = {
    key: "k",
    value: { n: 1 },
    contentType: "application/vnd.app+json",
    ...meta,
    leaseId: "l9",
  };

  test("recomputes from the newer value after a conflict, and keeps the lease and content type", async () => {
    let reads = 0;
    const { fake, client } = await connect((received) => {
      if (received.method === "GET")
        return json(200, { ...entry, value: { n: ++reads * 10 }, modRevision: 40 + reads });
      return received.headers["if-match"] === '"42"'
        ? written
        : problem(412, "revision_mismatch", { actual: 42 });
    });
    const seen: unknown[] = [];
    const result = await client.config.update("k", (current) => {
      seen.push(current?.value);
      return { n: 99 };
    });
    expect(result.ok).toBe(true);
    expect(seen).toEqual([{ n: 10 }, { n: 20 }]);
    const puts = fake.received.filter((received) => received.method === "PUT");
    expect(puts.map((received) => received.headers["if-match"])).toEqual(['"41"', '"42"']);
    expect(puts[1]?.query.get("lease")).toBe("l9");
    expect(puts[1]?.headers["content-type"]).toBe("application/vnd.app+json");
    expect(puts[1]?.headers["idempotency-key"]).not.toBe(puts[0]?.headers["idempotency-key"]);
  });

  test("keeps the lease and content type unless an option replaces them", async () => {
    const { fake, client } = await connect((received) =>
      received.method === "GET" ? json(200, entry) : written,
    );
    const options = { contentType: undefined };
    expect((await client.config.update("k", (current) => current?.value, options)).ok).toBe(true);
    expect(fake.received[1]?.query.get("lease")).toBe("l9");
    expect(fake.received[1]?.headers["content-type"]).toBe("application/vnd.app+json");
  });

  test("creates a missing key only if it is still missing", async () => {
    const { fake, client } = await connect((received) =>
      received.method === "GET" ? problem(404, "key_not_found") : written,
    );
    expect((await client.config.update("k", (current) => (current === null ? 1 : 2))).ok).toBe(
      true,
    );
    expect(fake.received[1]?.headers["if-none-match"]).toBe("*");
    expect(fake.received[1]?.json()).toBe(1);
  });

  test("fails with revision_mismatch after roundsMax attempts", async () => {
    const { fake, client } = await connect((received) =>
      received.method === "GET"
        ? json(200, entry)
        : problem(412, "revision_mismatch", { actual: 1 }),
    );
    const result = await client.config.update("k", () => 1, { roundsMax: 3 });
    expect(result.ok ? undefined : result.error.code).toBe("revision_mismatch");
    expect(fake.received).toHaveLength(6);
  });

  test("meets its deadline, however long the read took", async () => {
    const clock = new ManualClock();
    const { fake, client } = await connect(
      (received) => {
        if (received.method === "PUT") return { kind: "hang" };
        clock.advance(900);
        return json(200, entry);
      },
      { clock },
    );
    let settled = false;
    const update = client.config
      .update("k", () => 1, { timeoutMs: 1000 })
      .then((result) => {
        settled = true;
        return result;
      });
    await until("the write", () => fake.received.some(({ method }) => method === "PUT"));
    expect(clock.dueInMs()).toEqual([100]);
    clock.advance(100);
    await until("the end", () => settled);
    const result = await update;
    expect(result.ok ? undefined : result.error.code).toBe("outcome_unknown");
  });

  test("rethrows an error from the computation, and writes nothing", async () => {
    const { fake, client } = await connect(() => json(200, entry));
    const update = client.config.update("k", () => {
      throw new RangeError("no");
    });
    await expect(update).rejects.toThrow(RangeError);
    expect(fake.received).toHaveLength(1);
  });
});

describe("the caller's schema", () => {
  const stored = { key: "k", value: { size: 2 }, contentType: "application/json", ...meta };
  const schema = z.object({ size: z.number().max(9), unit: z.string().default("kB") });

  test("completes a value, and rejects an invalid one", async () => {
    const { client } = await connect(() => json(200, stored));
    const read = await client.config.get("k", { schema });
    if (!read.ok) throw new Error(read.error.detail);
    expect(read.value).toMatchObject({ value: { size: 2, unit: "kB" }, modRevision: 41 });
    const refused = await client.config.get("k", { schema: z.object({ size: z.string() }) });
    expect(refused).toMatchObject({
      ok: false,
      error: { code: "invalid_value", issues: [{ path: ["size"] }] },
    });
  });

  test("rejects the value if it throws", async () => {
    const { client } = await connect(() => json(200, stored));
    const broken = z.any().transform(() => {
      throw new Error("broken");
    });
    const read = await client.config.get("k", { schema: broken });
    expect(read).toMatchObject({
      ok: false,
      error: { code: "invalid_value", detail: "the value: Error: broken" },
    });
  });

  test("keeps an update from reading or writing an invalid value", async () => {
    const { fake, client } = await connect((received) =>
      received.method === "PUT" ? written : json(200, stored),
    );
    const grow = (by: number) =>
      client.config.update("k", (current) => ({ size: (current?.value.size ?? 0) + by }), {
        schema,
      });
    expect(await grow(8)).toMatchObject({
      ok: false,
      error: { code: "invalid_value", detail: expect.stringMatching(/^size: /) },
    });
    const narrow = z.object({ size: z.string() });
    const computed = client.config.update("k", () => ({ size: "2" }), { schema: narrow });
    expect(await computed).toMatchObject({ ok: false, error: { code: "invalid_value" } });
    expect(fake.received.filter(({ method }) => method === "PUT")).toEqual([]);
    expect(await grow(7)).toMatchObject({ ok: true });
    expect(fake.received.at(-1)?.json()).toEqual({ size: 9 });
  });
});

test("a patch with a number that JSON would write as null is not sent", async () => {
  const { client } = await connect(() => written);
  await expect(client.config.patch("k", { pool: { size: Number.NaN } })).rejects.toThrow(
    '"pool.size" in the value is NaN',
  );
});
