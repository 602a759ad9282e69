/**
 * What a node presents besides its id in each request and response: its data directory's instance
 * id, its incarnation, and that incarnation's ancestors. The receiver uses them to reject a
 * restored or duplicated data directory (`bootstrap/incarnations.ts`).
 */
import type { IncomingHttpHeaders } from "node:http";
import type { NodeId } from "../../core/raft/types.ts";

/** Both ids are 1 to 64 of `A-Z a-z 0-9 . _ -`. `incarnationNumber` counts from 1. */
export type Incarnation = {
  /** The id of the data directory. */
  readonly instanceId: string;
  /** The incarnation number (`storage/incarnation-history.ts`). */
  readonly incarnationNumber: number;
  /** Random, new in each process. */
  readonly incarnationId: string;
  /** The ids of earlier incarnations, oldest first, at most `ancestorsMax`. */
  readonly ancestors: readonly string[];
  /** Incarnations up to this number may be missing from the ancestors; 0 when none is. */
  readonly forgotten: number;
};

/** As a peer presents it. Only the node id is verified. */
export type PeerIncarnation = Incarnation & { readonly nodeId: NodeId };

/** What the transport knows about another incarnation of the same node. */
export type OtherIncarnation = {
  /** Its stream is open here. A silent stream is closed after the longer of both peer timeouts. */
  readonly alive: boolean;
  /** For how long that stream has delivered data. The count stands still while it is silent. */
  readonly activeMs: number;
};

export type PeerDecision =
  | { readonly kind: "accepted" }
  /**
   * `isPermanent` means that a retry by this incarnation cannot help. `code` and `detail` are sent
   * to the peer.
   */
  | {
      readonly kind: "refused";
      readonly isPermanent: boolean;
      readonly code: string;
      readonly detail: string;
    };

/**
 * Checks each node that sends a request or accepts a stream. It is called often, so it must be
 * fast.
 */
export type CheckPeer = (incarnation: PeerIncarnation, other: OtherIncarnation) => PeerDecision;

/** Accepts every node; the default, for tests and tools. */
export const acceptAll: CheckPeer = () => ({ kind: "accepted" });

/** This node's records of its peers' incarnations. */
export type IncarnationRecords = {
  /** The latest known incarnation of each peer. The map is replaced whenever it changes. */
  readonly known: () => ReadonlyMap<NodeId, Incarnation>;
  /**
   * Takes a report from the accepted stream of `sender`. Returns the reported incarnations that
   * were new.
   */
  readonly receive: (
    sender: PeerIncarnation,
    incarnations: readonly PeerIncarnation[],
  ) => readonly PeerIncarnation[];
  /**
   * Resolves when the known incarnations are durable, and never rejects. Undefined if they are
   * durable already.
   */
  readonly pendingWrite: () => Promise<void> | undefined;
};

const header = {
  instance: "keyhold-instance",
  number: "keyhold-start",
  id: "keyhold-run",
  ancestors: "keyhold-ancestors",
  forgotten: "keyhold-forgotten",
} as const;
/**
 * More than a data directory keeps. At 36 characters each they fit well within the header limit.
 */
export const ancestorsMax = 64;
/** The length limit of the header that lists them. */
export const ancestorsLengthMax = 4096;
const idForm = /^[A-Za-z0-9._-]{1,64}$/;

export function incarnationHeaders({
  instanceId,
  incarnationNumber,
  incarnationId,
  ancestors,
  forgotten,
}: Incarnation): Record<string, string> {
  return {
    [header.instance]: instanceId,
    [header.number]: String(incarnationNumber),
    [header.id]: incarnationId,
    [header.ancestors]: ancestors.join(),
    [header.forgotten]: String(forgotten),
  };
}

/** Returns undefined if a header is missing or invalid. */
export function parseIncarnation(
  headers: IncomingHttpHeaders,
  nodeId: NodeId,
): PeerIncarnation | undefined {
  const {
    [header.instance]: instanceId,
    [header.number]: numberText,
    [header.id]: incarnationId,
  } = headers;
  if (typeof instanceId !== "string" || !idForm.test(instanceId)) return undefined;
  if (typeof incarnationId !== "string" || !idForm.test(incarnationId)) return undefined;
  if (typeof numberText !== "string" || !/^[1-9]\d{0,15}$/.test(numberText)) return undefined;
  const { [header.ancestors]: ancestorsText, [header.forgotten]: forgottenText } = headers;
  if (typeof ancestorsText !== "string" || ancestorsText.length > ancestorsLengthMax)
    return undefined;
  if (typeof forgottenText !== "string" || !/^\d{1,16}$/.test(forgottenText)) return undefined;
  const ancestors = ancestorsText === "" ? [] : ancestorsText.split(",");
  const incarnation = {
    nodeId,
    instanceId,
    incarnationNumber: Number(numberText),
    incarnationId,
    ancestors,
    forgotten: Number(forgottenText),
  };
  return isValidIncarnation(incarnation) ? incarnation : undefined;
}

export function isValidIncarnation({
  instanceId,
  incarnationNumber,
  incarnationId,
  ancestors,
  forgotten,
}: Incarnation): boolean {
  if (
    !idForm.test(instanceId) ||
    !idForm.test(incarnationId) ||
    !Number.isSafeInteger(incarnationNumber)
  )
    return false;
  if (ancestors.length > ancestorsMax || !ancestors.every((id) => idForm.test(id))) return false;
  return (
    ancestors.join().length <= ancestorsLengthMax && forgotten >= 0 && forgotten < incarnationNumber
  );
}
