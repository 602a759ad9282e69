import { expect, onTestFinished, test, vi } from "vitest";
import { callsOf, outcomeOf } from "../../../kit/api/calls.ts";
import { sendRaw, startApi, type TestApi } from "../../../kit/api/harness.ts";
import { ttlMs } from "../../../kit/api/samples.ts";
import { until } from "../../../kit/until.ts";

export function describePast(api: () => TestApi): void {
  const { get, post, put, remove, written } = callsOf(api);

  test("a raw read returns a past value alone, and honours conditions", async () => {
    const old = await written("bare/a", 1);
    await put("bare/a", 2);
    expect((await get(`raw/bare/a?revision=${old}`)).text).toBe("1");
    expect(await outcomeOf(get("raw/bare/none"))).toBe("key_not_found");
    expect(await outcomeOf(get("raw/bare/a?raw=true"))).toBe("invalid_request");
    const statusWith = async (headers) =>
      (await sendRaw(api(), "GET", "/v1/raw/bare/a", { headers })).status;
    expect(await statusWith({ "if-match": `"${old}"` })).toBe(412);
    expect(await statusWith({ "if-none-match": "*" })).toBe(304);
  });

  test("the changes under a prefix are listed in pages, by key and newest first", async () => {
    const since = await written("listed/a", 1);
    await put("listed/b", 1);
    await put("listed/a", 2);
    await remove("config/listed/a");
    await put("listedElsewhere", 1);
    const first = (await get(`changes?prefix=listed/&sinceRevision=${since}&limit=2`)).body;
    expect(first).toMatchObject({ complete: true });
    expect(first["items"]).toMatchObject([
      {
        kind: "configDeleted",
        key: "listed/a",
        revision: since + 3,
        reason: "deleted",
        author: null,
      },
      { kind: "configPut", key: "listed/a", revision: since + 2, value: 2 },
    ]);
    const rest = [];
    for (let { cursor } = first; cursor !== null;) {
      const { body } = await get(`changes?prefix=listed/&sinceRevision=${since}&cursor=${cursor}`);
      rest.push(...body["items"]);
      cursor = body["cursor"];
    }
    expect(rest).toMatchObject([{ key: "listed/b", revision: since + 1 }]);
  });

  test("a prefix rollback takes exactly one of a revision and a time", async () => {
    for (const target of [{}, { toRevision: 0, toTimeMs: 0 }])
      expect(await outcomeOf(post("rollback", { prefix: "timed/", ...target }))).toBe(
        "invalid_request",
      );
  });

  test("a prefix rollback rejects a time at which the prefix had no keys, such as one in seconds", async () => {
    const created = await written("timed/a", 1);
    const toTimeMs = Date.parse((await get("config/timed/a")).body["updatedAt"]);
    const rollBack = async (target: object) =>
      (await post("rollback", { prefix: "timed/", dryRun: true, ...target })).body;
    for (const early of [toTimeMs - 1, Math.floor(toTimeMs / 1000)])
      expect(await rollBack({ toTimeMs: early })).toMatchObject({
        code: "invalid_request",
        detail: expect.stringContaining("DELETE"),
      });
    expect(await rollBack({ toTimeMs })).toMatchObject({ toRevision: created, deleted: [] });
    expect(await rollBack({ toRevision: created - 1 })).toMatchObject({ deleted: ["timed/a"] });
    await until(() => Date.now() > toTimeMs);
    await remove("config/timed/a");
    expect(await rollBack({ toTimeMs })).toMatchObject({ restored: ["timed/a"] });
  });

  test("a diff is a JSON Patch with the previous values", async () => {
    const from = await written("diffed", { a: { "x/y": 1, same: [1] }, gone: null });
    const to = await written("diffed", { a: { "x/y": 2, same: [1] }, constructor: 3 });
    expect((await get(`diff/diffed?from=${from}`)).body).toEqual({
      key: "diffed",
      from,
      to,
      changes: [
        { op: "replace", path: "/a/x~1y", before: 1, value: 2 },
        { op: "remove", path: "/gone", before: null },
        { op: "add", path: "/constructor", value: 3 },
      ],
    });
    expect((await get(`diff/diffed?from=${from - 1}&to=${from}`)).body).toMatchObject({
      from: null,
      changes: [{ op: "add", path: "" }],
    });
    expect((await get(`diff/diffe?from=${from}`)).body).toMatchObject({ code: "key_not_found" });
    await put("diffed", { a: "x".repeat(300_000) });
    expect((await get(`diff/diffed?from=${to}`)).body["changes"]).toMatchObject([
      { path: "", before: { constructor: 3 } },
    ]);
    await put("diffed", Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [i, i])));
    expect((await get(`diff/diffed?from=${to}`)).body["changes"]).toMatchObject([
      { op: "replace", path: "" },
    ]);
  });

  test("a rollback of a key writes a new version, under the rules of a put", async () => {
    const toRevision = await written("back", "old");
    await put("back", "new");
    expect(await outcomeOf(post("rollback/back", { toRevision, expect: toRevision }))).toBe(
      "revision_mismatch",
    );
    expect(await outcomeOf(post("rollback/back", { toRevision: toRevision - 1 }))).toBe(
      "key_not_found",
    );
    await post("rollback/back", { toRevision });
    expect((await get("config/back")).body).toMatchObject({
      value: "old",
      version: 3,
      comment: `rollback to revision ${toRevision}`,
    });
    await remove("config/back");
    expect(await outcomeOf(post("rollback/back", { toRevision }))).toBe(201);
    await put("_policies/back", { preconditionRequired: true });
    expect(await outcomeOf(post("rollback/back", { toRevision }))).toBe("precondition_required");
  });

  test("a rollback of a prefix is atomic", async () => {
    for (const key of ["changed", "deleted"]) await put(`undo/${key}`, 1);
    const asked = { prefix: "undo/", toRevision: await written("undo/same", 1) };
    const { leaseId } = (await post("leases", { ttlMs })).body;
    for (const key of ["changed", "new", `alive?lease=${leaseId}`]) await put(`undo/${key}`, 2);
    await put("undo/same", 1);
    await remove("config/undo/deleted");
    const { fromRevision, ...plan } = (await post("rollback", { ...asked, dryRun: true })).body;
    expect(plan).toEqual({
      revision: null,
      restored: ["undo/changed", "undo/deleted"],
      deleted: ["undo/new"],
    });
    await put("undo/new", 3);
    expect(await outcomeOf(post("rollback", { ...asked, fromRevision }))).toBe("revision_mismatch");
    expect(await outcomeOf(post("rollback", asked, { "idempotency-key": "undo" }))).toBe(
      "invalid_request",
    );
    const { revision: modRevision } = (await post("rollback", asked)).body;
    const restored = { value: 1, modRevision };
    expect((await get("config?prefix=undo/")).body["items"]).toMatchObject([
      { key: "undo/alive" },
      restored,
      restored,
      { key: "undo/same" },
    ]);
    expect(
      (await get(`config?prefix=undo/n&revision=${fromRevision}`)).body["items"],
    ).toMatchObject([{ value: 2 }]);
    const operations = Array.from({ length: 65 }, (_, i) => ({
      operation: "putConfig",
      key: `undo/${i}`,
      value: i,
    }));
    await post("batch", { operations });
    expect(await outcomeOf(post("rollback", asked))).toBe("too_large");
  });

  test("a dump has one entry per line, and ends with the count", async () => {
    await sendRaw(api(), "PUT", "/v1/config/dumped/a", {
      body: "[\n1\r\n]",
      headers: { "content-type": "application/json" },
    });
    await put("dumped/b", "x".repeat(300_000));
    await put("dumped/c", "a\nb");
    const { text } = await sendRaw(api(), "GET", "/v1/dump?prefix=dumped/");
    const lines = text
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line));
    expect(lines).toMatchObject([
      { value: [1] },
      { key: "dumped/b" },
      { value: "a\nb" },
      { count: 3 },
    ]);
  });

  test("a long poll returns when its own key changes, and otherwise with 304", async () => {
    const polled = async (headers: object, change: () => Promise<unknown>) => {
      const answer = get("config/polled?waitMs=60000", headers);
      await until(() => api().service.status().watches === 1);
      await change();
      return answer;
    };
    const created = await polled({}, () => put("polled/other", 0).then(() => put("polled", 1)));
    // Here it is the very next revision.
    const changed = await polled({ "if-none-match": created.headers["etag"] }, () =>
      put("polled", 2),
    );
    expect([created.body["value"], changed.body["value"]]).toEqual([1, 2]);
    const known = { "if-none-match": changed.headers["etag"] };
    expect((await get("config/polled?waitMs=20", known)).status).toBe(304);
    expect((await polled(known, () => remove("config/polled"))).status).toBe(404);
    expect(api().service.status().watches).toBe(0);
  });

  test("a long poll that times out reads again, and reports if that read fails", async () => {
    const known = { "if-none-match": `"${await callsOf(api).written("polled/quiet", 1)}"` };
    const { service } = api();
    const open = service.openWatch.bind(service);
    // The node loses its leader once the poll waits.
    vi.spyOn(service, "openWatch").mockImplementationOnce((options) => {
      const opened = open(options);
      service.failNext({ kind: "noLeader" });
      return opened;
    });
    expect(await outcomeOf(get("config/polled/quiet?waitMs=20", known))).toBe("no_leader");
  });

  test("a transaction compares versions and values, and reads at its own revision", async () => {
    await put("compared", { a: 1 });
    const conditions = [
      { key: "compared", value: { a: 1 } },
      { key: "compared", version: 1 },
      { key: "compared/not", version: 0 },
    ];
    const asked = {
      conditions,
      writes: [{ key: "compared", value: null }],
      reads: ["compared", "compared/not"],
    };
    const first = await post("txn", asked, { "idempotency-key": "compared" });
    expect(first.body).toMatchObject({
      succeeded: true,
      reads: [{ status: 200, body: { value: null } }, { status: 404 }],
    });
    expect(
      (await post("txn", { conditions: [{ key: "compared", value: null }, ...conditions] })).body[
        "unmet"
      ],
    ).toBe(1);
    await put("compared", 3);
    expect((await post("txn", asked, { "idempotency-key": "compared" })).body).toEqual(first.body);
    expect(
      await outcomeOf(post("txn", { conditions: [{ key: "compared", version: 1, value: 1 }] })),
    ).toBe("invalid_request");
  });

  test("a watch cannot start at a compacted revision that is still in memory", async () => {
    const own = await startApi();
    onTestFinished(() => own.stop());
    const calls = callsOf(() => own);
    await calls.put("password", "secret");
    await calls.post("compact", { revision: await calls.written("password", "replaced") });
    expect((await calls.get("watch?from=1&waitMs=0")).text).not.toContain("secret");
    expect(await outcomeOf(calls.get("watch?from=2&waitMs=0"))).toBe("compacted");
    expect(await outcomeOf(calls.get("watch?from=3&waitMs=0"))).toBe(200);
  });

  test("compaction continues in the background up to its revision, and removes only older versions", async () => {
    const own = await startApi({ watch: { watchesMax: 0 } });
    onTestFinished(() => own.stop());
    const calls = callsOf(() => own);
    await calls.put("_policies/kept", { keptVersionsMax: 1 });
    const toRevision = await calls.written("kept", "old");
    await calls.put("kept", "new");
    await calls.post("batch", {
      inOrder: false,
      operations: Array.from({ length: 400 }, () => ({ operation: "addConfig", key: "n" })),
    });
    expect(await outcomeOf(calls.post("compact", { revision: 404 }))).toBe("future_revision");
    expect(await outcomeOf(calls.post("purge/n", { revisions: [404] }))).toBe("future_revision");
    await calls.post("compact", { revision: 400 });
    await until(() => own.service.status().compactRevision === 400);
    expect(await outcomeOf(calls.get("config/n?revision=399"))).toBe("compacted");
    expect(await outcomeOf(calls.get("config/n?revision=400"))).toBe(200);
    expect(await outcomeOf(calls.post("rollback/n", { toRevision: 399 }))).toBe("compacted");
    expect(await outcomeOf(calls.post("rollback/n", { toRevision: 400 }))).toBe(200);
    await calls.post("rollback/kept", { toRevision });
    expect((await calls.get("config/kept")).body["value"]).toBe("old");
    expect(await outcomeOf(calls.get("config/none?waitMs=9"))).toBe("limit_reached");
    expect(await outcomeOf(calls.get("raw/none?waitMs=9"))).toBe("limit_reached");
  });
}
