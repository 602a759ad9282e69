import { type Command, InvalidArgumentError } from "commander";
import type { Condition, TransactionWrite } from "../../../openapi/client/index.ts";
import { defined } from "../../../openapi/client/options.ts";
import { at } from "../../base/assert.ts";
import { withApprovalFlags } from "../cluster/approval.ts";
import { onCluster, withClusterFlags } from "../cluster/session.ts";
import { type ProposeFlags, proposeTransaction } from "../documents/propose.ts";
import { jsonOrString, typedArgument } from "../documents/values.ts";
import { guard, revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

type TxnFlags = {
  readonly [Name in "ifRevision" | "ifAbsent" | "ifValue" | "ifHeld"]?: readonly Condition[];
} & {
  readonly [Name in "put" | "del"]?: readonly TransactionWrite[];
} & ProposeFlags;

export function defineTxn(command: Command): void {
  withApprovalFlags(withClusterFlags(command, "table"))
    .option(
      "--put <key=value>",
      "set a key to a JSON value or a string; repeatable",
      each((text) => withValue(text, typedArgument)),
    )
    .option(
      "--del <key>",
      "delete a key if it exists; repeatable",
      each((key) => ({ key, delete: true })),
    )
    .option(
      "--if-revision <key=number>",
      "require the key to be at this revision; repeatable",
      each(withRevision),
    )
    .option(
      "--if-value <key=value>",
      "require the key to have exactly this value, as put would store it; repeatable",
      each((text) => withValue(text, jsonOrString)),
    )
    .option(
      "--if-absent <key>",
      "require the key not to exist; repeatable",
      each((key) => ({ key, expect: "absent" })),
    )
    .option(
      "--if-held <lock@fence>",
      "require the lock to be held with this fencing token; repeatable",
      each((text) => ({ lock: guard(text) })),
    )
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText(
      "after",
      examples(
        "keyhold txn --if-value db/primary=a --put db/primary=b --put db/standby=a --del db/draining",
      ),
    )
    .action(
      onCluster<TxnFlags, []>(async (session) => {
        const { client, flags, print } = session;
        const {
          put = [],
          del = [],
          ifRevision = [],
          ifValue = [],
          ifAbsent = [],
          ifHeld = [],
          comment,
        } = flags;
        const conditions = [...ifRevision, ...ifValue, ...ifAbsent, ...ifHeld];
        const writes = [...put.map((write) => ({ ...write, ...defined({ comment }) })), ...del];
        if (writes.length === 0)
          return fail("usage", "a transaction needs at least one --put or --del");
        if (flags.propose) return proposeTransaction(session, { conditions, writes });
        const done = await client.config.transact({ conditions, writes });
        if (!done.ok) return failWith("transaction", done.error);
        if (done.value.unmet !== null) {
          const unmet = at(conditions, done.value.unmet);
          return fail(
            "conflict",
            `nothing was written: the condition on ${"key" in unmet ? unmet.key : unmet.lock.name} is false`,
          );
        }
        await print({
          data: done.value,
          raw: String(done.value.revision),
          human: `committed at revision ${done.value.revision}`,
        });
        return "ok";
      }),
    );
}

/** Returns a parser for a repeatable flag. */
function each<Item extends Condition | TransactionWrite>(read: (text: string) => Item) {
  return (text: string, earlier: readonly Item[] = []) => [...earlier, read(text)];
}

function withValue(text: string, read: typeof typedArgument) {
  const [key, rest] = split(text);
  const typed = read(rest);
  if (!typed.ok) throw new InvalidArgumentError(`${typed.error.replace(/^t/, "T")}.`);
  return { key, ...typed.value };
}

function withRevision(text: string): Condition {
  const [key, rest] = split(text);
  return { key, expect: { revision: revision(rest) } };
}

function split(text: string): readonly [key: string, rest: string] {
  const end = text.indexOf("=");
  if (end < 1) throw new InvalidArgumentError("Expected KEY=VALUE.");
  return [text.slice(0, end), text.slice(end + 1)];
}
