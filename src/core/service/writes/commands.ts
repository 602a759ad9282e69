import { at } from "../../base/assert.ts";
import { decodeCommands } from "../../codec/command-codec.ts";
import { decodeTableWrites } from "../../codec/table-writes-codec.ts";
import type { AppliedEntry } from "../../machine/apply.ts";
import type { Command } from "../../machine/command.ts";
import { MalformedCommand } from "../../machine/commands/fields.ts";
import { definitionOf } from "../../machine/commands/table.ts";
import type { Entry, LogIndex, Message, NodeId } from "../../raft/types.ts";
import type { VersionCheck } from "../version-check.ts";

/** More than a node forwards in one message, which holds at most 1 MiB of the smallest commands. */
export const proposalsPerMessageMax = 32_768;

const checked: unique symbol = Symbol("command");
/** Bytes that carry their decoded commands. A WeakMap would cost more than decoding them again. */
type CheckedBytes = Uint8Array & { [checked]?: readonly Command[] | undefined };

/**
 * Validates the commands in peers' messages before they can reach the log, and decodes entries for
 * apply. A node decodes each command once, because the result of validation stays with the bytes
 * until they are applied.
 */
export class Commands {
  readonly #versions: VersionCheck;
  readonly #onSkipped: (index: LogIndex) => void;
  #skipped = 0;

  constructor(versions: VersionCheck, onSkipped: (index: LogIndex) => void = () => undefined) {
    this.#versions = versions;
    this.#onSkipped = onSkipped;
  }

  /** Committed entries that held no readable command and were skipped. */
  get skipped(): number {
    return this.#skipped;
  }

  /** Returns a validation error that contains none of the message's values, or null. */
  protocolErrorIn(message: Message): string | null {
    try {
      if (message.kind === "proposeRequest") this.#checkProposals(message);
      // Committed entries are not rejected: apply skips a malformed one, and a rejection would
      // keep this node from catching up.
      if (message.kind === "appendEntries") {
        for (const entry of message.entries)
          if (entry.index > message.leaderCommit) this.#checkEntry(entry);
      }
      return null;
    } catch (error) {
      if (!(error instanceof MalformedCommand)) throw error;
      return `${message.kind}: ${error.message}`;
    }
  }

  /**
   * The entry with its command decoded. Throws for an entry from a cluster version that is too new.
   */
  open(entry: Entry): AppliedEntry {
    this.#versions.checkEntry(entry);
    const { payload } = entry;
    if ("migrated" in payload)
      return withPayload(entry, { kind: "migrated", writes: decodeTableWrites(payload.migrated) });
    return payload.kind === "command"
      ? withPayload(entry, this.#opened(payload.command, entry.index))
      : withPayload(entry, payload);
  }

  #opened(bytes: CheckedBytes, index: LogIndex): AppliedEntry["payload"] {
    try {
      const commands = bytes[checked] ?? decodeCommands(bytes);
      // The log cache keeps the bytes for much longer.
      if (bytes[checked] !== undefined) bytes[checked] = undefined;
      return commands.length === 1
        ? { kind: "command", command: at(commands, 0) }
        : { kind: "batch", commands };
    } catch (error) {
      if (!(error instanceof MalformedCommand)) throw error;
      // Stopping would recur at each restart. A node of a later release may apply the entry.
      this.#skipped += 1;
      this.#onSkipped(index);
      return { kind: "noop" };
    }
  }

  #checkProposals({
    from,
    proposals,
  }: Extract<Message, { readonly kind: "proposeRequest" }>): void {
    if (proposals.length > proposalsPerMessageMax)
      throw new MalformedCommand("proposals", `at most ${proposalsPerMessageMax}`);
    for (const proposal of proposals)
      for (const command of this.#check(proposal.command)) this.#checkSender(command, from);
  }

  /** A member may publish or approve only on its own behalf. */
  #checkSender({ body }: Command, from: NodeId): void {
    const { sender } = definitionOf(body);
    if (sender !== undefined && Reflect.get(body, sender) !== from)
      throw new MalformedCommand(`body.${sender}`, "the sender's own id");
  }

  #checkEntry({ payload }: Entry): void {
    if (payload.kind === "command") this.#check(payload.command);
    if ("migrated" in payload) decodeTableWrites(payload.migrated);
  }

  #check(bytes: CheckedBytes): readonly Command[] {
    bytes[checked] = decodeCommands(bytes);
    return bytes[checked];
  }
}

/** Copies field by field, because a spread costs several times as much on this hot path. */
function withPayload(
  { index, term, clusterTimeMs, wallTimeMs }: Entry,
  payload: AppliedEntry["payload"],
): AppliedEntry {
  return { index, term, clusterTimeMs, wallTimeMs, payload };
}
