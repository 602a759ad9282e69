/** Tells a node what a program sees. A report has keys and revisions, and no part of a value. */
import type * as wire from "../../generated/types.ts";

/** What a program sees of a watch, after it has handled every change up to `revision`. */
export type Seen = wire.WatchReport & { readonly storeId: string | undefined };

export type Reporter = {
  readonly seen: () => Seen | undefined;
  readonly reportOf: (seen: Seen) => wire.WatchReport;
  /** Calls `report` when the report changes without a change of the watch. Returns the undo. */
  readonly onOutdated: (report: () => void) => () => void;
};

const betweenNodesByClient = new WeakMap<object, Set<object>>();

/**
 * The reporting watches of a client that no node has accepted at the moment. No list shows them. If
 * the client's other watches reported meanwhile, it would pass for current with only some of them.
 */
export function betweenNodesOf(client: object): Set<object> {
  const watches = betweenNodesByClient.get(client) ?? new Set();
  betweenNodesByClient.set(client, watches);
  return watches;
}

/**
 * The open live configs of a client whose watches have failed. No node knows of them, and their
 * programs keep old values, so the client's other watches report that it is uncertain.
 */
class FailedConfigs {
  readonly #configs = new Set<object>();
  readonly #listeners = new Set<() => void>();

  get hasAny(): boolean {
    return this.#configs.size > 0;
  }

  set(config: object, hasFailed: boolean): void {
    const hadAny = this.hasAny;
    if (hasFailed) this.#configs.add(config);
    else this.#configs.delete(config);
    if (this.hasAny !== hadAny) for (const listener of this.#listeners) listener();
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

const failedByClient = new WeakMap<object, FailedConfigs>();

export function failedConfigsOf(client: object): FailedConfigs {
  const configs = failedByClient.get(client) ?? new FailedConfigs();
  failedByClient.set(client, configs);
  return configs;
}

/** These must match the OpenAPI spec. */
const rejectionsMax = 32;
const referencesMax = 100;
const charactersMax = 4_096;
const keyForm = /^(?!(?:.*\/)?\.{1,2}(?:\/|$))[^\p{Cc}\p{Cs}]{1,480}$/u;

/** Cuts what the program sees down to the limits of a report. */
export function toReport(seen: Seen, revision: number): wire.WatchReport {
  const all = seen.rejected ?? [];
  const rejected: wire.ClientRejection[] = [];
  let characters = 0;
  for (const { references: named = [], ...rejection } of all.slice(0, rejectionsMax)) {
    // The etcd API can write a key that the spec does not allow, and a reference can name anything.
    if (!keyForm.test(rejection.key)) continue;
    const references = named.filter((key) => keyForm.test(key));
    characters += rejection.key.length + references.join("").length;
    if (characters > charactersMax || references.length > referencesMax) break;
    rejected.push({ ...rejection, ...(references.length > 0 && { references }) });
  }
  const incomplete = seen.incomplete === true || rejected.length < all.length;
  return {
    revision,
    ...(rejected.length > 0 && { rejected }),
    ...(incomplete && { incomplete }),
    ...(seen.uncertain === true && { uncertain: true }),
  };
}
