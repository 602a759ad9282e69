import { expect, test } from "vitest";
import { send, type TestApi } from "../../../kit/api/harness.ts";
import { until } from "../../../kit/until.ts";

export function describeAdditions(api: () => TestApi): void {
  const add = (key: string, body: object, headers = {}) =>
    send(api(), "POST", `/v1/add/${key}`, { body, headers });
  const put = (key: string, body: unknown) =>
    send(api(), "PUT", `/v1/config/${key}`, {
      body: JSON.stringify(body),
      headers: { "content-type": "application/json" },
    });

  test("concurrent additions each get a distinct sum, and a retry gets the same one", async () => {
    const first = await add("add/many", {}, { "idempotency-key": "add-once" });
    expect(first).toMatchObject({
      status: 201,
      body: { key: "add/many", value: 1, created: true, version: 1 },
    });
    const sums = await Promise.all(
      Array.from({ length: 40 }, async () => (await add("add/many", { by: 2 })).body["value"]),
    );
    expect(sums.toSorted((a, b) => Number(a) - Number(b))).toEqual(
      Array.from({ length: 40 }, (_, i) => 3 + 2 * i),
    );
    expect((await add("add/many", {}, { "idempotency-key": "add-once" })).body).toEqual(first.body);
    const operations = [{ operation: "addConfig", key: "add/many", by: 0 }];
    const { body } = await send(api(), "POST", "/v1/batch", { body: { operations } });
    expect(body["answers"]).toMatchObject([{ status: 200, body: { value: 81 } }]);
    const last = await add("add/many", { by: 0 });
    expect([last.status, last.body["value"], last.headers["etag"]]).toEqual([
      200,
      81,
      `"${last.body["modRevision"]}"`,
    ]);
  });

  test("an addition fails if the sum is out of range or the value is not a number", async () => {
    await put("add/left", 1);
    expect((await add("add/left", { by: -1, min: 0 })).body["value"]).toBe(0);
    expect((await add("add/left", { by: -1, min: 0 })).body).toMatchObject({
      status: 409,
      code: "out_of_range",
      value: 0,
      min: 0,
    });
    await put("add/text", "1");
    expect((await add("add/text", {})).body).toMatchObject({
      status: 400,
      code: "invalid_request",
      errors: [{ path: "path/key" }],
    });
    expect((await add("add/left", { expect: "absent" })).body).toMatchObject({
      status: 412,
      code: "revision_mismatch",
    });
    expect((await add("add/left", { by: 1.5 })).status).toBe(400);
    expect((await add("add/left", { comment: "é".repeat(1000) })).status).toBe(400);
    expect((await add("add/left", { leaseId: "l9999999999999999" })).status).toBe(400);
    expect((await add("add/left", { comment: "x".repeat(2 ** 20) })).status).toBe(413);
    const form = { headers: { "content-type": "application/x-www-form-urlencoded" }, body: "by=1" };
    expect((await send(api(), "POST", "/v1/add/add/left", form)).status).toBe(415);
  });

  test("concurrent additions are validated against schemas and policies", async () => {
    // The first schema starts the validator's process, which can outlast a request's timeout.
    const schema = { type: "integer", maximum: 12 };
    await until(async () => (await put("_schemas/add/few", schema)).status < 300);
    await put("_policies/add/few", { keysMax: 1, preconditionRequired: true });
    const added = await Promise.all(Array.from({ length: 15 }, () => add("add/few", {})));
    expect(added.filter(({ status }) => status < 300).length).toBe(12);
    expect(added.filter(({ body }) => body["code"] === "schema_violation").length).toBe(3);
    expect((await add("add/fewer", { by: 1 })).body).toMatchObject({
      status: 507,
      code: "prefix_full",
    });
  });
}
