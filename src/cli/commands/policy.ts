import type { Command } from "commander";
import { defined } from "../../../openapi/client/options.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { integer, lifetime } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";
import { formatValue } from "../terminal/output.ts";
import { commandLine } from "../terminal/shell.ts";
import { defineRuleCommands, prefixText } from "./rules.ts";

type SetFlags = {
  readonly needsCondition?: true;
  readonly needsComment?: true;
  readonly needsApproval?: true;
  readonly keys?: number;
  readonly bytes?: number;
  readonly keepVersions?: number;
  readonly keepFor?: number;
  readonly comment?: string;
};
const count = integer(0, Number.MAX_SAFE_INTEGER);

export function define(command: Command): void {
  withClusterFlags(command.command("set"), "table")
    .description("create or replace the policy for a prefix")
    .argument("<prefix>", prefixText)
    .option("--needs-condition", "reject writes without a precondition, such as --if-revision")
    .option("--needs-comment", "reject writes without a comment")
    .option("--needs-approval", "require a second principal to approve each change (see keyhold staged)")
    .option("--keys <number>", "maximum number of keys", count)
    .option("--bytes <number>", "maximum total size of the values, in bytes", count)
    .option("--keep-versions <number>", "number of old versions per key that survive compaction", count)
    .option("--keep-for <time>", "how long old versions survive compaction, such as 90d", lifetime)
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText(
      "after",
      examples(
        "keyhold policy set payments/ --needs-condition --needs-comment --keys 1000",
        "keyhold policy set prod/ --keep-versions 50",
      ),
    )
    .action(
      onCluster<SetFlags, [string]>(async ({ client, flags, print }, prefix) => {
        const { needsCondition, needsComment, keys, bytes, keepVersions, keepFor, comment } = flags;
        const policy = {
          ...(needsCondition === undefined ? {} : { preconditionRequired: true }),
          ...(needsComment === undefined ? {} : { commentRequired: true }),
          ...(flags.needsApproval === undefined ? {} : { approvalRequired: true }),
          ...defined({ keysMax: keys, bytesMax: bytes, keptVersionsMax: keepVersions, keptMsMax: keepFor }),
        };
        if (Object.keys(policy).length === 0)
          return fail(
            "usage",
            `a policy needs at least one rule (see --help). To delete the policy, run: ${commandLine("policy rm", [prefix])}`,
          );
        const written = await client.config.policies.set(prefix, policy, comment === undefined ? {} : { comment });
        if (!written.ok) return failWith(prefix, written.error);
        const human = `${written.value.created ? "created" : "updated"} the policy for ${prefix}`;
        await print({ data: written.value, raw: String(written.value.modRevision), human });
        return "ok";
      }),
    );
  withClusterFlags(command.command("ls"), "table")
    .description("list policies with their current key counts and sizes")
    .addHelpText("after", examples("keyhold policy ls"))
    .action(
      onCluster<object, []>(async ({ client, print }) => {
        const read = await client.config.policies.usage();
        if (!read.ok) return failWith("listing policies", read.error);
        const { items } = read.value;
        const rows = items.map(({ prefix, policy, keys, bytes }) => [prefix, keys, bytes, formatValue(policy)]);
        const raw = items.map(({ prefix }) => prefix).join("\n");
        await print({ data: items, items, raw, human: { headers: ["PREFIX", "KEYS", "BYTES", "POLICY"], rows } });
        return "ok";
      }),
    );
  defineRuleCommands(command, "policy");
}
