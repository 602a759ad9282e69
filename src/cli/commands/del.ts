import { createInterface } from "node:readline";
import type { Command } from "commander";
import type { Guard } from "../../../openapi/client/index.ts";
import { defined } from "../../../openapi/client/options.ts";
import { onCluster, type Session, withClusterFlags } from "../cluster/session.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { guard, revision } from "../terminal/flag-values.ts";
import { examples, type Failure, fail, failWith, say } from "../terminal/messages.ts";
import { plural } from "../terminal/text.ts";

type Flags = {
  readonly ifRevision?: number;
  readonly ifHeld?: Guard;
  readonly ignoreMissing?: true;
  readonly prefix?: true;
  readonly dryRun?: true;
  readonly yes?: true;
};

/** Keys that the confirmation lists. */
const shownMax = 20;

export function define(command: Command): void {
  withClusterFlags(command, "table")
    .argument("<keys...>", "keys to delete, one after another")
    .option("--prefix", "delete all keys that start with the argument, atomically; at most 1,000")
    .option("--dry-run", "with --prefix: list the keys, and delete nothing")
    .option("-y, --yes", "with --prefix: do not ask for confirmation")
    .option(
      "--if-revision <number>",
      "delete a single key only if it is at this revision, or a prefix only if no key is newer",
      revision,
    )
    .option(
      "--if-held <lock@fence>",
      'delete only while the lock is held with this fencing token; under lock run, pass "$KEYHOLD_LOCK@$KEYHOLD_FENCE"',
      guard,
    )
    .option("--ignore-missing", "skip keys that do not exist")
    .addHelpText(
      "after",
      examples(
        "keyhold del app/theme",
        "keyhold del app/theme app/font --ignore-missing",
        "keyhold del --prefix app/old/ --dry-run",
      ),
    )
    .action(
      onCluster<Flags, [readonly string[]]>(async (run, keys) => {
        const { client, flags, print } = run;
        if (flags.prefix === true) return deletePrefix(run, keys);
        if (flags.dryRun === true) return fail("usage", "--dry-run requires --prefix");
        const { ifRevision, ignoreMissing } = flags;
        if (ifRevision !== undefined && keys.length > 1)
          return fail("usage", `--if-revision requires a single key, but got ${keys.length}`);
        const expect = ifRevision === undefined ? undefined : { revision: ifRevision };
        for (const key of keys) {
          const deleted = await client.config.delete(key, defined({ expect, guard: flags.ifHeld }));
          if (!deleted.ok && deleted.error.code === "key_not_found" && ignoreMissing === true) continue;
          if (!deleted.ok) return failWith(key, deleted.error);
          const at = deleted.value.revision;
          await print({ data: deleted.value, raw: String(at), human: `${key} deleted at revision ${at}` });
        }
        return "ok";
      }),
    );
}

async function deletePrefix({ client, flags, print }: Session<Flags>, prefixes: readonly string[]): Promise<Exit> {
  const [prefix = ""] = prefixes;
  if (prefixes.length > 1) return fail("usage", `--prefix requires a single prefix, but got ${prefixes.length}`);
  if (prefix === "") return fail("usage", "the prefix must not be empty");
  let conditions = defined({ unchangedSince: flags.ifRevision, guard: flags.ifHeld });
  if (flags.dryRun === true || flags.yes !== true) {
    if (flags.dryRun !== true && !process.stdin.isTTY)
      return fail("usage", "--prefix cannot ask for confirmation without a terminal; pass --yes, or --dry-run to list the keys");
    const plan = await client.config.deletePrefix(prefix, { ...conditions, dryRun: true });
    if (!plan.ok) return failWithPrefix(prefix, plan.error);
    const { keys = [] } = plan.value;
    if (flags.dryRun === true || keys.length === 0) {
      const human =
        keys.length === 0 ? `no keys start with ${prefix}` : { headers: ["WOULD DELETE"], rows: keys.map((key) => [key]) };
      await print({ data: plan.value, raw: keys.join("\n"), human });
      return "ok";
    }
    if (!(await confirm(keys))) return fail("failed", "nothing was deleted");
    // A key that is written while the question is open was not confirmed.
    conditions = { unchangedSince: plan.value.revision, ...conditions };
  }
  const done = await client.config.deletePrefix(prefix, conditions);
  if (!done.ok) return failWithPrefix(prefix, done.error);
  const { deleted, revision: at } = done.value;
  const human =
    deleted === 0 ? `no keys start with ${prefix}` : `${plural(deleted, "key")} under ${prefix} deleted at revision ${at}`;
  await print({ data: done.value, raw: String(at), human });
  return "ok";
}

/** The server's text for a failed precondition speaks of a single key. */
function failWithPrefix(prefix: string, error: Failure): Exit {
  if (error.code !== "revision_mismatch") return failWith(prefix, error);
  return fail(
    "conflict",
    `${prefix}: a key was created or changed in the meantime, so nothing was deleted (${error.code}); list the keys again with --dry-run`,
  );
}

async function confirm(keys: readonly string[]): Promise<boolean> {
  say(...keys.slice(0, shownMax), ...(keys.length > shownMax ? [`... and ${keys.length - shownMax} more`] : []));
  process.stderr.write(`Delete ${plural(keys.length, "key")}? [y/N] `);
  // The terminal edits the line itself, so Ctrl-C stays a signal. The end of input is a no.
  const lines = createInterface({ input: process.stdin, terminal: false });
  const { value = "" } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  return /^y(es)?$/i.test(String(value).trim());
}
