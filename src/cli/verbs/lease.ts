/**
 * This file is `keyhold lease`: leases, to which keys can be tied.
 */

import type { Command } from "commander";
import { allItems } from "../cluster/listed.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { given, timeOption } from "../terminal/flag-values.ts";
import { examples, failWith, say } from "../terminal/messages.ts";
import { timeText } from "../terminal/text.ts";

/** Describes the verbs. */
export function define(command: Command): void {
  withClusterFlags(command.command("ls"), "table")
    .description("list the leases")
    .option("--owner <text>", "only those with this owner")
    .addHelpText("after", examples("keyhold lease ls"))
    .action(
      onCluster<{ readonly owner?: string }, []>(async ({ client, flags: { owner }, print }) => {
        const read = await allItems((next) => client.leases.list({ limit: 1000, ...given({ owner }), ...next }));
        if (!read.ok) return failWith("the leases", read.error);
        const { items } = read.value;
        if (items.length === 0) say("There are no leases.");
        await print({
          data: items,
          items,
          raw: items.map(({ leaseId }) => leaseId).join("\n"),
          people: {
            heads: ["LEASE", "OWNER", "ENDS IN", "TTL", "HOLDS"],
            rows: items.map(({ leaseId, owner, remainingMs, ttlMs, holdings }) => [
              ...[leaseId, owner, timeText(remainingMs), timeText(ttlMs)],
              holdings.map((holding) => Object.values(holding).join(" ")).join(", "),
            ]),
          },
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("grant"), "raw")
    .description("make a lease, and print its id")
    .addOption(timeOption("--ttl <time>", "it ends so long after its last renewal", "1m"))
    .option("--owner <text>", "who has it, for people who look")
    .addHelpText("after", examples("LEASE=$(keyhold lease grant --ttl 1m); keyhold put workers/1 up --lease $LEASE"))
    .action(
      onCluster<{ readonly ttl: number; readonly owner?: string }, []>(async ({ client, flags, print }) => {
        const { ttl: ttlMs, owner } = flags;
        const granted = await client.leases.grant({ ttlMs, ...(owner === undefined ? {} : { owner }) });
        if (!granted.ok) return failWith("the lease", granted.error);
        const { leaseId } = granted.value;
        await print({ data: granted.value, raw: leaseId, people: `${leaseId} ends in ${timeText(ttlMs)} unless it is renewed` });
        return "ok";
      }),
    );
  withClusterFlags(command.command("renew"), "table")
    .description("let a lease begin anew")
    .argument("<id>")
    .addHelpText("after", examples("keyhold lease renew l42"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, id) => {
        const renewed = await client.leases.keepAlive(id);
        if (!renewed.ok) return failWith(id, renewed.error);
        const { ttlMs } = renewed.value;
        await print({ data: renewed.value, raw: String(ttlMs), people: `${id} ends in ${timeText(ttlMs)} unless it is renewed` });
        return "ok";
      }),
    );
  withClusterFlags(command.command("revoke"), "table")
    .description("end a lease, with its keys and locks")
    .argument("<id>")
    .addHelpText("after", examples("keyhold lease revoke l42"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, id) => {
        const revoked = await client.leases.revoke(id);
        if (!revoked.ok) return failWith(id, revoked.error);
        await print({ data: revoked.value, raw: id, people: `${id} has ended, with all that was tied to it` });
        return "ok";
      }),
    );
}
