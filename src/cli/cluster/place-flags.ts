/**
 * This file has the flags that say which cluster is meant. They stand before the verb or after it; the latter counts more.
 */
import type { Command } from "commander";
import { urls } from "../terminal/flag-values.ts";

/** The flags, each with a value. */
export const placeFlags: readonly string[] = ["--endpoints", "--context", "--ca", "--token"];

/** What the user said with them. */
export type PlaceFlags = {
  readonly endpoints?: readonly string[] | undefined;
  readonly context?: string | undefined;
  readonly ca?: string | undefined;
  readonly token?: string | undefined;
};

/** Adds them to the whole command, or to a verb. */
export function addPlaceFlags(command: Command): Command {
  return command
    .option("--endpoints <urls>", "comma-separated API URLs of the nodes (KEYHOLD_ENDPOINTS)", urls)
    .option("--context <name>", "connect with a saved context (KEYHOLD_CONTEXT)")
    .option("--ca <file>", "PEM file of the CA that signed the nodes' certificates (KEYHOLD_CA_FILE)")
    .option("--token <token>", "authentication token, or @FILE to read it from a file (KEYHOLD_TOKEN)");
}

/**
 * The flags of a verb. A cluster named after the verb takes the place of one named before it, whichever flag names it; so do its
 * CA and the token, each by itself.
 */
export function placeFlagsOf(command: Command): PlaceFlags {
  const { endpoints, context, ca, token } = command.opts<PlaceFlags>();
  const before = command.parent === null ? {} : placeFlagsOf(command.parent);
  const cluster = endpoints === undefined && context === undefined ? before : { endpoints, context };
  return { endpoints: cluster.endpoints, context: cluster.context, ca: ca ?? before.ca, token: token ?? before.token };
}
