/**
 * This file is `keyhold recover`: another admin for a cluster whose admins have lost their tokens.
 */
import type { Command } from "commander";
import { type Exit, exitCodes } from "./terminal/exit-codes.ts";
import { principalName } from "./terminal/flag-values.ts";
import { examples, fail, say } from "./terminal/messages.ts";

type Flags = { readonly principal: string; readonly approve?: string };

/** Describes the verb. */
export function define(command: Command): void {
  command
    .argument("<folders...>", "the data folders of stopped nodes on this machine")
    .option("--principal <name>", "who is to be an admin; made if there is none of that name", principalName, "admin")
    .option("--approve <word>", "on further machines: the word that the first one printed")
    .addHelpText(
      "after",
      examples(
        "keyhold recover /var/lib/keyhold",
        "keyhold recover /var/lib/keyhold --approve WORD",
        "keyhold recover .keyhold/n1 .keyhold/n2 .keyhold/n3",
      ),
    )
    .action(async (folders: readonly string[], flags: Flags) => {
      process.exitCode = exitCodes[await recover(folders, flags)];
    });
}

async function recover(folders: readonly string[], { principal, approve }: Flags): Promise<Exit> {
  const { approvalText, approveToken, parseApproval } = await import("../composition/recovery.ts");
  const approved = approve === undefined ? undefined : parseApproval(approve);
  if (approve !== undefined && approved === undefined) return fail("usage", `${approve} is no word that keyhold recover printed`);
  try {
    const { wanted, tokenPath } = await approveToken(folders, { principal, wanted: approved });
    if (tokenPath !== undefined) {
      say(`The token is in ${tokenPath}. It counts once most members have approved it and were started again.`);
      say(
        "If that takes members on other machines, run there, with their nodes stopped: keyhold recover FOLDER --approve, and this word:",
      );
      console.log(approvalText(wanted));
    }
    return "ok";
  } catch (error) {
    return fail("usage", `nothing was approved: ${error instanceof Error ? error.message : String(error)}`);
  }
}
