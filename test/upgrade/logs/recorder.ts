import {
  decodeCommands,
  encodeBatch,
  encodeCommand,
} from "../../../src/core/codec/command-codec.ts";
import { applyEntries } from "../../../src/core/machine/apply.ts";
import type { PrincipalCaller } from "../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../src/core/machine/command.ts";
import { definitionOf } from "../../../src/core/machine/commands/table.ts";
import { readMeta, writeInitialState } from "../../../src/core/machine/state/meta.ts";
import { MemoryTables } from "../../contracts/memory-tables.ts";
import { hashOf, initialState, type LogPart, outcomeText } from "./recorded-log.ts";

const entriesPerPart = 25;

export type Request = {
  readonly body: CommandBody;
  readonly caller?: PrincipalCaller | null;
  readonly id?: string | null;
  readonly checked?: object;
};

/** Writes a log, and records what this checkout makes of it. */
export class Recorder {
  readonly tables = new MemoryTables();
  readonly #parts: LogPart[] = [];
  #entries = [];
  #outcomes: string[] = [];
  #nowMs = 0;

  constructor() {
    writeInitialState(this.tables, initialState);
  }

  get meta() {
    return readMeta(this.tables);
  }

  /** Returns the result, or undefined if the command failed. */
  run(body: CommandBody, more: Omit<Request, "body"> = {}) {
    return this.#propose(encode({ body, ...more })).outcome.value;
  }

  /** Puts the commands into one entry, if a node would. */
  runTogether(requests: readonly Request[]): void {
    const commands = requests.map(encode);
    if (requests.length > 1 && requests.every(({ body }) => definitionOf(body).batchable))
      this.#propose(encodeBatch(commands));
    else for (const command of commands) this.#propose(command);
  }

  /** The next entry carries the later time. */
  wait(ms: number): void {
    this.#nowMs += ms;
  }

  tick(count = 1): void {
    for (let left = count; left > 0; left--) this.append({ kind: "clock" });
  }

  append(payload: object, opened = payload) {
    const times = { clusterTimeMs: this.#nowMs, wallTimeMs: 1_700_000_000_000 + this.#nowMs };
    const entry = { index: this.meta.appliedIndex + 1, term: 1, ...times, payload };
    const [applied] = applyEntries(this.tables, [{ ...entry, payload: opened }]);
    this.#entries.push(entry);
    this.#outcomes.push(outcomeText(applied));
    if (this.#entries.length === entriesPerPart) this.endPart();
    return applied;
  }

  /** Records the hash of the state as it is now, and returns the log so far. */
  endPart(): readonly LogPart[] {
    const hash = hashOf(this.tables);
    if (this.#entries.length > 0)
      this.#parts.push({ entries: this.#entries, outcomes: this.#outcomes, hash });
    [this.#entries, this.#outcomes] = [[], []];
    return this.#parts;
  }

  #propose(command: Uint8Array) {
    const commands = decodeCommands(command);
    return this.append(
      { kind: "command", id: { incarnationId: "i", sequence: 0 }, command },
      commands.length > 1 ? { kind: "batch", commands } : { kind: "command", command: commands[0] },
    );
  }
}

function encode({ body, caller = null, id = null, checked }: Request): Uint8Array {
  const request = id === null ? null : { id, since: null };
  const origin = { address: "192.0.2.1", requestId: "origin" };
  return encodeCommand({ body, caller, request, checked, origin });
}
