/** Explains the permissions that approval requires, in the forms of a policy and of a role. */
import type { Grant } from "../../../../openapi/generated/types.ts";
import { grantText } from "../../../core/machine/grants.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import {
  lockedOutBy,
  lockedOutText,
  missingToPropose,
  readAccess,
} from "../../shared/doctor/proposers.ts";
import { client } from "../cluster.ts";
import { useResponse } from "../design/hooks.ts";
import { mayRead } from "../design/permitted.tsx";

const rolesShownMax = 5;

/** Names the editors of `prefix` who cannot change its keys while it requires approval. */
export function LockedOut({ prefix }: { readonly prefix: string }) {
  const mayCheck = mayRead("identity");
  const access = useResponse(async () => (mayCheck ? readAccess(client) : undefined), "");
  const editors = access?.ok ? lockedOutBy(prefix, access.value) : [];
  const whyUnknown = mayCheck
    ? access?.ok === false && access.error.detail
    : "You need read permission on identity.";
  return (
    <div class="approval-access" role="status">
      <p class="soft">
        To propose a change, an editor needs write permission under{" "}
        <code>{stagedRoot + prefix}</code>. To approve one, a reviewer needs read and delete
        permission there, and the permission to make the change.
        {whyUnknown && ` Cannot check who has them: ${whyUnknown}`}
      </p>
      {editors.slice(0, rolesShownMax).map((one) => (
        <p class="violation warn" key={one.role}>
          {lockedOutText(one)} Grant it <code>{one.missing.map(grantText).join(" ")}</code>.
        </p>
      ))}
      {editors.length > rolesShownMax && (
        <p class="violation warn">
          The same holds for{" "}
          {editors
            .slice(rolesShownMax)
            .map(({ role }) => role)
            .join(", ")}
          .
        </p>
      )}
    </div>
  );
}

/** Offers the grants without which a role cannot change keys that require approval. */
export function ProposalAdvice(props: {
  readonly grants: readonly Grant[];
  readonly onAdd: (grants: readonly Grant[]) => void;
}) {
  const policies = useResponse(
    async () => (mayRead("config") ? client.config.policies.usage() : undefined),
    "",
  );
  const prefixes = (policies?.ok && policies.value.protectedPrefixes) || [];
  const missing = missingToPropose(props.grants, prefixes);
  if (missing.length === 0) return null;
  const names = missing.map(({ exact, prefix }) => exact ?? prefix);
  return (
    <p class="violation warn" role="status">
      Some of these keys need approval. To propose a change, the role needs write permission on{" "}
      <code>{names.join(", ")}</code>. To approve one, it needs read and delete permission there.{" "}
      <button type="button" class="plain" onClick={() => props.onAdd(missing)}>
        Allow proposals
      </button>
    </p>
  );
}
