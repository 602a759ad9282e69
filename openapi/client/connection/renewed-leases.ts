import type * as wire from "../../generated/types.ts";
import { LinkedList } from "../base/linked-list.ts";
import type { Clock, Moment } from "../environment.ts";
import type { Notifier } from "./call-types.ts";

export type WatchLink = { readonly confirmedAtMs: number };

/** A lease that a client renews. */
export type RenewedLease = {
  readonly leaseId: string;
  readonly storeId: string;
  /** The time until its next renewal, or undefined if a watch must not renew it. */
  readonly dueInMs: () => number | undefined;
  /** A watch has sent its renewal. `renewed` follows. */
  readonly sent: (link: WatchLink) => void;
  /** Takes the result of that renewal, or undefined if it failed. */
  readonly renewed: (renewal: wire.LeaseRenewal | undefined, sentAt: Moment) => void;
  /** The link that reports when one of its locks is lost or requested. */
  notifier: Notifier | undefined;
  /** Renews it before that is due. */
  readonly renewNow: () => void;
  /** Ends its renewals. */
  readonly end: (cause: "stopped" | "storeChanged") => void;
};

/** The leases that a client renews. One of its watches may renew them before they are due. */
export class RenewedLeases extends LinkedList<RenewedLease> {
  /** Stands for the link whose watches renew them, if there is one. */
  renewingLink: object | undefined;
  /** Records the store position in a response to such a watch. */
  readonly notePosition: (position: string) => void;
  readonly #clock: Clock;
  readonly #noticed = new Set<string>();

  constructor(clock: Clock, notePosition: (position: string) => void) {
    super();
    this.#clock = clock;
    this.notePosition = notePosition;
  }

  /** Renews the leases that no open link follows. A renewal subscribes its link to notices. */
  followOn(notifier: Notifier): void {
    for (const lease of this.toArray()) {
      if (lease.notifier?.isOpen === true) continue;
      lease.notifier = notifier;
      lease.renewNow();
    }
  }

  /**
   * Takes a notice as a hint, and lets a renewal find out what has happened. It waits for the next
   * iteration of the event loop, because it may have arrived together with the grant.
   */
  noticed(leaseId: string): void {
    if (this.#noticed.size === 0)
      this.#clock.setTimer(0, () => {
        const due = this.toArray().filter((lease) => this.#noticed.has(lease.leaseId));
        this.#noticed.clear();
        for (const lease of due) lease.renewNow();
      });
    this.#noticed.add(leaseId);
  }
}
