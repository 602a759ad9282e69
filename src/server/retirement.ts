import { unreachable } from "../core/base/assert.ts";
import { lostDataAdvice } from "../node/bootstrap/formation.ts";
import type { IncarnationErrorCode } from "../node/bootstrap/incarnations.ts";
import { memberRemovedCode } from "../node/transport/handshake.ts";
import type { NodeHost, NodeRetired } from "./host.ts";

/**
 * Takes this node out of its cluster permanently. For `copied`, `advice` replaces the default
 * message.
 */
export type Retire = (kind: NodeRetired["kind"], advice?: string) => void;

/**
 * Returns a function that notifies the host on its first call only. A node that can rejoin passes
 * `removalKind`, which resolves with undefined if the node stops first.
 */
export function retirement(
  nodeId: string,
  host: Pick<NodeHost, "onRetired" | "onFatal">,
  removalKind?: () => Promise<NodeRetired["kind"] | undefined>,
): Retire {
  const notify: Retire = (kind, advice) =>
    host.onRetired({ kind, message: retiredText(nodeId, kind, advice) });
  let isRetired = false;
  return (kind, advice) => {
    if (isRetired) return;
    isRetired = true;
    if (kind !== "removed" || removalKind === undefined) notify(kind, advice);
    else removalKind().then((found) => found && notify(found), host.onFatal);
  };
}

function retiredText(
  nodeId: string,
  kind: NodeRetired["kind"],
  advice: string | undefined,
): string {
  switch (kind) {
    case "removed":
      return `${nodeId} was removed from the cluster and is stopping. Its ID cannot be reused. To add this node again, first empty its data directory`;
    case "removedByAutopilot":
      return `the autopilot removed ${nodeId} from the cluster. Its ID cannot be reused`;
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

export function foreignHistoryAdvice(nodeId: string): string {
  return (
    `${nodeId} is stopping: its committed log conflicts with the cluster's. Its data directory belongs to another history, or was ` +
    `restored from an older copy. Keep the directory for inspection, remove ${nodeId} from the cluster, and add a node with a new ID`
  );
}

/** Classifies the error code with which a member rejected this node permanently. */
export function retirementKindOf(code: string): NodeRetired["kind"] {
  if (code === memberRemovedCode) return "removed";
  return code === ("instance_mismatch" satisfies IncarnationErrorCode) ? "dataLost" : "copied";
}
