import type { Command } from "commander";
import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { exactJson } from "../../../core/base/exact-json.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { examples, failWith } from "../terminal/messages.ts";
import { rawOf } from "../terminal/output.ts";

export const prefixText = "key prefix, such as payments/";

/** Defines `get` and `rm` for `keyhold schema` or `keyhold policy`. */
export function defineRuleCommands(command: Command, noun: "schema" | "policy"): void {
  const rulesOf = ({ config }: KeyholdClient) =>
    noun === "schema" ? config.schemas : config.policies;
  withClusterFlags(command.command("get"), "raw")
    .description(`print the ${noun} for a prefix`)
    .argument("<prefix>", prefixText)
    .addHelpText("after", examples(`keyhold ${noun} get payments/ > payments.json`))
    .action(
      onCluster<object, [string]>(async ({ client, print }, prefix) => {
        const read = await rulesOf(client).get(prefix);
        if (!read.ok) return failWith(prefix, read.error);
        const { value } = read.value;
        await print({
          data: value,
          sourcesOf: () => [],
          raw: rawOf(value),
          human: exactJson.stringify(value, undefined, 2).split("\n"),
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("rm"), "table")
    .description(`delete the ${noun} for a prefix`)
    .argument("<prefix>", prefixText)
    .addHelpText("after", examples(`keyhold ${noun} rm payments/`))
    .action(
      onCluster<object, [string]>(async ({ client, print }, prefix) => {
        const deleted = await rulesOf(client).delete(prefix);
        if (!deleted.ok) return failWith(prefix, deleted.error);
        await print({
          data: deleted.value,
          raw: prefix,
          human: `deleted the ${noun} for ${prefix}`,
        });
        return "ok";
      }),
    );
}
