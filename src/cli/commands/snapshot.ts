import { type Command, Option } from "commander";
import { withClusterFlags } from "../cluster/session.ts";
import type { RestoreFlags } from "../snapshot/actions.ts";
import type { KeyFlags } from "../snapshot/file.ts";
import { examples } from "../terminal/messages.ts";

const keyFile = (what: string) => new Option("--encryption-key-file <file>", what).env("KEYHOLD_ENCRYPTION_KEY_FILE");

export function define(command: Command): void {
  withClusterFlags(command.command("save"))
    .description("save a consistent snapshot of the store while the cluster keeps serving")
    .argument("<file>", "output file; an existing file is replaced only when the snapshot is complete")
    .option("--stale", "save the node's local state without contacting a leader, for use after quorum loss")
    .addOption(keyFile("encrypt the snapshot with the first key in this file"))
    .addHelpText("after", examples("keyhold snapshot save store.keyhold"))
    .action(async (...given: readonly unknown[]) => (await import("../snapshot/actions.ts")).save(...given));
  command
    .command("inspect")
    .description("verify a snapshot and summarize its contents")
    .argument("<file>", "snapshot file")
    .addOption(keyFile("key file for an encrypted snapshot"))
    .addHelpText("after", examples("keyhold snapshot inspect store.keyhold"))
    .action(async (file: string, flags: KeyFlags) => (await import("../snapshot/actions.ts")).inspect(file, flags));
  command
    .command("restore")
    .description("create the data directories of a new cluster from a snapshot")
    .argument("<file>", "snapshot file")
    .requiredOption("--to <directory>", "parent of the new data directories, one per member; they must not exist yet")
    .requiredOption(
      "--members <list>",
      "members of the new cluster, as comma-separated id=peerUrl|apiUrl (like KEYHOLD_INITIAL_CLUSTER)",
    )
    .option("--cluster-name <name>", "cluster name that the nodes will be started with", "keyhold")
    .addOption(keyFile("key file: any of its keys can decrypt the snapshot, and the first encrypts the new data directories"))
    .addHelpText(
      "after",
      examples("keyhold snapshot restore store.keyhold --to restored --members 'n1=http://127.0.0.1:7101|http://127.0.0.1:7001'"),
    )
    .action(async (file: string, flags: RestoreFlags) => (await import("../snapshot/actions.ts")).restore(file, flags));
}
