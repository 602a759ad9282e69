/** Connects the replacement check to a node, and keeps its verdict across restarts. */
import { join } from "node:path";
import { messageOf } from "../base/assert.ts";
import type { Logger } from "../base/logger.ts";
import { own } from "../base/objects.ts";
import { ringOf } from "../machine/audit.ts";
import { auditRange } from "../machine/state/keys.ts";
import type { TableReader } from "../machine/state/tables.ts";
import type { KeyholdNode } from "../service/node.ts";
import { thisNode } from "../service/service.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { readChecksummed, writeChecksummedAsync } from "../storage/checksummed-file.ts";
import type { Location } from "./location.ts";
import {
  noVerdict,
  ReplacementCheck,
  type ReplacementOptions,
  type Verdict,
} from "./replacement-check.ts";

type Node = {
  readonly service: KeyholdNode;
  /** Undefined if the node makes no backups. */
  readonly location: Location | undefined;
  readonly logger: Logger;
  readonly signal: AbortSignal;
};

/** The content of `LINEAGE`. Release 0.4.0 wrote only `storeId`, `url` and `replacedBy`. */
type Stored = Partial<Verdict> & { readonly storeId: string };

const checkIntervalMs = 10_000;
/** A cluster that has a quorum elects a leader within this many election timeouts. */
const electionTimeoutsMax = 10;

/**
 * Applies the stored verdict to the node. Returns undefined without a backup location; a store that
 * was found to be replaced then stays replaced.
 */
export function createReplacementCheck(
  settings: NodeSettings,
  { service, location, logger, signal }: Node,
): ReplacementCheck | undefined {
  const { storeId } = service.position();
  const path = join(settings.dataDir, "LINEAGE");
  const file = readChecksummed(path);
  const stored = file.kind === "present" ? (file.body as Stored) : undefined;
  const verdict = stored?.storeId === storeId ? verdictIn(stored) : noVerdict;
  const { replacedBy } = verdict;
  service.setReplacedBy(replacedBy);
  if (location === undefined) {
    if (replacedBy !== null)
      logger.error(
        { destination: verdict.url, replacedBy },
        `store ${replacedBy} has replaced this node's store, so the node grants no lock and accepts no write. Stop it, and use the later store`,
      );
    return undefined;
  }

  let writing = Promise.resolve();
  return new ReplacementCheck({
    ...checkedStore(service, electionTimeoutsMax * settings.electionTicks * settings.tickMs),
    location,
    intervalMs: Math.min(settings.backupIntervalMs, checkIntervalMs),
    clocksMs: () => [performance.now(), Date.now()],
    verdict,
    onVerdict(next) {
      service.setReplacedBy(next.replacedBy);
      writing = writing
        .then(() => writeChecksummedAsync(path, { ...next, storeId } satisfies Stored))
        .catch((error: unknown) =>
          logger.error(
            { path, why: messageOf(error) },
            "failed to store whether this node's store was replaced",
          ),
        );
      return writing;
    },
    logger,
    signal,
  });
}

/** A file of 0.4.0 has no `hasServed`. Its store has served unless it was replaced. */
export function verdictIn(stored: Stored): Verdict {
  return { ...noVerdict, hasServed: stored.replacedBy === null, ...stored };
}

/** What the check needs to know about a node's store. Call it as the node starts. */
export function checkedStore(
  service: KeyholdNode,
  electionMsMax: number,
): Pick<
  ReplacementOptions,
  "store" | "term" | "termBeforeStart" | "hasQuorum" | "quorumTimeoutMs"
> {
  let origin: { readonly from: string | undefined } | undefined;
  const { role, term } = service.status();
  return {
    // An only voter elects itself at once.
    termBeforeStart: role === "follower" ? term : undefined,
    store() {
      const { storeId, revision, nodeId, appliedIndex } = service.position();
      // At revision 0, the node may not have received the restored state yet.
      if (revision > 0) origin ??= { from: restoredFrom(service.inside.tables, storeId) };
      const { addresses, learners } = service.membership();
      const awaitsState = appliedIndex === 0 && learners.includes(nodeId);
      const peerUrl = own(addresses, nodeId)?.peerUrl;
      return { storeId, from: origin?.from, revision, peerUrl, awaitsState };
    },
    term: () => service.status().term,
    quorumTimeoutMs: electionMsMax,
    async hasQuorum() {
      const confirmed = await service.read(
        { kind: "leaseList", after: null, limit: 1 },
        {
          caller: thisNode,
          consistency: "linearizable",
          minRevision: null,
          timeoutMs: electionMsMax,
        },
      );
      // An overloaded node rejects the read without asking its peers.
      return (
        confirmed.ok ||
        (confirmed.error.kind === "overloaded" && service.status().leaderId !== null)
      );
    },
  };
}

function restoredFrom(tables: TableReader, storeId: string): string | undefined {
  const range = { ...auditRange(ringOf("storeRestored")), reverse: true };
  for (const [, { action, target, about }] of tables.range("audit", range))
    if (action === "storeRestored" && target === storeId) return about[0];
  return undefined;
}
