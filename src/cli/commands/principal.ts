import type { Command } from "commander";
import { allItems } from "../cluster/pagination.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { integer } from "../terminal/flag-values.ts";
import { examples, failWith, say } from "../terminal/messages.ts";

export function define(command: Command): void {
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
            headers: ["PRINCIPAL", "ROLES", "LEASES"],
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
    .addHelpText("after", examples("keyhold principal limit invoices 100", "keyhold principal limit invoices none"))
    .action(
      onCluster<object, [string, number | null]>(async ({ client, print }, name, leasesMax) => {
        const written = await client.identity.limitPrincipal(name, { leasesMax });
        if (!written.ok) return failWith(name, written.error);
        const human = leasesMax === null ? `${name} has no lease limit` : `${name} has a lease limit of ${leasesMax}`;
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
        await print({ data: deleted.value, raw: name, human: `deleted principal ${name} and its tokens` });
        return "ok";
      }),
    );
}
