/**
 * This file is `keyhold rollback`: brings all keys under a prefix back to a revision.
 */
import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { given, revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

type Flags = { readonly to: number; readonly dryRun?: true; readonly comment?: string };

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<prefix>", "ends with /; for one key: keyhold history KEY --restore")
    .requiredOption("--to <revision>", "keys get the values that they had then, and newer keys are deleted", revision)
    .option("--dry-run", "only show which keys differ; policies and schemas are not asked")
    .option("-m, --comment <text>", "why, for the people who look later")
    .addHelpText("after", examples("keyhold rollback payments/ --to 41 --dry-run"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags: { to, dryRun, comment }, print }, prefix) => {
        if (!prefix.endsWith("/"))
          return fail("usage", `a prefix ends with /. For one key: keyhold history ${prefix} --restore ${to}`);
        const done = await client.config.rollbackPrefix(prefix, { toRevision: to, ...given({ dryRun, comment }) });
        if (!done.ok) return failWith(prefix, done.error);
        const rows = (["restored", "deleted"] as const).flatMap((what) => done.value[what].map((key) => [key, what]));
        const people =
          rows.length === 0 ? `${prefix} is as it was at revision ${to}` : { heads: ["KEY", dryRun ? "WOULD BE" : "WAS"], rows };
        await print({ data: done.value, raw: rows.map(([key]) => key).join("\n"), people });
        return "ok";
      }),
    );
}
