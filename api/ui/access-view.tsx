/** Lists and edits roles, principals and tokens, and shows the latest audit records. */

import { useState } from "preact/hooks";
import type { Grant } from "../../openapi/client/index.ts";
import { err } from "../../src/base/result.ts";
import { grantText, parseGrant } from "../../src/editing/grants.ts";
import { client } from "./cluster.ts";
import { usePolled } from "./countdown.tsx";
import { Listing } from "./listing.tsx";
import { Ways } from "./parts.tsx";

const { identity } = client;
const dayMs = 86_400_000;

export function AccessView() {
  const self = usePolled(() => identity.whoami(), "")?.value;
  return (
    <section class="access">
      <header class="view-head">
        <h1>Access</h1>
      </header>
      {self?.ok && (
        <p class="soft">
          {self.value.principal === null
            ? "Authentication is off on this node. These settings take effect when it runs with KEYHOLD_AUTH=required."
            : `Signed in as ${self.value.principal}. Roles: ${self.value.roles.join(", ") || "none"}.`}
        </p>
      )}
      <Roles />
      <Principals />
      <Tokens />
      <Listing
        title="Audit log"
        heads={["Number", "Time", "Principal", "Action", "Target", "Details", "Address"]}
        read={identity.audit}
        cellsOf={({ number, at, principal, action, target, about, address }) => [
          String(number),
          at,
          principal ?? "-",
          action,
          target,
          about.join(" "),
          address ?? "-",
        ]}
      />
      <Ways
        title="Do the same with"
        ways={[
          { name: "keyhold", text: "keyhold token create invoices --role billing --expires 30d" },
          { name: "SDK", text: 'await client.identity.createToken({ principal: "invoices" });' },
        ]}
      />
    </section>
  );
}

function Roles() {
  const set = async ([name = "", text = ""]: readonly string[]) => {
    const grants: Grant[] = [];
    for (const grant of text.split(/\s+/).map(parseGrant)) {
      if (!grant.ok) return err({ detail: grant.error });
      grants.push(grant.value);
    }
    return identity.putRole(name, grants);
  };
  return (
    <Listing
      title="Roles"
      heads={["Role", "Grants"]}
      read={identity.roles}
      cellsOf={({ name, grants }) => [name, grants.map(grantText).join(" ")]}
      removal={{ action: "Delete", warning: "You can delete a role only if no principal has it.", run: identity.deleteRole }}
      form={{ action: "Set role", fields: { Name: "billing", Grants: "read,write:config:billing/*" }, run: set }}
    />
  );
}

function Principals() {
  const set = ([name = "", roles = ""]: readonly string[]) => identity.putPrincipal(name, roles.split(/[\s,]+/));
  return (
    <Listing
      title="Principals"
      heads={["Principal", "Roles"]}
      read={identity.principals}
      cellsOf={({ name, roles }) => [name, roles.join(", ")]}
      removal={{
        action: "Delete",
        warning: "Its tokens are revoked and its watches are closed immediately.",
        run: identity.deletePrincipal,
      }}
      form={{ action: "Set principal", fields: { Name: "invoices", Roles: "billing" }, run: set }}
    />
  );
}

function Tokens() {
  const [secret, setSecret] = useState<string>();
  const create = async ([principal = "", days = ""]: readonly string[]) => {
    if (!/^[1-9]\d*$/.test(days)) return err({ detail: "Enter a whole number of days, 1 or more." });
    const created = await identity.createToken({ principal, expiresInMs: Number(days) * dayMs });
    setSecret(created.ok ? created.value.token : undefined);
    return created;
  };
  return (
    <>
      <Listing
        title="Tokens"
        heads={["ID", "Principal", "Label", "Expires"]}
        read={identity.tokens}
        cellsOf={({ id, principal, label, expiresAt }) => [id, principal, label ?? "-", expiresAt ?? "never"]}
        removal={{
          action: "Revoke",
          warning: "All nodes reject the token immediately and close its watches.",
          run: identity.revokeToken,
        }}
        form={{ action: "Create token", fields: { Principal: "invoices", "Days valid": "30" }, run: create }}
      />
      <p role="status">
        {secret !== undefined && (
          <>
            Copy the token now. It is shown only once: <code data-testid="secret">{secret}</code>
          </>
        )}
      </p>
    </>
  );
}
