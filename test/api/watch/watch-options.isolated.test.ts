import { assert, expect, test } from "vitest";
import { thisNode } from "../../../src/core/machine/caller.ts";
import { callsOf, holdIn } from "../../kit/api/calls.ts";
import { useWatchApi } from "./watch-fixture.ts";

const fixture = useWatchApi();
const { get, post, put, remove, written } = callsOf(() => fixture.api);

async function opened(target: object, more: object = {}) {
  const client = await fixture.client();
  await client.ask("watch:open", {
    watchId: "w",
    targets: [{ kind: "config", ...target }],
    from: "now",
    ...more,
  });
  const events = () => client.batches("w").flatMap((batch) => batch.events);
  return {
    client,
    first: (count: number) => client.until(() => events().length >= count).then(events),
  };
}

test("each watcher of one key gets what it asked for, live and from history", async () => {
  const [plain, previous, deletions] = [
    await opened({ key: "p" }),
    await opened({ key: "p", previous: true }),
    await opened({ key: "p", events: ["configDeleted"] }),
  ];
  const revision = await written("p", 1);
  await put("p", 2);
  await remove("config/p");
  const expected = [
    { value: 1, previous: null },
    { value: 2, previous: { value: 1 } },
    { kind: "configDeleted", previous: { value: 2 } },
  ];
  expect(await previous.first(3)).toMatchObject(expected);
  expect(
    await (await opened({ prefix: "p", previous: true }, { from: { revision } })).first(3),
  ).toMatchObject(expected);
  expect((await plain.first(3)).filter((event) => "previous" in event)).toEqual([]);
  expect(await deletions.first(1)).toEqual([
    { kind: "configDeleted", key: "p", reason: "deleted" },
  ]);
});

test("a large revision comes in fragments on request, with as many previous versions as fit", async () => {
  const keys = ["large/a", "large/b", "large/c"];
  for (const key of keys) await put(key, "x".repeat(600_000));
  const target = { prefix: "large/", previous: true };
  const [whole, cut] = [await opened(target), await opened(target, { fragments: true })];
  await put("small", 1);
  const { revision } = fixture.api.service.position();
  await post("txn", { writes: keys.map((key) => ({ key, delete: true })) });
  expect(await cut.first(3)).toEqual(await whole.first(3));
  expect((await whole.first(3)).map((event) => event["previous"] === "omitted")).toEqual([
    false,
    false,
    true,
  ]);
  expect(whole.client.batches("w").map((batch) => "more" in batch)).toEqual([false]);
  expect(cut.client.batches("w").map((batch) => "more" in batch)).toEqual([true, true, false]);

  const late = await opened(
    { prefix: "", previous: true },
    { fragments: true, from: { revision } },
  );
  expect((await late.first(4)).map((event) => event["key"])).toEqual(["small", ...keys]);
});

test("a key says whether its lease expired, or was ended", async () => {
  const { first } = await opened({ prefix: "leased/", events: ["configDeleted"] });
  const { leaseId } = (await post("leases", { ttlMs: 60_000 })).body;
  await put(`leased/revoked?lease=${leaseId}`, 1);
  await remove(`leases/${leaseId}`);
  // In one batch, so that the lease cannot end before it has the key. Its id is the revision of its
  // grant.
  const next = `l${fixture.api.service.position().revision + 1}`;
  const operations = [
    { operation: "grantLease", ttlMs: 500 },
    { operation: "putConfig", key: "leased/expired", value: 1, leaseId: next },
  ];
  expect((await post("batch", { operations })).body["answers"]).toMatchObject([
    { status: 201 },
    { status: 201 },
  ]);
  expect((await first(2)).map((event) => event["expired"])).toEqual([undefined, true]);
});

test("a wait keeps its queue position on another socket, and leaves the queue once no client renews it", async () => {
  const queueLength = async () => (await get("locks/s")).body["queueLength"];
  const hold = holdIn(await post("locks/s/acquire", { ttlMs: 60_000 }));
  const [lost, next] = [await fixture.client(), await fixture.client()];
  const kept = { name: "s", ttlMs: 60_000, waitMs: 60_000, idempotencyKey: "kept" };
  lost.socket.emit("lock:acquire", { name: "s", ttlMs: 1_000, waitMs: 60_000 });
  lost.socket.emit("lock:acquire", kept);
  await expect.poll(queueLength).toBe(2);
  lost.close();
  const granted = next.ask("lock:acquire", kept);
  await expect.poll(queueLength).toBe(1);
  expect(await next.ask("lock:release", { name: "s", ...hold, storeId: "other" })).toMatchObject({
    error: { code: "store_changed" },
  });
  await next.ask("lock:release", { name: "s", ...hold });
  expect(await granted).toMatchObject({
    ok: true,
    value: { name: "s", ticket: Number(hold.fence) + 2 },
  });
});

test("equal watches with previous versions are given one list, which is encoded once", async () => {
  await put("equal", 1);
  const targets = [{ kind: "config", key: "equal", previous: true }] as const;
  const watches = [1, 2].map(() =>
    fixture.api.service.openWatch({
      caller: thisNode,
      targets,
      from: null,
      onReady: () => undefined,
    }),
  );
  await put("equal", 2);
  const [first, second] = watches.map(
    (watch) => watch.ok && watch.value.next({ batchesMax: 8, bytesMax: 1e6 }),
  );
  for (const watch of watches) if (watch.ok) watch.value.close();
  assert(first && second && first.ok && second.ok);
  expect(first.value).toMatchObject([{ changes: [{ previous: { version: 1 } }] }]);
  expect(second.value).toBe(first.value);
});
