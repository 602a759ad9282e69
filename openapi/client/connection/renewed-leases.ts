import type * as wire from "../../generated/types.ts";
import { LinkedList } from "../base/linked-list.ts";
import type { Moment } from "../environment.ts";

/** A lease that a client renews. */
export type RenewedLease = {
  readonly leaseId: string;
  readonly storeId: string;
  /** The time until its next renewal over REST, or undefined if a socket must not renew it. */
  readonly dueInMs: () => number | undefined;
  /** A socket has sent its renewal. `renewed` follows. */
  readonly sent: () => void;
  /** Takes the result of that renewal, or undefined if it failed. */
  readonly renewed: (renewal: wire.LeaseRenewal | undefined, sentAt: Moment) => void;
  /** Ends its renewals. */
  readonly end: (cause: "stopped" | "storeChanged") => void;
};

/** The leases that a client renews. One of its watches may renew them before they are due. */
export class RenewedLeases extends LinkedList<RenewedLease> {
  /** The watch that renews them, if there is one. */
  renewingWatch: object | undefined;
  /** Records the store position in a response to that watch. */
  readonly notePosition: (position: string) => void;

  constructor(notePosition: (position: string) => void) {
    super();
    this.notePosition = notePosition;
  }
}
