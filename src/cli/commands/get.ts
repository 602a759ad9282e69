import type { Command } from "commander";
import type { ConfigEntry, GetOptions, KeyholdClient } from "../../../openapi/client/index.ts";
import { defined } from "../../../openapi/client/options.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { isJsonType } from "../documents/values.ts";
import { revision } from "../terminal/flag-values.ts";
import { examples, failWith } from "../terminal/messages.ts";
import { formatValue, rawOf } from "../terminal/output.ts";

type Flags = { readonly revision?: number; readonly stale?: true; readonly resolve?: true };

export function define(command: Command): void {
  withClusterFlags(command, "raw")
    .argument("<key>", "key to read")
    .option("--revision <number>", "read the value as of this revision", revision)
    .option("--stale", "read the node's local copy, which works without a leader but may be out of date")
    .option("--resolve", 'replace references such as {"$ref":"keyhold:payments/host"} with their values')
    .addHelpText(
      "after",
      examples("keyhold get app/theme", "keyhold get payments/pool -o json", "THEME=$(keyhold get app/theme)"),
    )
    .action(
      onCluster<Flags, [string]>(async ({ client, flags, format, print }, key) => {
        const options = {
          ...defined({ revision: flags.revision }),
          ...(flags.stale === true ? { consistency: "stale" as const } : {}),
        };
        if (flags.resolve === true) {
          const resolved = await client.config.resolve(key, options);
          if (!resolved.ok) return failWith(key, resolved.error);
          const { value, revision } = resolved.value;
          const human = { headers: ["KEY", "VALUE", "REVISION"], rows: [[key, formatValue(value), revision]] };
          await print({ data: resolved.value, raw: rawOf(value), human });
          return "ok";
        }
        const read = await client.config.get(key, options);
        if (!read.ok) return failWith(key, read.error);
        const { value, version, modRevision, updatedAt, comment } = read.value;
        await print({
          data: read.value,
          raw: format === "raw" ? await asWritten(client, read.value, options) : "",
          human: {
            headers: ["KEY", "VALUE", "VERSION", "REVISION", "UPDATED", "COMMENT"],
            rows: [[key, formatValue(value), version, modRevision, updatedAt, comment]],
          },
        });
        return "ok";
      }),
    );
}

/** Returns the value as it was written, so that `get` reproduces a file from `put --file`. */
async function asWritten(client: KeyholdClient, entry: ConfigEntry, options: GetOptions): Promise<string | Uint8Array> {
  const { key, value, contentType, modRevision } = entry;
  if (!isJsonType(contentType)) return typeof value === "string" && !process.stdout.isTTY ? Buffer.from(value) : rawOf(value);
  if (typeof value !== "object") return rawOf(value);
  // Parsing has lost the layout of an object or a list. If the key has changed since, the first read still stands.
  const stored = await client.config.getText(key, options);
  return stored.ok && stored.value.modRevision === modRevision ? stored.value.text : rawOf(value);
}
