/**
 * Why a node has not formed or joined a cluster yet. `keyhold doctor` chooses a disaster recovery by
 * these codes, so a released code never changes its meaning.
 */
export type WaitReason =
  /** All founders have responded, and none has a log, but the backup location holds backups. */
  | "empty_beside_backups"
  /** All founders have responded, and none has a log of the store to recover. */
  | "no_surviving_log"
  /** This node is empty. A member responds, but no leader has added this node. */
  | "not_added"
  /** This node is empty. It has seen a cluster, but no member responds now. */
  | "members_unreachable"
  /** A peer does not respond. This node has no state, but it may have set a log aside. */
  | "peers_unreachable"
  /** The leader does not accept this node yet, or its settings lead to no member that responds. */
  | "cannot_join"
  /** The founders have not agreed yet. */
  | "forming"
  /** A recovery from quorum loss waits or runs. This node may have the only log. */
  | "recovering"
  | "restoring"
  /** A backup location cannot be listed or read. */
  | "backups_unavailable"
  /** The new store cannot record itself in the backup location. */
  | "backups_unwritable"
  /** A node sees a later backup than the one that this cluster is to start from. */
  | "later_backup"
  /** Another store owns the backup location, or is later than the one to start from. */
  | "other_store";

export type Wait = {
  readonly reason: WaitReason;
  /**
   * For an operator: the first sentence says what the node waits for, and the rest is advice.
   */
  readonly detail: string;
  /** With `empty_beside_backups`, the backup that the node would restore. */
  readonly backup?: {
    readonly location: string;
    readonly storeId: string;
    readonly revision: number;
  };
};
