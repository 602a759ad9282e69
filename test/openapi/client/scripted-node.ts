import { setImmediate as nextIteration } from "node:timers/promises";
import type { NodeEvents, WatchSocket } from "../../../openapi/client/connection/socket.ts";
import type { Environment } from "../../../openapi/client/environment.ts";
import type { ConfigEntry, WatchEvent, WatchOpen } from "../../../openapi/generated/types.ts";

/** The writes of one revision. Undefined deletes the key. */
export type Writes = readonly (readonly [key: string, value: unknown])[];

const limits = {
  watchesMax: 10,
  targetsMax: 100,
  unackedMax: 4,
  messageBytesMax: 1_000,
  progressMs: 10_000,
};

/**
 * A node without a network that serves all its keys to one watch, so that a test or a benchmark
 * sees only the work of the client.
 */
export class ScriptedNode {
  storeId = "s1";
  revision = 1;
  /** In the order of the last snapshot, then of their creation. */
  stored = new Map<string, ConfigEntry>();
  /** The error code with which it rejects every new watch. */
  rejection: string | undefined;
  #handlers = new Map<string, (payload: never) => void>();
  #watchId = "";
  #onClose: (detail: string) => void = () => {};

  constructor(writes: Writes) {
    this.#apply(writes);
  }

  /** The environment of the client. */
  readonly environment: Partial<Environment> = {
    random: () => 0,
    openSocket: () => this.#openSocket(),
  };

  /** Sends one message with a revision for each element, and resolves when `live` has them. */
  async commit(
    live: { readonly revision: number | null },
    revisions: readonly Writes[],
  ): Promise<void> {
    this.send(revisions);
    await this.#reached(live);
  }

  /** Like `commit`, without waiting. */
  send(revisions: readonly Writes[]): void {
    const batches = revisions.map((writes) => {
      const events = this.#apply(writes);
      return { revision: this.revision, wallTimeMs: 0, events };
    });
    this.#send("watch:events", { watchId: this.#watchId, batches });
  }

  /** Like `commit`, but `live` misses the revision and gets a new snapshot. */
  async compact(live: { readonly revision: number | null }, writes: Writes): Promise<void> {
    this.#apply(writes);
    const error = { watchId: this.#watchId, code: "compacted", detail: "compacted" };
    this.#send("watch:error", error as NodeEvents["watch:error"]);
    await this.#reached(live);
  }

  /** Closes the connection, and comes back as `storeId` with only these keys. */
  restart(storeId: string, writes: Writes): void {
    this.storeId = storeId;
    this.stored.clear();
    this.#apply(writes);
    this.#onClose("closed");
  }

  async #reached(live: { readonly revision: number | null }): Promise<void> {
    const deadlineMs = performance.now() + 3_000;
    while (live.revision !== this.revision) {
      if (performance.now() > deadlineMs)
        throw new Error(`revision ${this.revision} did not arrive`);
      await nextIteration();
    }
  }

  #apply(writes: Writes): WatchEvent[] {
    const revision = ++this.revision;
    return writes.map(([key, value]) => {
      if (value === undefined) {
        this.stored.delete(key);
        return { kind: "configDeleted", key, revision } as unknown as WatchEvent;
      }
      const entry = {
        key,
        value,
        contentType: "application/json",
        modRevision: revision,
      } as ConfigEntry;
      this.stored.set(key, entry);
      return { kind: "configPut", ...structuredClone(entry) };
    });
  }

  #openSocket(): WatchSocket {
    const handlers = new Map<string, (payload: never) => void>();
    this.#handlers = handlers;
    const { storeId, revision } = this;
    const hello = { storeId, node: "n1", term: 1, revision, compactRevision: 0, limits };
    queueMicrotask(() => this.#send("hello", hello));
    return {
      emit: (name, payload, onAck) => {
        if (name !== "watch:open") return;
        const { watchId, storeId: expected = storeId } = payload as WatchOpen;
        const code = expected === storeId ? this.rejection : "store_changed";
        if (code !== undefined)
          return onAck?.({ ok: false, error: { watchId, code, detail: code } });
        onAck?.({ ok: true, startRevision: this.revision + 1 });
        this.#sendSnapshot(payload as WatchOpen);
      },
      on: (name, handler) => void handlers.set(name, handler),
      onClose: (listener) => {
        this.#onClose = listener;
      },
      close: () => handlers.clear(),
    };
  }

  #sendSnapshot({ watchId }: WatchOpen): void {
    const { revision } = this;
    this.#watchId = watchId;
    this.stored = new Map([...this.stored].sort(([a], [b]) => (a < b ? -1 : 1)));
    const config = structuredClone([...this.stored.values()]);
    this.#send("watch:snapshot", { watchId, revision, config, locks: [], leases: [] });
    this.#send("watch:synced", { watchId, revision });
  }

  #send<Name extends keyof NodeEvents>(name: Name, payload: NodeEvents[Name]): void {
    this.#handlers.get(name)?.(payload as never);
  }
}
