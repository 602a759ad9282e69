import type { Command } from "commander";
import { defined } from "../../../openapi/client/options.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { typedFile } from "../documents/values.ts";
import { revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

type Flags = { readonly comment?: string; readonly ifRevision?: number };

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<key>", "key with a JSON value")
    .argument(
      "<patch>",
      "JSON merge patch (RFC 7396): fields replace stored fields, null removes a field, and a non-object replaces the whole value",
    )
    .option("--if-revision <number>", "write only if the key is at this revision", revision)
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText("after", examples(`keyhold patch payments/pool '{"size":24,"legacy":null}'`))
    .action(
      onCluster<Flags, [string, string]>(async ({ client, flags, print }, key, text) => {
        // Never as a string: a mistyped patch would replace the whole value.
        const patch = typedFile("the patch", Buffer.from(text), "application/json");
        if (!patch.ok) return fail("usage", patch.error);
        const expect = flags.ifRevision === undefined ? undefined : { revision: flags.ifRevision };
        const written = await client.config.patch(key, patch.value.value, defined({ comment: flags.comment, expect }));
        if (!written.ok) return failWith(key, written.error);
        const { modRevision } = written.value;
        await print({ data: written.value, raw: String(modRevision), human: `${key} patched at revision ${modRevision}` });
        return "ok";
      }),
    );
}
