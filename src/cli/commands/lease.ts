import type { Command } from "commander";
import { defined } from "../../../openapi/client/options.ts";
import { allItems } from "../cluster/pagination.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { timeOption } from "../terminal/flag-values.ts";
import { examples, failWith, say } from "../terminal/messages.ts";
import { formatDuration } from "../terminal/text.ts";

export function define(command: Command): void {
  withClusterFlags(command.command("ls"), "table")
    .description("list leases")
    .option("--owner <text>", "list only leases with this owner")
    .addHelpText("after", examples("keyhold lease ls"))
    .action(
      onCluster<{ readonly owner?: string }, []>(async ({ client, flags: { owner }, print }) => {
        const read = await allItems((next) => client.leases.list({ limit: 1000, ...defined({ owner }), ...next }));
        if (!read.ok) return failWith("listing leases", read.error);
        const { items } = read.value;
        if (items.length === 0) say("No leases.");
        await print({
          data: items,
          items,
          raw: items.map(({ leaseId }) => leaseId).join("\n"),
          human: {
            headers: ["LEASE", "OWNER", "EXPIRES IN", "TTL", "ATTACHED"],
            rows: items.map(({ leaseId, owner, remainingMs, ttlMs, holdings }) => [
              ...[leaseId, owner, formatDuration(remainingMs), formatDuration(ttlMs)],
              holdings.map((holding) => Object.values(holding).join(" ")).join(", "),
            ]),
          },
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("grant"), "raw")
    .description("create a lease and print its ID")
    .addOption(timeOption("--ttl <time>", "the lease expires this long after its last renewal", "1m"))
    .option("--owner <text>", "owner to show in listings")
    .addHelpText("after", examples('LEASE=$(keyhold lease grant --ttl 1m); keyhold put workers/1 up --lease "$LEASE"'))
    .action(
      onCluster<{ readonly ttl: number; readonly owner?: string }, []>(async ({ client, flags, print }) => {
        const { ttl: ttlMs, owner } = flags;
        const granted = await client.leases.grant({ ttlMs, ...defined({ owner }) });
        if (!granted.ok) return failWith("granting a lease", granted.error);
        const { leaseId } = granted.value;
        await print({
          data: granted.value,
          raw: leaseId,
          human: `${leaseId} expires in ${formatDuration(ttlMs)} unless renewed`,
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("renew"), "table")
    .description("reset a lease's TTL")
    .argument("<id>", "lease ID")
    .addHelpText("after", examples("keyhold lease renew l42"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, id) => {
        const renewed = await client.leases.keepAlive(id);
        if (!renewed.ok) return failWith(id, renewed.error);
        const { ttlMs } = renewed.value;
        await print({
          data: renewed.value,
          raw: String(ttlMs),
          human: `${id} expires in ${formatDuration(ttlMs)} unless renewed`,
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("revoke"), "table")
    .description("revoke a lease, which deletes its keys and releases its locks")
    .argument("<id>", "lease ID")
    .addHelpText("after", examples("keyhold lease revoke l42"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, id) => {
        const revoked = await client.leases.revoke(id);
        if (!revoked.ok) return failWith(id, revoked.error);
        await print({ data: revoked.value, raw: id, human: `revoked ${id}; its keys are deleted and its locks released` });
        return "ok";
      }),
    );
}
