import { expect, test } from "vitest";
import { sendAs, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { type Answer, send, type TestApi } from "../../../kit/api/harness.ts";
import { atEachPosition } from "../../../kit/api/positions.ts";

const run = (api: TestApi, body: object): Promise<Answer> => send(api, "POST", "/v1/txn", { body });

export function describeTransactions(api: () => TestApi): void {
  const valueAt = async (key: string) =>
    (await send(api(), "GET", `/v1/config/${key}`)).body["value"];

  test("writes values of any type at one revision, which is the ETag of each", async () => {
    await send(api(), "PUT", "/v1/config/txn/old", { body: {} });
    const done = await run(api(), {
      conditions: [
        { key: "txn/old", expect: "exists" },
        { key: "txn/a", expect: "absent" },
      ],
      writes: [
        { key: "txn/a", value: { size: 20 }, comment: "together" },
        { key: "txn/b", value: "AP8K", encoding: "base64", contentType: "image/png" },
        { key: "txn/old", delete: true },
        { key: "txn/none", delete: true },
      ],
    });
    expect(done.body).toEqual({ succeeded: true, unmet: null, revision: expect.any(Number) });
    const [a, b, old] = await Promise.all(
      ["a", "b", "old"].map((key) => send(api(), "GET", `/v1/config/txn/${key}`)),
    );
    expect([a?.headers["etag"], b?.headers["etag"], old?.status]).toEqual([
      `"${done.body["revision"]}"`,
      `"${done.body["revision"]}"`,
      404,
    ]);
    expect(a?.body).toMatchObject({ value: { size: 20 }, comment: "together" });
    expect(b?.body).toMatchObject({ value: "AP8K", encoding: "base64" });
  });

  test("keeps every digit of numbers", async () => {
    const headers = { "content-type": "application/json" };
    const body = '{"writes":[{"key":"txn/exact","value":{"id":12345678901234567890}}]}';
    expect((await send(api(), "POST", "/v1/txn", { headers, body })).status).toBe(200);
    expect((await send(api(), "GET", "/v1/config/txn/exact?raw=true")).text).toBe(
      '{"id":12345678901234567890}',
    );
  });

  test("reports the failed condition, and runs the otherwise branch", async () => {
    const conditions = [
      { key: "txn/c", expect: "absent" },
      { key: "txn/c", expect: 7 },
    ];
    const done = await run(api(), {
      conditions,
      writes: [{ key: "txn/c", value: 1 }],
      otherwise: [{ key: "txn/d", value: 2 }],
    });
    expect(done.body).toMatchObject({ succeeded: false, unmet: 1 });
    expect([await valueAt("txn/c"), await valueAt("txn/d")]).toEqual([undefined, 2]);
  });

  test("with a lock condition writes nothing for a client that lost the lock", async () => {
    const acquire = () =>
      send(api(), "POST", "/v1/locks/txn/job/acquire", { body: { ttlMs: 60_000 } });
    const write = (fence: unknown) =>
      run(api(), {
        conditions: [{ lock: "txn/job", fence }],
        writes: [{ key: "txn/state", value: fence }],
      });
    const first = (await acquire()).body["fence"];
    expect((await write(first)).body["succeeded"]).toBe(true);
    await send(api(), "DELETE", "/v1/locks/txn/job/holder");
    const second = (await acquire()).body["fence"];
    expect((await write(second)).body["succeeded"]).toBe(true);
    expect((await write(first)).body).toMatchObject({ succeeded: false, unmet: 0 });
    expect(await valueAt("txn/state")).toBe(second);
  });

  test("that is malformed is rejected, with the path of the error", async () => {
    const malformed: readonly (readonly [object, string])[] = [
      [{ conditions: [{ key: "a" }] }, "body/conditions/0"],
      [{ conditions: [{ lock: "a", expect: "absent" }] }, "body/conditions/0"],
      [{ conditions: [{ key: "a", expect: "absent", lock: "a", fence: 1 }] }, "body/conditions/0"],
      [{ conditions: [{ key: "a/../b", expect: "absent" }] }, "body/conditions/0/key"],
      [{ conditions: [{ lock: "é".repeat(300), fence: 1 }] }, "body/conditions/0/lock"],
      [{ writes: [{ key: "a" }] }, "body/writes/0"],
      [{ writes: [{ key: "a", value: 1, delete: true }] }, "body/writes/0"],
      [{ writes: [{ key: "é".repeat(300), value: 1 }] }, "body/writes/0/key"],
      [
        {
          otherwise: [
            { key: "a", value: 1 },
            { key: "a", delete: true },
          ],
        },
        "body/otherwise/1/key",
      ],
      [{ writes: [{ key: "a", value: 1, contentType: "text/plain" }] }, "body/writes/0/value"],
      [
        { writes: Array.from({ length: 65 }, (_, i) => ({ key: `${i}`, value: 1 })) },
        "body/writes",
      ],
      [{ colour: "red" }, "body/colour"],
    ];
    for (const [body, path] of malformed) {
      const answer = await run(api(), body);
      expect(
        [answer.body["code"], answer.body["errors"]],
        JSON.stringify(body).slice(0, 100),
      ).toMatchObject(["invalid_request", [{ path }]]);
    }
    const text = "x".repeat(600_000);
    expect(
      (
        await run(api(), {
          writes: [{ key: "a", value: text }],
          otherwise: [{ key: "a", value: text }],
        })
      ).status,
    ).toBe(413);
    expect((await send(api(), "POST", "/v1/txn", { body: "{}" })).status).toBe(415);
  });

  test.each([
    ["conditions", (key: string) => ({ key, expect: "absent" }), "/key"],
    ["writes", (key: string) => ({ key, value: 1 }), "/key"],
    ["otherwise", (key: string) => ({ key, value: 1 }), "/key"],
    ["reads", (key: string) => key, ""],
  ])("is rejected for an invalid key at any position of its %s", async (list, itemOf, field) => {
    for (const [index, keys] of atEachPosition("é".repeat(300), ["txn/x", "txn/y"]).entries())
      expect((await run(api(), { [list]: keys.map(itemOf) })).body).toMatchObject({
        code: "invalid_request",
        errors: [{ path: `body/${list}/${index}${field}` }],
      });
  });

  test("requires the permissions of both branches", async () => {
    const guarded = await startGuardedApi();
    try {
      const token = await guarded.principal([
        { kind: "config", verbs: ["write", "read"], prefix: "mine/" },
        { kind: "lock", verbs: ["read"], exact: "job" },
      ]);
      const statusOf = async (body: object) =>
        (await sendAs(guarded.on, token, { method: "POST", path: "/v1/txn", body })).status;
      const value = 1;
      expect(
        await statusOf({
          conditions: [{ lock: "job", fence: 1 }],
          writes: [{ key: "mine/a", value }],
        }),
      ).toBe(200);
      expect(await statusOf({ conditions: [{ key: "other", expect: "absent" }] })).toBe(403);
      expect(await statusOf({ conditions: [{ lock: "other", fence: 1 }] })).toBe(403);
      expect(
        await statusOf({
          writes: [{ key: "mine/a", value }],
          otherwise: [{ key: "other", value }],
        }),
      ).toBe(403);
      expect(await statusOf({ writes: [{ key: "mine/a", delete: true }] })).toBe(403);
      for (const keys of atEachPosition("other", ["mine/a", "mine/b"])) {
        const conditions = keys.map((key) => ({ key, expect: "absent" }));
        const writes = keys.map((key) => ({ key, value }));
        for (const body of [{ conditions }, { writes }, { otherwise: writes }])
          expect(await statusOf(body), JSON.stringify(body)).toBe(403);
      }
    } finally {
      await guarded.on.stop();
    }
  });
}
