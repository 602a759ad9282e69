/**
 * This file finds the words that fit at the end of a command line: verbs, flags, their choices, and the names in the cluster.
 */

import { Command, type Option } from "commander";
import { placeOf } from "./cluster/contexts.ts";
import { openClient } from "./cluster/open-client.ts";
import { printable } from "./terminal/text.ts";
import type { Verb } from "./verb.ts";

/** Somebody waits with a finger on the key. */
const answerMsMax = 700;
const namesMax = 200;

/** Verbs whose first argument is a key, and those for which it is a lock. */
const takesKey = ["get", "put", "del", "cp", "mv", "ls", "edit", "watch", "export", "env"];

/** The words that fit in the place of the last of `words`. */
export async function wordsFor(words: readonly string[], verbs: readonly Verb[]): Promise<readonly string[]> {
  const last = words.at(-1) ?? "";
  const [name = "", ...rest] = words.slice(0, -1);
  const fitting = (found: readonly string[]) => found.filter((word) => word.startsWith(last));
  const verb = verbs.find((one) => one.name === name || one.aliases?.includes(name));
  if (verb === undefined) return name === "" ? fitting(verbs.map((one) => one.name)) : [];
  let command = new Command(name);
  (await verb.load()).define(command, verbs);
  const inner = command.commands.find((one) => one.name() === rest[0]);
  if (inner === undefined && command.commands.length > 0) return fitting(command.commands.map((one) => one.name()));
  command = inner ?? command;
  const before = command.options.find((option) => isNamed(option, words.at(-2) ?? ""));
  if (before !== undefined && !before.isBoolean()) return fitting(before.argChoices ?? []);
  if (last.startsWith("-")) return fitting(command.options.flatMap((option) => option.long ?? []));
  if (takesKey.includes(verb.name)) return namesIn("config", last);
  return name === "lock" ? namesIn("locks", last) : [];
}

function isNamed({ long, short }: Option, word: string): boolean {
  return word !== "" && (word === long || word === short);
}

/** Names in the cluster that begin with `prefix`, up to their next slash, as a shell completes folders. */
async function namesIn(what: "config" | "locks", prefix: string): Promise<readonly string[]> {
  const place = placeOf({}, process.env);
  if (!place.ok) return [];
  const opened = openClient(place.value, { requestTimeoutMs: answerMsMax });
  if (!opened.ok) return [];
  const client = opened.value;
  const options = { prefix, limit: namesMax, consistency: "stale" } as const;
  const page = what === "config" ? await client.config.list({ ...options, keysOnly: true }) : await client.locks.list(options);
  client.close();
  if (!page.ok) return [];
  // A name with a leading dash would be read as a flag, and one with direction marks would disguise the command line.
  const names = page.value.items
    .map((item) => ("key" in item ? item.key : item.name))
    .filter((name) => !name.startsWith("-") && printable(name) === name);
  return [...new Set(names.map((name) => name.slice(0, name.indexOf("/", prefix.length) + 1 || name.length + 1)))];
}
