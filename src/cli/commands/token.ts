import type { Command } from "commander";
import type { KeyholdClient } from "../../../openapi/client/index.ts";
import { defined } from "../../../openapi/client/options.ts";
import { allItems } from "../cluster/pagination.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { lifetime } from "../terminal/flag-values.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";

type CreateFlags = { readonly role?: readonly string[]; readonly expires?: number; readonly label?: string };

export function define(command: Command): void {
  withClusterFlags(command.command("ls"), "table")
    .description("list tokens, without their secrets")
    .addHelpText("after", examples("keyhold token ls"))
    .action(
      onCluster<object, []>(async ({ client, print }) => {
        const read = await allItems((next) => client.identity.tokens({ limit: 1000, ...next }));
        if (!read.ok) return failWith("listing tokens", read.error);
        const { items } = read.value;
        if (items.length === 0) say("No tokens.");
        await print({
          data: items,
          items,
          raw: items.map(({ id }) => id).join("\n"),
          human: {
            headers: ["TOKEN", "PRINCIPAL", "EXPIRES", "CREATED", "LABEL"],
            rows: items.map(({ id, principal, expiresAt, createdAt, label }) => [
              ...[id, principal, expiresAt ?? "never"],
              ...[createdAt, label ?? ""],
            ]),
          },
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("create"), "raw")
    .description("create a token and print it once; the principal's other tokens stay valid")
    .argument("<principal>", "principal that the token authenticates")
    .option("--role <names...>", "create the principal with these roles first; fails if it exists with different roles")
    .option("--expires <time>", "lifetime, such as 12h or 30d (default: valid until revoked)", lifetime)
    .option("--label <text>", "label to show in listings, such as where the token is used")
    .addHelpText("after", examples("keyhold token create invoices --role billing --expires 30d > token"))
    .action(
      onCluster<CreateFlags, [string]>(async ({ client, flags, print }, principal) => {
        const { role, expires, label } = flags;
        const made = role === undefined ? "ok" : await makePrincipal(client, { name: principal, roles: role });
        if (made !== "ok") return made;
        const options = defined({ expiresInMs: expires, label });
        const created = await client.identity.createToken({ principal, ...options });
        if (!created.ok) return failWith(principal, created.error);
        await print({ data: created.value, raw: created.value.token, human: created.value.token });
        return "ok";
      }),
    );
  withClusterFlags(command.command("revoke"), "table")
    .description("revoke a token on all nodes")
    .argument("<id>", "token ID from keyhold token ls: the part between the token's first two underscores")
    .addHelpText("after", examples("keyhold token revoke 3f9c2d71a0b54e88"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, id) => {
        const revoked = await client.identity.revokeToken(id);
        if (!revoked.ok) return failWith(id, revoked.error);
        await print({ data: revoked.value, raw: id, human: `revoked token ${id}` });
        return "ok";
      }),
    );
}

/** Roles belong to the principal, so changing them would also affect its existing tokens. */
async function makePrincipal(
  { identity }: KeyholdClient,
  { name, roles }: { readonly name: string; readonly roles: readonly string[] },
): Promise<Exit> {
  const all = await allItems((next) => identity.principals({ limit: 1000, ...next }));
  if (!all.ok) return failWith("listing principals", all.error);
  const current = all.value.items.find((principal) => principal.name === name)?.roles;
  if (current === undefined) {
    const made = await identity.putPrincipal(name, roles);
    return made.ok ? "ok" : failWith(name, made.error);
  }
  if (current.toSorted().join() === roles.toSorted().join()) return "ok";
  return fail(
    "usage",
    `${name} already exists with different roles (${current.join(" ") || "none"}), which apply to all of its tokens. Choose another name, or change the roles with \`keyhold principal set\``,
  );
}
