import type { Command } from "commander";
import { defined } from "../../../openapi/client/options.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";
import { type Moment, moment } from "../terminal/moment.ts";
import { commandLine } from "../terminal/shell.ts";

type Flags = { readonly to: Moment; readonly dryRun?: true; readonly comment?: string };

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<prefix>", "prefix that ends with /; for a single key, use keyhold history KEY --restore")
    .requiredOption(
      "--to <when>",
      "revision, age such as 15m, or time such as 9:00 or 2026-11-21T08:00Z (local without a zone); keys created after it are deleted",
      moment,
    )
    .option("--dry-run", "list the affected keys without writing; policies and schemas are not checked")
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText("after", examples("keyhold rollback payments/ --to 41 --dry-run", "keyhold rollback payments/ --to 15m"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags: { to: when, dryRun, comment }, print }, prefix) => {
        if (!prefix.endsWith("/"))
          return fail(
            "usage",
            `the prefix must end with /. For a single key, run: ${commandLine("history", [prefix], ["--restore", "revision" in when ? String(when.revision) : "REVISION"])}`,
          );
        const target = "revision" in when ? { toRevision: when.revision } : { toTimeMs: when.timeMs };
        const done = await client.config.rollbackPrefix(prefix, { ...target, ...defined({ dryRun, comment }) });
        if (!done.ok) return failWith(prefix, done.error);
        const to = target.toRevision ?? done.value.toRevision;
        if ("timeMs" in when) say(`At ${new Date(when.timeMs).toISOString()}, ${prefix} was as at revision ${to}.`);
        const rows = (["restored", "deleted"] as const).flatMap((what) => done.value[what].map((key) => [key, what]));
        const human =
          rows.length === 0
            ? `${prefix} is unchanged since revision ${to}`
            : { headers: ["KEY", dryRun ? "WOULD BE" : "WAS"], rows };
        await print({ data: done.value, raw: rows.map(([key]) => key).join("\n"), human });
        return "ok";
      }),
    );
}
