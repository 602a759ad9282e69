import { type Command, InvalidArgumentError } from "commander";
import { defined } from "../../../openapi/client/options.ts";
import { ok } from "../../base/result.ts";
import { revisionAt } from "../cluster/past-changes.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { lifetime, revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";
import { commandLine } from "../terminal/shell.ts";

type Target = { readonly revision: number } | { readonly timeMs: number };
type Flags = { readonly to: Target; readonly timeout: number; readonly dryRun?: true; readonly comment?: string };

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<prefix>", "prefix that ends with /; for a single key, use keyhold history KEY --restore")
    .requiredOption(
      "--to <when>",
      "revision, age such as 15m, or time such as 2026-11-21T08:00Z (local without a zone); keys created after it are deleted",
      target,
    )
    .option("--dry-run", "list the affected keys without writing; policies and schemas are not checked")
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText("after", examples("keyhold rollback payments/ --to 41 --dry-run", "keyhold rollback payments/ --to 15m"))
    .action(
      onCluster<Flags, [string]>(async ({ client, flags: { to: when, dryRun, comment, timeout }, print }, prefix) => {
        if (!prefix.endsWith("/"))
          return fail(
            "usage",
            `the prefix must end with /. For a single key, run: ${commandLine("history", [prefix], ["--restore", "revision" in when ? String(when.revision) : "REVISION"])}`,
          );
        const found =
          "revision" in when ? ok(when.revision) : await revisionAt(client, { prefix, timeoutMs: timeout }, when.timeMs);
        if (!found.ok) return failWith(prefix, found.error);
        const to = found.value;
        if ("timeMs" in when) say(`At ${new Date(when.timeMs).toISOString()}, ${prefix} was as at revision ${to}.`);
        const done = await client.config.rollbackPrefix(prefix, { toRevision: to, ...defined({ dryRun, comment }) });
        if (!done.ok) return failWith(prefix, done.error);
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

function target(text: string): Target {
  if (/^[\d.]+(ms|s|m|h|d)$/.test(text)) return { timeMs: Date.now() - lifetime(text) };
  if (!/^\d{4}-/.test(text) && !Number.isNaN(Number(text))) return { revision: revision(text) };
  const [, day, time = "00:00"] =
    /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:?\d\d)?))?$/.exec(text) ?? [];
  const timeMs = Date.parse(`${day}T${time}`);
  // Date.parse turns February 30 into a day in March.
  if (day === undefined || Number.isNaN(timeMs) || !new Date(day).toISOString().startsWith(day))
    throw new InvalidArgumentError("Expected a revision, an age such as 15m or 2d, or a time such as 2026-11-21T08:00Z.");
  if (timeMs > Date.now()) throw new InvalidArgumentError(`${new Date(timeMs).toISOString()} is in the future.`);
  return { timeMs };
}
