import type { Command } from "commander";
import type { ChangeRequest, KeyholdClient } from "../../../openapi/client/index.ts";
import { defined } from "../../../openapi/client/options.ts";
import { ok, type Result } from "../../base/result.ts";
import { principalOf } from "../../machine/caller.ts";
import { maskingFor, revealOption } from "../cluster/masking.ts";
import { sayIfOnLease } from "../cluster/notices.ts";
import { allItems, onCluster, type Session, withClusterFlags } from "../cluster/session.ts";
import { typedArgument } from "../documents/values.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { revision } from "../terminal/flag-values.ts";
import { confirm, examples, fail, failWith, say } from "../terminal/messages.ts";
import { column } from "../terminal/table.ts";
import { commandLine } from "../terminal/text.ts";

export function defineStaged(command: Command): void {
  definePut(command);
  withClusterFlags(command.command("ls"), "table")
    .description("list changes that await approval (deprecated: use `keyhold request ls`)")
    .argument("[prefix]", "list only keys with this prefix", "")
    .addOption(revealOption())
    .addHelpText("after", examples("keyhold staged ls prod/"))
    .action(
      onCluster<object, [string]>(async ({ client, flags, format, print }, prefix) => {
        const read = await allItems((next) => client.config.staged.list({ prefix, ...next }));
        if (!read.ok) return failWith("listing staged changes", read.error);
        const { items } = read.value;
        if (items.length === 0) say("No changes await approval.");
        const show = await maskingFor({ client, flags, format });
        const rows = items.map((one) => [
          one.key,
          one.modRevision,
          one.author,
          one.comment,
          one.deletes ? "(deleted)" : show(one.key, one.value),
        ]);
        const human = {
          headers: [
            "KEY",
            "REVISION",
            column.shortened("AUTHOR", "below"),
            column.shortened("COMMENT", "below"),
            column.shortened("VALUE"),
          ],
          rows,
        };
        await print({ data: items, items, raw: items.map(({ key }) => key).join("\n"), human });
        return "ok";
      }),
    );
  withClusterFlags(command.command("approve"), "table")
    .description(
      "approve and apply a change that another principal staged (deprecated: use `keyhold request approve`)",
    )
    .argument("<key>", "key with a staged change")
    .argument("<revision>", "revision of the staged change that you reviewed", revision)
    .addHelpText("after", examples("keyhold staged approve prod/pool 51"))
    .action(
      onCluster<object, [string, number]>(async ({ client, print }, key, reviewed) => {
        const done = await client.config.staged.approve(key, { revision: reviewed });
        if (!done.ok) {
          const exit = failWith(`_staged/${key}`, done.error);
          const found = exit === "conflict" ? await requestFor(client, key) : undefined;
          const request = found?.ok ? found.value : undefined;
          if (request !== undefined)
            say(`To review it again, run: ${commandLine("request show", [String(request.id)])}`);
          return exit;
        }
        // An approved rollout keeps the lease.
        await sayIfOnLease(client, key);
        const at = done.value.revision;
        await print({
          data: done.value,
          raw: String(at),
          human: `${key} changed at revision ${at}`,
        });
        return "ok";
      }),
    );
  withClusterFlags(command.command("reject"), "table")
    .description("discard a staged change (deprecated: use `keyhold request reject`)")
    .argument("<key>", "key with a staged change")
    .addHelpText("after", examples("keyhold staged reject prod/pool"))
    .action(
      onCluster<object, [string]>(async ({ client, print }, key) => {
        const done = await client.config.staged.reject(key);
        if (!done.ok) return failWith(key, done.error);
        await print({
          data: done.value,
          raw: String(done.value.revision),
          human: `rejected the staged change to ${key}`,
        });
        return "ok";
      }),
    );
}

type PutFlags = { readonly delete?: true; readonly force?: true; readonly comment?: string };

function definePut(command: Command): void {
  withClusterFlags(command.command("put"), "table")
    .description(
      "propose a new value for a key, or its deletion (deprecated: use `keyhold put --propose`)",
    )
    .argument("<key>", "key to change")
    .argument("[value]", "parsed as JSON if valid, otherwise stored as a string")
    .option("--delete", "propose deleting the key")
    .option("-f, --force", "do not ask before replacing the pending change of another principal")
    .option("-m, --comment <text>", "comment for the reviewer and the key's history")
    .addHelpText(
      "after",
      examples(
        "keyhold staged put prod/pool 24 -m 'more load'",
        "keyhold staged put prod/pool --delete",
      ),
    )
    .action(onCluster<PutFlags, [string, string | undefined]>(put));
}

async function put(
  { client, flags, print }: Session<PutFlags>,
  key: string,
  text: string | undefined,
): Promise<Exit> {
  if ((text === undefined) === (flags.delete === undefined))
    return fail("usage", "pass either a value or --delete");
  const typed = text === undefined ? undefined : typedArgument(text);
  if (typed?.ok === false) return fail("usage", typed.error);
  const stage = (expect: "absent" | { readonly revision: number }) => {
    const options = { expect, ...defined({ comment: flags.comment }) };
    return typed === undefined
      ? client.config.staged.delete(key, options)
      : client.config.staged.put(key, typed.value.value, options);
  };

  let done = await stage("absent");
  if (!done.ok && done.error.code === "revision_mismatch" && done.error.actual) {
    const pending = { revision: done.error.actual };
    const loss = await lossOf(client, key);
    const asks = loss !== undefined && !flags.force && process.stdin.isTTY && process.stderr.isTTY;
    if (asks && !(await confirm(`This replaces ${loss}. Continue?`)))
      return fail("conflict", "nothing was staged");
    done = await stage(pending);
    if (done.ok && loss !== undefined && !asks)
      say(`Warning: this replaced ${loss}. \`keyhold request propose\` never does that.`);
  }
  if (!done.ok) return failWith(key, done.error);
  const at = done.value.modRevision;
  await print({
    data: done.value,
    raw: String(at),
    human: `staged; another principal can approve it with: ${commandLine("staged approve", [key, String(at)])}`,
  });
  return "ok";
}

/** What is lost if the staged change of `key` is replaced, unless it is the caller's single value. */
async function lossOf(client: KeyholdClient, key: string): Promise<string | undefined> {
  const [found, self] = await Promise.all([requestFor(client, key), client.identity.whoami()]);
  if (!found.ok) return `a pending change to ${key} that cannot be read (${found.error.detail})`;
  const request = found.value;
  if (request === undefined) return `a pending change to ${key} that you cannot see`;
  const { id, proposer, size, rollout } = request;
  const isOwn = self.ok && principalOf(proposer) === self.value.principal;
  if (isOwn && size === 1 && rollout === undefined) return undefined;
  const whose = isOwn
    ? `your change request ${id}`
    : `change request ${id} of ${proposer ?? "an anonymous client"}`;
  if (size > 1) return `a part of ${whose}, which then cannot be approved`;
  return rollout === undefined ? whose : `${whose}, with its rollout`;
}

/** The pending request that changes `key`, if the caller can read it. */
async function requestFor(
  client: KeyholdClient,
  key: string,
): Promise<Result<ChangeRequest | undefined, { readonly detail: string }>> {
  const read = await allItems((next) => client.config.requests.list({ prefix: key, ...next }));
  if (!read.ok) return read;
  return ok(read.value.items.find(({ changes }) => changes.some((change) => change.key === key)));
}
