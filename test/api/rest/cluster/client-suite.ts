// The errors of `GET /v1/clients`. client-list.slow.test.ts has its results.
import { expect, onTestFinished, test, vi } from "vitest";
import { startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { send, type TestApi } from "../../../kit/api/harness.ts";
import { until } from "../../../kit/until.ts";

export function describeClients(api: () => TestApi): void {
  const list = (query = "") => send(api(), "GET", `/v1/clients${query}`);

  test("a prefix that no client watches has an empty list", async () => {
    const { storeId, revision } = api().service.position();
    expect((await list("?prefix=unwatched/")).body).toEqual({
      storeId,
      node: "n1",
      revision,
      items: [],
      departed: [],
      cursor: null,
      missing: [],
      replicating: ["n1"],
    });
  });

  test.each(["?key=a&prefix=a", "?cursor=abc", "?revision=-1"])("%s is invalid", async (query) => {
    expect((await list(query)).body["code"]).toBe("invalid_request");
  });

  test("a caller that may read no key in the filter is denied", async () => {
    const guarded = await startGuardedApi();
    onTestFinished(() => guarded.on.stop());
    const token = await guarded.principal([{ kind: "config", verbs: ["read"], prefix: "shop/a" }]);
    const headers = { authorization: `Bearer ${token}` };
    const statuses: Record<string, number> = {};
    for (const query of ["prefix=shop/", "prefix=shop/b", "key=shop/a", "key=shop/"])
      statuses[query] = (await send(guarded.on, "GET", `/v1/clients?${query}`, { headers })).status;
    expect(statuses).toEqual({
      "prefix=shop/": 200,
      "prefix=shop/b": 403,
      "key=shop/a": 200,
      "key=shop/": 403,
    });
  });

  test.each([
    ["noLeader", "no_leader"],
    ["recovering", "recovering"],
    ["shuttingDown", "shutting_down"],
  ] as const)("a node that cannot learn the latest revision fails: %s", async (kind, code) => {
    using confirm = vi.spyOn(api().service, "confirmCurrent");
    confirm.mockResolvedValue({ ok: false, error: { kind } });
    expect((await list()).body["code"]).toBe(code);
    expect((await list("?revision=1")).body["code"]).toBe(code);
    expect((await list("?local=true")).body["code"]).toBe(code);
    expect((await list("?local=true&revision=1")).status).toBe(200);
  });

  test("32 lists run at once, and leave room for those that other members request", async () => {
    let open = () => {};
    const gate = new Promise<void>((resolve) => {
      open = resolve;
    });
    using confirm = vi.spyOn(api().service, "confirmCurrent");
    confirm.mockReturnValue(gate.then(() => ({ ok: true, value: null })));
    const waiting = Array.from({ length: 32 }, () => list());
    await until(() => confirm.mock.calls.length === 32);
    expect((await list()).body).toMatchObject({ code: "overloaded", limit: "clientLists" });
    expect((await list("?local=true&revision=1")).status).toBe(200);
    open();
    await Promise.all(waiting);
    expect((await list()).status).toBe(200);
  });

  test("an exception is a 500", async () => {
    api().service.failNext(new Error("a bug"));
    expect((await list()).status).toBe(500);
  });
}
