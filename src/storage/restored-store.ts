/** Writes the same restored rows into every data directory of a new cluster. None is usable before `finish`. */
import { newPolicy, type PolicyRecord } from "../machine/policies.ts";
import { policyScope, schemaScope } from "../machine/rule-keys.ts";
import {
  restoredCounters,
  restoredEntry,
  restoredPosition,
  revisionAtRestore,
  type SavedEntry,
} from "../machine/state/restored.ts";
import type { TableWrite } from "../machine/state/tables.ts";
import { toRevision } from "../machine/types.ts";
import { type Membership, toClusterTimeMs } from "../raft/types.ts";
import type { Owner } from "./node-records.ts";
import { PreparedState } from "./prepared-state.ts";

export type { SavedEntry } from "../machine/state/restored.ts";

/** A saved store without its keys. */
export type SavedCounters = {
  readonly storeId: string;
  readonly revision: number;
  readonly clusterVersion: number;
  /** Values up to this revision are not rules, whatever their prefix. */
  readonly migratedRevision?: number;
};

/** The identity of the restored store. */
export type NewStore = {
  readonly storeId: string;
  readonly membership: Membership;
  /** The members' instance ids by node id. */
  readonly instances: Readonly<Record<string, string>>;
  /** The time of the restore, which makes the new revisions higher than all earlier ones. */
  readonly wallTimeMs: number;
};

/** The states of all members of the new cluster. End it with `finish` or `close`. */
export class RestoredStore {
  /** The first revision. If it is not higher than the saved one, the clock is wrong. */
  readonly revision: ReturnType<typeof revisionAtRestore>;
  /** What is added to each saved revision. */
  readonly #moved: number;
  readonly #saved: SavedCounters;
  readonly #store: NewStore;
  readonly #states: PreparedState[] = [];
  #usedBytes = 0;
  #hasSchemas = false;
  readonly #policies: PolicyRecord[] = [];

  constructor(saved: SavedCounters, store: NewStore) {
    this.revision = revisionAtRestore(store.wallTimeMs);
    this.#moved = this.revision - saved.revision;
    this.#saved = saved;
    this.#store = store;
  }

  /** Starts a state in the owner's data directory. Call it for all members before the first key. Rejects with NoRoom. */
  async begin(owner: Owner): Promise<void> {
    this.#states.push(await PreparedState.begin(owner));
  }

  /** Resolves when the keys are on disk everywhere; await one write before the next. Rejects with NoRoom when the disk is full. */
  async write(entries: readonly SavedEntry[]): Promise<void> {
    const rows = entries.map((entry) => restoredEntry(entry, this.#moved));
    const { migratedRevision = 0 } = this.#saved;
    for (const { key, value, modRevision } of entries) {
      if (modRevision <= migratedRevision) continue;
      this.#hasSchemas ||= schemaScope(key) !== undefined;
      const scope = policyScope(key);
      if (scope !== undefined) this.#policies.push(newPolicy(scope, value));
    }
    this.#usedBytes += rows.reduce((sum, { bytes }) => sum + bytes, 0);
    await this.#writeAll(rows.map(({ write }) => write));
  }

  /** Makes the states current, and resolves when that is durable. */
  async finish(): Promise<void> {
    const { membership } = this.#store;
    const { clusterVersion, storeId: saved, migratedRevision } = this.#saved;
    const migrated = migratedRevision === undefined ? {} : { migratedRevision: toRevision(migratedRevision + this.#moved) };
    const rules = { hasSchemas: this.#hasSchemas, policies: this.#policies, ...migrated };
    const counts = { revision: this.revision, usedBytes: this.#usedBytes, ...rules, clusterVersion };
    await this.#writeAll(restoredCounters({ ...this.#store, saved, ...counts }));
    const { index: lastIncludedIndex, term: lastIncludedTerm } = restoredPosition;
    const base = { lastIncludedIndex, lastIncludedTerm, clusterTimeMs: toClusterTimeMs(0), membership };
    for (const state of this.#states) await state.finish(base);
  }

  /** Closes all files, so that the directories can be removed. */
  async close(): Promise<void> {
    for (const state of this.#states) await state.close();
  }

  async #writeAll(writes: readonly TableWrite[]): Promise<void> {
    for (const state of this.#states) await state.write(writes);
  }
}
