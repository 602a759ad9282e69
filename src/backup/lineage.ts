// Empty files in a backup location relate its stores to each other. A store writes only into its
// own location, so a drill with another location leaves no trace in this one:
//
//     keyhold-store-ID                        this store uses the location
//     keyhold-store-ID-from-OLD-rREVISION     the same, for a store that was restored from OLD
//     keyhold-store-ID-at-DIGEST              one of its nodes has the peer URL with this digest
//     keyhold-store-ID-outlives-OTHER         OTHER has not replaced it
//     keyhold-store-ID-owns-NUMBER            it took the location over; the highest number counts
//     keyhold-store-ID-owns-NUMBER-not-OLD    the same, and that replaced OLD
//
// No file is ever changed, so they need no conditional writes, and suit a bucket with a retention
// policy.

export type StoreOrigin = {
  readonly storeId: string;
  /** The store that it was restored or recovered from, or that it abandoned. */
  readonly from: string | undefined;
  /** A revision that it has reached. */
  readonly revision: number;
};

export type Takeover = {
  readonly storeId: string;
  readonly number: number;
  readonly replaces?: string | undefined;
};

export type Lineage = {
  /** A store may have several, because each of its nodes can write one. */
  readonly origins: readonly StoreOrigin[];
  readonly takeovers: readonly Takeover[];
  addressesOf(storeId: string): readonly string[];
  outlives(storeId: string, other: string): boolean;
};

const prefix = "keyhold-store-";
const originPattern = /^keyhold-store-([0-9a-z]+)(?:-from-([0-9a-z]+)-r(\d{1,16}))?$/;
const takeoverPattern = /^keyhold-store-([0-9a-z]+)-owns-(\d{1,15})(?:-not-([0-9a-z]+))?$/;

export function isLineageName(name: string): boolean {
  return name.startsWith(prefix);
}

export function originName({ storeId, from, revision }: StoreOrigin): string {
  return from === undefined ? prefix + storeId : `${prefix}${storeId}-from-${from}-r${revision}`;
}

export function addressName(storeId: string, digest: string): string {
  return `${prefix}${storeId}-at-${digest}`;
}

export function outlivingName(storeId: string, other: string): string {
  return `${prefix}${storeId}-outlives-${other}`;
}

export function takeoverName({ storeId, number, replaces }: Takeover): string {
  return `${prefix}${storeId}-owns-${number}${replaces === undefined ? "" : `-not-${replaces}`}`;
}

export function parseLineage(names: readonly string[]): Lineage {
  const present = new Set(names);
  return {
    origins: names.flatMap((name) => {
      const [, storeId, from, revision = 0] = originPattern.exec(name) ?? [];
      return storeId === undefined ? [] : [{ storeId, from, revision: Number(revision) }];
    }),
    takeovers: names.flatMap((name) => {
      const [, storeId, number, replaces] = takeoverPattern.exec(name) ?? [];
      return storeId === undefined ? [] : [{ storeId, number: Number(number), replaces }];
    }),
    addressesOf(storeId) {
      const start = addressName(storeId, "");
      return names.flatMap((name) => (name.startsWith(start) ? [name.slice(start.length)] : []));
    },
    outlives: (storeId, other) => present.has(outlivingName(storeId, other)),
  };
}

/**
 * Whether the files show where a store's data came from, all the way back to a store that started
 * empty. Otherwise it may be related to any store.
 */
export function hasKnownAncestry({ origins }: Lineage, storeId: string): boolean {
  const ancestors = new Set([storeId]);
  for (const id of ancestors) {
    const own = origins.filter((origin) => origin.storeId === id);
    if (own.length === 0) return false;
    for (const { from } of own) if (from !== undefined) ancestors.add(from);
  }
  return true;
}

/** The given stores, and all that restores connect with them, in either direction. */
export function relativesOf(
  { origins }: Lineage,
  ...storeIds: readonly (string | undefined)[]
): ReadonlySet<string> {
  const relatives = new Set(storeIds.filter((id) => id !== undefined));
  // The iteration also visits the ids that it adds.
  for (const id of relatives) {
    for (const { storeId, from } of origins)
      if (from !== undefined && (storeId === id || from === id)) relatives.add(storeId).add(from);
  }
  return relatives;
}
