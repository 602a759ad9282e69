import { type ClusterClient, createClusterClient } from "./admin/cluster.ts";
import { createIdentityClient, type IdentityClient } from "./admin/identity.ts";
import { checkArguments, withChecks } from "./arguments/arguments.ts";
import { clientSignatures, createClientParameters } from "./arguments/signatures.ts";
import { linkedController, onAbort, pause } from "./base/signals.ts";
import { reportUnseenOf } from "./base/unseen.ts";
import { type ConfigClient, createConfigClient } from "./config/config.ts";
import { createTransport, type Transport } from "./connection/transport.ts";
import { type Environment, hostEnvironment, isReadableOnce } from "./environment.ts";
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
  /** @category Optional */
  readonly groups: GroupClient;
  /** @category Optional */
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
   * Closes the client gracefully, within `timeoutMs` (default: the client's `requestTimeoutMs`).
   * Await it before `process.exit()`, so that the next process takes over immediately. Work that
   * may finish can do all that it could before, and work that must stop is told so.
   *
   * Schedules stop, and a running job may finish. If it is still running with a third of the time
   * left, or five seconds if that is less, its signal aborts, and another replica takes the tick
   * over.
   *
   * Other work must stop: `hold.signal` aborts with the reason `closed`, waits and watches end, and
   * new locks are refused. For watches, and for calls that began while a job was running, that
   * happens once the jobs have ended. Renewals, reads and writes continue until the functions of
   * `using`, `lead` and `join` have returned, their locks are released, and aborted calls have left
   * their queues.
   *
   * With `interrupt: true`, jobs must stop at once too. With `interrupt: false`, the holds that
   * exist may finish as jobs do, and the call waits for their release. A hold that is acquired
   * later must stop when they have ended.
   *
   * If a job, or a function under a lock, awaits this call, it waits only for the other work. A job
   * waits at most half of `timeoutMs`. The client closes after that function has returned, so do not
   * exit inside it. The limits of `schedule.stop` apply.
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
 * precedence over these variables. The files may be replaced while the client runs.
 *
 * Network and cluster failures are returned as a `Result`, never thrown. Programming errors are
 * thrown: this function and the client's methods throw TypeError for an unknown option, for an
 * argument of the wrong type, and for a guard or a condition that is null or undefined.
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
  checkArguments("createClient", createClientParameters, options);
  const settings = toSettings(options);
  const { controller, unlink } = linkedController([options.signal]);
  const transport = createTransport(settings, controller.signal);
  const { lifecycle } = transport;
  const { clock } = settings.environment;
  const locks = createLockClient(transport, { defaultOwner: settings.environment.owner });
  // The owner of an election is the value that observers act on, so it has no default.
  const electionLocks = createLockClient(transport, { reportsErrorsAsLoss: true });
  const elections = createElectionClient(transport, electionLocks);
  onAbort(controller.signal, () => reportUnseenOf(settings.environment));
  const close = () => {
    unlink();
    controller.abort(new Error("the client was closed"));
  };
  const shutDown: KeyholdClient["shutdown"] = async ({ interrupt, ...callOptions } = {}) => {
    lifecycle.shutDown(interrupt);
    let cancelHandOver = () => {};
    try {
      const timeoutMs = callTimeoutMs(settings, callOptions.timeoutMs);
      cancelHandOver = clock.setTimer(timeoutMs - Math.min(timeoutMs / 3, handOverMsMax), () =>
        lifecycle.handOverJobs(),
      );
      await drain(transport, callOptions);
    } finally {
      cancelHandOver();
      close();
    }
  };
  const client: KeyholdClient = {
    config: createConfigClient(transport),
    leases: createLeaseClient(transport),
    locks,
    // Schedules stop as soon as a shutdown begins.
    jobs: createJobClient({
      transport: { ...transport, ...lifecycle.outside },
      handOver: lifecycle.handOver,
    }),
    elections,
    groups: createGroupClient(transport, locks, elections),
    barriers: createBarrierClient(transport),
    cluster: createClusterClient(transport),
    identity: createIdentityClient(transport),
    watch: (watchOptions) => openWatch(transport, watchOptions),
    close,
    shutdown: async (shutdownOptions = {}) => {
      const { operations, runs } = lifecycle;
      const beganMs = clock.monotonicMs();
      // Other work may in turn wait for a job, which must return before it is handed over.
      const mayReturn = () =>
        (operations.areAllWaiting && transport.unfinished.isEmpty) ||
        (runs.awaits(operations) &&
          clock.monotonicMs() - beganMs >= callTimeoutMs(settings, shutdownOptions.timeoutMs) / 2);
      await operations.waitFor(clock, shutDown(shutdownOptions), mayReturn);
    },
  };
  return withChecks(client, clientSignatures, "", settings.environment);
}

/** The most time that a shutdown reserves at its end for jobs to stop and record their handover. */
const handOverMsMax = 5_000;

/** Waits for the work that may finish, and for every operation that may release a lock. */
async function drain(
  { settings, unfinished, lifecycle }: Transport,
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
    await new Promise<void>((resolve) => onAbort(lifecycle.inJob.closed, resolve));
    const { operations } = lifecycle;
    while (!unfinished.isEmpty || !operations.isIdle)
      await Promise.allSettled([...unfinished.toArray(), operations.idle()]);
    drained.abort();
  };
  void waitForAll();
  await paused;
}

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
  if (listed === undefined || isMalformed) {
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
  const sourceOf = (name: string, path: string): string | (() => string) =>
    isReadableOnce(path) ? read(name, path) : () => read(name, path);
  const fileIn = (name: string): ClientOptions["ca"] => {
    const path = environment.variable?.(name);
    return path === undefined ? undefined : sourceOf(name, path);
  };
  const token = environment.variable?.("KEYHOLD_TOKEN");
  return {
    ...given,
    endpoints: listed
      .split(",")
      .map((part) => part.trim())
      .filter((part) => part !== ""),
    token:
      given.token ?? (token?.startsWith("@") ? sourceOf("KEYHOLD_TOKEN", token.slice(1)) : token),
    ca: given.ca ?? fileIn("KEYHOLD_CA_FILE"),
    cert: given.cert ?? fileIn("KEYHOLD_CERT_FILE"),
    key: given.key ?? fileIn("KEYHOLD_KEY_FILE"),
  };
}
