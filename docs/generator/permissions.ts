import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { code, table } from "./markdown.ts";

type Operation = { readonly summary?: string; readonly "x-permission"?: string };
type Spec = { readonly paths: Record<string, Record<string, Operation>> };

const file = new URL("../../openapi/keyhold.yaml", import.meta.url);
const spec: Spec = parse(readFileSync(file, "utf8"), { merge: true, maxAliasCount: -1 });

const summaries = new Map<string, readonly string[]>();
for (const operation of Object.values(spec.paths).flatMap((item) => Object.values(item))) {
  const { summary, "x-permission": required } = operation;
  if (required !== undefined && summary !== undefined)
    summaries.set(required, [...(summaries.get(required) ?? []), summary]);
}

/** By kind, with single permissions before combinations, and the rows without a kind first. */
function orderOf(required: string): string {
  const permissions = required.split(" ");
  return `${permissions[0]?.split(":")[1] ?? ""} ${permissions.length} ${required}`;
}

const labels: Record<string, string> = { open: "No token", authenticated: "Any token" };
const rows = [...summaries]
  .toSorted(([a], [b]) => (orderOf(a) < orderOf(b) ? -1 : 1))
  .map(([required, operations]) => [
    labels[required] ?? required.split(" ").map(code).join(" and "),
    operations.join("<br>"),
  ]);

export const permissionsPage: string = `# Permissions

What each operation requires when [authentication](../operations/authentication.md) is on. A role grants \`ACTION:KIND\`. For
\`config\` and \`lock\`, it can add a name or a prefix, as in \`read,write:config:billing/*\`.

${table(["Requires at least", "Operations"], rows)}

The web console's files need no token, nor do \`/health\`, \`/version\` and signing in on the [etcd API](../guides/etcd.md).

Some operations require more, depending on what they name:

- "Any token" operations are authorized item by item, or act on something that the caller owns. Another principal's lease needs
  \`read:lease\` to see it, and \`manage:lease\` to use it. A lease without a principal has
  [its own rule](../operations/authentication.md#turn-on-authentication).
- The list of clients shows a watch only for the keys on which the caller has \`read:config\`. Addresses, principals, token IDs and
  clients without such a watch need \`read:identity\`.
- The metrics name a job only if the caller has \`read:lock\` on it.
- A rollback of a prefix also needs \`write:config\` or \`delete:config\` on each key that it changes.
- A purge under a retention policy also needs \`write:config\` on that policy.
- A write that is guarded by a lock also needs \`read:lock\`, and a watch needs \`read\` on each kind that it follows
  (\`read:cluster\` for members).
- [Schemas and approvals](../guides/schemas-and-policies.md) need permissions on \`_schemas/\` and \`_staged/\`, and on the keys
  that they affect.
`;
