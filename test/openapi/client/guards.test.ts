/** `guard` on the writes that compute a value or change several keys. */
import { expect, onTestFinished, test } from "vitest";
import { createClient, type Guard, type KeyholdClient } from "../../../openapi/client/index.ts";
import { startGuardedApi } from "../../kit/api/guarded-api.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

type Write = (
  config: KeyholdClient["config"],
  key: string,
  guard: Guard,
) => Promise<{ readonly ok: boolean }>;

const increment = async (config: KeyholdClient["config"], key: string) =>
  Number((await must(config.get(key))).value) + 1;

const writes: Record<string, Write> = {
  add: (config, key, guard) => config.add(key, 1, { guard }),
  patch: async (config, key, guard) => config.patch(key, await increment(config, key), { guard }),
  transact: async (config, key, guard) =>
    config.transact({ writes: [{ key, value: await increment(config, key) }] }, { guard }),
  otherwise: async (config, key, guard) =>
    config.transact(
      {
        conditions: [{ key, expect: "absent" }],
        writes: [],
        otherwise: [{ key, value: await increment(config, key) }],
      },
      { guard },
    ),
};

test.each(Object.entries(writes))("%s writes only while the lock is held", async (name, write) => {
  const { config, locks } = connect();
  const key = `guarded/${name}`;
  await must(config.put(key, 1));
  const hold = await must(locks.acquire(key, { ttlMs: 60_000 }));
  expect(await write(config, key, hold)).toMatchObject({ ok: true });
  const ofAnotherStore = { name: key, fence: hold.fence, storeId: "0123456789abcdef" };
  expect(await write(config, key, ofAnotherStore)).toMatchObject({
    error: { code: "store_changed" },
  });

  await must(locks.break(key));
  const { fence } = await must(connect().locks.acquire(key, { ttlMs: 60_000 }));
  expect(await write(config, key, hold)).toMatchObject({
    error: { code: "not_holder", holderFence: fence },
  });
  expect(await must(config.get(key))).toMatchObject({ value: 2, version: 2 });
});

test("a patch that changes nothing still checks its guard", async () => {
  const { config, locks } = connect();
  await must(config.put("same", { a: 1 }));
  const guard = await must(locks.acquire("same", { ttlMs: 60_000 }));
  expect(await must(config.patch("same", { a: 1 }, { guard }))).toMatchObject({ version: 1 });
  await must(guard.release());
  expect(await config.patch("same", { a: 1 }, { guard })).toMatchObject({
    error: { code: "not_holder" },
  });
});

test("guarded additions are not batched, which would drop their guard", async () => {
  const { config } = connect();
  const guard = { name: "never-held", fence: 1 };
  const all = await Promise.all(Array.from({ length: 8 }, () => config.add("many", 1, { guard })));
  expect(all).toMatchObject(Array(8).fill({ error: { code: "not_holder" } }));
});

test("a guard satisfies preconditionRequired, as it does for a put", async () => {
  const { config, locks } = connect();
  await must(config.put("careful/a", { a: 1 }));
  await must(config.policies.set("careful/", { preconditionRequired: true }));
  const guard = await must(locks.acquire("careful", { ttlMs: 60_000 }));
  const transaction = { writes: [{ key: "careful/a", value: 2 }] };
  expect(await config.transact(transaction)).toMatchObject({
    error: { code: "precondition_required" },
  });
  expect(await config.transact(transaction, { guard })).toMatchObject({ ok: true });
});

test.each(Object.entries(writes))("%s needs permission to read the lock", async (_, write) => {
  const guarded = await startGuardedApi();
  onTestFinished(guarded.on.stop);
  const token = await guarded.principal([{ kind: "config", verbs: ["read", "write"], prefix: "" }]);
  const client = createClient({ endpoints: [guarded.on.url], token });
  onTestFinished(() => client.shutdown());
  await must(client.config.put("k", 1));
  expect(await write(client.config, "k", { name: "secret", fence: 1 })).toMatchObject({
    error: { code: "permission_denied", name: "secret" },
  });
});
