import { isDeepStrictEqual } from "node:util";
import type { Command, Option } from "commander";
import { exitCodes } from "./exit-codes.ts";
import { say } from "./messages.ts";

/** Conditions on a number, which cannot hold for two values at once. */
const conditions: readonly (string | undefined)[] = ["--if-revision", "--fence"];
/** These flags do not decide what is written or where, so a wrapper's value may be overridden. */
const overridable: readonly (string | undefined)[] = ["--output", "--timeout", "--token", "--ca"];

/**
 * Commander keeps only the last value of a repeated flag, unless the flag collects its values. This
 * makes `command` enforce all values of a condition. For any other value that is dropped, a command
 * that changes keys fails, and the others warn. No message quotes a value, which may be a secret.
 */
export function checkRepeatedFlags(command: Command): void {
  const dropped = new Map<Option, readonly unknown[]>();
  for (const option of command.options) {
    let last: { readonly text: unknown; readonly value: unknown } | undefined;
    // Commander's own listener has stored the value by now.
    command.on(`option:${option.name()}`, (text: unknown) => {
      const value: unknown = command.getOptionValue(option.attributeName());
      if (last !== undefined && last.text !== text && !includes(value, last.value))
        dropped.set(option, [...(dropped.get(option) ?? []), last.value]);
      last = { text, value };
    });
  }
  const changesKeys = command.options.some(({ long }) => long === "--override");
  command.hook("preAction", (_, running) => {
    for (const option of command.options) {
      const earlier = dropped.get(option);
      if (earlier !== undefined && conditions.includes(option.long))
        enforce(command, option, earlier);
      else if (earlier !== undefined && changesKeys && !overridable.includes(option.long))
        command.error(`error: ${option.long} is repeated with another value, so pass it once`, {
          exitCode: exitCodes.usage,
        });
      else if (earlier !== undefined || isOverridden(option, command, running))
        say(`Warning: ${option.long} is repeated, and a later value replaces an earlier one.`);
    }
  });
}

/** Whether `value` equals `earlier`, or is the same list or map with further entries. */
function includes(value: unknown, earlier: unknown): boolean {
  if (!Array.isArray(earlier) && earlier?.constructor !== Object)
    return isDeepStrictEqual(value, earlier);
  return Object.entries(earlier).every(([name, item]) =>
    isDeepStrictEqual(Object(value)[name], item),
  );
}

/** The connection flags may stand both before and after the subcommand. */
function isOverridden(option: Option, command: Command, running: Command): boolean {
  const name = option.attributeName();
  return (
    [command, running].every((one) => one.getOptionValueSource(name) === "cli") &&
    !includes(running.getOptionValue(name), command.getOptionValue(name))
  );
}

function enforce(command: Command, option: Option, earlier: readonly unknown[]): void {
  if (command.getOptionValue("prefix") !== true)
    command.error(
      `error: nothing was changed, because the values of ${option.long} cannot all hold`,
      {
        exitCode: exitCodes.conflict,
      },
    );
  // For `del --prefix`, a revision is an upper limit, so the lowest one implies the others.
  const name = option.attributeName();
  command.setOptionValue(name, Math.min(...[...earlier, command.getOptionValue(name)].map(Number)));
}
