/**
 * This file is what a run writes down about its clients, for the checks at the end.
 */

import type { LockEvent } from "../checks/lock-checks.ts";
import type { RequestAnswer } from "../checks/request-checks.ts";
import type { RouteRecord } from "../checks/route-checks.ts";
import type { WatchRecord } from "../checks/watch-checks.ts";
import type { KeyOperation } from "./history.ts";

/** A read, which must show what the log held at `revision`. A `stale` one promised nothing about being recent. */
export type KeyRead = {
  readonly key: string;
  readonly value: string | null;
  readonly keyRevision: number;
  readonly revision: number;
  readonly stale: boolean;
};

/** All records of one run. */
export type Records = {
  readonly operations: KeyOperation[];
  readonly locks: LockEvent[];
  readonly answers: RequestAnswer[];
  readonly reads: KeyRead[];
  readonly routes: RouteRecord[];
  readonly watches: () => readonly WatchRecord[];
};
