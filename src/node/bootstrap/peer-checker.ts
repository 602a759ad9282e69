/**
 * Checks the incarnations of peers for the transport, and stores the latest one of each member in
 * `PEERS`.
 *
 * A node without a record of a peer (it has just joined, or has lost `PEERS`) accepts any
 * incarnation of that peer. It does not store that incarnation until another member has reported
 * what it knows. Otherwise an old copy that connects first would become the record, and the node
 * would then reject the original.
 */
import type { NodeId } from "../../core/raft/types.ts";
import type {
  CheckPeer,
  Incarnation,
  IncarnationRecords,
  PeerIncarnation,
} from "../transport/incarnation.ts";
import { IncarnationRegister, outdatedDetail, supersedes } from "./incarnations.ts";
import type { DirectoryRecords } from "./ports.ts";

/**
 * For this many peer timeouts an incarnation must keep sending beside a newer one before the newer
 * one is rejected as a copy. Data that a dead process left in transit arrives sooner.
 */
const waitTimeouts = 8;

export type PeerCheckerOptions = {
  readonly nodeId: NodeId;
  /** This node's current incarnation. */
  readonly self: Incarnation;
  readonly records: Pick<DirectoryRecords, "readPeers" | "writePeers">;
  /**
   * For `records` that write in the background. The transport delivers no message of a new
   * incarnation before its record is durable.
   */
  readonly pendingWrite?: IncarnationRecords["pendingWrite"];
  readonly peerTimeoutMs: number;
  /** The instance id that the replicated state has for a node, if any. */
  readonly instanceOf: (id: NodeId) => string | undefined;
  /**
   * The members that this node knows. Nothing is stored about other nodes, because they may use any
   * id.
   */
  readonly memberIds: () => readonly NodeId[];
  readonly warn: (fields: object, message: string) => void;
  /**
   * A member has seen a later incarnation of this node, so this process runs on an old copy of the
   * data directory.
   */
  readonly onOutdated: (by: NodeId, detail: string) => void;
};

/** What the transport needs to check peers and to exchange incarnations with them. */
export type PeerChecker = {
  readonly checkPeer: CheckPeer;
  readonly incarnations: IncarnationRecords;
};

/** Reads `PEERS`. The returned `checkPeer` and `incarnations.receive` write that file. */
export function createPeerChecker(options: PeerCheckerOptions): PeerChecker {
  const { records, peerTimeoutMs, self, memberIds, warn } = options;
  const { incarnations: stored, damaged } = records.readPeers();
  if (damaged !== undefined)
    warn({ damaged }, "the PEERS file is damaged; rebuilding it from the other members");
  // Release 0.1 noted the loss of the file under the node's own id.
  const others = [...stored].filter(([id]) => id !== options.nodeId);
  const register = new IncarnationRegister(new Map(others), {
    contestMs: waitTimeouts * peerTimeoutMs,
  });
  /** The members that have sent a report to this process. */
  const reporters = new Set<NodeId>();

  const store = ({ nodeId, ...incarnation }: PeerIncarnation): void => {
    records.writePeers(new Map(register.known).set(nodeId, incarnation));
    register.remember(nodeId, incarnation);
  };
  const hasRecordOf = ({ nodeId, instanceId }: PeerIncarnation): boolean =>
    register.known.get(nodeId)?.instanceId === instanceId;
  const isNews = (claim: PeerIncarnation): boolean =>
    memberIds().includes(claim.nodeId) &&
    register.isNews(claim, { instanceId: options.instanceOf(claim.nodeId) });
  /**
   * Whether a peer's own claim may become the first record of it. A first incarnation cannot be an
   * old copy.
   */
  const mayBeFirstRecord = ({ nodeId, ancestors }: PeerIncarnation): boolean => {
    const witnesses = memberIds().filter((id) => id !== nodeId && id !== options.nodeId);
    return (
      ancestors.length === 0 || witnesses.length === 0 || witnesses.some((id) => reporters.has(id))
    );
  };

  const checkPeer: CheckPeer = (claim, situation) => {
    const verdict = register.check(claim, {
      ...situation,
      instanceId: options.instanceOf(claim.nodeId),
    });
    if (verdict.kind === "accepted") {
      if (verdict.remember !== null && hasRecordOf(claim)) store(claim);
      return { kind: "accepted" };
    }
    // Without a record, this node cannot know which of two live processes is the copy.
    if (verdict.code === "start_duplicate" && !hasRecordOf(claim))
      return { ...verdict, isPermanent: false };
    if (verdict.isPermanent)
      warn(
        { peer: claim.nodeId, code: verdict.code, detail: verdict.detail },
        "rejected a peer permanently",
      );
    return verdict;
  };

  const receive: IncarnationRecords["receive"] = (sender, reported) => {
    if (!memberIds().includes(sender.nodeId)) return [];
    reporters.add(sender.nodeId);
    const news: PeerIncarnation[] = [];
    for (const claim of reported) {
      if (claim.nodeId === options.nodeId) {
        if (claim.instanceId === self.instanceId && supersedes(claim, self))
          options.onOutdated(
            sender.nodeId,
            outdatedDetail({ ...self, nodeId: options.nodeId }, claim),
          );
      } else if (isNews(claim)) {
        store(claim);
        news.push(claim);
      }
    }
    // Reports are repeated, so a sender that cannot be stored yet is stored with a later one.
    if (!hasRecordOf(sender) && mayBeFirstRecord(sender) && isNews(sender)) store(sender);
    return news;
  };

  const { pendingWrite = () => undefined } = options;
  return { checkPeer, incarnations: { known: () => register.known, receive, pendingWrite } };
}
