import { err, ok } from "../../base/result.ts";
import { toClusterTimeMs } from "../../raft/types.ts";
import type { BodyOf, OutcomeOf, PurgeTarget } from "../command.ts";
import { requestKeptReview } from "../config/kept-versions.ts";
import { purge } from "../config/purge.ts";
import { audit } from "../identity/audit-trail.ts";
import { all, purgePermissions } from "../identity/permissions.ts";
import { pinMs, purgedTogether } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import { compactionAuditSinceVersion } from "../versions.ts";
import type { Definitions } from "./definition.ts";
import * as field from "./fields.ts";
import { movesNothing } from "./moved-bytes.ts";

export const historyCommands = {
  configPurge: {
    tag: 34,
    fields: field.fields({
      key: field.name,
      versions: field.list(
        field.record<PurgeTarget>({ isStaged: field.flag, endRevision: field.revision }),
        0,
        purgedTogether,
      ),
    }),
    permissions: ({ key }) => purgePermissions(key),
    audited: true,
    movedBytes: movesNothing,
    apply: purge,
  },
  historyCompact: {
    tag: 27,
    fields: field.fields({ revision: field.revision }),
    permissions: () => all("cluster", "manage"),
    audited: true,
    movedBytes: movesNothing,
    apply: historyCompact,
  },
  historyPin: {
    tag: 28,
    fields: field.fields({ revision: field.revision, member: field.nodeId }),
    permissions: () => all("cluster", "manage"),
    sender: "member",
    movedBytes: movesNothing,
    apply: historyPin,
  },
} satisfies Partial<Definitions>;

/** Records the compaction target. This entry and the following ones do the work. */
function historyCompact(
  draft: Draft,
  { revision }: BodyOf<"historyCompact">,
): OutcomeOf<"historyCompact"> {
  const { meta } = draft;
  if (revision > meta.revision) return err({ kind: "futureRevision", revision: meta.revision });
  if (revision > (meta.compactTo ?? 0)) meta.compactTo = revision;
  requestKeptReview(draft);
  if (meta.clusterVersion >= compactionAuditSinceVersion)
    audit(draft, { action: "historyCompacted", target: String(revision), about: [] });
  return ok({ revision });
}

/** Replaces a member's pin, and drops the expired ones. */
function historyPin(
  { meta }: Draft,
  { member, revision }: BodyOf<"historyPin">,
): OutcomeOf<"historyPin"> {
  const others = (meta.pins ?? []).filter(
    (pin) => pin.member !== member && pin.deadlineMs > meta.clusterTimeMs,
  );
  meta.pins = [
    ...others,
    { member, revision, deadlineMs: toClusterTimeMs(meta.clusterTimeMs + pinMs) },
  ];
  return ok({ revision });
}
