/**
 * This file is `keyhold can`: whether the user may do something, without doing it.
 */
import type { Command } from "commander";
import { parseDeed } from "../../editing/grants.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<action>", "read, write, delete, acquire, break or manage")
    .argument("<kind>", "config, lock, lease, cluster, identity or audit")
    .argument("[name]", "key or lock name, or a prefix followed by * (default: all names)")
    .addHelpText("after", examples("keyhold can write config payments/pool", "keyhold can acquire lock 'reports/*' && echo yes"))
    .action(
      onCluster<object, [string, string, string | undefined]>(async ({ client, print }, verb, kind, name) => {
        const deed = parseDeed(verb, kind, name);
        if (!deed.ok) return fail("usage", deed.error);
        const answer = await client.identity.can(deed.value);
        if (!answer.ok) return failWith("permission check", answer.error);
        const { allowed } = answer.value;
        await print({ data: answer.value, raw: String(allowed), people: allowed ? "yes" : "no" });
        return allowed ? "ok" : "denied";
      }),
    );
}
