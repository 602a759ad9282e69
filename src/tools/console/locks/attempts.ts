import type { WatchEvent } from "../../../../openapi/client/index.ts";

/**
 * One acquire: an optional wait, and then a hold unless the wait failed. Times are the leader's
 * Unix times.
 */
export type Attempt = {
  readonly name: string;
  /** The owner, or the lease id if there is none. */
  readonly owner: string;
  /** Null if the lock was free. */
  readonly ticket: number | null;
  /** Absent if there was no wait, or if it began before the first event. */
  readonly queuedAtMs?: number;
  readonly hold?: { readonly fence: number; readonly sinceMs: number };
  readonly end?: { readonly atMs: number; readonly outcome: string; readonly isFailure: boolean };
};

const endedMax = 30;
const waitOutcomes = {
  cancelled: "Wait cancelled",
  waitTimeout: "Wait timed out",
  leaseEnded: "Lease ended while waiting",
};

/**
 * Builds attempts from lock events. It keeps all open attempts, and the latest ones that have
 * ended.
 */
export class Attempts {
  /**
   * By the revision of their latest step, which is the ticket of a wait or the fence of a hold, and
   * the lock's name.
   */
  readonly #open = new Map<string, Attempt>();
  readonly #ended: Attempt[] = [];

  apply(event: WatchEvent, atMs: number): void {
    if (event.kind === "lockQueued") {
      const { name, ticket, owner, leaseId } = event;
      this.#open.set(`${ticket} ${name}`, {
        name,
        owner: owner ?? leaseId,
        ticket,
        queuedAtMs: atMs,
      });
    } else if (event.kind === "lockGranted") {
      const { name, ticket, owner, leaseId, fence } = event;
      const wait = this.#take(ticket, name);
      this.#open.set(`${fence} ${name}`, {
        ...wait,
        name,
        owner: owner ?? leaseId,
        ticket,
        hold: { fence, sinceMs: atMs },
      });
    } else if (event.kind === "lockUpdated") {
      const held = this.#take(event.fence, event.name);
      if (held !== undefined)
        this.#open.set(`${event.fence} ${event.name}`, {
          ...held,
          owner: event.owner ?? event.leaseId,
        });
    } else if (event.kind === "lockDequeued") {
      this.#end(this.#take(event.ticket, event.name), {
        atMs,
        outcome: waitOutcomes[event.reason],
        isFailure: true,
      });
    } else if (event.kind === "lockReleased") {
      this.#end(this.#take(event.fence, event.name), {
        atMs,
        outcome: outcomeOf(event),
        isFailure: event.reason !== "released",
      });
    }
  }

  list(): readonly Attempt[] {
    return [...this.#ended, ...this.#open.values()];
  }

  #take(revision: number | null, name: string): Attempt | undefined {
    const attempt = this.#open.get(`${revision} ${name}`);
    this.#open.delete(`${revision} ${name}`);
    return attempt;
  }

  #end(attempt: Attempt | undefined, end: NonNullable<Attempt["end"]>): void {
    if (attempt === undefined) return;
    this.#ended.push({ ...attempt, end });
    if (this.#ended.length > endedMax) this.#ended.shift();
  }
}

function outcomeOf({
  reason,
  expired,
  comment,
}: Extract<WatchEvent, { readonly kind: "lockReleased" }>): string {
  if (reason === "broken") return comment === undefined ? "Broken" : `Broken: ${comment}`;
  if (reason === "leaseEnded") return expired ? "Lease expired" : "Lease revoked";
  return "Released";
}

export function startOf({ queuedAtMs, hold }: Attempt): number {
  return queuedAtMs ?? hold?.sinceMs ?? 0;
}

/** Undefined if the start of the wait is unknown. */
export function waitedMs(
  { ticket, queuedAtMs, hold, end }: Attempt,
  nowMs: number,
): number | undefined {
  if (ticket === null) return 0;
  return queuedAtMs === undefined
    ? undefined
    : Math.max(0, (hold?.sinceMs ?? end?.atMs ?? nowMs) - queuedAtMs);
}

export function heldMs({ hold, end }: Attempt, nowMs: number): number | undefined {
  return hold && Math.max(0, (end?.atMs ?? nowMs) - hold.sinceMs);
}

export type Lane = { readonly label: string; readonly attempts: Attempt[] };

/** One lane for each label, and more for a label whose attempts overlap. */
export function lanesOf(
  attempts: readonly Attempt[],
  labelOf: (attempt: Attempt) => string,
): readonly Lane[] {
  const lanes: Lane[] = [];
  for (const attempt of attempts.toSorted((a, b) => startOf(a) - startOf(b))) {
    const label = labelOf(attempt);
    const free = lanes.find(
      (lane) =>
        lane.label === label && (lane.attempts.at(-1)?.end?.atMs ?? Infinity) <= startOf(attempt),
    );
    if (free === undefined) lanes.push({ label, attempts: [attempt] });
    else free.attempts.push(attempt);
  }
  // In the order of their first attempts, lanes would swap whenever an old attempt is dropped.
  return lanes.sort((a, b) => a.label.localeCompare(b.label, "en", { numeric: true }));
}
