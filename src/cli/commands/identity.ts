import type { Command } from "commander";
import type { Grant, KeyholdClient } from "../../../openapi/client/index.ts";
import { defined } from "../../../openapi/client/options.ts";
import {
  grantText,
  parseGrant,
  parsePermissionQuery,
} from "../../isomorphic/access/permission-syntax.ts";
import { authorOf } from "../../machine/caller.ts";
import { allItems, onCluster, withClusterFlags } from "../cluster/session.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { integer, lifetime } from "../terminal/flag-values.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";
import { column } from "../terminal/table.ts";
import { shellWord } from "../terminal/text.ts";

export function defineWhoami(command: Command): void {
  withClusterFlags(command, "table")
    .addHelpText(
      "after",
      examples("keyhold whoami", "keyhold whoami --token @.keyhold/n1/admin-token"),
    )
    .action(
      onCluster<object, []>(async ({ client, print }) => {
        const self = await client.identity.whoami();
        if (!self.ok) return failWith("identity lookup", self.error);
        const { principal, roles, grants, token } = self.value;
        const until =
          token === null || token.expiresAt === null ? "" : `, valid until ${token.expiresAt}`;
        const human = [
          `${authorOf(self.value)}, authenticated by ${token === null ? "a certificate or a JWT" : `token ${token.id}`}${until}`,
          `roles        ${roles.join(" ") || "none"}`,
          ...(grants.length === 0 ? ["none"] : grants.map(grantText)).map(
            (grant, i) => (i === 0 ? "permissions" : "").padEnd(13) + grant,
          ),
        ];
        const open =
          "anonymous: authentication is disabled on this node, so every client has full access";
        await print({
          data: self.value,
          raw: principal ?? "",
          human: principal === null ? open : human,
        });
        return "ok";
      }),
    );
}

export function defineCan(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<action>", "read, write, delete, acquire, break, manage or override")
    .argument("<kind>", "config, lock, lease, cluster, identity or audit")
    .argument("[name]", "key or lock name, or a prefix followed by * (default: all names)")
    .addHelpText(
      "after",
      examples(
        "keyhold can write config payments/pool",
        "keyhold can acquire lock 'reports/*' && echo yes",
      ),
    )
    .action(
      onCluster<object, [string, string, string | undefined]>(
        async ({ client, print }, verb, kind, name) => {
          const query = parsePermissionQuery(verb, kind, name);
          if (!query.ok) return fail("usage", query.error);
          const result = await client.identity.can(query.value);
          if (!result.ok) return failWith("permission check", result.error);
          const { allowed } = result.value;
          await print({ data: result.value, raw: String(allowed), human: allowed ? "yes" : "no" });
          return allowed ? "ok" : "denied";
        },
      ),
    );
}

export function defineRole(command: Command): void {
  withClusterFlags(command.command("ls"), "table")
    .description("list roles and their permissions")
    .addHelpText("after", examples("keyhold role ls"))
    .action(
      onCluster<object, []>(async ({ client, print }) => {
        const read = await allItems((next) => client.identity.roles({ limit: 1000, ...next }));
        if (!read.ok) return failWith("listing roles", read.error);
        const { items } = read.value;
        await print({
          data: items,
          items,
          raw: items.map(({ name }) => name).join("\n"),
          human: {
            headers: ["ROLE", column.wrapped("PERMISSIONS")],
            rows: items.map(({ name, grants }) => [name, grants.map(grantText).join(" ")]),
          },
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("set"), "table")
    .description("create a role, or replace its permissions")
    .argument("<name>", "role name")
    .argument(
      "<permissions...>",
      "each is ACTIONS:KIND or ACTIONS:KIND:NAME, where NAME is a key, a lock, or a prefix followed by *",
    )
    .addHelpText(
      "after",
      examples(
        "keyhold role set billing 'read,write:config:billing/*' 'read,acquire:lock:billing/*'",
      ),
    )
    .action(
      onCluster<object, [string, readonly string[]]>(async ({ client, print }, name, texts) => {
        const grants: Grant[] = [];
        for (const text of texts) {
          const grant = parseGrant(text);
          if (!grant.ok) return fail("usage", grant.error);
          grants.push(grant.value);
        }
        const written = await client.identity.putRole(name, grants);
        if (!written.ok) return failWith(name, written.error);
        await print({
          data: written.value,
          raw: name,
          human: `${written.value.created ? "created" : "updated"} role ${name}`,
        });
        for (const grant of grants)
          if ((grant.exact ?? grant.prefix)?.includes("*"))
            say(
              `Warning: only a * at the end is a wildcard. Any other * in ${grantText(grant)} matches only that character.`,
            );
        for (const { exact } of grants)
          if (exact?.endsWith("/"))
            say(
              `${exact} matches only that exact name. To match the prefix, write ${shellWord(`${exact}*`)}`,
            );
        return "ok";
      }),
    );
  withClusterFlags(command.command("rm"), "table")
    .description("delete a role that no principal has")
    .argument("<name>", "role name")
    .addHelpText("after", examples("keyhold role rm billing"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, name) => {
        const deleted = await client.identity.deleteRole(name);
        if (!deleted.ok) return failWith(name, deleted.error);
        await print({ data: deleted.value, raw: name, human: `deleted role ${name}` });
        return "ok";
      }),
    );
}

export function definePrincipal(command: Command): void {
  withClusterFlags(command.command("ls"), "table")
    .description("list principals and their roles")
    .addHelpText("after", examples("keyhold principal ls"))
    .action(
      onCluster<object, []>(async ({ client, print }) => {
        const read = await allItems((next) => client.identity.principals({ limit: 1000, ...next }));
        if (!read.ok) return failWith("listing principals", read.error);
        const { items } = read.value;
        if (items.length === 0) say("No principals.");
        await print({
          data: items,
          items,
          raw: items.map(({ name }) => name).join("\n"),
          human: {
            headers: ["PRINCIPAL", column.wrapped("ROLES"), "LEASES"],
            rows: items.map(({ name, roles, leases }) => [
              name,
              roles.join(" "),
              leases === undefined ? "" : `${leases.count} of ${leases.max}`,
            ]),
          },
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("set"), "table")
    .description("create a principal, or replace its roles")
    .argument("<name>", "principal name")
    .argument("[roles...]", "roles to assign; without any, the principal has no permissions")
    .addHelpText("after", examples("keyhold principal set invoices billing"))
    .action(
      onCluster<object, [string, readonly string[]]>(async ({ client, print }, name, roles) => {
        const written = await client.identity.putPrincipal(name, roles);
        if (!written.ok) return failWith(name, written.error);
        await print({
          data: written.value,
          raw: name,
          human: `${written.value.created ? "created" : "updated"} principal ${name}`,
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("limit"), "table")
    .description("limit a principal's leases, including those for its locks and lock waits")
    .argument("<name>", "principal name")
    .argument("<leases>", 'maximum number of leases, or "none" for no limit', (text) =>
      text === "none" ? null : integer(0, 100_000)(text),
    )
    .addHelpText(
      "after",
      examples("keyhold principal limit invoices 100", "keyhold principal limit invoices none"),
    )
    .action(
      onCluster<object, [string, number | null]>(async ({ client, print }, name, leasesMax) => {
        const written = await client.identity.limitPrincipal(name, { leasesMax });
        if (!written.ok) return failWith(name, written.error);
        const human =
          leasesMax === null
            ? `${name} has no lease limit`
            : `${name} has a lease limit of ${leasesMax}`;
        await print({ data: written.value, raw: name, human });
        return "ok";
      }),
    );
  withClusterFlags(command.command("rm"), "table")
    .description("delete a principal and its tokens")
    .argument("<name>", "principal name")
    .addHelpText("after", examples("keyhold principal rm invoices"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, name) => {
        const deleted = await client.identity.deletePrincipal(name);
        if (!deleted.ok) return failWith(name, deleted.error);
        await print({
          data: deleted.value,
          raw: name,
          human: `deleted principal ${name} and its tokens`,
        });
        return "ok";
      }),
    );
}

type CreateFlags = {
  readonly role?: readonly string[];
  readonly expires?: number;
  readonly label?: string;
};

export function defineToken(command: Command): void {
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
            headers: [
              "TOKEN",
              "PRINCIPAL",
              column.age("EXPIRES"),
              column.age("CREATED", "omit"),
              column.shortened("LABEL"),
            ],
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
    .option(
      "--role <names...>",
      "create the principal with these roles first; fails if it exists with different roles",
    )
    .option(
      "--expires <time>",
      "lifetime, such as 12h or 30d (default: valid until revoked)",
      lifetime,
    )
    .option("--label <text>", "label to show in listings, such as where the token is used")
    .addHelpText(
      "after",
      examples("keyhold token create invoices --role billing --expires 30d > token"),
    )
    .action(
      onCluster<CreateFlags, [string]>(async ({ client, flags, print }, principal) => {
        const { role, expires, label } = flags;
        const made =
          role === undefined ? "ok" : await makePrincipal(client, { name: principal, roles: role });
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
    .argument(
      "<id>",
      "token ID from keyhold token ls: the part between the token's first two underscores",
    )
    .addHelpText("after", examples("keyhold token revoke 3f9c2d71a0b54e88"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, id) => {
        // An error about a whole token would print its secret.
        const ownId = /^khk_([^_]+)_/.exec(id)?.[1];
        if (ownId !== undefined)
          return fail("usage", `nothing was revoked: pass only the token's ID, which is ${ownId}`);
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
