/**
 * What a node presents besides its id in each request and response: its data directory's instance id, its incarnation, and that
 * incarnation's ancestors. The receiver uses them to reject a restored or duplicated data directory (`bootstrap/starts.ts`).
 */
import type { IncomingHttpHeaders } from "node:http";
import type { NodeId } from "../raft/types.ts";

/** What this node claims. Both ids are 1 to 64 of `A-Z a-z 0-9 . _ -`; `start` counts from 1. */
export type SelfClaim = {
  /** The id of the data directory. */
  readonly instanceId: string;
  /** The incarnation number (`storage/folder-runs.ts`). */
  readonly start: number;
  /** Random, new in each process. */
  readonly runId: string;
  /** The ids of earlier incarnations, oldest first, at most `ancestorsMax`. */
  readonly ancestors: readonly string[];
  /** Incarnations up to this number may be missing from the ancestors; 0 when none is. */
  readonly forgotten: number;
};

/** What another node claims. Its id was checked, the rest was not. */
export type Claim = SelfClaim & { readonly nodeId: NodeId };

/** What the transport knows besides the claim. */
export type Situation = {
  /** A stream of that node under another run is open here. A silent one is ended by the longer of both peer timeouts. */
  readonly alive: boolean;
  /** Milliseconds in which that stream was heard, since it opened. They stand still while it is silent. */
  readonly heardMs: number;
};

/** Whether a node may talk to this one. */
export type Admission =
  | { readonly kind: "admitted" }
  /** `forGood`: calling again in this run cannot help. `code` and `detail` are sent to the caller. */
  | { readonly kind: "refused"; readonly forGood: boolean; readonly code: string; readonly detail: string };

/** Decides about each node that calls, and about each that answers a call. Called often, so it must be fast. */
export type Admit = (claim: Claim, situation: Situation) => Admission;

/** Accepts every node; the default, for tests and tools. */
export const admitAll: Admit = () => ({ kind: "admitted" });

/** This node's records of its peers' incarnations. */
export type StartNews = {
  /** The latest known incarnation of each peer. The map is replaced whenever it changes. */
  readonly known: () => ReadonlyMap<NodeId, SelfClaim>;
  /** Takes a report from the accepted stream of `sender`. Returns the reported incarnations that were new. */
  readonly receive: (sender: Claim, starts: readonly Claim[]) => readonly Claim[];
  /** Resolves when the known incarnations are durable, and never rejects. Undefined if they are durable already. */
  readonly pendingWrite: () => Promise<void> | undefined;
};

const header = {
  instance: "keyhold-instance",
  start: "keyhold-start",
  run: "keyhold-run",
  ancestors: "keyhold-ancestors",
  forgotten: "keyhold-forgotten",
  remembers: "keyhold-remembers",
  quorum: "keyhold-quorum",
} as const;
/** More than a folder keeps; 36 characters each are well below what headers may take. */
export const ancestorsMax = 64;
/** Characters of the header that carries them. */
export const ancestorsLengthMax = 4096;
const idForm = /^[A-Za-z0-9._-]{1,64}$/;

/** The claim as headers of a call or an answer; `claimIn` reads them. */
export function claimHeaders({ instanceId, start, runId, ancestors, forgotten }: SelfClaim): Record<string, string> {
  return {
    [header.instance]: instanceId,
    [header.start]: String(start),
    [header.run]: runId,
    [header.ancestors]: ancestors.join(),
    [header.forgotten]: String(forgotten),
  };
}

/**
 * Headers for the response that accepts a stream. Only release 0.1 reads them: its nodes send no Raft message until a quorum of peers has
 * approved their start, and they adopt the quorum of the peer with the highest commit index. These values say that the approval of
 * `nodeId` alone is enough, so such a node can restart during a rolling upgrade.
 */
export function approvalHeaders(nodeId: NodeId): Record<string, string> {
  return { [header.remembers]: "yes", [header.quorum]: `1 at 999999999999999 of ${nodeId}` };
}

/** The claim in the headers of a call or an answer of `nodeId`; undefined when it is missing or not complete. */
export function claimIn(headers: IncomingHttpHeaders, nodeId: NodeId): Claim | undefined {
  const { [header.instance]: instanceId, [header.start]: startText, [header.run]: runId } = headers;
  if (typeof instanceId !== "string" || !idForm.test(instanceId)) return undefined;
  if (typeof runId !== "string" || !idForm.test(runId)) return undefined;
  if (typeof startText !== "string" || !/^[1-9]\d{0,15}$/.test(startText)) return undefined;
  const { [header.ancestors]: ancestorsText, [header.forgotten]: forgottenText } = headers;
  if (typeof ancestorsText !== "string" || ancestorsText.length > ancestorsLengthMax) return undefined;
  if (typeof forgottenText !== "string" || !/^\d{1,16}$/.test(forgottenText)) return undefined;
  const ancestors = ancestorsText === "" ? [] : ancestorsText.split(",");
  const claim = { nodeId, instanceId, start: Number(startText), runId, ancestors, forgotten: Number(forgottenText) };
  return isClaim(claim) ? claim : undefined;
}

/** Whether the fields are of valid form. */
export function isClaim({ instanceId, start, runId, ancestors, forgotten }: SelfClaim): boolean {
  if (!idForm.test(instanceId) || !idForm.test(runId) || !Number.isSafeInteger(start)) return false;
  if (ancestors.length > ancestorsMax || !ancestors.every((id) => idForm.test(id))) return false;
  return ancestors.join().length <= ancestorsLengthMax && forgotten >= 0 && forgotten < start;
}
