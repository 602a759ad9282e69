// Admin recovery, for a cluster whose admin tokens are all lost. It requires access to the disks of
// a majority of the voters: each member proposes the approval that was written into its data
// directory.

import { ok } from "../../base/result.ts";
import type { Membership, NodeId } from "../../raft/types.ts";
import { adminRole } from "../caller.ts";
import type { BodyOf, OutcomeOf, RecoveryApproval } from "../command.ts";
import { audit } from "../identity/audit-trail.ts";
import { noteAdmin } from "../identity/first-admin.ts";
import { all } from "../identity/permissions.ts";
import type { Draft } from "../state/draft.ts";
import { membersKey } from "../state/keys.ts";
import type { CommandDefinition } from "./definition.ts";
import * as field from "./fields.ts";
import { dropTokens } from "./identity-commands.ts";
import { movesNothing } from "./moved-bytes.ts";

export const identityRecover: CommandDefinition<"identityRecover"> = {
  tag: 20,
  fields: field.fields({
    id: field.identityName,
    principal: field.identityName,
    digest: field.digest,
    member: field.nodeId,
  }),
  permissions: () => all("identity", "manage"),
  audited: true,
  sender: "member",
  movedBytes: movesNothing,
  apply: approve,
};

type Body = BodyOf<"identityRecover">;

/**
 * Records a member's approval. The approval that completes a majority makes the token valid, and
 * consumes all approvals.
 */
function approve(
  draft: Draft,
  { member, principal, id, digest }: Body,
): OutcomeOf<"identityRecover"> {
  const { tables, meta, wallTimeMs } = draft;
  const membership = tables.get("members", membersKey);
  const approval: RecoveryApproval = { member, principal, id, digest };
  const isVoter = (node: NodeId) =>
    membership !== undefined && votersIn(membership).some((voters) => voters.includes(node));
  const approvals = [
    ...(meta.recoveryApprovals ?? []).filter((other) => other.member !== member),
    approval,
  ].filter((one) => isVoter(one.member));
  const approvedBy = approvals
    .filter((other) => isSame(other, approval))
    .map((other) => other.member);
  // The token is valid already. This member was down when the others approved it.
  if (tables.get("tokens", id)?.digest === digest) return ok({ approvedBy, recovered: true });
  if (
    membership === undefined ||
    !votersIn(membership).every((voters) => isMajority(voters, approvedBy))
  ) {
    meta.recoveryApprovals = approvals;
    return ok({ approvedBy, recovered: false });
  }
  meta.recoveryApprovals = [];
  if (tables.get("principals", principal)?.roles.includes(adminRole) !== true) {
    // Older tokens of this principal must not become those of an admin.
    dropTokens(draft, tables.identities.tokensOf(principal));
    tables.put("principals", principal, { roles: [adminRole] });
  }
  tables.put("tokens", id, {
    principal,
    digest,
    expiresAtMs: null,
    label: "recovered",
    createdAtMs: wallTimeMs,
  });
  audit(draft, { action: "identityRecovered", target: principal, about: approvedBy });
  meta.identityIndex = meta.appliedIndex;
  noteAdmin(draft);
  return ok({ approvedBy, recovered: true });
}

/** A joint membership requires a majority of both lists (§4.3). */
function votersIn({ voters, votersOutgoing }: Membership): readonly (readonly NodeId[])[] {
  return votersOutgoing.length === 0 ? [voters] : [voters, votersOutgoing];
}

function isMajority(voters: readonly NodeId[], approvedBy: readonly NodeId[]): boolean {
  return 2 * voters.filter((voter) => approvedBy.includes(voter)).length > voters.length;
}

function isSame(a: RecoveryApproval, b: RecoveryApproval): boolean {
  return a.principal === b.principal && a.id === b.id && a.digest === b.digest;
}
