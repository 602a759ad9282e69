/**
 * This file tells the host of a node that it may never take part again, and the operator what to do.
 */
import { unreachable } from "../base/assert.ts";
import { lostDataAdvice } from "../bootstrap/formation.ts";
import type { StartRefusalCode } from "../bootstrap/starts.ts";
import { memberRemovedCode } from "../transport/handshake.ts";
import type { NodeHost, NodeRetired } from "./host.ts";
import { foreignHistoryAdvice } from "./protocol-errors.ts";

/** Ends the part of this node in the cluster; `advice` takes the place of the usual one. */
export type Retire = (kind: NodeRetired["kind"], advice?: string) => void;

/** Reports to the host, once, that the node may not take part any more, with advice for the operator. */
export function retirement(nodeId: string, host: Pick<NodeHost, "onRetired">): Retire {
  let isRetired = false;
  return (kind, advice) => {
    if (isRetired) return;
    isRetired = true;
    host.onRetired({ kind, message: retiredText(nodeId, kind, advice) });
  };
}

function retiredText(nodeId: string, kind: NodeRetired["kind"], advice: string | undefined): string {
  switch (kind) {
    case "removed":
      return `${nodeId} was removed from the cluster and is stopping. Its ID cannot be reused; you can delete its data directory`;
    case "dataLost":
      return lostDataAdvice(nodeId);
    case "foreignHistory":
      return foreignHistoryAdvice(nodeId);
    case "copied":
      return advice ?? `the data directory of ${nodeId} is a copy`;
    default:
      return unreachable(kind);
  }
}

/** The meaning of the code with which a member refused this node for good. */
export function retirementKindOf(code: string): NodeRetired["kind"] {
  if (code === memberRemovedCode) return "removed";
  return code === ("instance_mismatch" satisfies StartRefusalCode) ? "dataLost" : "copied";
}
