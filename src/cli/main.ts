#!/usr/bin/env node
import { readFileSync } from "node:fs";
import { Command } from "commander";
import { addPlaceFlags, placeFlags } from "./cluster/place-flags.ts";
import { exitCodes } from "./terminal/exit-codes.ts";
import { fail, isColoured } from "./terminal/messages.ts";
/**
 * This file is the `keyhold` command: it finds the verb that is meant, imports only that one's file, and sees to what all verbs have in
 * common: help, suggestions, exit codes, and an output that can no longer be written.
 */
import { forTerminal } from "./terminal/text.ts";
import { verbs } from "./verb-list.ts";

process.stdout.on("error", endWithoutOutput);
const keyhold = await program(process.argv.slice(2));
await keyhold.parseAsync().catch((error: unknown) => {
  process.exitCode = exitCodes[fail("failed", error instanceof Error ? error.message : String(error))];
});

async function program(args: readonly string[]): Promise<Command> {
  const root = new Command("keyhold")
    .description("Distributed locks with fencing tokens and versioned configuration, replicated with Raft.")
    .version(version(), "-V, --version")
    .showSuggestionAfterError()
    .showHelpAfterError("(run with --help for usage)")
    .configureOutput({
      outputError: (text, write) => write(forTerminal(text)),
      getOutHasColors: () => isColoured(process.stdout),
      getErrHasColors: () => isColoured(process.stderr),
    })
    .addHelpText("after", "\nGetting started:\n  keyhold dev --one\n  keyhold put app/theme dark\n  keyhold get app/theme");
  addPlaceFlags(root.enablePositionalOptions());
  const wanted = verbIn(args);
  for (const { name, aliases = [], summary, group, load } of verbs) {
    const command = root.command(name).aliases(aliases).description(summary).helpGroup(group);
    if ([name, ...aliases].includes(wanted ?? "")) (await load()).define(command, verbs);
  }
  // A flag that does not exist is a wrong setting, as a variable is; commander would end with 1, after which a supervisor starts it again.
  for (const command of withSubcommands(root)) {
    if (command !== root && command.commands.length > 0) command.showHelpAfterError(subcommandHint(command));
    command.exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? exitCodes.ok : exitCodes.usage));
  }
  return root;
}

/** The first word that is no flag, and no value of one. `keyhold help get` asks for the flags of `get`, too. */
function verbIn(args: readonly string[]): string | undefined {
  return args.find((arg, i) => !arg.startsWith("-") && arg !== "help" && !placeFlags.includes(args[i - 1] ?? ""));
}

/** Similar spelling does not lead from `lock acquire` to `lock run`, so an error lists the subcommands. */
function subcommandHint(command: Command): string {
  const names = command.commands.map((inner) => inner.name()).join(", ");
  const keys = command.name() === "config" ? "; for keys, use `keyhold get` and `keyhold put`" : "";
  return `(subcommands: ${names}${keys}; run with --help for usage)`;
}

function withSubcommands(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(withSubcommands)];
}

/** `keyhold ls | head -1` is no failure; a full disk under `keyhold export > file` is one. */
function endWithoutOutput(error: NodeJS.ErrnoException): never {
  if (error.code === "EPIPE") process.exit(process.exitCode ?? exitCodes.ok);
  fail("noRoom", `cannot write to standard output: ${error.message}`);
  process.exit(exitCodes.noRoom);
}

/** The version in the package's own package.json, which is one folder further away once compiled. */
function version(): string {
  for (const path of ["../../package.json", "../../../package.json"]) {
    try {
      const content: unknown = JSON.parse(readFileSync(new URL(path, import.meta.url), "utf8"));
      if (typeof content === "object" && content !== null && "version" in content) return String(content.version);
    } catch {
      // Not at this depth: sources and compiled files differ by one folder.
    }
  }
  return "unknown";
}
