/** Runs rollbacks in parts on the real state machine. */
import { thisNode } from "../../../../src/core/machine/caller.ts";
import { isCompactionPending } from "../../../../src/core/machine/config/compaction.ts";
import { runQuery } from "../../../../src/core/machine/reads/run-query.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { hasOutcome } from "../../../../src/core/machine/state/requests.ts";
import { rollbackPrefix } from "../../../../src/core/service/config/rollback.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";

export const large = "x".repeat(64_000);

export type Shape = {
  /** Null stands for a key that does not exist. */
  readonly good?: string | null;
  readonly bad?: readonly (string | null)[];
  readonly before?: (machine: MachineFixture) => void;
};

/** A job has written the `bad` values to `count` keys. */
export class Incident {
  readonly machine: MachineFixture;
  readonly keys: readonly string[];
  readonly good: string | null;
  readonly toRevision: number;
  /** The number of keys in each transaction. */
  readonly parts: number[] = [];
  /** Overrides of the node's status. */
  status = {};
  remainingMs = 100;
  bytesMax = 640_000;

  constructor(count: number, { good = "good", bad = [large], before }: Shape = {}) {
    this.machine = new MachineFixture();
    this.keys = Array.from({ length: count }, (_, i) => `app/${1000 + i}`);
    this.good = good;
    before?.(this.machine);
    if (good !== null) for (const key of this.keys) this.machine.do(make.put(key, good));
    this.toRevision = this.machine.revision;
    for (const value of bad)
      for (const key of this.keys) this.machine.do(make.transaction([], { [key]: value }));
  }

  get meta() {
    return readMeta(this.machine.tables);
  }

  /** Sets the quota so that current data takes this share of it. */
  filled(share: number): this {
    const { usedBytes, pastBytes } = readMeta(this.machine.tables);
    this.machine.setMeta({ quotaBytes: Math.ceil((usedBytes - pastBytes) / share) });
    this.settle();
    return this;
  }

  settle(): void {
    do this.machine.tick();
    while (isCompactionPending(readMeta(this.machine.tables)));
  }

  get bad(): readonly string[] {
    const { tables } = this.machine;
    return this.keys.filter((key) => tables.get("config", key)?.value.length !== this.good?.length);
  }

  part(after: string | null, options: object, requestId: string | null = null) {
    const { machine, toRevision, bytesMax } = this;
    const context = { caller: thisNode, wallTimeMs: 0, elapsedMs: 0 };
    const service = {
      read: async (query) => runQuery(machine.tables, query, context).result,
      execute: async (body) => {
        this.parts.push(body.writes.length);
        const outcome = machine.request(requestId, body, `keys-${body.writes.length}`);
        this.settle();
        return outcome;
      },
      hasExecuted: () => requestId !== null && hasOutcome(machine.tables, undefined, requestId),
      status: () => {
        const meta = readMeta(machine.tables);
        return {
          ...meta,
          stateBytes: meta.usedBytes,
          stateBytesMax: meta.quotaBytes,
          ...this.status,
        };
      },
    };
    const caller = () => ({ caller: thisNode });
    const call = {
      service,
      timeoutMs: 100,
      remainingMs: () => this.remainingMs,
      reads: caller,
      writes: caller,
    };
    const request = { prefix: "app/", toRevision, comment: null, exclude: [], bytesMax };
    return rollbackPrefix(call, { ...request, ...options, part: { after } });
  }

  async rollBack({ dryRun = false, between = (): void => {}, ...options } = {}) {
    const fromRevision = this.machine.revision;
    for (let after = null; after !== undefined;) {
      const part = await this.part(after, { fromRevision, dryRun, ...options });
      if (!part.ok) return part.error.kind;
      between();
      after = part.value.cursor;
    }
    return "done";
  }
}
