import { expect, test } from "vitest";
import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { must } from "../test-cluster-clients.ts";
import type { Connect } from "./ways.ts";

type Write = (
  config: KeyholdClient["config"],
  key: string,
  options: { readonly guard?: object; readonly revision: number },
) => Promise<{ readonly ok: boolean }>;

/** Each changes a key that holds a number at `revision`. */
const writes: Record<string, Write> = {
  put: (config, key, { revision: _, ...guard }) => config.put(key, 2, guard),
  // No socket and no batch carries it.
  "put of bytes": (config, key, { revision: _, ...guard }) =>
    config.put(key, Buffer.from("3"), { ...guard, contentType: "application/json" }),
  add: (config, key, { revision: _, ...guard }) => config.add(key, 10, guard),
  patch: (config, key, { revision, ...guard }) =>
    config.patch(key, { a: 4 }, { ...guard, expect: { revision } }),
  "patch of any version": (config, key, { revision: _, ...guard }) =>
    config.patch(key, { a: 4 }, guard),
  transaction: (config, key, { revision: _, ...guard }) =>
    config.transact({ writes: [{ key, value: 5 }] }, guard),
  delete: (config, key, { revision: _, ...guard }) => config.delete(key, guard),
  deletePrefix: (config, key, { revision: _, ...guard }) => config.deletePrefix(key, guard),
};

export function orderContract(connect: Connect): void {
  test("a write does not overtake an earlier write to its key", async () => {
    const { config } = await connect({ needsRest: true });
    const overtaken: string[] = [];
    for (const [name, earlier] of Object.entries(writes))
      for (const later of ["put", "put of bytes", "transaction"]) {
        const key = `order/${name}/${later}/k:`;
        const { modRevision: revision } = await must(config.put(key, 1));
        const results = await Promise.all(
          [earlier, writes[later]].map((write) => write(config, key, { revision })),
        );
        const [first, second] = results.map(({ value }) => value?.modRevision ?? value?.revision);
        if (!(first < second)) overtaken.push(`${later} overtook ${name}`);
      }
    expect(overtaken).toEqual([]);
  });

  test("a delete, an addition and a deletePrefix do not overtake a put of bytes", async () => {
    const { config } = await connect({ needsRest: true });
    const values: unknown[] = [];
    for (const name of ["delete", "add", "deletePrefix"]) {
      const key = `order/bytes/${name}/k:`;
      const put = writes["put of bytes"](config, key, { revision: 0 });
      await Promise.all([must(put), writes[name](config, key, { revision: 0 })]);
      const read = await config.get(key);
      values.push(read.ok ? read.value.value : read.error.code);
    }
    expect(values).toEqual(["key_not_found", 13, "key_not_found"]);
  });

  test("a patch and an update read after the put that creates their key", async () => {
    const { config } = await connect({ needsRest: true });
    const key = "order/created";
    await Promise.all([
      must(config.put(key, { put: 1 })),
      must(config.patch(key, { patch: 1 })),
      must(config.update(key, ({ value }) => ({ ...value, update: 1 }))),
    ]);
    expect((await must(config.get(key))).value).toEqual({ put: 1, patch: 1, update: 1 });
  });

  test("a purge does not overtake the put that replaces a secret", async () => {
    const { config } = await connect({ needsRest: true });
    const key = "order/secret";
    await must(config.put(key, { secret: 1 }));
    await Promise.all([
      must(config.patch(key, { secret: 2 })),
      must(config.put(key, "rotated")),
      must(config.purge(key, "all")),
    ]);
    expect(JSON.stringify((await must(config.history(key))).items)).not.toContain('"secret":');
  });

  test("the rollback of a prefix undoes the earlier writes, and no later one", async () => {
    const { config } = await connect({ needsRest: true });
    const key = "order/rollback/k";
    const { modRevision: toRevision } = await must(config.put(key, 1));
    const [, , added] = await Promise.all([
      must(config.patch(key, { a: 2 })),
      must(config.rollbackPrefix("order/rollback/", { toRevision })),
      must(config.add(key, 10)),
    ]);
    expect(added).toMatchObject({ value: 11, version: 4 });
  });

  test("of many puts to one key in one tick, the last one stays", async () => {
    const { config } = await connect();
    const puts = Array.from({ length: 10 }, (_, i) => must(config.put("order/many", i)));
    expect((await Promise.all(puts)).map(({ version }) => version)).toEqual([
      1, 2, 3, 4, 5, 6, 7, 8, 9, 10,
    ]);
    expect((await must(config.get("order/many"))).value).toBe(9);
  });

  test("a release does not overtake a write that it guards", async () => {
    const { config, locks } = await connect({ needsRest: true });
    const rejected: string[] = [];
    for (const [name, write] of Object.entries(writes)) {
      const key = `order/guarded/${name}/k:`;
      const { modRevision: revision } = await must(config.put(key, 1));
      // In an array, so that `using` does not await it.
      const [written] = await must(
        locks.using(key, { ttlMs: 60_000 }, (guard) => [write(config, key, { guard, revision })]),
      );
      if (!(await written).ok) rejected.push(name);
    }
    expect(rejected).toEqual([]);
  });
}
