/**
 * This file is `keyhold edit`: a value in the user's editor, written back only if nobody else wrote meanwhile.
 */

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "commander";
import type { ConfigEntry } from "../../../openapi/client/index.ts";
import { exactJson } from "../../base/exact-json.ts";
import { onCluster, type Session, withClusterFlags } from "../cluster/on-cluster.ts";
import { typedFile } from "../documents/values.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { examples, fail, failWith, say } from "../terminal/messages.ts";
import { commandLine } from "../terminal/shell.ts";
import { conflictLines } from "./conflicts.ts";

type Flags = { readonly comment?: string };

/** Describes the verb. */
export function define(command: Command): void {
  withClusterFlags(command)
    .argument("<key>", "key to edit or create")
    .option("-m, --comment <text>", "comment to record in the history")
    .addHelpText(
      "after",
      examples("keyhold edit payments/pool", "EDITOR='code --wait' keyhold edit payments/pool -m 'more load'"),
    )
    .action(onCluster<Flags, [string]>(edit));
}

async function edit(session: Session<Flags>, key: string): Promise<Exit> {
  const editor = process.env["VISUAL"] || process.env["EDITOR"] || (process.stdin.isTTY ? "vi" : "");
  if (editor === "") return fail("usage", "no editor is available: set EDITOR, or use `keyhold put`");
  const read = await session.client.config.get(key);
  if (!read.ok && read.error.code !== "key_not_found") return failWith(key, read.error);
  const base = read.ok ? read.value : undefined;
  if (base?.value instanceof Uint8Array)
    return fail("usage", `${key} has a binary value, which cannot be edited; use \`keyhold put --file\``);
  const folder = mkdtempSync(join(tmpdir(), "keyhold-edit-"));
  // A key may be longer than a file name, and editors add suffixes for their own files.
  const file = join(folder, `${key.replaceAll(/[^\w.-]+/g, "-").slice(-100)}${isText(base) ? ".txt" : ".json"}`);
  const before =
    base === undefined ? "" : isText(base) ? String(base.value) : `${exactJson.stringify(base.value, undefined, 2)}\n`;
  writeFileSync(file, before, { mode: 0o600 });
  // A Ctrl-C is for the editor: vi leaves its insert mode then. This process and the shell wait on, to write the text.
  const ignore = () => {};
  process.on("SIGINT", ignore);
  // The variable may hold flags, so a shell reads it; the file is an argument, and no part of the text.
  const { status } = spawnSync("/bin/sh", ["-c", `trap : INT; ${editor} "$1"`, "sh", file], { stdio: "inherit" });
  process.off("SIGINT", ignore);
  const exit =
    status === 0
      ? await write(session, { key, base, file, before })
      : fail("failed", `the editor ${editor} failed, so nothing was written`);
  // What could not be written is the user's work.
  if (exit === "ok" || status !== 0) rmSync(folder, { recursive: true, force: true });
  return exit;
}

type Edited = { readonly key: string; readonly base: ConfigEntry | undefined; readonly file: string; readonly before: string };

async function write({ client, flags }: Session<Flags>, { key, base, file, before }: Edited): Promise<Exit> {
  const bytes = readFileSync(file);
  if (bytes.toString("utf8") === before) {
    say("No changes.");
    return "ok";
  }
  const typed = typedFile(file, bytes, base?.contentType ?? "application/json");
  const putFile = (...flags: readonly string[]) => commandLine("put", [key], ["--file", file, ...flags]);
  if (!typed.ok) return fail("usage", `${typed.error}. Fix the file, then run: ${putFile()}`);
  const written = await client.config.put(key, typed.value.value, {
    expect: base === undefined ? "absent" : { revision: base.modRevision },
    contentType: base?.contentType ?? "application/json",
    ...(base?.leaseId ? { leaseId: base.leaseId } : {}),
    ...(flags.comment === undefined ? {} : { comment: flags.comment }),
  });
  if (written.ok) {
    say(`${key} saved at revision ${written.value.modRevision}.`);
    return "ok";
  }
  if (written.error.code !== "revision_mismatch") return failWith(`${key} (your edit is saved in ${file})`, written.error);
  const theirs = await client.config.get(key);
  const present = theirs.ok ? theirs.value : undefined;
  say(...conflictLines({ base: base?.value, theirs: present?.value, yours: typed.value.value }));
  const condition = present === undefined ? ["--create"] : ["--if-revision", String(present.modRevision)];
  return fail(
    "conflict",
    `${key} changed while you were editing it. Your edit is saved in ${file}. To overwrite the other change, run: ${putFile(...condition)}`,
  );
}

function isText(entry: ConfigEntry | undefined): boolean {
  return typeof entry?.value === "string" && entry.contentType.startsWith("text/");
}
