import { expect, onTestFinished } from "vitest";
import { createClient } from "../../../openapi/client/index.ts";
import { loadSettings } from "../../../src/node/settings/settings.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { freePorts } from "../../kit/ports.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";

const silent = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};
const fail = (error: unknown) => {
  throw error;
};
const must = async (call) => {
  const result = await call;
  return result.ok
    ? result.value
    : expect.unreachable(`${result.error.code}: ${result.error.detail}`);
};

/**
 * Writes a key three times and deletes another, runs lock operations on a real node, restarts it,
 * and rolls back.
 */
export async function rollBackAfterLockTraffic(operations: number): Promise<void> {
  const [peerPort, apiPort] = await freePorts(2);
  const flags = { dataDir: temporaryDirectory(), peerPort, apiPort };
  const config = await must(
    loadSettings({ flags, env: {}, configFile: undefined, readText: () => "" }),
  );
  const start = () => startNode(config, { logger: silent, onFatal: fail, onRetired: fail });
  let node = await start();
  onTestFinished(() => node.stop());
  const client = createClient({
    endpoints: [`http://127.0.0.1:${apiPort}`],
    requestTimeoutMs: 60_000,
  });
  onTestFinished(() => client.close());

  await must(client.config.put("payments/gone", true));
  const written = [];
  for (const size of [10, 20, 30])
    written.push(await must(client.config.put("payments/pool", { size })));
  await must(client.config.delete("payments/gone"));
  const lockers = Math.min(100, operations / 2);
  await Promise.all(
    Array.from({ length: lockers }, async (_, locker) => {
      for (let done = 0; done < operations / lockers; done += 2)
        await must(client.locks.using(`lock/${locker}`, { ttlMs: 60_000 }, () => undefined));
    }),
  );
  await node.stop();
  node = await start();

  const first = written[0].modRevision;
  expect(await client.config.get("payments/pool", { revision: first })).toMatchObject({
    error: { code: "compacted" },
  });
  const { items } = await must(client.config.history("payments/pool"));
  expect(items.map(({ value }) => value.size)).toEqual([30, 20, 10]);
  expect((await must(client.config.diff("payments/pool", { from: first }))).changes).toMatchObject([
    { before: 10, value: 30 },
  ]);
  const changes = await must(client.config.changes("payments/", { sinceRevision: first }));
  expect(changes).toMatchObject({
    complete: true,
    items: [{ kind: "configDeleted" }, { version: 3 }, { version: 2 }],
  });
  await must(client.config.rollback("payments/pool", { toRevision: written[1].modRevision }));
  expect((await must(client.config.get("payments/pool"))).value).toEqual({ size: 20 });
  const rolledBack = await must(client.config.rollbackPrefix("payments/", { toRevision: first }));
  expect(rolledBack).toMatchObject({ restored: ["payments/gone", "payments/pool"], deleted: [] });
  expect((await must(client.config.get("payments/pool"))).value).toEqual({ size: 10 });
}
