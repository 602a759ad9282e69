/**
 * This file stands between bytes and commands: it checks those that other nodes send before they come near the log, and opens entries
 * that are about to be applied. Each command is decoded once on each node: what was checked is kept with its bytes until it is applied.
 */

import { decodeCommand } from "../../codec/command-codec.ts";
import { decodeTableWrites } from "../../codec/table-writes-codec.ts";
import type { AppliedEntry } from "../../machine/apply.ts";
import type { Command } from "../../machine/command.ts";
import { MalformedCommand } from "../../machine/commands/fields.ts";
import { definitionOf } from "../../machine/commands/table.ts";
import type { Entry, Message, NodeId } from "../../raft/types.ts";
import type { VersionGate } from "../version-check.ts";

/** Proposals that one message may hold: more than a node forwards in one, which is 1 MiB of the smallest commands. */
export const proposalsPerMessageMax = 32_768;

const checked: unique symbol = Symbol("command");
/** Bytes with the command that was found in them. Not a WeakMap, which costs more than to decode once more. */
type CheckedBytes = Uint8Array & { [checked]?: Command | undefined };

/** Checks and decodes the commands that pass this node. */
export class Commands {
  readonly #gate: VersionGate;
  #skipped = 0;

  constructor(gate: VersionGate) {
    this.#gate = gate;
  }

  /** Committed entries that held no readable command and were skipped. */
  get skipped(): number {
    return this.#skipped;
  }

  /** Why `message` must be refused, without any of its values; null when its commands are well-formed. */
  faultIn(message: Message): string | null {
    try {
      if (message.kind === "proposeRequest") this.#checkProposals(message);
      // Committed entries are not refused: every node skips them alike, and a refusal would stop this one from catching up.
      if (message.kind === "appendEntries") {
        for (const entry of message.entries) if (entry.index > message.leaderCommit) this.#checkEntry(entry);
      }
      return null;
    } catch (error) {
      if (!(error instanceof MalformedCommand)) throw error;
      return `${message.kind}: ${error.message}`;
    }
  }

  /** The entry with its command decoded. Throws for an entry from a cluster version that is too new. */
  open(entry: Entry): AppliedEntry {
    this.#gate.checkEntry(entry);
    const { payload } = entry;
    if ("migrated" in payload) return withPayload(entry, { kind: "migrated", writes: decodeTableWrites(payload.migrated) });
    return payload.kind === "command" ? withPayload(entry, this.#opened(payload.command)) : withPayload(entry, payload);
  }

  #opened(bytes: CheckedBytes): AppliedEntry["payload"] {
    try {
      const command = bytes[checked] ?? decodeCommand(bytes);
      // The bytes stay in memory for longer, with the newest entries.
      if (bytes[checked] !== undefined) bytes[checked] = undefined;
      return { kind: "command", command };
    } catch (error) {
      if (!(error instanceof MalformedCommand)) throw error;
      // These bytes are no command on any node of this cluster version, so all nodes skip them and have the same state.
      this.#skipped += 1;
      return { kind: "noop" };
    }
  }

  #checkProposals({ from, proposals }: Extract<Message, { readonly kind: "proposeRequest" }>): void {
    if (proposals.length > proposalsPerMessageMax) throw new MalformedCommand("proposals", `at most ${proposalsPerMessageMax}`);
    for (const { command } of proposals) this.#checkSpeaker(this.#check(command), from);
  }

  /** Only a member says on which data folder it runs, and what whoever has its disk wants. */
  #checkSpeaker({ body }: Command, from: NodeId): void {
    const { sender } = definitionOf(body);
    if (sender !== undefined && Reflect.get(body, sender) !== from)
      throw new MalformedCommand(`body.${sender}`, "the sender's own id");
  }

  #checkEntry({ payload }: Entry): void {
    if (payload.kind === "command") this.#check(payload.command);
    if ("migrated" in payload) decodeTableWrites(payload.migrated);
  }

  #check(bytes: CheckedBytes): Command {
    const command = decodeCommand(bytes);
    bytes[checked] = command;
    return command;
  }
}

/** Field by field: each entry comes by here, on every node, and a rest of fields costs several times as much. */
function withPayload({ index, term, clusterTimeMs, wallTimeMs }: Entry, payload: AppliedEntry["payload"]): AppliedEntry {
  return { index, term, clusterTimeMs, wallTimeMs, payload };
}
