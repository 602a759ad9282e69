import type { LockEvent } from "../checks/lock-checks.ts";
import type { RequestResult } from "../checks/request-checks.ts";
import type { RouteRecord } from "../checks/route-checks.ts";
import type { WatchRecord } from "../checks/watch-checks.ts";
import type { KeyOperation } from "./history.ts";

/** A read, which must show the key as it was at `revision`. A `stale` read need not be recent. */
export type KeyRead = {
  readonly key: string;
  readonly value: string | null;
  readonly keyRevision: number;
  readonly revision: number;
  readonly stale: boolean;
};

/** What a run records about its clients, for the end-of-run checks. */
export type Records = {
  readonly operations: KeyOperation[];
  readonly locks: LockEvent[];
  readonly answers: RequestResult[];
  readonly reads: KeyRead[];
  readonly routes: RouteRecord[];
  readonly watches: () => readonly WatchRecord[];
};
