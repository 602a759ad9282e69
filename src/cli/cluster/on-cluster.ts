/**
 * This file gives a verb its cluster: the flags that say which one, a client, the chosen form of output, and one place where a failure
 * becomes a line and an exit code.
 */
import { type Command, Option } from "commander";
import type { KeyholdClient } from "../../../openapi/client/index.ts";
import { type Exit, exitCodes } from "../terminal/exit-codes.ts";
import { timeOption } from "../terminal/flag-values.ts";
import { fail } from "../terminal/messages.ts";
import { type Format, formats, print, type Report } from "../terminal/output.ts";
import { patience } from "../terminal/patience.ts";
import { type Place, placeOf } from "./contexts.ts";
import { openClient } from "./open-client.ts";
import { addPlaceFlags, placeFlagsOf } from "./place-flags.ts";

/** What a verb works with. */
export type Session<Flags> = {
  readonly client: KeyholdClient;
  readonly place: Place;
  readonly flags: Flags;
  /** Writes data to stdout, as the user wants it. */
  readonly print: (report: Report) => Promise<void>;
  readonly format: Format;
};

type CommonFlags = {
  readonly timeout: number;
  readonly output?: Format;
};

/** Adds the flags that every verb over a cluster has. `output`: the form of the data when the user does not choose; none for verbs without data. */
export function withClusterFlags(command: Command, output?: Format): Command {
  if (output !== undefined) {
    command.addOption(new Option("-o, --output <format>", "output format").choices(formats).default(output));
  }
  return addPlaceFlags(command).addOption(timeOption("--timeout <time>", "request timeout, including retries", "10s"));
}

/**
 * The action of a verb: commander calls it with the arguments, the flags and the command. The exit code is set when `work` settles, with
 * a number for that of a program which the verb ran.
 */
export function onCluster<Flags, Args extends readonly unknown[]>(
  work: (session: Session<Flags>, ...args: Args) => Promise<Exit | number>,
): (...given: unknown[]) => Promise<void> {
  return async (...given) => {
    const command = given.at(-1) as Command;
    const args = given.slice(0, -2) as unknown as Args;
    const flags = command.opts<Flags & CommonFlags>();
    const place = placeOf(placeFlagsOf(command), process.env);
    if (!place.ok) return setExit(fail("usage", place.error));
    const client = openClient(place.value, { requestTimeoutMs: Math.max(1, flags.timeout), hooks: patience() });
    if (!client.ok) return setExit(fail("usage", client.error));
    const format = flags.output ?? "table";
    const session = { client: client.value, place: place.value, flags, format, print: (report: Report) => print(report, format) };
    try {
      setExit(await work(session, ...args));
    } finally {
      client.value.close();
    }
  };
}

/** The end of this process, once nothing is left to do. */
export function setExit(exit: Exit | number): void {
  process.exitCode = typeof exit === "number" ? exit : exitCodes[exit];
}
