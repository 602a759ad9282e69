// Keeps a command out of the log until every member can read it, and raises the cluster version
// when they all can. Members publish their supported version with `memberHello`.

import type { CommandBody } from "../machine/command.ts";
import { commandSinceVersion, contentSinceVersion } from "../machine/commands/table.ts";
import { readMeta } from "../machine/state/meta.ts";
import type { TableReader } from "../machine/state/tables.ts";
import { clusterVersionMin, clusterVersionSupported } from "../machine/versions.ts";
import { membersOf, type RaftStatus } from "../raft/index.ts";
import type { Entry, NodeId, Term } from "../raft/types.ts";

/** The newest cluster version that a release supports, and the first version of each command. */
export type SoftwareVersion = {
  readonly supported: number;
  readonly commandSince: Readonly<Record<CommandBody["kind"], number>>;
};

export const softwareVersion: SoftwareVersion = {
  supported: clusterVersionSupported,
  commandSince: commandSinceVersion,
};

/**
 * The cluster's version is newer than this release supports. The node must stop, because it cannot
 * interpret the entries.
 */
export class UnsupportedClusterVersion extends Error {
  override readonly name = "UnsupportedClusterVersion";
  readonly code = "unsupportedClusterVersion";
}

type NodeState = {
  readonly raft: {
    readonly status: Pick<RaftStatus, "role" | "currentTerm" | "leaderId" | "membership">;
  };
  readonly tables: TableReader;
};

export class VersionCheck {
  /** From this cluster version on, `refusal` allows every command. */
  readonly newest: number;
  readonly #self: NodeId;
  readonly #software: SoftwareVersion;
  /** One proposal in a term is enough: it is lost only with the term. */
  #proposed: { readonly term: Term; readonly version: number } | undefined;

  constructor(self: NodeId, software: SoftwareVersion) {
    this.#self = self;
    this.#software = software;
    this.newest = Math.max(clusterVersionSupported, ...Object.values(software.commandSince));
  }

  /**
   * Returns an error if the command may not be proposed yet. An applied version is committed, so it
   * precedes the command in the log of any leader, which therefore need not check again.
   *
   * `memberHello` is what lets the version rise. Membership changes are no commands, so a lost
   * member that keeps the version down can be removed. A diverged node applies nothing, so it must
   * be able to request a snapshot at whatever version its state has.
   */
  refusal(
    body: CommandBody,
    { tables }: NodeState,
  ):
    | {
        readonly kind: "upgradeInProgress";
        readonly needs: number;
        readonly clusterVersion: number;
      }
    | undefined {
    const { clusterVersion } = readMeta(tables);
    const isExempt =
      body.kind === "memberHello" || (body.kind === "stateReport" && body.hashed === null);
    const needs = Math.max(
      this.#software.commandSince[body.kind],
      isExempt ? 1 : clusterVersionMin,
      contentSinceVersion(body),
    );
    if (needs <= clusterVersion) return undefined;
    return { kind: "upgradeInProgress", needs, clusterVersion };
  }

  /**
   * Whether the version is about to rise without anyone's help: to the minimum, as in a new cluster,
   * or to the newest if this node is the only member. Writes and readiness wait for that. It never
   * lets a command pass `refusal`.
   */
  isRaising({ raft, tables }: NodeState): boolean {
    const { clusterVersion } = readMeta(tables);
    if (clusterVersion >= this.#software.supported) return false;
    if (clusterVersion < clusterVersionMin && this.#lowest(raft, tables) >= clusterVersionMin)
      return true;
    const { membership, leaderId } = raft.status;
    const [first, ...others] = membersOf(membership);
    return first === this.#self && others.length === 0 && (leaderId ?? first) === first;
  }

  /** Throws UnsupportedClusterVersion if the state is newer than this release. */
  checkState(tables: TableReader): void {
    this.#check(readMeta(tables).clusterVersion);
  }

  /** As `checkState`, for an entry that is about to be decoded and applied. */
  checkEntry({ payload }: Entry): void {
    if (payload.kind === "clusterVersion") this.#check(payload.version);
  }

  /** The version that this node should propose now, if it is the leader. */
  wanted({ raft: { status }, tables }: NodeState): number | undefined {
    const { clusterVersion, appliedTerm } = readMeta(tables);
    // The entries of earlier terms may publish an older version, or raise the cluster's. A leader
    // that had not applied them could raise it past that member, or lower it.
    if (status.role !== "leader" || appliedTerm < status.currentTerm) return undefined;
    if (clusterVersion >= this.#software.supported) return undefined;
    const version = this.#lowest({ status }, tables);
    if (version <= clusterVersion) return undefined;
    const proposed = this.#proposed;
    if (proposed?.term === status.currentTerm && proposed.version >= version) return undefined;
    this.#proposed = { term: status.currentTerm, version };
    return version;
  }

  /**
   * The newest version that every member supports. One that has published nothing counts as the
   * minimum, so that a founder that is lost at once does not stop all writes.
   */
  #lowest({ status }: NodeState["raft"], tables: TableReader): number {
    const others = membersOf(status.membership).filter((id) => id !== this.#self);
    const supported = others.map((id) => tables.get("nodes", id)?.version || clusterVersionMin);
    return Math.min(this.#software.supported, ...supported);
  }

  #check(version: number): void {
    const { supported } = this.#software;
    if (version <= supported) return;
    throw new UnsupportedClusterVersion(
      `the cluster is at version ${version}, but this release supports versions up to ${supported}: upgrade this node to the release that the others run`,
    );
  }
}
