import type { Protection } from "../../base/protections.ts";
import { masterKeyIdsMax } from "../../machine/commands/members.ts";
import { membersKey } from "../../machine/state/keys.ts";
import { readMeta } from "../../machine/state/meta.ts";
import { masterKeyIdsSinceVersion, protectionsSinceVersion } from "../../machine/versions.ts";
import { membersOf } from "../../raft/index.ts";
import type { NodeId } from "../../raft/types.ts";
import type { Store } from "../store.ts";

type Self = {
  readonly id: NodeId;
  /** Identifies the data directory. Chosen at random when the directory is created. */
  readonly instanceId: string;
  /** The newest cluster version that this node supports. */
  readonly version: number;
  /** How much state this node's LMDB map can hold. */
  readonly stateBytesMax: number;
  readonly protections: readonly Protection[];
  /** A rotation changes them while the node runs. */
  readonly masterKeyIds: () => readonly string[];
};

/** A publication that has not been applied after this long is retried. */
const timeoutMs = 5000;

/**
 * Keeps this node's record in the replicated state up to date, with one `memberHello` command at a
 * time.
 */
export class SelfPublication {
  readonly #self: Self;
  readonly #store: Store;
  readonly #onForeignInstance: () => void;
  #state: "idle" | "publishing" | "stopped" = "idle";

  /**
   * `onForeignInstance` is called once if the node ID is registered with another instance ID. This
   * data directory has then replaced a lost one, and nothing more is published.
   */
  constructor(self: Self, store: Store, onForeignInstance: () => void) {
    this.#self = self;
    this.#store = store;
    this.#onForeignInstance = onForeignInstance;
  }

  /** Publishes if the record is missing or outdated. Call it every few ticks. */
  check(nowMs: number): void {
    if (this.#state !== "idle") return;
    const { id, instanceId, version, stateBytesMax } = this.#self;
    const { tables } = this.#store.driver;
    const published = tables.get("nodes", id);
    if (published !== undefined && published.instanceId !== instanceId) {
      this.#state = "stopped";
      this.#onForeignInstance();
      return;
    }
    const { clusterVersion } = readMeta(tables);
    const protections = clusterVersion < protectionsSinceVersion ? [] : this.#self.protections;
    const masterKeyIds =
      clusterVersion < masterKeyIdsSinceVersion
        ? []
        : this.#self.masterKeyIds().slice(0, masterKeyIdsMax);
    const isCurrent =
      published?.version === version &&
      published.stateBytesMax === stateBytesMax &&
      (published.protections ?? []).join() === protections.join() &&
      (published.masterKeyIds ?? []).join() === masterKeyIds.join();
    if (isCurrent) return;
    const membership = tables.get("members", membersKey);
    if (membership === undefined || !membersOf(membership).includes(id)) return;
    this.#state = "publishing";
    const hello = { kind: "memberHello", id, instanceId, version, stateBytesMax } as const;
    const body = {
      ...hello,
      ...(protections.length > 0 && { protections }),
      ...(masterKeyIds.length > 0 && { masterKeyIds }),
    };
    this.#store.proposeAsNode(body, nowMs + timeoutMs, () => {
      this.#state = "idle";
    });
  }
}
