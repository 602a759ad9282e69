import type { Command } from "commander";
import { defined } from "../../../openapi/client/options.ts";
import { allItems } from "../cluster/pagination.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { typedArgument } from "../documents/values.ts";
import { revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";
import { formatValue } from "../terminal/output.ts";
import { commandLine } from "../terminal/shell.ts";

export function define(command: Command): void {
  definePut(command);
  withClusterFlags(command.command("ls"), "table")
    .description("list changes that await approval")
    .argument("[prefix]", "list only keys with this prefix", "")
    .addHelpText("after", examples("keyhold staged ls prod/"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, prefix) => {
        const read = await allItems((next) => client.config.staged.list({ prefix, ...next }));
        if (!read.ok) return failWith("listing staged changes", read.error);
        const { items } = read.value;
        if (items.length === 0) say("No changes await approval.");
        const rows = items.map((one) => [
          one.key,
          one.modRevision,
          one.author,
          one.comment,
          one.deletes ? "(deleted)" : formatValue(one.value),
        ]);
        const human = { headers: ["KEY", "REVISION", "AUTHOR", "COMMENT", "VALUE"], rows };
        await print({ data: items, items, raw: items.map(({ key }) => key).join("\n"), human });
        return "ok";
      }),
    );
  withClusterFlags(command.command("approve"), "table")
    .description("approve and apply a change that another principal staged")
    .argument("<key>", "key with a staged change")
    .argument("<revision>", "revision of the staged change that you reviewed", revision)
    .addHelpText("after", examples("keyhold staged approve prod/pool 51"))
    .action(
      onCluster<object, [string, number]>(async ({ client, print }, key, reviewed) => {
        const done = await client.config.staged.approve(key, { revision: reviewed });
        if (!done.ok) return failWith(`_staged/${key}`, done.error);
        const at = done.value.revision;
        await print({ data: done.value, raw: String(at), human: `${key} changed at revision ${at}` });
        return "ok";
      }),
    );
  withClusterFlags(command.command("reject"), "table")
    .description("discard a staged change")
    .argument("<key>", "key with a staged change")
    .addHelpText("after", examples("keyhold staged reject prod/pool"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, key) => {
        const done = await client.config.staged.reject(key);
        if (!done.ok) return failWith(key, done.error);
        await print({ data: done.value, raw: String(done.value.revision), human: `rejected the staged change to ${key}` });
        return "ok";
      }),
    );
}

function definePut(command: Command): void {
  withClusterFlags(command.command("put"), "table")
    .description("propose a new value for a key, or its deletion")
    .argument("<key>", "key to change")
    .argument("[value]", "parsed as JSON if valid, otherwise stored as a string")
    .option("--delete", "propose deleting the key")
    .option("-m, --comment <text>", "comment for the reviewer and the key's history")
    .addHelpText("after", examples("keyhold staged put prod/pool 24 -m 'more load'", "keyhold staged put prod/pool --delete"))
    .action(
      onCluster<{ readonly delete?: true; readonly comment?: string }, [string, string | undefined]>(
        async ({ client, flags, print }, key, text) => {
          if ((text === undefined) === (flags.delete === undefined)) return fail("usage", "pass either a value or --delete");
          const typed = text === undefined ? undefined : typedArgument(text);
          if (typed?.ok === false) return fail("usage", typed.error);
          const [{ staged }, options] = [client.config, defined({ comment: flags.comment })];
          const done = await (typed === undefined ? staged.delete(key, options) : staged.put(key, typed.value.value, options));
          if (!done.ok) return failWith(key, done.error);
          const at = done.value.modRevision;
          await print({
            data: done.value,
            raw: String(at),
            human: `staged; another principal can approve it with: ${commandLine("staged approve", [key, String(at)])}`,
          });
          return "ok";
        },
      ),
    );
}
