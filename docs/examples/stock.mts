import { createClient, KeyholdError, unwrap } from "@keyhold/client";

const client = createClient({
  endpoints: ["http://127.0.0.1:7001", "http://127.0.0.1:7002", "http://127.0.0.1:7003"],
});

// `unwrap` returns the value of a call, or throws its error.
const { modRevision } = await unwrap(client.config.put("warehouse/stock", 10));
const watch = client.watch({ prefix: "warehouse/", from: { revision: modRevision + 1 } });

// 1. Take the lock. The client renews it while the function runs, and then releases it.
await unwrap(
  client.locks.using("warehouse", { ttlMs: 15_000, waitMs: 30_000 }, async (hold) => {
    console.log(`holding the lock with fencing token ${hold.fence}`);

    // 2. Compare-and-set. `expect` fails if the key has changed, and `guard` if the lock is lost.
    const stock = await unwrap(client.config.get("warehouse/stock"));
    const conditions = { expect: { revision: stock.modRevision }, guard: hold };
    await unwrap(client.config.put("warehouse/stock", Number(stock.value) - 1, conditions));
  }),
);

// 3. The watch delivers every change in order, even if its node fails.
for await (const item of watch) {
  if (item.kind === "failed") throw new KeyholdError(item.error);
  if (item.kind !== "events") continue;
  for (const event of item.events)
    if (event.kind === "configPut") console.log(`the watch saw ${event.key} = ${event.value}`);
  break;
}
client.close();
