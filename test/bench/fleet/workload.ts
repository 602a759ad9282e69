/** What every application of the fleet does, on Keyhold and on etcd. */

export const configPrefix = "app/";
export const configKeys = 200;
export const valueBytes = 100;
/** The key that changes. It counts up from 1, and sorts after the other keys. */
export const markName = "mark";
export const lockPrefix = "lock/";

export type ApplicationPlan = {
  readonly lockName: string;
  readonly ttlMs: number;
  readonly endpoints: readonly string[];
  readonly ca: string;
  readonly token: string | undefined;
  /** Whether the connection of the live config may renew the lock's lease. */
  readonly socketRenewals: boolean;
  /** Like an application on etcd, it only parses a change. The SDK still does everything else. */
  readonly minimal?: boolean;
};

/** One running application. */
export type Application = {
  /** The mark in its copy of the config, or 0. */
  readonly mark: () => number;
  readonly isLive: () => boolean;
  /** The fencing token of its first grant. It never acquires the lock again. */
  readonly fence: () => number | undefined;
  /** Whether its own deadline for the lock has passed, or a node said that the lease is gone. */
  readonly hasLostLock: () => boolean;
  readonly close: () => void;
};

/** A clock that all processes of the machine share. */
export function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
