/**
 * This file is `keyhold group`: a program that is a member while it runs, and who is one.
 */
import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { given, timeOption } from "../terminal/flag-values.ts";
import { examples, failWith, say } from "../terminal/messages.ts";
import { runUnderLock } from "./lock-run.ts";

type JoinFlags = { readonly ttl: number; readonly value?: string };

/** Describes the verbs. */
export function define(command: Command): void {
  withClusterFlags(command.command("join"))
    .description("run a program as a member; it is ended when it cannot stay one")
    .argument("<group>")
    .argument("<member>", "a name that no other member has")
    .argument("<program...>", "after --, with its arguments")
    .addOption(timeOption("--ttl <time>", "how long it stays a member after this machine died", "15s"))
    .option("--value <text>", "what others are told of it; by default this machine and process")
    .addHelpText("after", examples("keyhold group join workers w1 --value http://10.0.0.5:8080 -- node worker.js"))
    .action(
      onCluster<JoinFlags, [string, string, readonly string[]]>((session, group, member, program) => {
        const { ttl, value: owner } = session.flags;
        // Its own last run may still be a member, for as long as its TTL.
        return runUnderLock({ ...session, flags: { ttl, wait: ttl, ...given({ owner }) } }, `${group}/${member}`, program);
      }),
    );
  withClusterFlags(command.command("ls"), "table")
    .description("list the members of a group")
    .argument("<group>")
    .addHelpText("after", examples("keyhold group ls workers"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, group) => {
        const read = await client.groups.members(group);
        if (!read.ok) return failWith(group, read.error);
        const items = read.value;
        if (items.length === 0) say(`${group} has no members.`);
        const people = {
          heads: ["MEMBER", "VALUE", "FENCE"],
          rows: items.map(({ member, about, fence }) => [member, about, fence]),
        };
        await print({ data: items, items, raw: items.map(({ member }) => member).join("\n"), people });
        return "ok";
      }),
    );
}
