/**
 * This file is `keyhold role`: what roles grant.
 */
import type { Command } from "commander";
import type { Grant } from "../../../openapi/client/index.ts";
import { grantText, parseGrant } from "../cluster/grants.ts";
import { allItems } from "../cluster/listed.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";

/** Describes the verbs. */
export function define(command: Command): void {
  withClusterFlags(command.command("ls"), "table")
    .description("list the roles and what they grant")
    .addHelpText("after", examples("keyhold role ls"))
    .action(
      onCluster<object, []>(async ({ client, print }) => {
        const read = await allItems((next) => client.identity.roles({ limit: 1000, ...next }));
        if (!read.ok) return failWith("the roles", read.error);
        const { items } = read.value;
        await print({
          data: items,
          items,
          raw: items.map(({ name }) => name).join("\n"),
          people: { heads: ["ROLE", "GRANTS"], rows: items.map(({ name, grants }) => [name, grants.map(grantText).join(" ")]) },
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("set"), "table")
    .description("make a role, or replace what it grants")
    .argument("<name>")
    .argument(
      "<grants...>",
      "each VERBS:KIND, or VERBS:KIND:NAME with a key or a lock; a * at the end means all that begin alike",
    )
    .addHelpText("after", examples("keyhold role set billing 'read,write:config:billing/*' 'read,acquire:lock:billing/*'"))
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
        await print({ data: written.value, raw: name, people: `${name} ${written.value.created ? "is made" : "is changed"}` });
        for (const { exact } of grants)
          if (exact?.endsWith("/")) say(`${exact} is one name; for all that begin with it, write ${exact}*`);
        return "ok";
      }),
    );
  withClusterFlags(command.command("rm"), "table")
    .description("delete a role that nobody has")
    .argument("<name>")
    .addHelpText("after", examples("keyhold role rm billing"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, name) => {
        const deleted = await client.identity.deleteRole(name);
        if (!deleted.ok) return failWith(name, deleted.error);
        await print({ data: deleted.value, raw: name, people: `${name} is deleted` });
        return "ok";
      }),
    );
}
