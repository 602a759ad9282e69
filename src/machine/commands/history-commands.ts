import { err, ok } from "../../base/result.ts";
import { toClusterTimeMs } from "../../raft/types.ts";
import type { BodyOf, OutcomeOf } from "../command.ts";
import { requestReview } from "../config/kept-versions.ts";
import { all } from "../identity/permissions.ts";
import { pinMs } from "../limits.ts";
import type { Draft } from "../state/draft.ts";
import type { Definitions } from "./definition.ts";
import * as field from "./fields.ts";

export const historyCommands: Definitions<"historyCompact" | "historyPin"> = {
  historyCompact: {
    tag: 27,
    sinceVersion: 5,
    fields: field.fields({ revision: field.revision }),
    permissions: () => all("cluster", "manage"),
    apply: historyCompact,
  },
  historyPin: {
    tag: 28,
    sinceVersion: 5,
    fields: field.fields({ revision: field.revision, member: field.nodeId }),
    permissions: () => all("cluster", "manage"),
    sender: "member",
    apply: historyPin,
  },
};

/** Records the compaction target. This entry and the following ones do the work. */
function historyCompact(draft: Draft, { revision }: BodyOf<"historyCompact">): OutcomeOf<"historyCompact"> {
  const { meta } = draft;
  if (revision > meta.revision) return err({ kind: "futureRevision", revision: meta.revision });
  if (revision > (meta.compactTo ?? 0)) meta.compactTo = revision;
  requestReview(draft);
  return ok({ revision });
}

/** Replaces a member's pin, and drops the expired ones. */
function historyPin({ meta }: Draft, { member, revision }: BodyOf<"historyPin">): OutcomeOf<"historyPin"> {
  const others = (meta.pins ?? []).filter((pin) => pin.member !== member && pin.deadlineMs > meta.clusterTimeMs);
  meta.pins = [...others, { member, revision, deadlineMs: toClusterTimeMs(meta.clusterTimeMs + pinMs) }];
  return ok({ revision });
}
