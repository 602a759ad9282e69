import type { CommandBody } from "../../../src/machine/command.ts";
import type { Report } from "../checks/finding.ts";
import type { BulkWrite } from "../faults/quota-pressure.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import type { ClientPort } from "./client-port.ts";
import type { ClientResult } from "./client-result.ts";

const timeoutMs = 1500;
/** Value sizes vary by this fraction. */
const spread = 0.5;

type World = { readonly port: ClientPort; readonly report: Report };

/**
 * Clients that fill the quota with large values and delete them again. The log replay checks the rejections. This class also
 * checks that the quota never rejects a delete.
 */
export class BulkWriters {
  readonly counts = { hoards: 0, hoarded: 0, hoardsRefused: 0, hoardsFreed: 0, roomsMade: 0 };
  readonly #world: World;
  /** Keys that may exist. */
  readonly #keys = new Set<string>();
  #puts = 0;

  constructor(world: World) {
    this.#world = world;
  }

  begin(bulkWrite: BulkWrite): void {
    this.counts.hoards++;
    const random = randomStreams(bulkWrite.salt).workload;
    const { port } = this.#world;
    let left = bulkWrite.puts;
    const next = (): void => {
      if (left-- > 0) {
        this.#put(bulkWrite, random);
        port.after(random.exponential(bulkWrite.everyMs), next);
      } else if (bulkWrite.clearedAfterMs !== null) port.after(bulkWrite.clearedAfterMs, () => this.#clear(random));
    };
    next();
  }

  /** Deletes all of these keys through `node`. Calls `done` when every delete has completed or timed out. */
  freeSpace(node: number, done: () => void): void {
    this.counts.roomsMade++;
    let left = this.#keys.size + 1;
    const ended = (): void => {
      left--;
      if (left === 0) done();
    };
    for (const key of this.#keys) this.#delete(key, node, ended);
    ended();
  }

  #put(bulkWrite: BulkWrite, random: RandomStream): void {
    const { port } = this.#world;
    const key = `hoard${random.integer(0, bulkWrite.keys - 1)}`;
    const value = new Uint8Array(Math.round(bulkWrite.valueBytes * random.between(1 - spread, 1 + spread)));
    value.fill(random.integer(1, 255), 0, Math.min(value.length, 16));
    const node = random.integer(0, port.nodeCount - 1);
    const named = random.chance(0.3);
    this.#puts++;
    const requestId = named ? `hoard-${this.#puts}` : null;
    const free = random.chance(bulkWrite.frees) ? random.integer(0, 0x7fff_ffff) : null;
    const rest = { contentType: "application/octet-stream", leaseId: null, author: null, comment: null } as const;
    const body: CommandBody = { kind: "configPut", key, value, precondition: { kind: "none" }, ...rest };
    this.#keys.add(key);
    port.execute<"configPut">(body, { node, requestId, timeoutMs }, (answer) => {
      if (answer.kind === "ok") this.counts.hoarded++;
      if (!isFull(answer)) return;
      this.counts.hoardsRefused++;
      const keys = [...this.#keys];
      const freed = free === null ? undefined : keys[free % keys.length];
      if (freed !== undefined) this.#delete(freed, node, () => undefined);
    });
  }

  #clear(random: RandomStream): void {
    for (const key of this.#keys) this.#delete(key, random.integer(0, this.#world.port.nodeCount - 1), () => undefined);
  }

  #delete(key: string, node: number, done: () => void): void {
    const { port, report } = this.#world;
    const body = { kind: "configDelete", key, precondition: { kind: "none" } } as const;
    port.execute<"configDelete">(body, { node, requestId: null, timeoutMs }, (answer) => {
      if (answer.kind === "ok") this.counts.hoardsFreed++;
      if (isFull(answer)) report("room in the state", `deleting ${key} was refused for want of room`);
      done();
    });
  }
}

/** Whether a call was rejected by the quota. */
export function isFull(answer: ClientResult<unknown>): boolean {
  return answer.kind === "refused" && answer.refusal.kind === "quotaExceeded";
}
