import type { Command } from "commander";
import { parsePermissionQuery } from "../../editing/grants.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<action>", "read, write, delete, acquire, break or manage")
    .argument("<kind>", "config, lock, lease, cluster, identity or audit")
    .argument("[name]", "key or lock name, or a prefix followed by * (default: all names)")
    .addHelpText("after", examples("keyhold can write config payments/pool", "keyhold can acquire lock 'reports/*' && echo yes"))
    .action(
      onCluster<object, [string, string, string | undefined]>(async ({ client, print }, verb, kind, name) => {
        const query = parsePermissionQuery(verb, kind, name);
        if (!query.ok) return fail("usage", query.error);
        const result = await client.identity.can(query.value);
        if (!result.ok) return failWith("permission check", result.error);
        const { allowed } = result.value;
        await print({ data: result.value, raw: String(allowed), human: allowed ? "yes" : "no" });
        return allowed ? "ok" : "denied";
      }),
    );
}
