/**
 * This file is `keyhold patch`: changes parts of a JSON value.
 */
import type { Command } from "commander";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { typedFile } from "../documents/values.ts";
import { given, revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

type Flags = { readonly comment?: string; readonly ifRevision?: number };

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<key>")
    .argument(
      "<patch>",
      "a JSON merge patch: its members replace those of the value, and null removes one; what is no object replaces all",
    )
    .option("--if-revision <number>", "only if the key still has this revision", revision)
    .option("-m, --comment <text>", "why, for the people who look later")
    .addHelpText("after", examples(`keyhold patch payments/pool '{"size":24,"legacy":null}'`))
    .action(
      onCluster<Flags, [string, string]>(async ({ client, flags, print }, key, text) => {
        // Never as a string: a mistyped patch would replace the whole value.
        const patch = typedFile("the patch", Buffer.from(text), "application/json");
        if (!patch.ok) return fail("usage", patch.error);
        const expect = flags.ifRevision === undefined ? undefined : { revision: flags.ifRevision };
        const written = await client.config.patch(key, patch.value.value, given({ comment: flags.comment, expect }));
        if (!written.ok) return failWith(key, written.error);
        const { modRevision } = written.value;
        await print({ data: written.value, raw: String(modRevision), people: `${key} is at revision ${modRevision}` });
        return "ok";
      }),
    );
}
