/** The rows of `reviews`. `config/change-request-records.ts` writes them. */
import type { ClusterTimeMs } from "../../raft/types.ts";
import type { ProposedRollout, Revision } from "../types.ts";

/** `replaced`: a plain write has staged something else for the key. */
export type ChangeRequestOutcome = "approved" | "rejected" | "withdrawn" | "replaced";

/** One for each change request. Times are the leader's Unix times. */
export type ChangeRequestHead = {
  /** The revision of its staged keys. */
  readonly revision: Revision;
  readonly proposer: string | null;
  readonly comment: string | null;
  readonly size: number;
  /** Its recorded keys that have no outcome yet. */
  readonly waiting: number;
  readonly stepCount: number;
  /** The revision and the time of its first recorded step. */
  readonly firstRevision: Revision;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** It was staged before records began, so keys that still wait have no row. */
  readonly isAdopted?: true;
  /** How its last key ended. */
  readonly decision?: {
    readonly state: ChangeRequestOutcome;
    readonly by: string | null;
    readonly reason: string | null;
    readonly clusterTimeMs: ClusterTimeMs;
  };
};

export type ChangeRequestStep = {
  readonly action: "proposed" | "amended" | "refreshed" | ChangeRequestOutcome;
  readonly revision: Revision;
  readonly by: string | null;
  readonly atMs: number;
  readonly comment: string | null;
  readonly rollout?: ProposedRollout;
};

/** A key that a request changes. A null revision means that the key did not exist. */
export type ChangeRequestTarget = {
  readonly deletes: boolean;
  /** The key's modRevision when it was staged. Absent in an adopted request. */
  readonly base?: Revision | null;
  readonly outcome?: ChangeRequestOutcome;
  /** The modRevision that the approval replaced, if the key had moved. */
  readonly overwrote?: Revision | null;
};

/** `true` is an entry in the index of decisions. */
export type ChangeRequestRow = ChangeRequestHead | ChangeRequestStep | ChangeRequestTarget | true;

/** What expiry needs to know without a seek. */
export type ChangeRequestCounters = {
  /** Of all rows. */
  readonly bytes: number;
  readonly decided: number;
  /** No recorded decision is older. */
  readonly oldestMs: ClusterTimeMs;
};

/** A request as a query returns it. */
export type ChangeRequestView = {
  readonly id: Revision;
  readonly head: ChangeRequestHead;
  readonly keys: readonly (ChangeRequestTarget & { readonly key: string })[];
  /** Oldest first. A list leaves them out. */
  readonly steps: readonly ChangeRequestStep[];
};
