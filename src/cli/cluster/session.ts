import { type Command, Option } from "commander";
import type { KeyholdClient } from "../../../openapi/client/index.ts";
import { type Exit, exitCodes } from "../terminal/exit-codes.ts";
import { timeOption } from "../terminal/flag-values.ts";
import { fail } from "../terminal/messages.ts";
import { type Format, formats, print, type Report } from "../terminal/output.ts";
import { retryNotices } from "../terminal/retry-notices.ts";
import { type Connection, openClient, resolveConnection } from "./connection.ts";
import { addConnectionFlags, connectionFlagsOf } from "./connection-flags.ts";

export type Session<Flags> = {
  readonly client: KeyholdClient;
  readonly connection: Connection;
  readonly flags: Flags;
  /** Writes a report to stdout in the selected format. */
  readonly print: (report: Report) => Promise<void>;
  readonly format: Format;
};

type CommonFlags = {
  readonly timeout: number;
  readonly output?: Format;
};

/**
 * Adds the flags of every subcommand that connects to a cluster. `output` is the default format, if the subcommand prints data.
 */
export function withClusterFlags(command: Command, output?: Format): Command {
  if (output !== undefined) {
    command.addOption(new Option("-o, --output <format>", "output format").choices(formats).default(output));
  }
  return addConnectionFlags(command).addOption(timeOption("--timeout <time>", "request timeout, including retries", "10s"));
}

/**
 * Wraps `work` as a commander action: opens a client, sets the exit code and closes the client. `work` returns a number to pass
 * on the exit code of a program that it ran.
 */
export function onCluster<Flags, Args extends readonly unknown[]>(
  work: (session: Session<Flags>, ...args: Args) => Promise<Exit | number>,
): (...given: unknown[]) => Promise<void> {
  return async (...given) => {
    const command = given.at(-1) as Command;
    const args = given.slice(0, -2) as unknown as Args;
    const flags = command.opts<Flags & CommonFlags>();
    const connection = resolveConnection(connectionFlagsOf(command), process.env);
    if (!connection.ok) return setExit(fail("usage", connection.error));
    const client = openClient(connection.value, { requestTimeoutMs: Math.max(1, flags.timeout), hooks: retryNotices() });
    if (!client.ok) return setExit(fail("usage", client.error));
    const format = flags.output ?? "table";
    const session = {
      client: client.value,
      connection: connection.value,
      flags,
      format,
      print: (report: Report) => print(report, format),
    };
    try {
      setExit(await work(session, ...args));
    } finally {
      client.value.close();
    }
  };
}

export function setExit(exit: Exit | number): void {
  process.exitCode = typeof exit === "number" ? exit : exitCodes[exit];
}

/** Returns a signal that aborts on the first SIGINT or SIGTERM. */
export function interruptSignal(): AbortSignal {
  const controller = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"] as const) process.once(name, () => controller.abort());
  return controller.signal;
}
