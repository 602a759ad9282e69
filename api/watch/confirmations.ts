/**
 * The exchange with which a quiet client stays current and keeps its leases: `watch:confirm` and
 * `watch:confirmed`. Its cost is mostly that of a commit, so the requests of all clients are served
 * in rounds.
 */
import type { Caller, LeaseId } from "../../src/core/service/service.ts";
import { renewalsShape } from "../contract/wire-format.ts";
import { executeForHolder } from "../operations/holder-writes.ts";
import type { WatchContext } from "./context.ts";

/**
 * How often a client sends `watch:confirm`. With the default election timeout, a confirmation lasts
 * for 4.9 s after the node last knew that it was current, which was at most 300 ms ago. That leaves
 * a client 1.6 s for its next exchange.
 */
export const confirmMs = 3_000;
/**
 * Added to the time for which the node is current. The sum is 100 ms short of the 5 s that clients
 * are promised.
 */
export const confirmationGraceMs = 1_900;
/** Rounds start at multiples of this on the wall clock, so those of all nodes coincide. */
const roundMs = 250;
/**
 * A node tells its clients when the next round at a whole second starts (`roundInMs`), which saves
 * three commits in four. Above this many clients it stops: commits are then a small share of the
 * cost, and so large a round would delay other work.
 */
const steeredClientsMax = 1_000;
/**
 * A confirmation waits this long for its renewal, which is less than a client has for an exchange.
 */
const renewalWaitMs = 1_000;

/** The result of a renewal that did not succeed. */
export const notRenewed = ',"renewals":[]';

/**
 * One `watch:confirm`. Its callbacks receive fields of the response as JSON text, with a comma
 * before each field. They must not throw.
 */
export type ConfirmationRequest = {
  readonly caller: Caller;
  readonly leaseIds: readonly LeaseId[];
  /** Called once. `renewal` is empty if there are no leases, or if their renewal is slow. */
  readonly confirm: (fields: string, renewal: string) => void;
  /** Called after `confirm`, when a slow renewal has ended. */
  readonly renewed: (renewal: string) => void;
  readonly failed: (error: unknown) => void;
};

/** Gathers the requests of a node's clients. Each watch has at most one here. */
export class Confirmations {
  readonly #context: WatchContext;
  #gathered: ConfirmationRequest[] = [];
  /** The requests of the rounds that have started, last first. */
  #due: ConfirmationRequest[] = [];
  readonly #clientCount: () => number;
  #cancelTimer: (() => void) | undefined;

  constructor(context: WatchContext, clientCount: () => number) {
    this.#clientCount = clientCount;
    this.#context = context;
  }

  add(request: ConfirmationRequest): void {
    const { clock, timers } = this.#context.ports;
    this.#gathered.push(request);
    this.#cancelTimer ??= timers.after(untilMultipleOf(roundMs, clock), this.#startRound);
  }

  /** Drops the requests. Their watches have failed. */
  close(): void {
    this.#cancelTimer?.();
    this.#gathered = [];
    this.#due = [];
  }

  readonly #startRound = (): void => {
    this.#cancelTimer = undefined;
    this.#due = this.#gathered.reverse().concat(this.#due);
    this.#gathered = [];
    this.#context.ports.scheduler.schedule("request", this.#serveSome);
  };

  readonly #serveSome = (): boolean => {
    const { scheduler, timers } = this.#context.ports;
    const waiting = new Set<ConfirmationRequest>();
    let cancelTimer = () => {};
    const onRenewed = (request: ConfirmationRequest, renewal: string): void => {
      if (waiting.delete(request)) request.confirm(this.#nextRoundField(), renewal);
      else request.renewed(renewal);
      if (waiting.size === 0) cancelTimer();
    };
    do {
      const request = this.#due.pop();
      if (request === undefined) break;
      if (request.leaseIds.length === 0) request.confirm(this.#nextRoundField(), "");
      else {
        waiting.add(request);
        this.#renew(request).then((renewal) => onRenewed(request, renewal), request.failed);
      }
    } while (scheduler.hasTime());
    if (waiting.size > 0)
      cancelTimer = timers.after(renewalWaitMs, () => {
        for (const request of waiting) request.confirm("", "");
        waiting.clear();
      });
    return this.#due.length > 0;
  };

  #nextRoundField(): string {
    if (this.#clientCount() > steeredClientsMax) return "";
    return `,"roundInMs":${untilMultipleOf(1_000, this.#context.ports.clock)}`;
  }

  async #renew({ caller, leaseIds }: ConfirmationRequest): Promise<string> {
    const { service, limits } = this.#context;
    const renewed = await executeForHolder<"leaseRenew">(
      { kind: "leaseRenew", leaseIds },
      { caller, requestId: null, timeoutMs: limits.requestTimeoutMs },
      this.#context,
    );
    if (!renewed.ok) return notRenewed;
    const { storeId, appliedIndex } = service.position();
    const position = JSON.stringify(`${storeId}.${appliedIndex}`);
    const renewals = JSON.stringify(renewalsShape(renewed.value));
    // Requests to release can make it too large for a gateway. The client then renews by a call.
    if (Buffer.byteLength(renewals) > limits.calls.answerBytesMax) return notRenewed;
    return `,"renewals":${renewals},"position":${position}`;
  }
}

function untilMultipleOf(periodMs: number, clock: WatchContext["ports"]["clock"]): number {
  return periodMs - (Math.floor(Math.max(0, clock.wallTimeMs())) % periodMs);
}
