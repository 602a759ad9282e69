import type { Command } from "commander";
import { rejectNames } from "../cluster/member-ids.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { examples, failWith } from "../terminal/messages.ts";

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("[id]", "voter to become the leader (default: the most up-to-date voter)")
    .addHelpText("after", examples("keyhold transfer", "keyhold transfer n2"))
    .action(
      onCluster<object, [string | undefined]>(async ({ client, print }, id) => {
        const rejected = id === undefined ? undefined : await rejectNames(client, id);
        if (rejected !== undefined) return rejected;
        const done = await client.cluster.transfer(id === undefined ? {} : { to: id });
        if (!done.ok) return failWith(id ?? "leadership transfer", done.error);
        const { leaderId, term } = done.value;
        await print({ data: done.value, raw: leaderId, human: `${leaderId} is the leader in term ${term}` });
        return "ok";
      }),
    );
}
