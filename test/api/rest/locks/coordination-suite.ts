import { Socket } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { callsOf, holdIn, outcomeOf } from "../../../kit/api/calls.ts";
import { send, type TestApi } from "../../../kit/api/harness.ts";
import { until } from "../../../kit/until.ts";

export function describeCoordination(api: () => TestApi): void {
  const { get, post, put, remove, written } = callsOf(api);

  const ttlMs = 60_000;

  test("several locks are granted atomically, and end together", async () => {
    const other = await post("locks/all/c/acquire", { ttlMs });
    const asked = { names: ["all/a", "all/b", "all/c"], ttlMs };
    expect((await post("acquire", asked)).body).toMatchObject({ code: "lock_held", name: "all/c" });
    expect((await get("locks?prefix=all/")).body["items"]).toMatchObject([{ name: "all/c" }]);
    await post("locks/all/c/release", holdIn(other));
    expect((await post("acquire", asked)).body["locks"]).toMatchObject(
      asked.names.map((name) => ({ name })),
    );
    await remove("locks/all/b/holder?reason=stuck");
    expect((await get("locks?prefix=all/")).body["items"]).toEqual([]);
    expect((await get("audit?limit=1")).body["items"]).toMatchObject([
      { target: "all/b", about: ["stuck"] },
    ]);
    expect(await outcomeOf(post("acquire", { names: ["a", "a"], ttlMs }))).toBe("invalid_request");
  });

  test("a lock delay set by a reentrant acquire applies when another lock on its lease is broken", async () => {
    const { leaseId } = holdIn(await post("locks/lost/a/acquire", { ttlMs, reentryKey: "me" }));
    await post("locks/lost/a/acquire", { ttlMs, reentryKey: "me", lockDelayMs: 60_000 });
    await post("acquire", { names: ["lost/b"], leaseId });
    await remove("locks/lost/b/holder");
    expect((await get("locks/lost/a")).body).toMatchObject({
      holders: [],
      delayMs: expect.any(Number),
    });
  });

  test("a lock that was acquired twice is freed by the second release", async () => {
    const enter = (reentryKey: string) => post("locks/again/acquire", { ttlMs, reentryKey });
    const hold = holdIn(await enter("mine"));
    expect((await enter("mine")).body).toMatchObject({ ...hold, count: 2 });
    expect((await post("locks/again/release", hold)).body["count"]).toBe(1);
    expect(await outcomeOf(enter("yours"))).toBe("lock_held");
    await post("locks/again/release", hold);
    expect(await outcomeOf(enter("yours"))).toBe(200);
  });

  test("a lock delay is reported, and blocks every acquire", async () => {
    await post("locks/delayed/acquire", { ttlMs, lockDelayMs: 60_000 });
    await remove("locks/delayed/holder");
    expect((await get("locks/delayed")).body).toMatchObject({
      holders: [],
      delayMs: expect.any(Number),
    });
    expect((await post("locks/delayed/acquire", { ttlMs })).body).toMatchObject({
      code: "lock_held",
      delayed: true,
    });
  });

  test("a guarded put or delete succeeds only while the lock is held with that fence", async () => {
    const hold = holdIn(await post("locks/guard/acquire", { ttlMs }));
    const guarded = `guarded?lock=guard&fence=${hold.fence}`;
    expect([
      await outcomeOf(put(guarded, 1)),
      await outcomeOf(remove(`config/${guarded}`)),
    ]).toEqual([201, 200]);
    await put("guarded", 2);
    await post("locks/guard/release", hold);
    expect([
      await outcomeOf(put(guarded, 3)),
      await outcomeOf(remove(`config/${guarded}`)),
    ]).toEqual(["not_holder", "not_holder"]);
    expect(await outcomeOf(put("guarded?lock=guard", 4))).toBe("invalid_request");
    expect((await get("config/guarded")).body["value"]).toBe(2);
  });

  test("a guarded patch, addition or transaction succeeds only while the lock is held", async () => {
    const hold = holdIn(await post("locks/more-guards/acquire", { ttlMs }));
    const guard = `?lock=more-guards&fence=${hold.fence}`;
    const writeAll = async () => [
      await outcomeOf(post(`txn${guard}`, { writes: [{ key: "fenced", value: 1 }] })),
      await outcomeOf(post(`add/fenced${guard}`, { by: 1 })),
      await outcomeOf(send(api(), "PATCH", `/v1/config/fenced${guard}`, { body: { a: 1 } })),
    ];
    expect(await writeAll()).toEqual([200, 200, 200]);
    await post("locks/more-guards/release", hold);
    expect(await writeAll()).toEqual(["not_holder", "not_holder", "not_holder"]);
    expect((await get("config/fenced")).body["version"]).toBe(3);
  });

  test("many leases are renewed in one request, and listed by owner", async () => {
    const { leaseId } = (await post("leases", { ttlMs, owner: "only me" })).body;
    const { body } = await post("keepalive", { leaseIds: ["l999999", leaseId] });
    expect(body["renewals"]).toEqual([
      { leaseId: "l999999", ttlMs: null },
      { leaseId, ttlMs },
    ]);
    expect((await get("leases?owner=only%20me")).body["items"]).toMatchObject([{ leaseId }]);
  });

  test("a leader proclaims and resigns, the next candidate takes over, and observers see only leaders", async () => {
    const campaign = (more: object, query = "") =>
      post(`elections/a/b/campaign${query}`, { ttlMs, ...more });
    const hold = holdIn(await campaign({ value: "one" }));
    expect(await outcomeOf(campaign({ waitMs: 0 }))).toBe("lock_held");
    expect(await outcomeOf(campaign({ waitMs: 1 }))).toBe("wait_timeout");
    expect(await outcomeOf(campaign({ value: "two" }, "?holdMs=0"))).toBe(202);
    await post("elections/a/b/proclaim", { ...hold, value: "still one" });
    expect((await get("elections/a/b")).body).toMatchObject({
      leader: { ...hold, value: "still one" },
      waiting: 1,
    });
    await post("elections/a/b/resign", hold);
    expect(await outcomeOf(post("elections/a/b/proclaim", { ...hold, value: "late" }))).toBe(
      "not_holder",
    );
    expect(await outcomeOf(post("elections/a/b/resign", hold))).toBe("not_holder");
    expect((await get("elections/a/b")).body).toMatchObject({
      leader: { value: "two" },
      waiting: 0,
    });
    const { text } = await get(`watch?kind=election&key=a/b&from=${hold.fence}&waitMs=0`);
    expect(text.match(/lock[A-Z]\w+/g)).toEqual([
      "lockGranted",
      "lockUpdated",
      "lockReleased",
      "lockGranted",
    ]);
    expect(await outcomeOf(get("watch?kind=election"))).toBe("invalid_request");
  });

  test("members join, are listed in pages, and leave", async () => {
    const hold = holdIn(await post("groups/crew/join", { member: "b", value: "here", ttlMs }));
    await post("groups/crew/join", { member: "a", ttlMs });
    await post("groups/crews/join", { member: "x", ttlMs });
    expect(await outcomeOf(post("groups/crew/join", { member: "a", ttlMs }))).toBe("lock_held");
    const { cursor } = (await get("groups/crew?limit=1")).body;
    expect((await get(`groups/crew?cursor=${cursor}`)).body["items"]).toMatchObject([
      { member: "b", value: "here" },
    ]);
    for (const outcome of [200, "not_holder"])
      expect(await outcomeOf(post("groups/crew/leave", { member: "b", ...hold }))).toBe(outcome);
    const { text } = await get(`watch?kind=group&key=crew&from=${hold.fence}&waitMs=0`);
    expect(text.match(/crews?\/\w/g)).toEqual(["crew/b", "crew/a", "crew/b"]);
  });

  test("polling a barrier with a ticket writes nothing", async () => {
    const arrive = (more = {}) => post("barriers/ticketed?holdMs=0", { parties: 2, ...more });
    const { ticket } = (await arrive()).body;
    expect([
      await outcomeOf(arrive({ ticket })),
      (await get("config/ticketed")).body["value"],
    ]).toEqual([202, 1]);
    const tickets = [
      ticket,
      (await arrive()).body["ticket"],
      (await arrive()).body["ticket"],
      "1.9999999999999999.1.1",
    ];
    const outcomes = () => Promise.all(tickets.map((one) => outcomeOf(arrive({ ticket: one }))));
    expect(await outcomes()).toEqual([200, 200, 202, "key_not_found"]);
    await remove("config/ticketed");
    expect(await outcomes()).toEqual([200, 200, "key_not_found", "key_not_found"]);
  });

  test.each([
    ["a new barrier", undefined],
    ["a counter that was set to zero", 0],
  ])("at %s, a party leaves once, and the others arrive again once", async (_, first) => {
    const key = `left-${first}`;
    const arrive = (more = {}) => post(`barriers/${key}?holdMs=0`, { parties: 3, ...more });
    const count = async () => (await get(`config/${key}`)).body["value"];
    if (first !== undefined) await written(key, first);
    const [a, b] = [(await arrive()).body.ticket, (await arrive()).body.ticket];
    const leave = (ticket: string) => arrive({ ticket, leave: true });

    expect(await leave(a)).toMatchObject({ status: 200, body: { passed: false } });
    expect(await count()).toBe(0);
    const [c, d] = [(await arrive()).body, (await arrive({ ticket: b })).body];
    expect([c.position, d.position, d.passed]).toEqual([1, 2, false]);
    // Retries, as after lost responses.
    expect((await arrive({ ticket: b })).body).toEqual(d);
    expect((await leave(a)).body).toMatchObject({ passed: false });
    expect(await count()).toBe(2);

    await arrive();
    expect((await leave(c.ticket)).body).toMatchObject({ passed: true, position: 1 });
    // A departure from the next round does not concern this one.
    await leave((await arrive()).body.ticket);
    expect((await arrive({ ticket: d.ticket })).body).toMatchObject({ passed: true, position: 2 });
    expect([await count(), await outcomeOf(arrive({ leave: true }))]).toEqual([
      3,
      "invalid_request",
    ]);
  });

  test("a barrier takes another number of parties only after its key is deleted", async () => {
    const arrive = (parties: number) => outcomeOf(post("barriers/resized?holdMs=0", { parties }));
    expect([await arrive(2), await arrive(2), await arrive(3)]).toEqual([
      202,
      200,
      "invalid_request",
    ]);
    await remove("config/resized");
    expect(await arrive(3)).toBe(202);
  });

  test("TCP probes a party that waits without polls", async () => {
    const setKeepAlive = vi.spyOn(Socket.prototype, "setKeepAlive");
    onTestFinished(() => setKeepAlive.mockRestore());
    await post("barriers/probed?holdMs=0", { parties: 2 });
    expect(setKeepAlive).not.toHaveBeenCalledWith(true, 10_000);
    await post("barriers/probed", { parties: 2 });
    expect(setKeepAlive).toHaveBeenCalledWith(true, 10_000);
  });

  test("a config value is no barrier", async () => {
    await written("port", 5433);
    expect(await outcomeOf(post("barriers/port?holdMs=0", { parties: 2 }))).toBe("invalid_request");
    expect((await get("config/port")).body["value"]).toBe(5433);
  });

  test("no party passes a barrier before the last arrives, and a retry does not count as an arrival", async () => {
    const arrive = (name: string, query = "") =>
      post(`barriers/gate${query}`, { parties: 3 }, { "idempotency-key": `gate-${name}` });
    for (const name of ["a", "a", "b", "a"])
      expect(await outcomeOf(arrive(name, "?holdMs=0"))).toBe(202);
    const waiting = arrive("a");
    await until(() => api().service.status().watches === 1);
    expect((await arrive("c")).body).toMatchObject({ passed: true, round: 1, position: 3 });
    expect((await waiting).body).toMatchObject({ passed: true, position: 1 });
    expect((await arrive("d", "?holdMs=0")).body).toMatchObject({
      passed: false,
      round: 2,
      position: 1,
    });
    await remove("config/gate");
    expect([await outcomeOf(arrive("b")), await outcomeOf(arrive("d"))]).toEqual([
      200,
      "key_not_found",
    ]);
    await written("gate", -5);
    expect(await outcomeOf(arrive("e"))).toBe("out_of_range");
  });
}
