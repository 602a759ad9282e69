/**
 * This file is `keyhold ls`: the keys under a prefix.
 */
import type { Command } from "commander";
import { allItems } from "../cluster/listed.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { examples, failWith, say } from "../terminal/messages.ts";
import { shownValue } from "../terminal/output.ts";
import { inOneLine } from "../terminal/text.ts";

const shownLengthMax = 60;

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("[prefix]", "list only keys with this prefix", "")
    .option("--keys", "omit the values")
    .addHelpText(
      "after",
      examples("keyhold ls payments/", "keyhold ls payments/ -o raw | tr '\\n' '\\0' | xargs -0 -r keyhold del --"),
    )
    .action(
      onCluster<{ readonly keys?: true }, [string]>(async ({ client, flags, print, format }, prefix) => {
        const keysOnly = flags.keys === true || format === "raw";
        const read = await allItems((next) => client.config.list({ prefix, keysOnly, limit: 1000, ...next }));
        if (!read.ok) return failWith(prefix === "" ? "listing keys" : prefix, read.error);
        const { items } = read.value;
        if (items.length === 0)
          say(prefix === "" ? "No keys yet. Create one with: keyhold put app/theme dark" : `No keys start with ${prefix}`);
        const value = (item: (typeof items)[number]) => (keysOnly ? [] : [inOneLine(shownValue(item.value), shownLengthMax)]);
        await print({
          data: items,
          items,
          raw: items.map(({ key }) => key).join("\n"),
          people: {
            heads: ["KEY", ...(keysOnly ? [] : ["VALUE"]), "REVISION", "UPDATED"],
            rows: items.map((item) => [item.key, ...value(item), item.modRevision, item.updatedAt]),
          },
        });
        return "ok";
      }),
    );
}
