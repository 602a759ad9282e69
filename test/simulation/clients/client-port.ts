import { openAt } from "../../../api/watch/watch-opening.ts";
import { anyone, type Caller } from "../../../src/core/machine/caller.ts";
import type { CommandBody, CommandResults } from "../../../src/core/machine/command.ts";
import type { LeaseId, Revision } from "../../../src/core/machine/types.ts";
import { toLogIndex } from "../../../src/core/raft/types.ts";
import type {
  KeyholdService,
  StorePosition,
  Watch,
  WatchSnapshot,
} from "../../../src/core/service/service.ts";
import type { Report } from "../checks/finding.ts";
import type { RandomStream } from "../world/random.ts";
import type { Scheduler } from "../world/scheduler.ts";
import type { SimNode } from "../world/sim-node.ts";
import { type ClientResult, resultOf } from "./client-result.ts";
import { idempotencyHeaders, type RestCall, type RestResponse } from "./rest-codec.ts";
import { RestPort, type RestValue } from "./rest-port.ts";

/** The target node, the request id and the timeout. */
export type CallOptions = {
  readonly node: number;
  readonly requestId: string | null;
  readonly timeoutMs: number;
};

/** A command that was sent with a request id. */
export type NamedRequest = { readonly body: CommandBody; readonly requestId: string };

/** The cluster that clients connect to. */
type Target = {
  readonly nodes: readonly SimNode[];
  /** The machine that listens at a node's address. */
  readonly machineAt: (node: number) => SimNode | undefined;
  /** The probability that a request or its response is lost. */
  readonly loss: () => number;
};

const delayMsMean = 1;
/** The number of requests kept for a retry against a re-created cluster. */
const namedMax = 10;

type BodyOf<Kind extends CommandBody["kind"]> = Extract<CommandBody, { readonly kind: Kind }>;

/** A shared abort reason. The default one would capture a stack trace for each call. */
const hungUpReason = "hung up";

/**
 * The deadline of an acquire, in timeouts. The wait starts when its command completes, and its
 * timer keeps the old rate if the clock's rate changes, by a factor of up to four.
 */
const waitsMax = 6;

/**
 * Carries all clients' calls to the nodes. It delays them, loses requests and responses, and fails
 * them when the node crashes.
 */
export class ClientPort {
  readonly #counts = { crowds: 0, revisionsReached: 0, calls: 0, unknown: 0, notDone: 0 };
  readonly #scheduler: Scheduler;
  readonly #random: RandomStream;
  readonly #report: Report;
  readonly #api: RestPort;
  /** Null unless clients use the REST API. */
  readonly #rest: RestPort | null;
  #target: Target = { nodes: [], machineAt: () => undefined, loss: () => 0 };
  /**
   * Counts the clusters created at these addresses. `#incarnationOf` has the one in which each
   * store id was first seen.
   */
  #incarnation = 0;
  #recognized: string | null = null;
  readonly #incarnationOf = new Map<string, number>();
  readonly #named: NamedRequest[] = [];
  /** The newest revision that any client has received. */
  newestRevision = 0;
  /**
   * The newest position that any node has reported. `#sinceOf` has the position at each request's
   * first attempt.
   */
  #seen: StorePosition | null = null;
  readonly #sinceOf = new Map<string, StorePosition | null>();

  /** With `rest`, calls use the nodes' API instead of their services. */
  constructor(
    world: { readonly scheduler: Scheduler; readonly random: RandomStream; readonly rest: boolean },
    report: Report,
  ) {
    this.#api = new RestPort({
      ...world,
      report,
      onPosition: (position) => this.#onPosition(position),
    });
    this.#rest = world.rest ? this.#api : null;
    this.#scheduler = world.scheduler;
    this.#random = world.random;
    this.#report = report;
  }

  get counts(): Readonly<Record<string, number>> {
    return { ...this.#counts, ...this.#rest?.counts };
  }

  /** Switches to another cluster. Positions seen in the previous one are kept. */
  goTo(target: Target): void {
    this.#target = target;
    this.newestRevision = 0;
    this.#recognized = null;
    this.#incarnation++;
  }

  /** Recent requests that have an id and started after a store was seen. */
  get named(): readonly NamedRequest[] {
    return this.#named.slice();
  }

  get nowMs(): number {
    return this.#scheduler.nowMs;
  }

  get nodeCount(): number {
    return this.#target.nodes.length;
  }

  /** The machine that listens at a node's address. */
  machineAt(node: number): SimNode | undefined {
    return this.#target.machineAt(node);
  }

  /** The current probability that a request or its response is lost. */
  get loss(): number {
    return this.#target.loss();
  }

  after(delayMs: number, run: () => void): void {
    this.#scheduler.after(delayMs, run);
  }

  /** Sends a command. Calls `done` once, at the latest shortly after `timeoutMs`. */
  execute<Kind extends CommandBody["kind"]>(
    body: BodyOf<Kind>,
    options: CallOptions & { readonly skipsApi?: true; readonly caller?: Caller },
    done: (answer: ClientResult<CommandResults[Kind]>) => void,
  ): void {
    const { requestId, timeoutMs } = options;
    const since = this.#begin(requestId);
    if (requestId !== null && since !== null && !options.skipsApi) this.#keep({ body, requestId });
    this.#call(options, done, (node, reply) => {
      if (this.#rest !== null && !options.skipsApi)
        return this.#rest.execute(
          node,
          body,
          { requestId, since, holdMs: timeoutMs, signal: null },
          reply,
        );
      node.call(
        { what: body.kind, withinMs: timeoutMs },
        (service) =>
          this.#observe(service).execute<Kind>(body, {
            caller: options.caller ?? anyone,
            requestId,
            since,
            timeoutMs,
          }),
        (result) => reply(resultOf(result)),
      );
    });
  }

  /** Sends any REST request with `RestPort.request`. */
  request(
    call: RestCall,
    options: CallOptions,
    done: (answer: ClientResult<RestResponse>) => void,
  ): void {
    const { requestId } = options;
    const headers = {
      ...call.headers,
      ...idempotencyHeaders({ requestId, since: this.#begin(requestId) }),
    };
    this.#call(options, done, (node, reply) =>
      this.#api.request(node, { ...call, headers }, reply),
    );
  }

  /** Renews a lease of a specific store with `RestPort.renewIn`. */
  renewIn(
    storeId: string,
    leaseId: LeaseId,
    options: CallOptions,
    done: (answer: ClientResult<string | null>) => void,
  ): void {
    this.#call(options, done, (node, reply) => this.#api.renewIn(storeId, node, leaseId, reply));
  }

  /** Grants many leases that are never renewed. */
  crowd(
    {
      leases,
      ttlMs,
      spreadMs,
    }: { readonly leases: number; readonly ttlMs: number; readonly spreadMs: number },
    random: RandomStream,
  ): void {
    this.#counts.crowds++;
    const body = { kind: "leaseGrant", ttlMs, owner: null } as const;
    // Simultaneous requests go to one node, so that their leases start at the same cluster time.
    const one = random.integer(0, this.nodeCount - 1);
    for (let left = leases; left > 0; left--) {
      const node = spreadMs === 0 ? one : random.integer(0, this.nodeCount - 1);
      const call = (): void =>
        this.execute<"leaseGrant">(
          body,
          { node, requestId: null, timeoutMs: 2000 },
          () => undefined,
        );
      this.after(random.between(0, spreadMs), call);
    }
  }

  /** Waits in the lock's queue through one node. The client disconnects when the call times out. */
  acquire(
    body: BodyOf<"lockAcquire">,
    options: CallOptions,
    done: (answer: ClientResult<CommandResults["lockAcquire"]>) => void,
  ): void {
    const { requestId, timeoutMs } = options;
    const since = this.#begin(requestId);
    const hangUp = new AbortController();
    const hungUp = (answer: ClientResult<CommandResults["lockAcquire"]>): void => {
      // Some clients die silently, and the node keeps waiting.
      if (!this.#random.chance(0.3)) hangUp.abort(hungUpReason);
      this.#scheduler.promised();
      done(answer);
    };
    const { signal } = hangUp;
    this.#call(options, hungUp, (node, reply) => {
      if (this.#rest !== null)
        return this.#rest.execute<"lockAcquire">(
          node,
          body,
          { requestId, since, holdMs: timeoutMs, signal },
          reply,
        );
      node.call(
        { what: body.kind, withinMs: waitsMax * timeoutMs },
        (service) =>
          this.#observe(service).acquire(body, {
            caller: anyone,
            requestId,
            since,
            timeoutMs,
            holdMs: timeoutMs,
            signal,
          }),
        (result) => reply(resultOf(result)),
      );
    });
  }

  /**
   * Reads one key, linearizably unless `stale`. `revision` is the node's revision at the time of
   * the read.
   */
  get(
    key: string,
    options: CallOptions & { readonly stale: boolean; readonly minRevision: Revision | null },
    done: (answer: ClientResult<RestValue>) => void,
  ): void {
    const { timeoutMs, stale, minRevision } = options;
    this.#call(options, done, (node, reply) => {
      if (this.#rest !== null)
        return this.#rest.get(node, key, options, (answer) => {
          if (answer.kind === "ok" && minRevision !== null)
            this.#checkReached(node, minRevision, answer.value.revision);
          reply(answer);
        });
      let revision = 0;
      node.call(
        { what: "a read", withinMs: timeoutMs },
        (service) => {
          const consistency = stale ? "stale" : "linearizable";
          const onRead = (made: Revision) => {
            revision = made;
          };
          return service.read(
            { kind: "config", key, revision: null },
            { caller: anyone, consistency, minRevision, timeoutMs, onRead },
          );
        },
        (result) => {
          if (result.ok && minRevision !== null) this.#checkReached(node, minRevision, revision);
          reply(
            result.ok
              ? { kind: "ok", value: { entry: result.value, revision } }
              : { kind: "notDone" },
          );
        },
      );
    });
  }

  /** Checks that a read with `minRevision` was served at that revision or later. */
  #checkReached({ id }: SimNode, wanted: Revision, revision: number): void {
    this.#counts.revisionsReached++;
    if (revision < wanted)
      this.#report(
        "waits for a revision",
        `a read from revision ${wanted} on was answered by ${id} at ${revision}`,
      );
  }

  /** Opens a watch at a node as the API does. Calls `onGone` if the node crashes. */
  openWatch(
    node: number,
    options: Parameters<typeof openAt>[1] & { readonly twin: boolean },
    onGone: () => void,
  ):
    | {
        readonly kind: "open";
        readonly watch: Watch;
        readonly snapshot: WatchSnapshot | null;
        /** A second reader of the same snapshot, if one was requested. */
        readonly twin: WatchSnapshot | null;
        readonly appliedIndex: number;
        readonly storeId: string;
      }
    | { readonly kind: "down" }
    | { readonly kind: "refused"; readonly why: string; readonly revision: number } {
    const process = this.#target.machineAt(node)?.process ?? null;
    if (process === null) return { kind: "down" };
    const { storeId, revision: present, appliedIndex } = process.service.position();
    const opened = openAt(process.service, options);
    if (!opened.ok) {
      const { error } = opened;
      return {
        kind: "refused",
        why: error.kind,
        revision: error.kind === "compacted" ? error.compactRevision : present,
      };
    }
    process.onGone.add(onGone);
    const { watch, snapshot } = opened.value;
    const twin =
      snapshot !== null && options.twin
        ? process.service.openSnapshot(options.targets, options)
        : null;
    return {
      kind: "open",
      watch,
      snapshot,
      twin: twin?.ok === true ? twin.value : null,
      appliedIndex,
      storeId,
    };
  }

  /** A node's revision, or 0 if it is down. */
  revisionAt(node: number): number {
    return this.#target.machineAt(node)?.process?.service.position().revision ?? 0;
  }

  /** The position seen before a request's first attempt, or null if there was none. */
  #begin(requestId: string | null): StorePosition | null {
    if (requestId === null) return null;
    const known = this.#sinceOf.get(requestId);
    const since = known === undefined ? this.#seen : known;
    this.#sinceOf.set(requestId, since);
    return since;
  }

  #keep(request: NamedRequest): void {
    if (this.#named.push(request) > namedMax) this.#named.shift();
  }

  /** Checks that two clusters never share a store id. */
  #recognize(storeId: string): void {
    this.#recognized = storeId;
    const known = this.#incarnationOf.get(storeId) ?? this.#incarnation;
    this.#incarnationOf.set(storeId, known);
    if (known !== this.#incarnation)
      this.#report("one store an id", `${storeId} is that of a cluster that was wiped`);
  }

  /** Records the node's position. */
  #observe<Service extends Pick<KeyholdService, "position">>(service: Service): Service {
    const { storeId, appliedIndex: index } = service.position();
    this.#onPosition({ storeId, index });
    return service;
  }

  #onPosition({ storeId, index }: { readonly storeId: string; readonly index: number }): void {
    if (storeId !== this.#recognized && storeId !== "") this.#recognize(storeId);
    const isNewer = storeId !== this.#seen?.storeId || index > this.#seen.index;
    // A node that is not in a cluster yet has no store id.
    if (isNewer && storeId !== "") this.#seen = { storeId, index: toLogIndex(index) };
  }

  /**
   * One request and response. The client's timeout is slightly longer than the one that it gives
   * the node.
   */
  #call<Value>(
    options: CallOptions,
    done: (answer: ClientResult<Value>) => void,
    serve: (node: SimNode, reply: (answer: ClientResult<Value>) => void) => void,
  ): void {
    this.#counts.calls++;
    let open = true;
    const end = (outcome: ClientResult<Value>): void => {
      if (!open) return;
      open = false;
      if (outcome.kind === "unknown") this.#counts.unknown++;
      else if (outcome.kind === "notDone") this.#counts.notDone++;
      done(outcome);
    };
    this.after(options.timeoutMs * 1.2 + 50, () => end({ kind: "unknown" }));
    const loses = (): boolean => this.#random.chance(this.#target.loss());
    if (loses()) return;
    this.after(this.#random.exponential(delayMsMean), () => {
      const node = this.#target.machineAt(options.node);
      const process = node?.process ?? null;
      if (node === undefined || process === null) return end({ kind: "notDone" });
      const gone = (): void =>
        this.after(this.#random.exponential(delayMsMean), () => end({ kind: "unknown" }));
      process.onGone.add(gone);
      node.later(0, () =>
        serve(node, (outcome) => {
          process.onGone.delete(gone);
          if (!loses()) this.after(this.#random.exponential(delayMsMean), () => end(outcome));
        }),
      );
    });
  }
}
