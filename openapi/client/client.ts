import { type ClusterClient, createClusterClient } from "./admin/cluster.ts";
import { createIdentityClient, type IdentityClient } from "./admin/identity.ts";
import { checked, withChecks } from "./arguments/arguments.ts";
import { clientSignatures, createClientSignature } from "./arguments/signatures.ts";
import { linkedController, pause } from "./base/signals.ts";
import { type ConfigClient, createConfigClient } from "./config/config.ts";
import { createTransport, type Transport } from "./connection/transport.ts";
import { type Environment, hostEnvironment } from "./environment.ts";
import { createJobClient, type JobClient } from "./jobs/jobs.ts";
import { type BarrierClient, createBarrierClient } from "./locks/barriers.ts";
import { createElectionClient, type ElectionClient } from "./locks/elections.ts";
import { createGroupClient, type GroupClient } from "./locks/groups.ts";
import { createLeaseClient, type LeaseClient } from "./locks/leases.ts";
import { createLockClient, type LockClient } from "./locks/locks.ts";
import { type CallOptions, type ClientOptions, callTimeoutMs, toSettings } from "./options.ts";
import { openWatch, type Watch, type WatchOptions } from "./watches/watch.ts";

/** A client of one cluster. All its parts share the same endpoints, options and lifetime. */
export type KeyholdClient = {
  readonly config: ConfigClient;
  readonly leases: LeaseClient;
  readonly locks: LockClient;
  readonly jobs: JobClient;
  readonly elections: ElectionClient;
  readonly groups: GroupClient;
  readonly barriers: BarrierClient;
  readonly cluster: ClusterClient;
  readonly identity: IdentityClient;
  /**
   * Watches committed changes in revision order, without gaps or duplicates, and fails over to
   * another node when needed. Iterate the result only once. Throws TypeError unless exactly one of
   * `prefix` and `targets` is given.
   *
   * @example
   * ```ts
   * for await (const item of client.watch({ prefix: "payments/" })) {
   *   if (item.kind === "failed") throw new KeyholdError(item.error);
   *   if (item.kind === "events") for (const event of item.events) console.log(item.revision, event.kind);
   * }
   * ```
   */
  readonly watch: (options: WatchOptions) => Watch;
  /**
   * Closes the client, with all its calls, watches, live configs and holds. Pending and later calls
   * fail with `aborted`, and waiters leave their queues. Every `hold.signal` aborts, but a lock is
   * released only when its work is known to have stopped: when the function of `using`, `lead` or
   * `join` returns, or when you call `hold.release()`. Otherwise it expires with its TTL.
   *
   * @example
   * ```ts
   * client.close();
   * ```
   */
  readonly close: () => void;
  /**
   * Closes the client gracefully. It refuses new locks, ends waits and watches, and aborts every
   * `hold.signal` to ask the work to stop. Renewals, reads and writes continue until the functions
   * of `using`, `lead` and `join` have returned and their locks are released, for at most
   * `timeoutMs` (default: the client's `requestTimeoutMs`). Then it closes the client. Await it
   * before `process.exit()`, so that the next process takes over immediately. Do not await it
   * inside that work.
   *
   * Schedules stop, and a scheduled job that is running may finish. If it is still running with a
   * third of the time left, or five seconds if that is less, its signal aborts, and another replica
   * takes the tick over. A run of `locks.once` without `rerun` may finish too.
   *
   * With `interrupt: true`, jobs are asked to stop at once. With `interrupt: false`, holds stay
   * `held`, and their signals abort only when the time is up.
   *
   * @example
   * ```ts
   * await client.shutdown({ timeoutMs: 25_000 });
   * ```
   */
  readonly shutdown: (options?: CallOptions & { readonly interrupt?: boolean }) => Promise<void>;
};

/**
 * Creates a client for the cluster at `options.endpoints`, or for one node's URL. It does not
 * connect until the first call.
 *
 * Without `endpoints`, it reads `KEYHOLD_ENDPOINTS`, `KEYHOLD_TOKEN` (a token or `@FILE`),
 * `KEYHOLD_CA_FILE`, `KEYHOLD_CERT_FILE` and `KEYHOLD_KEY_FILE`, as the CLI does. Options take
 * precedence over these variables.
 *
 * Network and cluster failures are returned as a `Result`, never thrown. Programming errors are
 * thrown: this function and the client's methods throw TypeError for invalid options. That includes
 * an unsupported option on a write that looks like a condition or a TTL, such as `ifRevision`. A
 * read only warns about such an option, and every call warns once about a misspelled one.
 *
 * @example
 * ```ts
 * const client = createClient({ endpoints: ["http://127.0.0.1:7001", "http://127.0.0.1:7002"] });
 * const entry = await unwrap(client.config.get("payments/pool"));
 * console.log(entry.value);
 * client.close();
 * ```
 */
export function createClient(given: Partial<ClientOptions> | string = {}): KeyholdClient {
  const options = withVariables(given);
  const { warn } = { ...hostEnvironment, ...options.environment };
  const settings = checked("createClient", createClientSignature, warn, toSettings)(options);
  const { controller, unlink } = linkedController([options.signal]);
  const closing = linkedController([controller.signal]).controller;
  // Scheduled jobs, and `locks.once` without `rerun`, are interrupted at once only by `interrupt:
  // true`, because their tick could be lost.
  const interruptingAll = linkedController([controller.signal]).controller;
  const interruptingHolds = linkedController([interruptingAll.signal]).controller;
  const handingOver = linkedController([interruptingAll.signal]).controller;
  const transport = createTransport(settings, closing.signal, {
    interrupted: interruptingHolds.signal,
    stopped: controller.signal,
  });
  const locks = createLockClient(transport, settings.environment.owner);
  const { once } = createLockClient(
    { ...transport, interrupted: interruptingAll.signal },
    settings.environment.owner,
  );
  // The owner of an election is the value that observers act on, so it has no default.
  const elections = createElectionClient(transport, createLockClient(transport));
  const close = () => {
    unlink();
    controller.abort(new Error("the client was closed"));
  };
  const client: KeyholdClient = {
    config: createConfigClient(transport),
    leases: createLeaseClient(transport),
    locks: {
      ...locks,
      once: (name, terms, job) => (terms?.rerun ? locks.once : once)(name, terms, job),
    },
    jobs: createJobClient({ transport, handOver: handingOver.signal }),
    elections,
    groups: createGroupClient(transport, locks, elections),
    barriers: createBarrierClient(transport),
    cluster: createClusterClient(transport),
    identity: createIdentityClient(transport),
    watch: (watchOptions) => openWatch(transport, watchOptions),
    close,
    shutdown: async ({ interrupt, ...callOptions } = {}) => {
      closing.abort(new Error("the client was closed"));
      if (interrupt ?? true)
        (interrupt ? interruptingAll : interruptingHolds).abort(closing.signal.reason);
      let cancelHandOver = () => {};
      try {
        const timeoutMs = callTimeoutMs(settings, callOptions.timeoutMs);
        cancelHandOver = settings.environment.clock.setTimer(
          timeoutMs - Math.min(timeoutMs / 3, handOverMsMax),
          () => handingOver.abort(),
        );
        await drain(transport, callOptions);
      } finally {
        cancelHandOver();
        close();
      }
    },
  };
  return withChecks(client, clientSignatures, warn);
}

/** The most time that a shutdown reserves at its end for jobs to stop and record their handover. */
const handOverMsMax = 5_000;

/** Waits until no operation is left that may release a lock. */
async function drain(
  { settings, unfinished }: Transport,
  { timeoutMs, signal }: CallOptions,
): Promise<void> {
  const drained = new AbortController();
  const paused = pause(
    settings.environment.clock,
    callTimeoutMs(settings, timeoutMs),
    drained.signal,
    signal,
  );
  const waitForAll = async () => {
    while (!unfinished.isEmpty) await Promise.allSettled(unfinished.toArray());
    drained.abort();
  };
  void waitForAll();
  await paused;
}

/**
 * Likely misspellings of `endpoints`. If one were ignored, the client would connect to the cluster
 * in `KEYHOLD_ENDPOINTS` instead.
 */
const misspellings = ["endpoint", "url", "urls", "baseUrl", "host", "hosts"];

/**
 * Completes options without `endpoints` from the variables that the CLI reads too. With
 * `endpoints`, no variable is read, so that a token is never sent to a cluster that it was not
 * meant for. Throws TypeError if no endpoint is known or a file is unreadable.
 */
function withVariables(given: Partial<ClientOptions> | string): ClientOptions {
  if (typeof given === "string") return { endpoints: [given] };
  if (Array.isArray(given?.endpoints)) return given as ClientOptions;
  const environment: Environment = { ...hostEnvironment, ...given?.environment };
  const listed = environment.variable?.("KEYHOLD_ENDPOINTS");
  const isMalformed = given === null || Array.isArray(given) || given.endpoints !== undefined;
  if (listed === undefined || isMalformed || misspellings.some((name) => name in given)) {
    throw new TypeError(
      'createClient needs { endpoints: ["http://HOST:7001", ...] }, or the URL of one node, or the variable KEYHOLD_ENDPOINTS',
    );
  }
  const read = (name: string, path: string): string => {
    try {
      return environment.readFile?.(path) ?? "";
    } catch (error) {
      throw new TypeError(`cannot read ${path}, which ${name} names: ${String(error)}`);
    }
  };
  const fileIn = (name: string): string | undefined => {
    const path = environment.variable?.(name);
    return path === undefined ? undefined : read(name, path);
  };
  const token = environment.variable?.("KEYHOLD_TOKEN");
  return {
    ...given,
    endpoints: listed
      .split(",")
      .map((part) => part.trim())
      .filter((part) => part !== ""),
    token:
      given.token ?? (token?.startsWith("@") ? () => read("KEYHOLD_TOKEN", token.slice(1)) : token),
    ca: given.ca ?? fileIn("KEYHOLD_CA_FILE"),
    cert: given.cert ?? fileIn("KEYHOLD_CERT_FILE"),
    key: given.key ?? fileIn("KEYHOLD_KEY_FILE"),
  };
}
