// Describes a connection to one caller of `GET /v1/clients`, and hides what that caller may not see.
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import {
  type AccessError,
  covers,
  denied,
  intersection,
  type Permissions,
  readable,
  type Scope,
  type WatchTarget,
} from "../../../src/core/service/service.ts";
import type { Schemas } from "../../contract/contract.ts";
import type { ListedConnection, ListedWatch } from "../../watch/connected-clients.ts";

export type Row = Schemas["ConnectedClient"];
type Rejection = Schemas["ClientRejection"];

/** Together these keep a row under 48 KiB. */
const listedMax = { scopes: 100, rejections: 32, characters: 4_096 };

/** The keys that a caller may read and has asked about. */
export class Viewer {
  readonly #readable: readonly Scope[];
  /** The readable keys in the filter. */
  readonly #selected: readonly Scope[];
  /** A caller that names a prefix asks about whole live configs, of which it may be one layer. */
  readonly #coversWholeWatches: boolean;
  readonly #readsIdentities: boolean;
  /** Whether it also sees the clients that watch no selected key. */
  readonly seesAll: boolean;
  /** A fleet's watches share one array of targets. */
  readonly #byTargets = new Map<readonly WatchTarget[], boolean>();

  /** Fails if the caller may read no key in `filter`. */
  static of(permissions: Permissions, filter: Scope | null): Result<Viewer, AccessError> {
    const viewer = new Viewer(permissions, filter);
    return filter === null || viewer.#selected.length > 0
      ? ok(viewer)
      : err(denied({ kind: "config", verb: "read", ...filter }));
  }

  private constructor(permissions: Permissions, filter: Scope | null) {
    const scopes = readable(permissions, { kind: "config", prefix: "" });
    this.#readable = scopes.ok ? scopes.value : [];
    this.#selected = filter === null ? this.#readable : intersection(this.#readable, [filter]);
    this.#coversWholeWatches = filter !== null && "prefix" in filter;
    this.#readsIdentities = covers(permissions, { kind: "identity", verb: "read", prefix: "" });
    this.seesAll = filter === null && this.#readsIdentities;
  }

  /** Whether the watch covers a selected key. */
  readonly selects = ({ targets }: ListedWatch): boolean => {
    const isSelected = this.#byTargets.get(targets) ?? this.#overlaps(scopesOf(targets));
    this.#byTargets.set(targets, isSelected);
    return isSelected;
  };

  /** The connection's row, with its state as of `revision`. */
  rowOf(listed: ListedConnection, node: string, revision: number): Row {
    const { caller, address, transport, introduction } = listed.connection;
    const watches = listed.connection.watches();
    const reports = watches.filter(this.selects).flatMap((watch) => watch.reports ?? []);
    // The rejection of a watch that is behind may have been fixed by a change that is on its way.
    const arrived = reports.filter((one) => one.revision >= revision);
    const lacking = arrived.map((one) => one.lackingAt(revision));
    const all = lacking.flatMap((one) => one.rejected);
    const rejected = this.#visible(all);
    const hasHidden =
      this.#coversWholeWatches && all.some((one) => this.#visible([one]).length === 0);
    const isIncomplete = hasHidden || lacking.some((one) => one.isIncomplete);
    const isUnknown = reports.length === 0 || reports.some((one) => one.isUncertain);
    const caughtUp = isUnknown ? "unknown" : "current";
    const progress = arrived.length < reports.length ? "behind" : caughtUp;
    const state = isIncomplete || rejected.length > 0 ? "rejected" : progress;
    const principal = caller.kind === "principal" ? caller : undefined;
    const row = {
      ...namesOf(listed, node),
      name: introduction.name,
      release: introduction.release,
      node,
      transport,
      connectedAtMs: listed.connectedAtMs,
      startedAtMs: Math.max(0, listed.connectedAtMs - (introduction.ageMs ?? 0)),
      ...(listed.departure && { departure: listed.departure }),
      state,
      revision: reports.length === 0 ? null : Math.min(...reports.map((one) => one.revision)),
      ...(isIncomplete && { incomplete: true }),
      address: address.replace(/^::ffff:/, ""),
      principal: principal?.name ?? null,
      tokenId: principal?.credential.kind === "token" ? principal.credential.id : null,
    } as const;
    return this.#shown(row, scopesOf(watches.flatMap(({ targets }) => targets)), rejected);
  }

  /**
   * Applies this caller's permissions to a row from another member. That member may have shown too
   * much, because it lags behind a change of a role, or does not require authentication yet.
   */
  narrow({ prefixes, keys, rejected, ...row }: Row): Row[] {
    const scopes = [...prefixes.map((prefix) => ({ prefix })), ...keys.map((exact) => ({ exact }))];
    if (!this.seesAll && !this.#overlaps(scopes)) return [];
    return [this.#shown(row, scopes, this.#visible(rejected))];
  }

  #shown(
    { address, principal, tokenId, ...row }: Omit<Row, "prefixes" | "keys" | "rejected">,
    watched: readonly Scope[],
    rejections: readonly Rejection[],
  ): Row {
    const all = intersection(this.#readable, watched);
    // If the list is cut, it must still show why the row was selected.
    const ordered =
      all.length > 1
        ? all.toSorted((a, b) => Number(this.#overlaps([b])) - Number(this.#overlaps([a])))
        : all;
    const scopes = firstOf(ordered, listedMax.scopes);
    const rejected = firstOf(rejections, listedMax.rejections);
    const isCut = scopes.length < all.length || rejected.length < rejections.length;
    return {
      ...row,
      prefixes: scopes.flatMap((scope) => ("prefix" in scope ? [scope.prefix] : [])),
      keys: scopes.flatMap((scope) => ("exact" in scope ? [scope.exact] : [])),
      rejected,
      ...(isCut && { truncated: true }),
      ...(this.#readsIdentities &&
        address !== undefined && {
          address,
          principal: principal ?? null,
          tokenId: tokenId ?? null,
        }),
    };
  }

  /**
   * The rejections that the caller has asked about, once for each key. If the caller may read only a
   * key that the rejected value refers to, that key stands for it.
   */
  #visible(rejections: readonly Rejection[]): readonly Rejection[] {
    const isReadable = (exact: string) => intersection(this.#readable, [{ exact }]).length > 0;
    const isSelected = (exact: string) => this.#overlaps([{ exact }]);
    const visible = rejections.flatMap(({ references: all = [], ...rejection }): Rejection[] => {
      const { key, fallback } = rejection;
      const selected = all.filter(isSelected);
      if (!isReadable(key)) return selected.map((reference) => ({ key: reference, fallback }));
      if (!this.#coversWholeWatches && !isSelected(key) && selected.length === 0) return [];
      const references = all.filter(isReadable);
      return [{ ...rejection, ...(references.length > 0 && { references }) }];
    });
    return [...new Map(visible.map((one) => [one.key, one])).values()];
  }

  #overlaps(scopes: readonly Scope[]): boolean {
    return intersection(this.#selected, scopes).length > 0;
  }
}

/** A client's own id has no slash, so it cannot pose as a client that has none. */
export function namesOf(
  { connection: { introduction }, number, connectedAtMs }: ListedConnection,
  node: string,
): Pick<Row, "id" | "connection"> {
  const connection = `${node}/${connectedAtMs.toString(36)}/${number}`;
  return { id: introduction.id ?? connection, connection };
}

function scopesOf(targets: readonly WatchTarget[]): readonly Scope[] {
  return targets.flatMap((target) => {
    if (target.kind !== "config") return [];
    return "key" in target ? { exact: target.key } : { prefix: target.prefix };
  });
}

/** The first items that fit the limits, and at least one. */
function firstOf<Item>(items: readonly Item[], countMax: number): readonly Item[] {
  let characters = 0;
  return items.slice(0, countMax).filter((item, index) => {
    characters += JSON.stringify(item).length;
    return index === 0 || characters <= listedMax.characters;
  });
}
