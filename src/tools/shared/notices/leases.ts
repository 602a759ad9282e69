/** Says when the keys expire that a write leaves on their leases. */
import type { KeyholdClient } from "../../../../openapi/client/index.ts";
import { lookup, namesText } from "./common.ts";

export type KeyLease = { readonly key: string; readonly leaseId?: string | null | undefined };

/** Each lease costs a request and a line. The keys of further ones share a line. */
const leasesMax = 10;

/** The time left of each lease that the caller may read, formatted by `formatMs`. */
export async function readTimesLeft(
  client: KeyholdClient,
  keys: readonly KeyLease[],
  formatMs: (ms: number) => string,
): Promise<ReadonlyMap<string, string>> {
  const leases = await Promise.all(namedLeases(keys).map((id) => client.leases.get(id, lookup)));
  return new Map(
    leases.flatMap((read) =>
      read.ok ? [[read.value.leaseId, formatMs(read.value.remainingMs)]] : [],
    ),
  );
}

/** Returns no line if no key has a lease. */
export function leaseNotices(
  keys: readonly KeyLease[],
  timesLeft: ReadonlyMap<string, string> | undefined,
): readonly string[] {
  const ids = namedLeases(keys);
  if (ids.length === 0) return [];
  const lines = ids.map((id) => {
    const own = keys.filter(({ leaseId }) => leaseId === id).map(({ key }) => key);
    const s = own.length === 1 ? "s" : "";
    const left = timesLeft?.get(id);
    const when = left === undefined ? "with it" : `in ${left}, unless the lease is renewed`;
    return `${namesText(own)} stay${s} on the lease ${id} and expire${s} ${when}.`;
  });

  const others = keys
    .filter(({ leaseId }) => leaseId && !ids.includes(leaseId))
    .map(({ key }) => key);
  if (others.length > 0) lines.push(`Further keys expire with their leases: ${namesText(others)}.`);
  return [
    ...lines,
    "To make a key permanent, write it with `keyhold put`, without --ttl or --lease.",
  ];
}

function namedLeases(keys: readonly KeyLease[]): readonly string[] {
  return [...new Set(keys.flatMap(({ leaseId }) => leaseId ?? []))].slice(0, leasesMax);
}
