/**
 * A member that has lost its disk founds a store of its own if its settings list only itself, and its
 * peers are down while it listens for them (`bootstrap/lone-founder.ts`). They call it again when they
 * return. From then on it must not serve, because their clients still have its address.
 */

import type { Logger } from "../core/base/logger.ts";
import { memberName } from "../core/base/member-name.ts";
import type { KeyholdNode } from "../core/service/node.ts";
import { revisionMargin } from "../node/backup/first-revision.ts";
import { noLineage, writeLineage } from "../node/backup/lineage-file.ts";
import { storeIdOf } from "../node/bootstrap/formation.ts";

/** Call it repeatedly. It stores the stop, because those peers may be silent at the next start. */
export async function yieldToFormerPeers(
  service: Pick<KeyholdNode, "status" | "setReplacedBy">,
  { dataDir, logger }: { readonly dataDir: string; readonly logger: Pick<Logger, "error"> },
): Promise<void> {
  const { nodeId, storeId, foreignPeers, members, removed, revision, replacedBy } =
    service.status();
  // A call for another name is a mistyped address.
  const caller = foreignPeers.find(({ to }) => to && memberName(to) === memberName(nodeId));
  const wasAlwaysAlone = members.length === 1 && removed.length === 0;
  // A restore or a recovery starts above the margin, and the old nodes may well call its result.
  const beganEmpty = revision < revisionMargin;
  if (caller === undefined || replacedBy !== null || !wasAlwaysAlone || !beganEmpty) return;

  const formerStore = storeIdOf(caller.clusterId);
  service.setReplacedBy(formerStore);
  logger.error(
    { caller },
    "this node has founded a store alone, but another cluster calls it as its member, so it grants no lock and accepts no write. " +
      "See docs/operations/troubleshooting.md#a-store-is-replaced",
  );
  await writeLineage(dataDir, storeId, { ...noLineage, replacedBy: formerStore });
}
