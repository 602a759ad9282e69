/**
 * A member that has lost its disk founds a store of its own if its settings list only itself, and its
 * peers are down while it listens for them (`bootstrap/lone-founder.ts`). They call it again when they
 * return. From then on it must not serve, because their clients still have its address.
 */
import { revisionMargin } from "../backup/first-revision.ts";
import type { Logger } from "../base/logger.ts";
import { storeIdOf } from "../bootstrap/formation.ts";
import type { KeyholdNode } from "../service/node.ts";

/** Call it repeatedly. The node stays stopped until it restarts. */
export function yieldToFormerPeers(
  service: Pick<KeyholdNode, "status" | "setReplacedBy">,
  logger: Pick<Logger, "error">,
): void {
  const { foreignPeers, members, removed, revision, replacedBy } = service.status();
  const [caller] = foreignPeers;
  const wasAlwaysAlone = members.length === 1 && removed.length === 0;
  // A restore or a recovery starts above the margin, and the old nodes may well call its result.
  const beganEmpty = revision < revisionMargin;
  if (caller === undefined || replacedBy !== null || !wasAlwaysAlone || !beganEmpty) return;

  service.setReplacedBy(storeIdOf(caller.clusterId));
  logger.error(
    { caller },
    "this node has founded a store alone, but is a member of the cluster that calls it, so it grants no lock and accepts no write. " +
      "Empty its data directory, and let it join that cluster. If that cluster is no longer in use, stop its nodes, and restart this one",
  );
}
