/**
 * The IDENTITY file outlives every state. It holds the node id, the directory's random instance id,
 * its incarnation history, its progress in joining a cluster, and what its last incarnation may
 * have promised.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { unreachable } from "../../core/base/assert.ts";
import { type LocationReport, parseLocationReports } from "../../core/base/backup-report.ts";
import {
  type MemberAddress,
  type Membership,
  type NodeId,
  toNodeId,
} from "../../core/raft/types.ts";
import { readChecksummed, writeChecksummed } from "./checksummed-file.ts";
import { currentState, tracesOfState } from "./directory.ts";
import { StorageError, singleNodeAdvice } from "./errors.ts";
import { historyLengthMax, type IncarnationHistory } from "./incarnation-history.ts";
import { peersFileName } from "./peers-file.ts";

type Founder = MemberAddress & { readonly id: NodeId };

/**
 * A directory's progress in joining a cluster. It passes through these in order and never returns.
 */
export type IdentityStanding =
  /**
   * It has promised nothing to other nodes. If it has seen a cluster, discovery only joins one, and
   * never founds another.
   */
  | { readonly kind: "new"; readonly hasSeenCluster?: true }
  /**
   * It has chosen the instances that form its cluster (`bootstrap/formation.ts`), and their
   * addresses if it discovered them.
   */
  | {
      readonly kind: "locked";
      readonly set: Readonly<Record<string, string>>;
      readonly members?: readonly Founder[];
      /**
       * The backups that the other nodes had. They stop reporting them once the cluster is open,
       * and this node may restart before it has built the first state.
       */
      readonly peerBackups?: readonly LocationReport[];
    }
  /** It is part of a cluster. */
  | {
      readonly kind: "established";
      readonly clusterId: string;
      /** The membership before the first entry, and its members' instance ids. */
      readonly genesis: Membership;
      readonly first: Readonly<Record<string, string>>;
    }
  /**
   * It was rejected permanently. Later starts do not retry, because a less informed node might
   * accept them.
   */
  | { readonly kind: "refused"; readonly why: string };

/** The content of `IDENTITY`. */
export type IdentityRecord = {
  readonly nodeId: NodeId;
  /** Random; no other directory has it, except copies of this one. */
  readonly instanceId: string;
  /**
   * The current incarnation is last, and is written before it contacts another node. Empty until
   * the node is part of a cluster.
   */
  readonly history: IncarnationHistory;
  /**
   * For how long after its exit that incarnation may have promised a leader not to vote for another
   * node.
   */
  readonly leasePromiseMs: number;
  readonly standing: IdentityStanding;
  /** The node has been a member, and required its clients to authenticate when it last ran. */
  readonly hadAuthentication?: true;
};

const fileName = "IDENTITY";
const replaceAdvice = `remove this node from the cluster, and add one with a new id and an empty data directory. ${singleNodeAdvice}`;

/**
 * Reads IDENTITY, or returns undefined for a new directory. Throws StorageError if the node's
 * promises are unknown: the file has another format or is damaged, or either the file or the state
 * is missing.
 */
export function readIdentity(directory: string): IdentityRecord | undefined {
  const path = join(directory, fileName);
  const content = readChecksummed(path);
  switch (content.kind) {
    case "absent":
      requireNewDirectory(directory);
      return undefined;
    case "damaged":
      throw new StorageError(
        "beyondRepair",
        `${path} is damaged: ${content.why}. To recover, ${replaceAdvice}.`,
      );
    case "otherFormat": {
      const advice = `Start the version of Keyhold that wrote it, or give this node a new id and an empty data directory. ${singleNodeAdvice}.`;
      throw new StorageError(
        "unknownFormat",
        `${path} was written by another version of Keyhold: ${content.why}. ${advice}`,
      );
    }
    case "present": {
      const record = parseOr(path, content.body);
      if (record.standing.kind === "established" && currentState(directory) === undefined) {
        const message = `${directory} has lost its state, and with it the vote of ${record.nodeId}. To recover, ${replaceAdvice}.`;
        throw new StorageError("beyondRepair", message);
      }
      return record;
    }
    default:
      return unreachable(content);
  }
}

/** IDENTITY is the first file written to a directory, so if others exist it was lost. */
function requireNewDirectory(directory: string): void {
  const traces = tracesOfState(directory);
  if (existsSync(join(directory, peersFileName))) traces.push(peersFileName);
  const [trace] = traces;
  if (trace === undefined) return;
  const path = join(directory, fileName);
  const message = `${path} is missing although ${trace} exists, so the owner of this data is unknown. To recover, ${replaceAdvice}.`;
  throw new StorageError("beyondRepair", message);
}

/** Writes IDENTITY, by default durably when it returns. The caller must own the directory. */
export function writeIdentity(
  directory: string,
  record: IdentityRecord,
  write = writeChecksummed,
): void {
  write(join(directory, fileName), storedForm(record));
}

/** The file's field names belong to its format, which all releases share. */
function storedForm({ nodeId, instanceId, history, ...rest }: IdentityRecord): object {
  const runs = history.incarnations.map((entry) => ({
    runId: entry.incarnationId,
    start: entry.incarnationNumber,
    isMet: entry.hasReachedPeer,
  }));
  return { nodeId, instanceId, line: { runs, forgotten: history.forgotten }, ...rest };
}

function parseOr(path: string, body: unknown): IdentityRecord {
  try {
    const { nodeId, instanceId, line, leasePromiseMs, standing, hadAuthentication } =
      fieldsOf(body);
    return {
      nodeId: toNodeId(textOf(nodeId)),
      instanceId: textOf(instanceId),
      history: historyOf(fieldsOf(line)),
      leasePromiseMs: countOf(leasePromiseMs),
      standing: standingOf(fieldsOf(standing)),
      ...(hadAuthentication === true ? { hadAuthentication } : {}),
    };
  } catch (cause) {
    throw new StorageError(
      "beyondRepair",
      `${path} has invalid content. To recover, ${replaceAdvice}.`,
      { cause },
    );
  }
}

function historyOf({ runs, forgotten }: Readonly<Record<string, unknown>>): IncarnationHistory {
  if (!Array.isArray(runs) || runs.length > historyLengthMax)
    throw new TypeError("no list of incarnations");
  const incarnations = runs.map(fieldsOf).map(({ runId, start, isMet }) => {
    if (typeof isMet !== "boolean") throw new TypeError("no flag");
    return {
      incarnationId: textOf(runId),
      incarnationNumber: countOf(start),
      hasReachedPeer: isMet,
    };
  });
  return { incarnations, forgotten: countOf(forgotten) };
}

function standingOf(fields: Readonly<Record<string, unknown>>): IdentityStanding {
  const { kind, hasSeenCluster, set, members, peerBackups, clusterId, genesis, first, why } =
    fields;
  if (kind === "new") return hasSeenCluster === true ? { kind, hasSeenCluster } : { kind };
  if (kind === "locked")
    return {
      kind,
      set: textsOf(set),
      ...(members === undefined ? {} : { members: foundersOf(members) }),
      ...(peerBackups === undefined ? {} : { peerBackups: parseLocationReports(peerBackups) }),
    };
  if (kind === "refused") return { kind, why: textOf(why) };
  if (kind !== "established") throw new TypeError(`standing ${String(kind)}`);
  return {
    kind,
    clusterId: textOf(clusterId),
    genesis: membershipOf(fieldsOf(genesis)),
    first: textsOf(first),
  };
}

function foundersOf(value: unknown): readonly Founder[] {
  if (!Array.isArray(value)) throw new TypeError("no list of founders");
  return value.map(fieldsOf).map(({ id, peerUrl, apiUrl }) => ({
    id: toNodeId(textOf(id)),
    peerUrl: textOf(peerUrl),
    apiUrl: textOf(apiUrl),
  }));
}

function membershipOf(fields: Readonly<Record<string, unknown>>): Membership {
  const ids = (name: string) => {
    const value = fields[name];
    if (!Array.isArray(value)) throw new TypeError(`${name} is no list`);
    return value.map((id: unknown) => toNodeId(textOf(id)));
  };
  const addresses: Record<string, MemberAddress> = {};
  for (const [id, address] of Object.entries(fieldsOf(fields["addresses"]))) {
    const { peerUrl, apiUrl } = fieldsOf(address);
    addresses[toNodeId(id)] = { peerUrl: textOf(peerUrl), apiUrl: textOf(apiUrl) };
  }
  return {
    voters: ids("voters"),
    votersOutgoing: ids("votersOutgoing"),
    learners: ids("learners"),
    learnersNext: ids("learnersNext"),
    addresses,
    removed: ids("removed"),
  };
}

function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null) throw new TypeError("no record");
  return value as Readonly<Record<string, unknown>>;
}

function textOf(value: unknown): string {
  if (typeof value !== "string") throw new TypeError("no text");
  return value;
}

function textsOf(value: unknown): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(fieldsOf(value)).map(([id, text]) => [id, textOf(text)]),
  );
}

function countOf(value: unknown): number {
  if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0)
    throw new TypeError("no count");
  return value;
}
