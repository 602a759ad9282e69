import type { Command } from "commander";
import { allItems } from "../cluster/pagination.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { examples, failWith, say } from "../terminal/messages.ts";
import { formatValue } from "../terminal/output.ts";
import { truncateLine } from "../terminal/text.ts";

const displayLengthMax = 60;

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
        const value = (item: (typeof items)[number]) =>
          keysOnly ? [] : [truncateLine(formatValue(item.value), displayLengthMax)];
        await print({
          data: items,
          items,
          raw: items.map(({ key }) => key).join("\n"),
          human: {
            headers: ["KEY", ...(keysOnly ? [] : ["VALUE"]), "REVISION", "UPDATED"],
            rows: items.map((item) => [item.key, ...value(item), item.modRevision, item.updatedAt]),
          },
        });
        return "ok";
      }),
    );
}
