import type { CommandBody } from "../../../src/core/machine/command.ts";
import type { Report } from "../checks/finding.ts";
import type { LargeWrites } from "../faults/half-broken.ts";
import type { BulkWrite } from "../faults/quota-pressure.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import type { ClientPort } from "./client-port.ts";
import type { ClientResult } from "./client-result.ts";

const timeoutMs = 1500;
/** Value sizes vary by this fraction. */
const spread = 0.5;

type World = { readonly port: ClientPort; readonly report: Report };

/**
 * Clients that fill the quota with large values and delete them again. The log replay checks the
 * rejections. This class also checks that the quota never rejects a delete.
 */
export class BulkWriters {
  readonly counts = {
    hoards: 0,
    hoarded: 0,
    hoardsRefused: 0,
    hoardsFreed: 0,
    roomsMade: 0,
    largeWrites: 0,
  };
  /** `fill` has finished. */
  isFilled = false;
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
      } else if (bulkWrite.clearedAfterMs !== null)
        port.after(bulkWrite.clearedAfterMs, () => this.#clear(random));
    };
    next();
  }

  fill(valueBytes = 32_768): void {
    const { port } = this.#world;
    const key = `fill${this.#keys.size}`;
    this.#keys.add(key);
    port.execute<"configPut">(
      putOf(key, new Uint8Array(valueBytes)),
      { node: 0, requestId: null, timeoutMs },
      (answer) => {
        if (answer.kind === "ok") this.fill(valueBytes);
        else if (!isFull(answer)) port.after(200, () => this.fill(valueBytes));
        else if (valueBytes > 1) this.fill(valueBytes / 8);
        else this.isFilled = true;
      },
    );
  }

  /** Each writer rewrites a key of its own, through a node of its own, as fast as it can. */
  writeLarge({ writers, valueBytes, durationMs }: LargeWrites): void {
    const { port } = this.#world;
    const untilMs = port.nowMs + durationMs;
    const nodes = Array.from({ length: port.nodeCount }, (_, node) => node).filter(
      (node) => port.machineAt(node)?.alive,
    );
    const value = new Uint8Array(valueBytes);
    const write = (writer: number): void => {
      if (port.nowMs >= untilMs) return;
      const options = { node: nodes[writer % nodes.length] ?? 0, requestId: null, timeoutMs };
      port.execute<"configPut">(putOf(`large${writer}`, value), options, ({ kind }) => {
        if (kind === "ok") this.counts.largeWrites++;
        port.after(kind === "ok" ? 0 : 200, () => write(writer));
      });
    };
    for (let writer = 0; writer < writers; writer++) write(writer);
  }

  /**
   * Deletes all of these keys through `node`. Calls `done` when every delete has completed or timed
   * out.
   */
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
    const value = new Uint8Array(
      Math.round(bulkWrite.valueBytes * random.between(1 - spread, 1 + spread)),
    );
    value.fill(random.integer(1, 255), 0, Math.min(value.length, 16));
    const node = random.integer(0, port.nodeCount - 1);
    const named = random.chance(0.3);
    this.#puts++;
    const requestId = named ? `hoard-${this.#puts}` : null;
    const free = random.chance(bulkWrite.frees) ? random.integer(0, 0x7fff_ffff) : null;
    this.#keys.add(key);
    port.execute<"configPut">(putOf(key, value), { node, requestId, timeoutMs }, (answer) => {
      if (answer.kind === "ok") this.counts.hoarded++;
      if (!isFull(answer)) return;
      this.counts.hoardsRefused++;
      const keys = [...this.#keys];
      const freed = free === null ? undefined : keys[free % keys.length];
      if (freed !== undefined) this.#delete(freed, node, () => undefined);
    });
  }

  #clear(random: RandomStream): void {
    for (const key of this.#keys)
      this.#delete(key, random.integer(0, this.#world.port.nodeCount - 1), () => undefined);
  }

  #delete(key: string, node: number, done: () => void): void {
    const { port, report } = this.#world;
    const body = { kind: "configDelete", key, precondition: { kind: "none" } } as const;
    port.execute<"configDelete">(body, { node, requestId: null, timeoutMs }, (answer) => {
      if (answer.kind === "ok") this.counts.hoardsFreed++;
      if (isFull(answer))
        report("room in the state", `deleting ${key} was refused for want of room`);
      done();
    });
  }
}

function putOf(
  key: string,
  value: Uint8Array,
): Extract<CommandBody, { readonly kind: "configPut" }> {
  const rest = {
    contentType: "application/octet-stream",
    leaseId: null,
    author: null,
    comment: null,
  } as const;
  return { kind: "configPut", key, value, precondition: { kind: "none" }, ...rest };
}

/** Whether a call was rejected by the quota. */
export function isFull(answer: ClientResult<unknown>): boolean {
  return answer.kind === "refused" && answer.refusal.kind === "quotaExceeded";
}
