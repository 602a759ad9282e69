import type { Command } from "commander";
import { defined } from "../../../openapi/client/options.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { timeOption } from "../terminal/flag-values.ts";
import { examples, failWith, say } from "../terminal/messages.ts";
import { runUnderLock } from "./lock-run.ts";

type JoinFlags = { readonly ttl: number; readonly value?: string };

export function define(command: Command): void {
  withClusterFlags(command.command("join"))
    .description("join a group and run a program; it is stopped if the membership is lost")
    .argument("<group>", "group name")
    .argument("<member>", "member name, unique within the group")
    .argument("<program...>", "program and its arguments, after --")
    .addOption(timeOption("--ttl <time>", "lease TTL: the member leaves the group this long after a crash", "15s"))
    .option("--value <text>", "value to publish, such as an address (default: host name and process ID)")
    .addHelpText("after", examples("keyhold group join workers w1 --value http://10.0.0.5:8080 -- node worker.js"))
    .action(
      onCluster<JoinFlags, [string, string, readonly string[]]>((session, group, member, program) => {
        const { ttl, value: owner } = session.flags;
        // A previous instance of this member may remain for up to one TTL.
        return runUnderLock({ ...session, flags: { ttl, wait: ttl, ...defined({ owner }) } }, `${group}/${member}`, program);
      }),
    );
  withClusterFlags(command.command("ls"), "table")
    .description("list the members of a group")
    .argument("<group>", "group name")
    .addHelpText("after", examples("keyhold group ls workers"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, group) => {
        const read = await client.groups.members(group);
        if (!read.ok) return failWith(group, read.error);
        const items = read.value;
        if (items.length === 0) say(`${group} has no members.`);
        const human = {
          headers: ["MEMBER", "VALUE", "FENCE"],
          rows: items.map(({ member, about, fence }) => [member, about, fence]),
        };
        await print({ data: items, items, raw: items.map(({ member }) => member).join("\n"), human });
        return "ok";
      }),
    );
}
