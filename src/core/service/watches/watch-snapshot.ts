import { assert, unreachable } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { Permissions } from "../../machine/caller.ts";
import type { WatchTarget } from "../../machine/change.ts";
import { configAt, configKeysAt } from "../../machine/config/reads.ts";
import { isDue, liveLease } from "../../machine/leases/due.ts";
import type { ConfigEntry, LeaseView, LockView, QueryError } from "../../machine/query.ts";
import { type Moment, viewLease, viewLock, waitersShownMax } from "../../machine/reads/views.ts";
import { parseLeaseKey } from "../../machine/state/keys.ts";
import { readMeta } from "../../machine/state/meta.ts";
import type { PastView } from "../../machine/state/past-rows.ts";
import { scanSelected } from "../../machine/state/scans.ts";
import { compareKeys, type TableReader } from "../../machine/state/tables.ts";
import { isPurged, memoryBytesOf, parseLeaseId, type Revision } from "../../machine/types.ts";
import type { SnapshotPage, WatchSnapshot } from "../types.ts";

/** A page scans at most this many rows, matching or not, which takes 1 to 2 ms. */
const rowsPerPageMax = 256;
/**
 * The approximate serialized size of a lock, a lease, or one of their holders, waiters or
 * attachments.
 */
const itemBytes = 256;

export type SnapshotTables = TableReader & { openView(): PastView };

type SnapshotOptions = {
  readonly targets: readonly WatchTarget[];
  readonly granted: Permissions;
  /** See `WatchSnapshot`. Default: the current revision. */
  readonly unchangedSince?: Revision;
};

/**
 * Opens a snapshot at the current revision. Nothing is copied: config is read from its history, and
 * locks and leases from a view that preserves overwritten rows. A snapshot that is read too slowly
 * fails as `compacted`, and its client must open another.
 */
export function openSnapshot(tables: SnapshotTables, options: SnapshotOptions): WatchSnapshot {
  return new SnapshotReader(tables, options);
}

class SnapshotReader implements WatchSnapshot {
  readonly revision: Revision;
  readonly unchangedSince: Revision;
  readonly #tables: SnapshotTables;
  readonly #sections: readonly SnapshotSection[];
  readonly #granted: Permissions;
  readonly #now: Moment;
  /** Open until the lock and lease sections, which come first, have been read. */
  #view: PastView | null;
  #section = 0;
  /** The last key read in the current section. */
  #after: string | null = null;

  constructor(tables: SnapshotTables, { targets, granted, unchangedSince }: SnapshotOptions) {
    const sections = sectionsOf(targets);
    const { revision, clusterTimeMs } = readMeta(tables);
    this.revision = revision;
    this.unchangedSince = unchangedSince ?? revision;
    this.#tables = tables;
    this.#sections = sections;
    this.#granted = granted;
    this.#now = { appliedMs: clusterTimeMs, shownMs: clusterTimeMs };
    this.#view = sections.some(needsView) ? tables.openView() : null;
    this.#closeUnneededView();
  }

  get cursor(): string | null {
    return this.#view !== null ? null : JSON.stringify([this.#section, this.#after]);
  }

  skip(cursor: string): void {
    assert(this.#view === null, "locks and leases are skipped");
    const [section, after]: [number, string | null] = JSON.parse(cursor);
    this.#section = section;
    this.#after = after;
  }

  next({ bytesMax }: { readonly bytesMax: number }): Result<SnapshotPage, QueryError> {
    const refusal = this.#refusal();
    if (refusal !== null) {
      this.close();
      return err(refusal);
    }
    const page = new Page(bytesMax);
    for (let section = this.#sections[this.#section]; section !== undefined && !page.full;) {
      if (!this.#readInto(page, section)) continue;
      this.#section++;
      this.#after = null;
      section = this.#sections[this.#section];
    }
    this.#closeUnneededView();
    const { config, locks, leases } = page;
    const stub = config.find(({ record }) => isPurged(record));
    if (stub !== undefined) {
      this.close();
      const missing = { key: stub.key, purged: stub.record.modRevision };
      return err({
        kind: "compacted",
        compactRevision: readMeta(this.#tables).compactRevision,
        missing,
      });
    }
    return ok({ config, locks, leases, done: this.#section >= this.#sections.length });
  }

  close(): void {
    this.#view?.close();
    this.#view = null;
    this.#section = this.#sections.length;
  }

  #refusal(): QueryError | null {
    const { revision, compactRevision } = readMeta(this.#tables);
    // Old states of locks and leases exist only in the view.
    if (this.#view?.lost === true) return { kind: "compacted", compactRevision: revision };
    if (this.#section < this.#sections.length && this.revision < compactRevision)
      return { kind: "compacted", compactRevision };
    return null;
  }

  #closeUnneededView(): void {
    const section = this.#sections[this.#section];
    if (section !== undefined && needsView(section)) return;
    this.#view?.close();
    this.#view = null;
  }

  /** Continues the section until the page is full. Returns whether the section is finished. */
  #readInto(page: Page, section: SnapshotSection): boolean {
    switch (section.kind) {
      case "lease":
        return this.#readLease(page, section.leaseId);
      case "leases":
        return this.#readLeases(page, section);
      case "lock":
        return this.#readLock(page, section.name);
      case "locks":
        return this.#readLocks(page, section);
      case "configKey": {
        const record = configAt(this.#tables, section.key, this.revision);
        page.countRow();
        if (record !== undefined) page.addConfig({ key: section.key, record });
        return true;
      }
      case "configPrefix":
        return this.#readConfig(page, section.prefix);
      default:
        return unreachable(section);
    }
  }

  #readLease(page: Page, name: string): boolean {
    const leaseId = parseLeaseId(name);
    const record =
      leaseId === undefined ? undefined : liveLease(this.#past(), leaseId, this.#now.appliedMs);
    page.countRow();
    if (leaseId !== undefined && record !== undefined)
      page.addLease(
        viewLease(this.#past(), { leaseId, record, granted: this.#granted }, this.#now),
      );
    return true;
  }

  #readLeases(page: Page, section: Extract<SnapshotSection, { readonly kind: "leases" }>): boolean {
    const past = this.#past();
    for (const [key, record] of scanSelected(past, "leases", {
      scopes: [{ prefix: "" }],
      after: this.#after,
    })) {
      if (page.full) return false;
      page.countRow();
      this.#after = key;
      const leaseId = parseLeaseKey(key);
      if (section.wants(leaseId) && !isDue(record, this.#now.appliedMs))
        page.addLease(viewLease(past, { leaseId, record, granted: this.#granted }, this.#now));
    }
    return true;
  }

  #readLock(page: Page, name: string): boolean {
    const record = this.#past().get("locks", name);
    page.countRow();
    const view =
      record === undefined
        ? null
        : viewLock(this.#past(), { name, record, queueLimit: waitersShownMax }, this.#now);
    if (view !== null) page.addLock(view);
    return true;
  }

  #readLocks(page: Page, section: Extract<SnapshotSection, { readonly kind: "locks" }>): boolean {
    const past = this.#past();
    for (const [name, record] of scanSelected(past, "locks", {
      scopes: [section],
      after: this.#after,
    })) {
      if (page.full) return false;
      page.countRow();
      this.#after = name;
      const isNamed = section.named.has(name);
      const view = viewLock(
        past,
        { name, record, queueLimit: isNamed ? waitersShownMax : 0 },
        this.#now,
      );
      if (view !== null) page.addLock(view);
    }
    return true;
  }

  #readConfig(page: Page, prefix: string): boolean {
    const { revision } = this;
    const newest = readMeta(this.#tables).revision;
    for (const { key, record } of configKeysAt(this.#tables, {
      scopes: [{ prefix }],
      after: this.#after,
      revision,
      newest,
    })) {
      if (page.full) return false;
      page.countRow();
      this.#after = key;
      if (record !== undefined) page.addConfig({ key, record });
    }
    return true;
  }

  #past(): PastView {
    assert(this.#view !== null, "locks and leases are read without a view");
    return this.#view;
  }
}

/** A page is full once it has reached its limit on bytes or on scanned rows. */
class Page {
  readonly config: ConfigEntry[] = [];
  readonly locks: LockView[] = [];
  readonly leases: LeaseView[] = [];
  readonly #bytesMax: number;
  #bytes = 0;
  #rows = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get full(): boolean {
    return this.#bytes >= this.#bytesMax || this.#rows >= rowsPerPageMax;
  }

  countRow(): void {
    this.#rows++;
  }

  addConfig(entry: ConfigEntry): void {
    this.config.push(entry);
    this.#bytes += itemBytes + entry.key.length + memoryBytesOf(entry.record);
  }

  addLock(view: LockView): void {
    this.locks.push(view);
    this.#rows += view.queue.length;
    this.#bytes += view.name.length + itemBytes * (1 + view.holders.length + view.queue.length);
  }

  addLease(view: LeaseView): void {
    this.leases.push(view);
    this.#rows += view.holdings.length;
    this.#bytes += itemBytes * (1 + view.holdings.length);
  }
}

function needsView({ kind }: SnapshotSection): boolean {
  return kind === "lease" || kind === "leases" || kind === "lock" || kind === "locks";
}

/** One part of a snapshot, read from one table. */
export type SnapshotSection =
  | { readonly kind: "lease"; readonly leaseId: string }
  /**
   * Lease IDs with a common prefix are not adjacent in the table, so this scans the whole table
   * once.
   */
  | { readonly kind: "leases"; readonly wants: (leaseId: string) => boolean }
  | { readonly kind: "lock"; readonly name: string }
  /** `named` holds the locks that a target also selects by name. */
  | { readonly kind: "locks"; readonly prefix: string; readonly named: ReadonlySet<string> }
  | { readonly kind: "configKey"; readonly key: string }
  | { readonly kind: "configPrefix"; readonly prefix: string };

type NamedKind = "config" | "lock" | "lease";
/** No key or prefix here is covered by another prefix. */
type Selected = {
  readonly keys: readonly string[];
  readonly prefixes: readonly string[];
  readonly named: ReadonlySet<string>;
};

/**
 * Splits `targets` into disjoint sections, so that no item is returned twice. Leases and locks come
 * first, because only config has history. Members have no snapshot.
 */
function sectionsOf(targets: readonly WatchTarget[]): readonly SnapshotSection[] {
  const leases = selectedOf(targets, "lease");
  const locks = selectedOf(targets, "lock");
  const config = selectedOf(targets, "config");
  return [
    ...leaseSections(leases),
    ...locks.keys.map((name) => ({ kind: "lock" as const, name })),
    ...locks.prefixes.map((prefix) => ({ kind: "locks" as const, prefix, named: locks.named })),
    ...config.keys.map((key) => ({ kind: "configKey" as const, key })),
    ...config.prefixes.map((prefix) => ({ kind: "configPrefix" as const, prefix })),
  ];
}

function leaseSections({ keys, prefixes, named }: Selected): readonly SnapshotSection[] {
  if (prefixes.length === 0) return keys.map((leaseId) => ({ kind: "lease" as const, leaseId }));
  return [
    {
      kind: "leases",
      wants: (id) => named.has(id) || prefixes.some((prefix) => id.startsWith(prefix)),
    },
  ];
}

function selectedOf(targets: readonly WatchTarget[], kind: NamedKind): Selected {
  const named = new Set<string>();
  const prefixes: string[] = [];
  for (const target of targets) {
    if (target.kind !== kind) continue;
    if ("key" in target) named.add(target.key);
    else prefixes.push(target.prefix);
  }
  // A prefix sorts before those that it covers.
  const disjoint: string[] = [];
  for (const prefix of prefixes.sort(compareKeys)) {
    if (!disjoint.some((shorter) => prefix.startsWith(shorter))) disjoint.push(prefix);
  }
  const keys = [...named]
    .filter((key) => !disjoint.some((prefix) => key.startsWith(prefix)))
    .sort(compareKeys);
  return { keys, prefixes: disjoint, named };
}
