import { beforeAll, describe, expect, test } from "vitest";
import { sendAs, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { type Answer, send, type TestApi } from "../../../kit/api/harness.ts";

const schema = { type: "object", required: ["size"], properties: { size: { type: "integer" } } };
const violation = { key: "pools/a", prefix: "pools/", path: "/size", message: "must be integer" };

export function describeSchemas(api: () => TestApi): void {
  const put = (key: string, body: object, query = ""): Promise<Answer> =>
    send(api(), "PUT", `/v1/config/${key}${query}`, { body });
  const check = (key: string, body: object): Promise<Answer> =>
    send(api(), "POST", `/v1/check/${key}`, { body });

  describe("with a schema for a prefix", () => {
    beforeAll(async () => {
      await put("pools/a", { size: 1 });
      expect((await put("_schemas/pools/", schema)).status).toBe(201);
    });

    test("an invalid value is rejected, with the path and the violation", async () => {
      const refused = await put("pools/a", { size: "many" });
      expect(refused.status).toBe(422);
      expect(refused.body).toMatchObject({
        code: "schema_violation",
        detail: '"pools/a" at /size must be integer (schema for "pools/").',
        violations: [violation],
      });
      expect((await put("pools/a", { size: 2 })).status).toBe(200);
      expect((await put("poolside", { size: "many" })).status).toBe(201);
    });

    test("a value that is not JSON is rejected", async () => {
      const headers = { "content-type": "text/plain" };
      const refused = await send(api(), "PUT", "/v1/config/pools/text", {
        headers,
        body: "size 20",
      });
      expect(refused.body["violations"]).toMatchObject([
        { key: "pools/text", path: "", message: "is not valid JSON" },
      ]);
    });

    test("patches, batches and transactions are validated", async () => {
      const headers = { "content-type": "application/merge-patch+json" };
      const patched = await send(api(), "PATCH", "/v1/config/pools/a", {
        headers,
        body: { size: null },
      });
      const operations = [{ operation: "putConfig", key: "pools/a", value: { size: "many" } }];
      const batch = await send(api(), "POST", "/v1/batch", { body: { operations } });
      const writes = [
        { key: "other", value: 1 },
        { key: "pools/a", value: 1 },
      ];
      const transaction = await send(api(), "POST", "/v1/txn", { body: { writes } });
      const codes = [
        patched.body,
        (batch.body["answers"] as { body: object }[])[0]?.body,
        transaction.body,
      ];
      for (const body of codes)
        expect(body).toMatchObject({ status: 422, code: "schema_violation" });
      expect((await send(api(), "GET", "/v1/config/other")).status).toBe(404);
    });

    test("a retry of a rejected or committed request gets the same outcome", async () => {
      const named = (id: string, body: object) =>
        send(api(), "PUT", "/v1/config/pools/named", { headers: { "idempotency-key": id }, body });
      const written = await named("schemas-1", { size: 1 });
      expect((await named("schemas-2", {})).status).toBe(422);
      await put("_schemas/pools/named", { type: "object", maxProperties: 0 }, "?force=true");
      expect((await named("schemas-1", { size: 1 })).body).toEqual(written.body);
      await send(api(), "DELETE", "/v1/config/_schemas/pools/named");
      expect((await named("schemas-2", {})).status).toBe(422);
    });

    test("a value that takes too long to validate is rejected, and others under its schema are only delayed", async () => {
      const write = (key: string, body: string) =>
        send(api(), "PUT", `/v1/config/patterns/${key}`, {
          headers: { "idempotency-key": `patterns-${key}` },
          body: { name: body },
        });
      // Validation is aborted after a second of CPU time, which can take much longer on a busy
      // machine.
      using _ = api().service.giveTime(50_000);
      await put("_schemas/patterns/", { properties: { name: { pattern: "^(a+)+$" } } });
      expect((await write("slow", `${"a".repeat(60)}!`)).status).toBe(422);
      const late = await write("other", "a");
      expect(late.body).toMatchObject({ status: 503, code: "overloaded", limit: "schemaRestMs" });
      expect(Number(late.headers["retry-after"])).toBe(
        Math.ceil(Number(late.body["retryAfterMs"]) / 1_000),
      );
      await send(api(), "DELETE", "/v1/config/_schemas/patterns/");
      // That error was not remembered for the request, but the slow value's was.
      expect((await write("other", "a")).status).toBe(201);
      expect((await write("slow", `${"a".repeat(60)}!`)).status).toBe(422);
    });

    test("a value can be validated without writing it", async () => {
      expect((await check("pools/b", { size: 2 })).body).toEqual({ key: "pools/b", valid: true });
      expect((await check("pools/a", { size: "many" })).body).toMatchObject({
        status: 422,
        violations: [violation],
      });
      expect((await send(api(), "GET", "/v1/config/pools/b")).status).toBe(404);
    });

    test.each([
      ["broken JSON", "application/json", "{", 400],
      ["a form", "multipart/form-data", "a=1", 415],
      ["more than a value may have", "text/plain", "x".repeat(1024 * 1024 + 1), 413],
    ])("%s is rejected by a check as by a write", async (_, type, body, status) => {
      const asked = { headers: { "content-type": type }, body };
      expect((await send(api(), "POST", "/v1/check/pools/b", asked)).status).toBe(status);
      expect((await send(api(), "PUT", "/v1/config/pools/b", asked)).status).toBe(status);
    });
  });

  test("a schema that existing values violate is rejected by a write and a check, unless it is forced", async () => {
    await put("modes/a", { mode: "fast" });
    await put("modes/b", { mode: 7 });
    const strict = { properties: { mode: { type: "string" } } };
    const violations = [
      { key: "modes/b", prefix: "modes/", path: "/mode", message: "must be string" },
    ];
    expect((await check("_schemas/modes/", strict)).body).toMatchObject({
      status: 422,
      violations,
    });
    expect((await put("_schemas/modes/", strict)).body).toMatchObject({ status: 422, violations });
    expect((await put("_schemas/modes/", strict, "?force=true")).status).toBe(201);
    expect((await put("modes/b", { mode: 7 })).status).toBe(422);
  });

  test("an invalid schema is rejected", async () => {
    const refused = await put("_schemas/typos/", { tpye: "object" });
    expect(refused.body["violations"]).toEqual([
      {
        key: "_schemas/typos/",
        prefix: "_schemas/",
        path: "",
        message: expect.stringContaining('is not a valid schema: unknown keyword: "tpye"'),
      },
    ]);
  });

  test("the size limit of a schema counts bytes", async () => {
    expect((await put("_schemas/long/", { description: "€".repeat(21_000) })).status).toBe(201);
    expect(
      (await put("_schemas/long/", { description: "€".repeat(22_000) })).body["violations"],
    ).toMatchObject([{ message: "is not a valid schema: it is larger than 65536 bytes" }]);
  });

  test("a schema and values that satisfy it can be written together", async () => {
    await put("moving/a", { size: "1" });
    const writes = [
      { key: "_schemas/moving/", value: schema },
      { key: "moving/a", value: { size: 1 } },
    ];
    const alone = await send(api(), "POST", "/v1/txn", { body: { writes: writes.slice(0, 1) } });
    expect(alone.status).toBe(422);
    const together = await send(api(), "POST", "/v1/txn", { body: { writes } });
    expect(together.body["succeeded"]).toBe(true);
  });

  test("setting a schema requires permission to read its whole prefix", async () => {
    const { on, principal } = await startGuardedApi();
    const write = { kind: "config", verbs: ["write"], prefix: "" } as const;
    const set = { method: "PUT", path: "/v1/config/_schemas/a/", body: {} } as const;
    const refused = await sendAs(
      on,
      await principal([write, { kind: "config", verbs: ["read"], exact: "a/" }]),
      set,
    );
    expect(refused.body).toMatchObject({ code: "permission_denied", verb: "read", name: "a/" });
    const allowed = await sendAs(
      on,
      await principal([write, { kind: "config", verbs: ["read"], prefix: "a" }]),
      set,
    );
    expect(allowed.status).toBe(201);
    await on.stop();
  });
}
