import type { Caller } from "../../../src/core/machine/caller.ts";
import type { CommandBody, CommandResults } from "../../../src/core/machine/command.ts";

/** A command's result, or undefined if the command was rejected. */
export type Answer = CommandResults[keyof CommandResults] | undefined;

/** Yields commands and receives each result. It ends early if a command gets no response. */
export type Scenario = Generator<
  | CommandBody
  /** With `isRetry`, it has the request id of the last step that had this very body. */
  | { readonly caller: Caller; readonly body: CommandBody; readonly isRetry?: boolean },
  void,
  Answer
>;

/** The command as the principal `name` sends it. */
export function sentBy(name: string, body: CommandBody): { caller: Caller; body: CommandBody } {
  return { body, caller: { kind: "principal", name, credential: { kind: "certificate" } } };
}
