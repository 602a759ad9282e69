/**
 * This file is `keyhold certs`: a CA and certificates for a cluster that has no other way to get them.
 */
import { type Command, InvalidArgumentError } from "commander";
import { options } from "../config/options.ts";
import { certifyClient, certifyNode } from "./made-certificates.ts";
import { exitCodes } from "./terminal/exit-codes.ts";
import { integer, principalName } from "./terminal/flag-values.ts";
import { examples, fail, say } from "./terminal/messages.ts";

type Flags = { readonly dir: string; readonly days: number };

/** Describes the verbs. */
export function define(command: Command): void {
  command
    .command("node")
    .description("make the certificate of a node, and print the settings that use it; the first one makes the CA, too")
    .argument("<id>", "the id of the node", nodeId)
    .argument("[hosts...]", "the names and addresses by which clients and nodes call it, besides localhost")
    .option("--dir <dir>", "where the CA and the certificates are", "certs")
    .option("--days <count>", "how long it is valid", integer(1, 3650), 365)
    .addHelpText("after", examples("keyhold certs node n1 10.0.0.1 n1.example.org > n1.env"))
    .action((id: string, hosts: readonly string[], { dir, days }: Flags) =>
      make(id, () => certifyNode(id, { dir, hosts, days })),
    );
  command
    .command("client")
    .description(
      "make the certificate of a principal, which needs no token at nodes with KEYHOLD_API_CLIENT_CA_FILE, and print the settings that use it",
    )
    .argument("<principal>", "whom nodes take its owner for", principalName)
    .option("--dir <dir>", "where the CA and the certificates are", "certs")
    .option("--days <count>", "how long it is valid", integer(1, 3650), 365)
    .addHelpText("after", examples("keyhold certs client invoices --days 30 > invoices.env"))
    .action((name: string, flags: Flags) => make(name, () => certifyClient(name, flags)));
}

type Made = { readonly ca: string; readonly isNewCa: boolean; readonly settings: Readonly<Record<string, string>> };

/** Makes a certificate, and prints the settings that use it. */
function make(whom: string, certify: () => Made): void {
  try {
    const { ca, isNewCa, settings } = certify();
    if (isNewCa) say(`Made a CA: ${ca}. Give this file to every node and client, and ca.key to nobody.`);
    for (const [name, value] of Object.entries(settings)) console.log(`${name}=${value}`);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    process.exitCode = exitCodes[fail("noRoom", `the certificate of ${whom} was not made: ${why}`)];
  }
}

function nodeId(text: string): string {
  if (options.nodeId.pattern.test(text)) return text;
  throw new InvalidArgumentError(`It must be ${options.nodeId.bound}.`);
}
