// Wraps a service to inject the failures that a single healthy node cannot produce.
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import type {
  KeyholdService,
  LeadershipTransferResult,
  MembershipResult,
  NodeId,
  NodeStatus,
  ServiceError,
  Watch,
  WatchOpenError,
  WatchOptions,
} from "../../../src/core/service/service.ts";
import { testLimits } from "./limits.ts";

/** A service error to return, or an exception to throw. */
export type Fault = ServiceError | Error;

/** Delegates every call to `service`, unless a fault is queued for it. */
export class FaultyService implements KeyholdService {
  readonly #service: KeyholdService;
  #faults: Fault[] = [];
  #watchFaults: WatchOpenError[] = [];
  #readFaults: Error[] = [];
  #changeEnds: MembershipResult[] = [];
  #transferEnds: LeadershipTransferResult[] = [];
  #shown: Partial<NodeStatus> = {};
  #given: { readonly timeoutMs?: number } = {};

  constructor(service: KeyholdService) {
    this.#service = service;
  }

  /**
   * The next call other than `openWatch` fails with `fault`. Membership calls and `status` fail
   * only with exceptions.
   */
  failNext(fault: Fault): void {
    this.#faults.push(fault);
  }

  /** The next `openWatch` fails. */
  refuseNextWatch(refusal: WatchOpenError): void {
    this.#watchFaults.push(refusal);
  }

  /** The next `openWatch` succeeds, and its watch throws when it is read. */
  failNextWatch(error: Error): void {
    this.#readFaults.push(error);
  }

  /** The next membership change returns this result without running. */
  endNextChange(end: MembershipResult): void {
    this.#changeEnds.push(end);
  }

  /** The next leadership transfer returns this result without running. */
  endNextTransfer(end: LeadershipTransferResult): void {
    this.#transferEnds.push(end);
  }

  /**
   * Overrides fields of `status` until it is called with `{}`. A node that is then not the leader
   * rejects membership changes.
   */
  show(status: Partial<NodeStatus>): void {
    this.#shown = status;
  }

  /**
   * Until the result is disposed, writes, reads without `minRevision` and the quorum check that
   * opens a watch get this timeout instead of the request's. Default: the usual one.
   */
  giveTime(timeoutMs = testLimits.requestTimeoutMs): Disposable {
    this.#given = { timeoutMs };
    return {
      [Symbol.dispose]: () => {
        this.#given = {};
      },
    };
  }

  /** Faults that are still queued. A test that leaves one did not exercise it. */
  get pendingFaults(): number {
    return (
      this.#faults.length +
      this.#watchFaults.length +
      this.#readFaults.length +
      this.#changeEnds.length +
      this.#transferEnds.length
    );
  }

  execute: KeyholdService["execute"] = (command, options) =>
    this.#fault() ?? this.#service.execute(command, { ...options, ...this.#given });

  check: KeyholdService["check"] = (command, options) =>
    this.#fault() ?? this.#service.check(command, options);

  acquire: KeyholdService["acquire"] = (command, options) =>
    this.#fault() ?? this.#service.acquire(command, options);

  read: KeyholdService["read"] = (query, options) =>
    this.#fault() ??
    this.#service.read(
      query,
      options.minRevision === null ? { ...options, ...this.#given } : options,
    );

  changeMembership: KeyholdService["changeMembership"] = (change, options) => {
    const fault = this.#unexpected();
    if (fault !== undefined) return Promise.reject(fault);
    const end =
      this.#changeEnds.shift() ??
      this.#shownNotLeader<MembershipResult>((refusal) => ({ kind: "refused", refusal }));
    return end === undefined
      ? this.#service.changeMembership(change, options)
      : Promise.resolve(end);
  };

  transferLeadership: KeyholdService["transferLeadership"] = (to, options) => {
    const fault = this.#unexpected();
    if (fault !== undefined) return Promise.reject(fault);
    const end =
      this.#transferEnds.shift() ?? this.#shownNotLeader<LeadershipTransferResult>((told) => told);
    return end === undefined ? this.#service.transferLeadership(to, options) : Promise.resolve(end);
  };

  confirmCurrent: KeyholdService["confirmCurrent"] = (options) =>
    this.#service.confirmCurrent({ ...options, ...this.#given });

  currentForMs: KeyholdService["currentForMs"] = () => this.#service.currentForMs();

  openWatch(options: WatchOptions): Result<Watch, WatchOpenError> {
    const refusal = this.#watchFaults.shift();
    if (refusal !== undefined) return err(refusal);
    const opened = this.#service.openWatch(options);
    const fault = this.#readFaults.shift();
    return fault === undefined || !opened.ok ? opened : ok(unreadable(opened.value, fault));
  }

  openSnapshot: KeyholdService["openSnapshot"] = (targets, options) =>
    this.#service.openSnapshot(targets, options);

  visibleTargets: KeyholdService["visibleTargets"] = (targets, options) =>
    this.#fault() ?? this.#service.visibleTargets(targets, options);

  identify: KeyholdService["identify"] = (token, options) => this.#service.identify(token, options);

  permissionsOf: KeyholdService["permissionsOf"] = (caller) => this.#service.permissionsOf(caller);

  expiringTokens: KeyholdService["expiringTokens"] = () => this.#service.expiringTokens();

  isNoOp: KeyholdService["isNoOp"] = (command, caller) => this.#service.isNoOp(command, caller);

  hasExecuted: KeyholdService["hasExecuted"] = (options) => this.#service.hasExecuted(options);

  awaitFollowed: KeyholdService["awaitFollowed"] = (options) =>
    this.#service.awaitFollowed(options);
  noteRejected: KeyholdService["noteRejected"] = (id) => this.#service.noteRejected(id);
  catchUp: KeyholdService["catchUp"] = (options) => this.#service.catchUp(options);

  statusFor: KeyholdService["statusFor"] = (options) => {
    const seen = this.#service.statusFor(options);
    return seen.ok ? ok(this.status()) : seen;
  };

  whenReached: KeyholdService["whenReached"] = (revision, options) =>
    this.#service.whenReached(revision, options);

  breakOf: KeyholdService["breakOf"] = (hold, caller) => this.#service.breakOf(hold, caller);

  remainingMs: KeyholdService["remainingMs"] = (leaseId, holds) =>
    this.#service.remainingMs(leaseId, holds);

  watchJob: KeyholdService["watchJob"] = (name, onChange) => this.#service.watchJob(name, onChange);

  listen: KeyholdService["listen"] = (listener) => this.#service.listen(listener);

  historyEpoch = () => this.#service.historyEpoch();
  position: KeyholdService["position"] = () => this.#service.position();

  stalenessMs: KeyholdService["stalenessMs"] = () => this.#service.stalenessMs();

  status: KeyholdService["status"] = () => {
    const fault = this.#unexpected();
    if (fault !== undefined) throw fault;
    return { ...this.#service.status(), ...this.#shown };
  };

  #shownNotLeader<End>(
    say: (told: { readonly kind: "notLeader"; readonly leaderId: NodeId | null }) => End,
  ): End | undefined {
    const { role, leaderId = null } = this.#shown;
    return role === undefined || role === "leader"
      ? undefined
      : say({ kind: "notLeader", leaderId });
  }

  #unexpected(): Error | undefined {
    const [fault] = this.#faults;
    if (!(fault instanceof Error)) return undefined;
    this.#faults.shift();
    return fault;
  }

  #fault(): Promise<Result<never, ServiceError>> | undefined {
    const fault = this.#faults.shift();
    if (fault === undefined) return undefined;
    return fault instanceof Error ? Promise.reject(fault) : Promise.resolve(err(fault));
  }
}

function unreadable(watch: Watch, fault: Error): Watch {
  return {
    get revision() {
      return watch.revision;
    },
    next() {
      throw fault;
    },
    close: () => watch.close(),
  };
}
