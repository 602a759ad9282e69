import { join } from "node:path";
import type { PrincipalCaller } from "../../../src/machine/caller.ts";
import type { CommandBody } from "../../../src/machine/command.ts";
import { MemoryTables } from "../../contracts/memory-tables.ts";
import { builtRelease } from "../releases.ts";
import { hashOf, initialState, type LogPart, outcomeText } from "./recorded-log.ts";

const modules = [
  "codec/command-codec",
  "machine/apply",
  "machine/commands/table",
  "machine/state/meta",
  "service/cluster/state-hash",
  "service/version-check",
].map((name) => import(join(builtRelease().root, "src", `${name}.ts`)));
const release = Object.assign({}, ...(await Promise.all(modules)));

const entriesPerPart = 25;

export type Request = {
  readonly body: CommandBody;
  readonly caller?: PrincipalCaller | null;
  readonly id?: string | null;
  readonly checked?: object;
};

/** Writes a log, and applies it with the code of the last release. */
export class Recorder {
  readonly tables = new MemoryTables();
  readonly #versions = new release.VersionCheck("n1", release.softwareVersion);
  readonly #parts: LogPart[] = [];
  #entries = [];
  #outcomes: string[] = [];
  #nowMs = 0;

  constructor() {
    release.writeInitialState(this.tables, initialState);
  }

  get meta() {
    return release.readMeta(this.tables);
  }

  /** Whether a node of the release would propose the command at the log's cluster version. */
  allows({ body, caller = null }: Request): boolean {
    return this.#versions.refusal({ body, caller }, { tables: this.tables }) === undefined;
  }

  /** Returns the result, or undefined if the command failed or is not allowed. */
  run(body: CommandBody, more: Omit<Request, "body"> = {}) {
    const request = { body, ...more };
    if (!this.allows(request)) return undefined;
    return this.#propose(this.#encode(request)).outcome.value;
  }

  /** Puts the commands into one entry, if the release would. */
  runTogether(requests: readonly Request[]): void {
    const isBatchable = (request: Request) =>
      this.allows(request) && release.definitionOf(request.body).batchable;
    if (requests.length > 1 && this.meta.clusterVersion >= 6 && requests.every(isBatchable))
      this.#propose(release.encodeBatch(requests.map((request) => this.#encode(request))));
    else for (const { body, ...more } of requests) this.run(body, more);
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
    const [applied] = release.applyEntries(this.tables, [{ ...entry, payload: opened }]);
    this.#entries.push(entry);
    this.#outcomes.push(outcomeText(applied));
    if (this.#entries.length === entriesPerPart) this.endPart();
    return applied;
  }

  /** Records the hash of the state as it is now, and returns the log so far. */
  endPart(): readonly LogPart[] {
    const hash = hashOf(this.tables, release);
    if (this.#entries.length > 0)
      this.#parts.push({ entries: this.#entries, outcomes: this.#outcomes, hash });
    [this.#entries, this.#outcomes] = [[], []];
    return this.#parts;
  }

  #encode({ body, caller = null, id = null, checked }: Request): Uint8Array {
    const request = id === null ? null : { id, since: null };
    const origin = { address: "192.0.2.1", requestId: "origin" };
    const allowed = this.#versions.originOf({ origin, body }, this.tables);
    return release.encodeCommand({ body, caller, request, checked, ...allowed });
  }

  #propose(command: Uint8Array) {
    const commands = release.decodeCommands(command);
    return this.append(
      { kind: "command", id: { incarnationId: "i", sequence: 0 }, command },
      commands.length > 1 ? { kind: "batch", commands } : { kind: "command", command: commands[0] },
    );
  }
}
