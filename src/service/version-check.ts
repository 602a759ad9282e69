/**
 * This file keeps new commands out of the log until every member can read them, and raises the cluster's version when they
 * all can (a member publishes what it supports with `memberHello`).
 */

import type { CommandBody, NewCommand } from "../machine/command.ts";
import { commandSinceVersion, contentSinceVersion } from "../machine/commands/table.ts";
import { readMeta } from "../machine/state/meta.ts";
import type { TableReader } from "../machine/state/tables.ts";
import { auditSinceVersion, callerSinceVersion, clusterVersionSupported } from "../machine/versions.ts";
import { membersOf, type RaftStatus } from "../raft/index.ts";
import type { Entry, NodeId, Term } from "../raft/types.ts";

/** The newest cluster version that a software supports, and for each command the version from which on it may be proposed. */
export type SoftwareVersion = {
  readonly supported: number;
  readonly commandSince: Readonly<Record<CommandBody["kind"], number>>;
};

/** The version of this software. */
export const softwareVersion: SoftwareVersion = { supported: clusterVersionSupported, commandSince: commandSinceVersion };

/** The cluster has a version that this software does not know. The node stops: it must not guess what entries mean. */
export class UnsupportedClusterVersion extends Error {
  override readonly name = "UnsupportedClusterVersion";
  readonly code = "unsupportedClusterVersion";
}

/** What a node knows of its cluster. */
type NodeState = {
  readonly raft: { readonly status: Pick<RaftStatus, "role" | "currentTerm" | "membership"> };
  readonly tables: TableReader;
};

/** Compares this software's version with the cluster's. */
export class VersionGate {
  readonly #self: NodeId;
  readonly #software: SoftwareVersion;
  /** One proposal in a term is enough: it is lost only with the term. */
  #proposed: { readonly term: Term; readonly version: number } | undefined;

  constructor(self: NodeId, software: SoftwareVersion) {
    this.#self = self;
    this.#software = software;
  }

  /** Why a command may not be proposed yet; undefined when it may. */
  refusal(
    { caller, body }: Pick<NewCommand, "caller" | "body">,
    { raft, tables }: NodeState,
  ): { readonly kind: "upgradeInProgress"; readonly needs: number; readonly clusterVersion: number } | undefined {
    const { clusterVersion } = readMeta(tables);
    const needs = Math.max(
      this.#software.commandSince[body.kind],
      caller === null ? 1 : callerSinceVersion,
      contentSinceVersion(body),
    );
    if (needs <= clusterVersion) return undefined;
    // Alone, this node raises the version before it writes anything else: a new cluster of one takes every command from the beginning.
    const isAlone = membersOf(raft.status.membership).length === 1 && needs <= this.#software.supported;
    return isAlone ? undefined : { kind: "upgradeInProgress", needs, clusterVersion };
  }

  /** From where a command was sent, as far as it may say so yet. */
  originOf({ origin }: Pick<NewCommand, "origin">, tables: TableReader): Pick<NewCommand, "origin"> {
    return origin === undefined || readMeta(tables).clusterVersion < auditSinceVersion ? {} : { origin };
  }

  /** Throws UnsupportedClusterVersion when the state is of a version that this software does not know. */
  checkState(tables: TableReader): void {
    this.#check(readMeta(tables).clusterVersion);
  }

  /** As `checkState`, for an entry that is about to be decoded and applied. */
  checkEntry({ payload }: Entry): void {
    if (payload.kind === "clusterVersion") this.#check(payload.version);
  }

  /**
   * The version that this node, a leader, should propose now; undefined when there is none. To be proposed before any command of the same turn:
   * those of a node that is alone may need it.
   */
  wanted({ raft: { status }, tables }: NodeState): number | undefined {
    if (status.role !== "leader") return undefined;
    const { clusterVersion } = readMeta(tables);
    // This software supports no newer version, so there is nothing to raise.
    if (clusterVersion >= this.#software.supported) return undefined;
    const others = membersOf(status.membership).filter((id) => id !== this.#self);
    const supported = others.map((id) => tables.get("nodes", id)?.version ?? 0);
    const version = Math.min(this.#software.supported, ...supported);
    if (version <= clusterVersion) return undefined;
    const proposed = this.#proposed;
    if (proposed?.term === status.currentTerm && proposed.version >= version) return undefined;
    this.#proposed = { term: status.currentTerm, version };
    return version;
  }

  #check(version: number): void {
    const { supported } = this.#software;
    if (version <= supported) return;
    throw new UnsupportedClusterVersion(
      `the cluster is at version ${version}, but this release supports versions up to ${supported}: upgrade this node to the release that the others run`,
    );
  }
}
