/** Tells a node what a program sees. A report has keys and revisions, and no part of a value. */
import type * as wire from "../../generated/types.ts";
import { onAbort } from "../base/signals.ts";

/** What a program sees of a watch, after it has handled every change up to `revision`. */
export type Seen = wire.WatchReport & { readonly storeId: string | undefined };

export type Reporter = {
  readonly seen: () => Seen | undefined;
  /** The report for the node at the other end of `link`. */
  readonly reportOf: (seen: Seen, link: object) => wire.WatchReport;
  /** Whether the client has a reporting watch that `link` does not carry. */
  readonly isSplit: (link: object) => boolean;
  /**
   * Notes that a node has accepted the watch on `link`, until the returned function is called.
   * Meanwhile it calls `onOutdated` when the report may have changed without a change of the watch.
   */
  readonly attach: (link: object, onOutdated: () => void) => () => void;
};

type ReportingWatch = {
  /** What the program sees now, up to the latest revision that a node has confirmed. */
  readonly seen: () => Seen | undefined;
  /** Empty between two nodes. A watch that moves has two. */
  readonly sessions: Set<{ readonly link: object; readonly onOutdated: () => void }>;
};

/**
 * The reporting watches and the failed live configs of one client. A node lists only the watches of
 * its own connection, and the others may be in no list: between two nodes, on a silent node, or on a
 * link whose end the client has not noticed yet. So each report must also speak for those.
 */
class ClientReports {
  readonly #watches = new Set<ReportingWatch>();
  /** The open live configs that keep old values and have no watch that could say so. */
  readonly #failed = new Set<object>();

  /** Counts a watch until `signal` aborts. `extend` is that of the watch's cursor. */
  add(
    seen: () => Seen | undefined,
    extend: (revision: number) => number,
    signal: AbortSignal,
  ): Reporter {
    const extended = (one: Seen): Seen => ({ ...one, revision: extend(one.revision) });
    const watch: ReportingWatch = {
      seen: () => {
        const one = seen();
        return one && extended(one);
      },
      sessions: new Set(),
    };
    this.#watches.add(watch);
    // The consumer of a closed watch may never call again, so the signal does the cleanup.
    onAbort(signal, () => this.#watches.delete(watch));
    this.#outdate();
    return {
      seen,
      reportOf: (one, link) => this.#reportOf(extended(one), link),
      isSplit: (link) => this.#elsewhere(link).length > 0,
      attach: (link, onOutdated) => {
        const session = { link, onOutdated };
        watch.sessions.add(session);
        return () => {
          watch.sessions.delete(session);
          if (!signal.aborted) this.#outdate();
        };
      },
    };
  }

  setFailed(config: object, hasFailed: boolean): void {
    const hadAny = this.#failed.size > 0;
    if (hasFailed) this.#failed.add(config);
    else this.#failed.delete(config);
    if (this.#failed.size > 0 !== hadAny) this.#outdate();
  }

  #elsewhere(link: object): readonly ReportingWatch[] {
    return [...this.#watches].filter(
      ({ sessions }) => ![...sessions].some((session) => session.link === link),
    );
  }

  #reportOf(own: Seen, link: object): wire.WatchReport {
    const elsewhere = this.#elsewhere(link).map((watch) => watch.seen());
    const revisions = elsewhere.map((seen) =>
      seen !== undefined && seen.storeId === own.storeId ? seen.revision : 0,
    );
    // A report may name only the keys of its own watch, so it cannot pass on another's rejections.
    const isUncertain =
      this.#failed.size > 0 ||
      elsewhere.some((seen) => seen?.rejected?.length || seen?.incomplete || seen?.uncertain);
    return {
      ...toReport(own, Math.min(own.revision, ...revisions)),
      ...(isUncertain && { uncertain: true }),
      ...(elsewhere.length > 0 && { split: true }),
    };
  }

  #outdate(): void {
    for (const { sessions } of this.#watches) for (const { onOutdated } of sessions) onOutdated();
  }
}

const byClient = new WeakMap<object, ClientReports>();

export function reportsOf(client: object): ClientReports {
  const reports = byClient.get(client) ?? new ClientReports();
  byClient.set(client, reports);
  return reports;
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
