/**
 * This file is `keyhold txn`: writes several keys together, if conditions hold.
 */
import { type Command, InvalidArgumentError } from "commander";
import type { Condition, TransactionWrite } from "../../../openapi/client/index.ts";
import { at } from "../../base/at.ts";
import { onCluster, withClusterFlags } from "../cluster/on-cluster.ts";
import { typedArgument } from "../documents/values.ts";
import { given, guard, revision } from "../terminal/flag-values.ts";
import { examples, fail, failWith } from "../terminal/messages.ts";

type Flags = { readonly [Name in "ifRevision" | "ifAbsent" | "ifValue" | "ifHeld"]?: readonly Condition[] } & {
  readonly [Name in "put" | "del"]?: readonly TransactionWrite[];
} & { readonly comment?: string };

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command, "table")
    .option("--put <key=value>", "JSON, or else a string; this and the next five may be repeated", each(withValue))
    .option(
      "--del <key>",
      "delete the key, if it exists",
      each((key) => ({ key, delete: true })),
    )
    .option("--if-revision <key=number>", "only if the key still has this revision", each(withRevision))
    .option("--if-value <key=value>", "only if the key has this value, byte for byte as put stores it", each(withValue))
    .option(
      "--if-absent <key>",
      "only if the key does not exist",
      each((key) => ({ key, expect: "absent" })),
    )
    .option(
      "--if-held <lock@fence>",
      "only while this hold has its lock",
      each((text) => ({ lock: guard(text) })),
    )
    .option("-m, --comment <text>", "why, for the people who look later")
    .addHelpText("after", examples("keyhold txn --if-value db/primary=a --put db/primary=b --put db/standby=a --del db/draining"))
    .action(
      onCluster<Flags, []>(async ({ client, flags, print }) => {
        const { put = [], del = [], ifRevision = [], ifValue = [], ifAbsent = [], ifHeld = [], comment } = flags;
        const conditions = [...ifRevision, ...ifValue, ...ifAbsent, ...ifHeld];
        const writes = [...put.map((write) => ({ ...write, ...given({ comment }) })), ...del];
        if (writes.length === 0) return fail("usage", "there is nothing to write: say --put or --del");
        const done = await client.config.transact({ conditions, writes });
        if (!done.ok) return failWith("the transaction", done.error);
        if (done.value.unmet !== null) {
          const unmet = at(conditions, done.value.unmet);
          return fail(
            "conflict",
            `nothing was written: the condition on ${"key" in unmet ? unmet.key : unmet.lock.name} does not hold`,
          );
        }
        await print({ data: done.value, raw: String(done.value.revision), people: `done, at revision ${done.value.revision}` });
        return "ok";
      }),
    );
}

/** Reads a flag that may be given several times. */
function each<Item extends Condition | TransactionWrite>(read: (text: string) => Item) {
  return (text: string, earlier: readonly Item[] = []) => [...earlier, read(text)];
}

function withValue(text: string) {
  const [key, rest] = split(text);
  const typed = typedArgument(rest);
  if (!typed.ok)
    throw new InvalidArgumentError("The value begins like JSON and is none. For a string, write it in double quotes.");
  return { key, ...typed.value };
}

function withRevision(text: string): Condition {
  const [key, rest] = split(text);
  return { key, expect: { revision: revision(rest) } };
}

function split(text: string): readonly [key: string, rest: string] {
  const end = text.indexOf("=");
  if (end < 1) throw new InvalidArgumentError("It must be a key, then = and what belongs to it.");
  return [text.slice(0, end), text.slice(end + 1)];
}
