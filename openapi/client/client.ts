/**
 * This file puts the parts of a client together.
 */
import { type BarrierClient, createBarrierClient } from "./barriers.ts";
import { type ClusterClient, createClusterClient } from "./cluster.ts";
import { type ConfigClient, createConfigClient } from "./config.ts";
import { createElectionClient, type ElectionClient } from "./elections.ts";
import { linkedController } from "./environment.ts";
import { createGroupClient, type GroupClient } from "./groups.ts";
import { createIdentityClient, type IdentityClient } from "./identity.ts";
import { createLeaseClient, type LeaseClient } from "./leases.ts";
import { createLockClient, type LockClient } from "./locks.ts";
import { type ClientOptions, toSettings } from "./options.ts";
import { createTransport } from "./transport.ts";
import { openWatch, type Watch, type WatchOptions } from "./watch.ts";

/**
 * One client of a cluster. Its parts share an endpoint, the options and the end: after `close` every call ends with `aborted`.
 */
export type KeyholdClient = {
  readonly config: ConfigClient;
  readonly leases: LeaseClient;
  readonly locks: LockClient;
  readonly elections: ElectionClient;
  readonly groups: GroupClient;
  readonly barriers: BarrierClient;
  readonly cluster: ClusterClient;
  readonly identity: IdentityClient;
  /**
   * Changes as they are committed, in the order of revisions, with no gap and no repeat; see WatchOptions. Iterate it once.
   *
   * @example
   * ```ts
   * for await (const item of client.watch({ prefix: "payments/" })) {
   *   if (item.kind === "events") for (const event of item.events) console.log(item.revision, event.kind);
   * }
   * ```
   */
  readonly watch: (options: WatchOptions) => Watch;
  /**
   * Ends every call, watch, live copy and hold of this client; calls end with `aborted`. Holds are not released: they end with their TTL.
   *
   * @example
   * ```ts
   * client.close();
   * ```
   */
  readonly close: () => void;
};

/**
 * A client of the cluster at `options.endpoints`, or of the node at one URL. Opens nothing until it is used. Throws TypeError for options
 * that can never work, and so do calls. Every other failure is a Result.
 *
 * @example
 * ```ts
 * const client = createClient({ endpoints: ["http://127.0.0.1:7001", "http://127.0.0.1:7002"] });
 * const entry = await client.config.get("payments/pool");
 * console.log(entry.ok ? entry.value.value : entry.error.code);
 * client.close();
 * ```
 */
export function createClient(options: ClientOptions | string): KeyholdClient {
  const settings = toSettings(options);
  const { controller, unlink } = linkedController([typeof options === "string" ? undefined : options.signal]);
  const transport = createTransport(settings, controller.signal);
  const locks = createLockClient(transport);
  const elections = createElectionClient(transport, locks);
  return {
    config: createConfigClient(transport),
    leases: createLeaseClient(transport),
    locks,
    elections,
    groups: createGroupClient(transport, locks, elections),
    barriers: createBarrierClient(transport),
    cluster: createClusterClient(transport),
    identity: createIdentityClient(transport),
    watch: (watchOptions) => openWatch(transport, watchOptions),
    close: () => {
      unlink();
      controller.abort(new Error("the client was closed"));
    },
  };
}
