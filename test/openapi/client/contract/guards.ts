import { expect, test } from "vitest";
import type { Guard, KeyholdClient } from "../../../../openapi/client/index.ts";
import { must } from "../test-cluster-clients.ts";
import type { Connect } from "./ways.ts";

const ttlMs = 60_000;

type Write = (
  config: KeyholdClient["config"],
  key: string,
  guard: Guard,
) => Promise<{ readonly ok: boolean }>;

const increment = async (config: KeyholdClient["config"], key: string) =>
  Number((await must(config.get(key))).value) + 1;

const writes: Record<string, Write> = {
  put: async (config, key, guard) => config.put(key, await increment(config, key), { guard }),
  add: (config, key, guard) => config.add(key, 1, { guard }),
  patch: (config, key, guard) => config.patch(key, { patched: true }, { guard }),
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

export function guardContract(connect: Connect): void {
  test.each(Object.entries(writes))(
    "%s writes only while the lock is held",
    async (name, write) => {
      const { config, locks } = await connect();
      const key = `guarded/${name}`;
      await must(config.put(key, 1));
      const hold = await must(locks.acquire(key, { ttlMs }));
      expect(await write(config, key, hold)).toMatchObject({ ok: true });
      const ofAnotherStore = { name: key, fence: hold.fence, storeId: "0123456789abcdef" };
      expect(await write(config, key, ofAnotherStore)).toMatchObject({
        error: { code: "store_changed" },
      });

      await must(locks.break(key));
      const { fence } = await must((await connect()).locks.acquire(key, { ttlMs }));
      expect(await write(config, key, hold)).toMatchObject({
        error: { code: "not_holder", holderFence: fence },
      });
      const value = name === "patch" ? { patched: true } : 2;
      expect(await must(config.get(key))).toMatchObject({ value, version: 2 });
    },
  );

  test("a patch that changes nothing still checks its guard", async () => {
    const { config, locks } = await connect();
    await must(config.put("same", { a: 1 }));
    const guard = await must(locks.acquire("same", { ttlMs }));
    expect(await must(config.patch("same", { a: 1 }, { guard }))).toMatchObject({ version: 1 });
    await must(guard.release());
    expect(await config.patch("same", { a: 1 }, { guard })).toMatchObject({
      error: { code: "not_holder" },
    });
  });

  test("concurrent additions each keep their guard", async () => {
    const { config } = await connect();
    const guard = { name: "never-held", fence: 1 };
    const all = await Promise.all(
      Array.from({ length: 8 }, () => config.add("many", 1, { guard })),
    );
    expect(all).toMatchObject(Array(8).fill({ error: { code: "not_holder" } }));
  });

  test("a guard satisfies preconditionRequired, as it does for a put", async () => {
    const { config, locks } = await connect();
    await must(config.put("careful/a", { a: 1 }));
    await must(config.policies.set("careful/", { preconditionRequired: true }));
    const guard = await must(locks.acquire("careful", { ttlMs }));
    const transaction = { writes: [{ key: "careful/a", value: 2 }] };
    expect(await config.transact(transaction)).toMatchObject({
      error: { code: "precondition_required" },
    });
    expect(await config.transact(transaction, { guard })).toMatchObject({ ok: true });
  });

  test("a guarded write needs permission to read the lock", async () => {
    const { config } = await connect({
      grants: [{ kind: "config", verbs: ["read", "write"], prefix: "" }],
    });
    await must(config.put("k", 1));
    for (const [name, write] of Object.entries(writes))
      expect(await write(config, "k", { name: "secret", fence: 1 }), name).toMatchObject({
        error: { code: "permission_denied", name: "secret" },
      });
  });

  test("a reentrant hold guards writes until both holders have released it", async () => {
    const { locks, config } = await connect();
    const outer = await must(locks.acquire("twice", { ttlMs, reentryKey: "job" }));
    const inner = await must(locks.acquire("twice", { ttlMs, reentryKey: "job" }));
    await must(inner.release());
    await inner.release();
    await must(config.put("reentered", 1, { guard: outer }));
    await must(outer.release());
    expect(await config.put("reentered", 2, { guard: outer })).toMatchObject({
      error: { code: "not_holder" },
    });
    expect(await config.delete("reentered", { guard: outer })).toMatchObject({
      error: { code: "not_holder" },
    });
  });
}
