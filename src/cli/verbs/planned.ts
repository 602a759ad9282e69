/**
 * This file is what `apply`, `diff` and `import` share: a file is read, compared with the store, shown, and written, but only if the keys are
 * still as they were when they were compared.
 */
import { readFileSync } from "node:fs";
import { constants } from "node:os";
import type { ConfigItem, KeyholdClient, Result, TransactionWrite } from "../../../openapi/client/index.ts";
import { allItems } from "../cluster/listed.ts";
import { type Document, readDocument, readEnvironmentFile } from "../documents/document.ts";
import { type Base, keysToCompare, type Plan, planOf, prefixToRead, type Step } from "../documents/plan.ts";
import { reasonOf } from "../documents/values.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { fail, failWith, say, showProgress } from "../terminal/messages.ts";
import { type Report, shownValue } from "../terminal/output.ts";
import { inOneLine } from "../terminal/text.ts";
import { conflictLines } from "./conflicts.ts";

const shownLengthMax = 50;

/** A plan, or how the verb ends without one; the reason was said. */
export type Planned = { readonly plan: Plan } | { readonly exit: Exit };

/** The document in a file; `-` is standard input. The error is a sentence. */
export function documentAt(path: string): Result<Document, string> {
  try {
    const text = readFileSync(path === "-" ? 0 : path, "utf8");
    const read = /\.env$/.test(path) ? readEnvironmentFile(text) : readDocument(text);
    return read.ok ? read : { ok: false, error: `${path} ${read.error}` };
  } catch (error) {
    return { ok: false, error: `cannot read ${path}: ${reasonOf(error)}` };
  }
}

/** Compares a document with the store. */
export async function planFor(
  client: KeyholdClient,
  document: Document,
  options: { readonly prune: boolean; readonly force: boolean },
): Promise<Planned> {
  const cluster = await client.cluster.status();
  if (!cluster.ok) return { exit: failWith("cluster status", cluster.error) };
  // The revision of another store says nothing about this one.
  const isOfThisStore = document.exportedFrom?.storeId === cluster.value.storeId;
  const { entries } = document;
  const known: Document = { entries, exportedFrom: isOfThisStore ? document.exportedFrom : undefined };
  const prefix = prefixToRead(known);
  const read = await allItems((next) => client.config.list({ prefix, limit: 1000, ...next }));
  if (!read.ok) return { exit: failWith("listing keys", read.error) };
  const present = new Map<string, ConfigItem>(read.value.items.map((item) => [item.key, item]));
  const bases = new Map<string, Base>();
  for (const key of options.force ? [] : keysToCompare(known, present)) {
    const base = await client.config.get(key, { revision: known.exportedFrom?.revision ?? 0 });
    if (base.ok) bases.set(key, { value: base.value.value });
    else if (base.error.code === "key_not_found") bases.set(key, null);
    else if (base.error.code === "compacted") bases.set(key, undefined);
    else return { exit: failWith(key, base.error) };
  }
  return { plan: planOf(known, present, { bases, ...options }) };
}

/** Shows each conflict, three-way, and says how to go on; undefined when there is none. */
export function refuseConflicts({ conflicts }: Plan): Exit | undefined {
  if (conflicts.length === 0) return undefined;
  for (const { key, ...versions } of conflicts) say(key, ...conflictLines(versions), "");
  const keys = conflicts.length === 1 ? "1 key has" : `${conflicts.length} keys have`;
  return fail(
    "conflict",
    `nothing was written: ${keys} changed since the file's revision, through another client or an earlier apply. Export again, or overwrite with --force`,
  );
}

/** What the steps do, for every form of output. */
export function reportOf({ steps, kept }: Plan): Report {
  const items = steps.map((step) => ({
    key: step.key,
    change: kindOf(step),
    before: step.before?.value ?? null,
    after: step.after?.value ?? null,
  }));
  const shown = (value: unknown) => (value === undefined ? "" : inOneLine(shownValue(value), shownLengthMax));
  for (const key of kept) say(`Kept ${key}: it changed in the store after the export.`);
  return {
    data: items,
    items,
    raw: steps.map(({ key }) => key).join("\n"),
    people:
      steps.length === 0
        ? "nothing differs"
        : {
            heads: ["CHANGE", "KEY", "CURRENT", "NEW"],
            rows: steps.map((step) => [kindOf(step), step.key, shown(step.before?.value), shown(step.after?.value)]),
          },
  };
}

/** For a dry run: says which values would be refused, as far as that can be found out, and writes nothing. */
export async function tryOut(client: KeyholdClient, steps: readonly Step[]): Promise<Exit> {
  let exit: Exit = "ok";
  // Schemas in the file count for its values as well, which only the write itself can tell.
  const tried = steps.some(({ key }) => key.startsWith("_schemas/")) ? [] : steps;
  for (const { key, after } of tried) {
    if (after === undefined) continue;
    const { value, contentType } = after;
    const checked = await client.config.check(key, value, contentType === undefined ? {} : { contentType });
    if (checked.ok) continue;
    exit = failWith(key, checked.error);
    // What is wrong is not this value, and would be with the next one, too.
    if (checked.error.code !== "schema_violation" && checked.error.code !== "permission_denied") break;
  }
  say("Dry run: nothing was written.");
  return exit;
}

/**
 * Writes all steps at one revision where a transaction has room for them; else one after the other, up to the first that fails, or to a Ctrl-C. Then
 * it says how many were written, and returns 128 and the number of the signal.
 */
export async function carryOut(
  client: KeyholdClient,
  steps: readonly Step[],
  comment: string | undefined,
): Promise<Exit | number> {
  return steps.length <= together ? writeTogether(client, steps, comment) : writeInTurn(client, steps, comment);
}

/** Writes of a transaction. */
const together = 64;

async function writeTogether(client: KeyholdClient, steps: readonly Step[], comment: string | undefined): Promise<Exit | number> {
  if (steps.length === 0) return "ok";
  const conditions = steps.map(({ key, expect }) => ({ key, expect }));
  const writes = steps.map(({ key, before, after }): TransactionWrite => {
    if (after === undefined) return { key, delete: true };
    return {
      key,
      value: after.value,
      ...(after.contentType === undefined ? {} : { contentType: after.contentType }),
      ...(before?.leaseId ? { leaseId: before.leaseId } : {}),
      ...(comment === undefined ? {} : { comment }),
    };
  });
  const done = await client.config.transact({ conditions, writes });
  // More than a transaction may hold; or some members do not know transactions yet.
  if (!done.ok && (done.error.code === "too_large" || done.error.code === "upgrade_in_progress"))
    return writeInTurn(client, steps, comment);
  if (!done.ok) return failWith(steps.length === 1 ? (steps[0]?.key ?? "") : "applying the changes", done.error);
  if (done.value.succeeded) {
    const keys = steps.length === 1 ? "1 key" : `${steps.length} keys`;
    say(
      `${keys} written at revision ${done.value.revision}. Before you edit and apply an exported file again, set its revision to ${done.value.revision}.`,
    );
    return "ok";
  }
  const changed = steps[done.value.unmet ?? 0]?.key;
  return fail("conflict", `nothing was written: another client changed ${changed} during this command. Run it again`);
}

async function writeInTurn(client: KeyholdClient, steps: readonly Step[], comment: string | undefined): Promise<Exit | number> {
  const progress = showProgress(steps.length);
  const stopped = heardSignal();
  for (const [index, step] of steps.entries()) {
    const signal = stopped();
    const written = signal === undefined ? await writeOne(client, step, comment) : undefined;
    if (written?.ok) {
      progress(index + 1);
      continue;
    }
    progress(steps.length);
    say(`${index} of ${steps.length} changes were written. Run the same command again to write the rest.`);
    return written === undefined ? 128 + constants.signals[signal ?? "SIGINT"] : failWith(step.key, written.error);
  }
  return "ok";
}

function writeOne(client: KeyholdClient, { key, before, after, expect }: Step, comment: string | undefined) {
  if (after === undefined) return client.config.delete(key, { expect: expect === "absent" ? "exists" : expect });
  const { contentType, value } = after;
  return client.config.put(key, value, {
    expect,
    ...(comment === undefined ? {} : { comment }),
    ...(contentType === undefined ? {} : { contentType }),
    ...(before?.leaseId ? { leaseId: before.leaseId } : {}),
  });
}

/** From now on the first Ctrl-C does not end the process at once: what is returned tells of it. A second one does. */
function heardSignal(): () => "SIGINT" | "SIGTERM" | undefined {
  let heard: "SIGINT" | "SIGTERM" | undefined;
  for (const name of ["SIGINT", "SIGTERM"] as const) {
    process.once(name, () => {
      heard = name;
    });
  }
  return () => heard;
}

function kindOf({ before, after }: Step): "create" | "change" | "delete" {
  if (after === undefined) return "delete";
  return before === undefined ? "create" : "change";
}
