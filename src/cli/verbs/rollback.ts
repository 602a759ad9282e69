/**
 * This file is `keyhold rollback`: brings all keys under a prefix back to a revision.
 */

import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { given, revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";
import { commandLine } from "../terminal/shell.ts";

type Flags = { readonly to: number; readonly dryRun?: true; readonly comment?: string };

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<prefix>", "prefix that ends with /; for a single key, use keyhold history KEY --restore")
    .requiredOption("--to <revision>", "revision to return to; keys created after it are deleted", revision)
    .option("--dry-run", "list the affected keys without writing; policies and schemas are not checked")
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText("after", examples("keyhold rollback payments/ --to 41 --dry-run"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags: { to, dryRun, comment }, print }, prefix) => {
        if (!prefix.endsWith("/"))
          return fail(
            "usage",
            `the prefix must end with /. For a single key, run: ${commandLine("history", [prefix], ["--restore", String(to)])}`,
          );
        const done = await client.config.rollbackPrefix(prefix, { toRevision: to, ...given({ dryRun, comment }) });
        if (!done.ok) return failWith(prefix, done.error);
        const rows = (["restored", "deleted"] as const).flatMap((what) => done.value[what].map((key) => [key, what]));
        const people =
          rows.length === 0
            ? `${prefix} is unchanged since revision ${to}`
            : { heads: ["KEY", dryRun ? "WOULD BE" : "WAS"], rows };
        await print({ data: done.value, raw: rows.map(([key]) => key).join("\n"), people });
        return "ok";
      }),
    );
}
