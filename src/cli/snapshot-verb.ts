/**
 * This file describes `keyhold snapshot`: a whole store in a file, and a new cluster that goes on from it.
 */
import { type Command, Option } from "commander";
import { withClusterFlags } from "./cluster/on-cluster.ts";
import { examples } from "./terminal/messages.ts";

const keyFile = (what: string) => new Option("--encryption-key-file <file>", what).env("KEYHOLD_ENCRYPTION_KEY_FILE");

/** Describes the verbs. */
export function define(command: Command): void {
  withClusterFlags(command.command("save"))
    .description("write everything that the store holds at one moment to a file, while the cluster serves")
    .argument("<file>", "replaced only once the new snapshot is complete")
    .option("--stale", "take what the node has, without asking a leader: for the last node of a lost cluster")
    .addOption(keyFile("encrypt the snapshot with the first key in this file"))
    .addHelpText("after", examples("keyhold snapshot save store.keyhold"))
    .action(async (...given: readonly unknown[]) => (await import("./snapshot-command.ts")).save(...given));
  command
    .command("inspect")
    .description("check a snapshot, and say what is in it")
    .argument("<file>")
    .addOption(keyFile("a file with the key that the snapshot is encrypted with"))
    .addHelpText("after", examples("keyhold snapshot inspect store.keyhold"))
    .action(async (file: string, flags: KeyFlags) => (await import("./snapshot-command.ts")).inspect(file, flags));
  command
    .command("restore")
    .description("make the data folders of a new cluster that goes on from a snapshot")
    .argument("<file>")
    .requiredOption("--to <folder>", "where the folders are made, one for each member; none of them may exist")
    .requiredOption("--members <list>", "who is to begin: id=peerUrl|apiUrl, with commas, as in KEYHOLD_INITIAL_CLUSTER")
    .option("--cluster-name <name>", "as the nodes are given it", "keyhold")
    .addOption(keyFile("encrypt the folders with the first key in this file; any of its keys may open the snapshot"))
    .addHelpText(
      "after",
      examples("keyhold snapshot restore store.keyhold --to restored --members 'n1=http://127.0.0.1:7101|http://127.0.0.1:7001'"),
    )
    .action(async (file: string, flags: RestoreFlags) => (await import("./snapshot-command.ts")).restore(file, flags));
}

/** The flag that all three have. */
export type KeyFlags = { readonly encryptionKeyFile?: string };

/** The flags of `restore`. */
export type RestoreFlags = KeyFlags & {
  readonly to: string;
  readonly members: string;
  readonly clusterName: string;
};
