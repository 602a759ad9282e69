/**
 * This file is `keyhold policy`: what all keys that begin alike ask of their writers, besides a schema.
 */
import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { integer, lifetime } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";
import { shownValue } from "../terminal/output.ts";
import { defineRuleVerbs, prefixText } from "./rules.ts";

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

/** Describes the verbs. */
export function define(command: Command): void {
  withClusterFlags(command.command("set"), "table")
    .description("set the policy of a prefix, in place of the one that it has")
    .argument("<prefix>", prefixText)
    .option("--needs-condition", "refuse writes that do not say which version they expect")
    .option("--needs-comment", "refuse values without a comment")
    .option("--needs-approval", "refuse changes that no second principal has approved: keyhold staged")
    .option("--keys <number>", "how many keys there may be", count)
    .option("--bytes <number>", "how many bytes their values may have together", count)
    .option("--keep-versions <number>", "how many old versions of a key stay when others are dropped", count)
    .option("--keep-for <time>", "how long they stay then, such as 90d", lifetime)
    .option("-m, --comment <text>", "why, for the people who look later")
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
          ...(keys === undefined ? {} : { keysMax: keys }),
          ...(bytes === undefined ? {} : { bytesMax: bytes }),
          ...(keepVersions === undefined ? {} : { keptVersionsMax: keepVersions }),
          ...(keepFor === undefined ? {} : { keptMsMax: keepFor }),
        };
        if (Object.keys(policy).length === 0)
          return fail("usage", `say what the policy asks for; to take it away: keyhold policy rm ${prefix}`);
        const written = await client.config.policies.set(prefix, policy, comment === undefined ? {} : { comment });
        if (!written.ok) return failWith(prefix, written.error);
        const people = `the policy of ${prefix} is ${written.value.created ? "set" : "changed"}`;
        await print({ data: written.value, raw: String(written.value.modRevision), people });
        return "ok";
      }),
    );
  withClusterFlags(command.command("ls"), "table")
    .description("list the policies, with the keys and bytes that there are")
    .addHelpText("after", examples("keyhold policy ls"))
    .action(
      onCluster<object, []>(async ({ client, print }) => {
        const read = await client.config.policies.usage();
        if (!read.ok) return failWith("the policies", read.error);
        const { items } = read.value;
        const rows = items.map(({ prefix, policy, keys, bytes }) => [prefix, keys, bytes, shownValue(policy)]);
        const raw = items.map(({ prefix }) => prefix).join("\n");
        await print({ data: items, items, raw, people: { heads: ["PREFIX", "KEYS", "BYTES", "POLICY"], rows } });
        return "ok";
      }),
    );
  defineRuleVerbs(command, "policy");
}
