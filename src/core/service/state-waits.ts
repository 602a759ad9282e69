import { readMeta } from "../machine/state/meta.ts";
import type { MetaRecord } from "../machine/state/records.ts";
import type { TableReader } from "../machine/state/tables.ts";

export type StateWait = {
  readonly isReached: (meta: MetaRecord) => boolean;
  readonly deadlineMs: number;
  /** Called once. `reached` is false at the deadline and at shutdown. */
  readonly settle: (reached: boolean) => void;
};

/** Requests that wait until this node has applied enough. They continue in their order of arrival. */
export class StateWaits {
  #waits: StateWait[] = [];

  add(wait: StateWait): void {
    this.#waits.push(wait);
  }

  check(tables: TableReader): void {
    if (this.#waits.length === 0) return;
    const meta = readMeta(tables);
    this.#settleWhere((wait) => wait.isReached(meta), true);
  }

  expire(nowMs: number): void {
    if (this.#waits.length > 0) this.#settleWhere((wait) => wait.deadlineMs <= nowMs, false);
  }

  close(): void {
    this.#settleWhere(() => true, false);
  }

  #settleWhere(matches: (wait: StateWait) => boolean, reached: boolean): void {
    if (!this.#waits.some(matches)) return;
    const settled = this.#waits.filter(matches);
    this.#waits = this.#waits.filter((wait) => !matches(wait));
    for (const wait of settled) wait.settle(reached);
  }
}
