import { afterAll, beforeAll } from "vitest";
import {
  type ClientOptions,
  createClient,
  type KeyholdClient,
  type Result,
} from "../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../src/server/test-cluster.ts";
import { memoryParent } from "../../kit/memory-parent.ts";

/** In memory if possible, because these tests make thousands of writes, and none is about syncs. */
export const parentFolder = memoryParent();

/**
 * Starts a node for the calling test file, and returns a factory for clients that are closed
 * afterwards.
 */
export function withTestCluster() {
  let cluster: TestCluster;
  const clients: KeyholdClient[] = [];
  beforeAll(async () => {
    cluster = await createTestCluster({ parentFolder });
  });
  afterAll(async () => {
    for (const client of clients) client.close();
    await cluster.stop();
  });
  const connect = (options?: Partial<ClientOptions>): KeyholdClient => {
    const client = createClient({ endpoints: cluster.endpoints, ...options });
    clients.push(client);
    return client;
  };
  return Object.assign(connect, { endpoints: () => cluster.endpoints, cluster: () => cluster });
}

/** The length of a lock's queue. */
export async function waitersOf(client: KeyholdClient, name: string): Promise<number> {
  const lock = await client.locks.inspect(name);
  return lock.ok ? lock.value.queueLength : Number.NaN;
}

/** The value of a call that must succeed. */
export async function must<Value>(call: Promise<Result<Value, unknown>>): Promise<Value> {
  const result = await call;
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
