import type { Command } from "commander";
import type { Grant } from "../../../openapi/client/index.ts";
import { grantText, parseGrant } from "../../editing/grants.ts";
import { allItems } from "../cluster/pagination.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";
import { shellWord } from "../terminal/shell.ts";

export function define(command: Command): void {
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
            headers: ["ROLE", "PERMISSIONS"],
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
        await print({ data: written.value, raw: name, human: `${written.value.created ? "created" : "updated"} role ${name}` });
        for (const { exact } of grants)
          if (exact?.endsWith("/"))
            say(`${exact} matches only that exact name. To match the prefix, write ${shellWord(`${exact}*`)}`);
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
