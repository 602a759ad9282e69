import { describe, expect, test } from "vitest";
import { send, type TestApi } from "../../../kit/api/harness.ts";

export function describePatches(api: () => TestApi): void {
  describe("a merge patch", () => {
    const patch = (key: string, body: object, headers = {}) =>
      send(api(), "PATCH", `/v1/config/${key}`, {
        body,
        headers: { "content-type": "application/merge-patch+json", ...headers },
      });
    const read = async (key: string) => (await send(api(), "GET", `/v1/config/${key}`)).body;

    test("sets the members that it names, removes null ones, and keeps the rest", async () => {
      await send(api(), "PUT", "/v1/config/patch/a", {
        body: { size: 20, idle: 1, inner: { a: 1, b: [1, 2] } },
      });
      const patched = await patch(
        "patch/a",
        { size: 24, idle: null, inner: { b: [3] } },
        { "keyhold-comment": "more load" },
      );
      expect(patched.status).toBe(200);
      const { value, comment, version } = await read("patch/a");
      expect([value, comment, version]).toEqual([
        { size: 24, inner: { a: 1, b: [3] } },
        "more load",
        2,
      ]);
    });

    test.for(['[{"op":"add","path":"/b","value":1}]', '"{\\"b\\":1}"', "null"])(
      "that is no object, such as %s, is rejected",
      async (body) => {
        await send(api(), "PUT", "/v1/config/patch/kept", { body: { a: 1 } });
        const headers = { "content-type": "application/json" };
        const patchWith = (text: string) =>
          send(api(), "PATCH", "/v1/config/patch/kept", { body: text, headers });
        expect((await patchWith(body)).body["code"]).toBe("invalid_request");
        expect((await patchWith('\n {"c":2}')).status).toBe(200);
        expect((await read("patch/kept"))["value"]).toEqual({ a: 1, c: 2 });
      },
    );

    test("that changes nothing writes nothing", async () => {
      const { body } = await send(api(), "PUT", "/v1/config/patch/same", { body: { a: 1 } });
      expect((await patch("patch/same", { a: 1, b: null })).body).toMatchObject({
        version: 1,
        modRevision: body["modRevision"],
      });
    });

    test("applies to the latest version under concurrent writes", async () => {
      await send(api(), "PUT", "/v1/config/patch/many", { body: {} });
      const all = Object.fromEntries(Array.from({ length: 40 }, (_, at) => [`n${at}`, at]));
      // Patches of one key queue up, and a slow machine rejects the last ones with 503. Those must
      // not be written.
      const entries = Object.entries(all);
      const responses = await Promise.all(
        entries.map(([name, value]) => patch("patch/many", { [name]: value })),
      );
      const written = entries.filter((_, at) => responses[at]?.status !== 503);
      expect(written.length).toBeGreaterThan(1);
      expect((await read("patch/many"))["value"]).toEqual(Object.fromEntries(written));
    });

    test("keeps every digit of other numbers, and cannot exceed the value size limit", async () => {
      const headers = { "content-type": "application/json" };
      await send(api(), "PUT", "/v1/config/patch/exact", {
        headers,
        body: '{"id":12345678901234567890,"a":1,"b":0.12345678901234567890}',
      });
      const body = '{"a":1e400,"b":null,"inner":{"id":9007199254740993}}';
      expect((await send(api(), "PATCH", "/v1/config/patch/exact", { headers, body })).status).toBe(
        200,
      );
      expect((await patch("patch/exact", { a: "x".repeat(1_048_565) })).body["code"]).toBe(
        "too_large",
      );
      const { text } = await send(api(), "GET", "/v1/config/patch/exact?raw=true");
      expect(text).toBe('{"id":12345678901234567890,"a":1e400,"inner":{"id":9007199254740993}}');
    });

    test("is rejected for a wrong revision, a missing key or a value that is not JSON", async () => {
      await send(api(), "PUT", "/v1/config/patch/text", {
        headers: { "content-type": "text/plain" },
        body: "x",
      });
      await send(api(), "PUT", "/v1/config/patch/old", { body: {} });
      const refused = await Promise.all([
        patch("patch/old", { a: 1 }, { "if-match": '"1"' }),
        patch("patch/none", {}),
        patch("patch/text", {}),
        send(api(), "PATCH", "/v1/config/patch/old", {
          body: "[]",
          headers: { "content-type": "application/json-patch+json" },
        }),
      ]);
      expect(refused.map(({ body }) => body["code"])).toEqual([
        ...["revision_mismatch", "key_not_found", "invalid_request", "unsupported_media_type"],
      ]);
    });
  });
}
