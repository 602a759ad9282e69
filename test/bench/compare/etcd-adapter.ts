/** Runs the workloads over etcd's gRPC API. The callers share up to sixteen connections. */

import { at, unreachable } from "../../../src/base/assert.ts";
import type { Operation } from "../closed-loop.ts";
import { keyNames } from "../key-names.ts";
import type { Adapter, AdapterPlan } from "./adapters.ts";
import { EtcdClient } from "./etcd-client.ts";

const connectionsMax = 16;
/** Longer than any measurement, so that nothing needs to be renewed. */
const ttlSeconds = 3_600;

/** Opens the connections; for locks, every client gets a lease first. */
export async function openEtcd(plan: AdapterPlan): Promise<Adapter> {
  const connections = Array.from(
    { length: Math.min(connectionsMax, plan.clients) },
    (_, index) => new EtcdClient(at(plan.urls, (plan.firstClient + index) % plan.urls.length)),
  );
  const of = (client: number) => at(connections, client % connections.length);
  const locks = plan.work === "lock" || plan.work === "contended-lock";
  const leases = await Promise.all(
    Array.from({ length: locks ? plan.clients : 0 }, (_, index) => of(index).grant(ttlSeconds)),
  );
  return {
    operation: operationOf(plan, {
      of,
      leaseOf: (client) => at(leases, client - plan.firstClient),
    }),
    close: () => {
      for (const connection of connections) connection.close();
    },
  };
}

type Clients = {
  readonly of: (client: number) => EtcdClient;
  readonly leaseOf: (client: number) => number;
};

function operationOf({ work, bytes, keys }: AdapterPlan, { of, leaseOf }: Clients): Operation {
  const value = "x".repeat(bytes);
  const nextKey = keyNames(keys);
  const revisions = new Map<number, number>();
  const lockCycle = async (client: number, name: string) =>
    of(client).unlock(await of(client).lock(name, leaseOf(client)));
  switch (work) {
    case "put":
      return async (client) => void (await of(client).put(nextKey(), value));
    case "get":
      return async (client) => void (await of(client).get(nextKey()));
    case "stale-get":
      return async (client) => void (await of(client).get(nextKey(), { serializable: true }));
    case "cas":
      return async (client) => {
        const key = `bench/own/${client}`;
        const known = revisions.get(client);
        const written =
          known === undefined
            ? await of(client).put(key, value)
            : await of(client).putIf(key, value, known);
        if (written === undefined) throw new Error("the key has another revision");
        revisions.set(client, written);
      };
    case "lock":
      return (client) => lockCycle(client, `lock/own/${client}`);
    case "contended-lock":
      return (client) => lockCycle(client, "lock/shared");
    default:
      return unreachable(work);
  }
}
