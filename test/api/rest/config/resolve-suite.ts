import { expect, test } from "vitest";
import { sendAs, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { send, type TestApi } from "../../../kit/api/harness.ts";

const to = (key: string) => ({ $ref: `keyhold:${key}` });

export function describeReferences(api: () => TestApi): void {
  const put = async (key: string, body: object | string) =>
    Number((await send(api(), "PUT", `/v1/config/refs/${key}`, { body })).body["modRevision"]);
  const resolve = (key: string, query = "") =>
    send(api(), "GET", `/v1/resolve/refs/${key}${query}`);

  test("references are replaced by their values, at one revision", async () => {
    const host = await put("host", "db-1");
    const pool = await put("pool", { size: 20, host: to("refs/host") });
    const before = await put("app", {
      db: to("refs/pool"),
      hosts: [to("refs/host"), { $ref: "#/x" }],
      plain: 1,
    });
    const now = await put("host", "db-2");
    const value = (name: string) => ({
      db: { size: 20, host: name },
      hosts: [name, { $ref: "#/x" }],
      plain: 1,
    });
    expect((await resolve("app")).body).toEqual({
      key: "refs/app",
      value: value("db-2"),
      revision: now,
      references: { "refs/host": now, "refs/pool": pool },
    });
    expect((await resolve("app", `?revision=${before}`)).body).toMatchObject({
      value: value("db-1"),
      revision: before,
      references: { "refs/host": host },
    });
    expect((await send(api(), "GET", "/v1/config/refs/app")).body["value"]).toMatchObject({
      db: to("refs/pool"),
    });
  });

  test("a whole value may be a reference, and numbers keep their digits", async () => {
    const headers = { "content-type": "application/json" };
    await send(api(), "PUT", "/v1/config/refs/id", { headers, body: "12345678901234567890" });
    await put("alias", to("refs/id"));
    expect((await resolve("alias")).text).toContain('"value":12345678901234567890,');
  });

  test("a dangling, cyclic or too deep reference is rejected and named", async () => {
    const reasonOf = async (key: string) => {
      const { status, body } = await resolve(key);
      expect([status, body["code"]]).toEqual([409, "reference_broken"]);
      return body["detail"];
    };
    expect((await resolve("none")).body["code"]).toBe("key_not_found");
    await put("lost", to("refs/none"));
    expect(await reasonOf("lost")).toBe('"refs/lost" refers to "refs/none", which does not exist.');
    for (const name of ["", "x".repeat(3_000), "a\u0001b"]) {
      await put("misnamed", to(name));
      expect(await reasonOf("misnamed")).toContain("not a valid key");
    }
    await put("a", { b: to("refs/b") });
    await put("b", { a: to("refs/a") });
    expect(await reasonOf("a")).toBe(
      '"refs/b" refers to "refs/a", which creates a reference cycle.',
    );
    for (let i = 0; i < 10; i++) await put(`chain${i}`, to(`refs/chain${i + 1}`));
    expect(await reasonOf("chain0")).toContain("more than 8 references");
    await put("leaf", "x");
    await put("patched", { db: { ...to("refs/leaf"), port: 2 } });
    await put("indirect", to("refs/patched"));
    for (const key of ["patched", "indirect"])
      expect(await reasonOf(key)).toMatch(
        /^"refs\/patched" refers to "refs\/leaf", .*other fields/,
      );
    await put("many", { list: Array.from({ length: 257 }, () => to("refs/leaf")) });
    expect(await reasonOf("many")).toContain("256 references");
    await put("large", { text: "x".repeat(600_000) });
    await put("twice", [to("refs/large"), to("refs/large")]);
    expect(await reasonOf("twice")).toContain("1048576 bytes");
    await send(api(), "PUT", "/v1/config/refs/image", {
      headers: { "content-type": "image/png" },
      body: Buffer.from([1]),
    });
    await put("picture", to("refs/image"));
    expect(await reasonOf("picture")).toContain("neither JSON nor text");
  });

  test("a reference reveals nothing that the caller may not read", async () => {
    const { on, principal } = await startGuardedApi();
    const admin = await principal([{ kind: "config", verbs: ["read", "write"], prefix: "" }]);
    await sendAs(on, admin, { method: "PUT", path: "/v1/config/hidden", body: { secret: 7 } });
    await sendAs(on, admin, { method: "PUT", path: "/v1/config/open", body: to("hidden") });
    const guest = await principal([{ kind: "config", verbs: ["read"], exact: "open" }]);
    const refused = await sendAs(on, guest, { method: "GET", path: "/v1/resolve/open" });
    expect(refused.body).toMatchObject({ code: "permission_denied", name: "hidden" });
    expect(refused.text).not.toContain("secret");
    await on.stop();
  });
}
