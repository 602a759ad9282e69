// A lock names only the leases of its holders and waiters. Their principals come from those leases,
// so a caller sees only its own unless it may read all leases.

import type { Lock } from "../../../../openapi/client/index.ts";
import { client } from "../cluster.ts";
import { Elapsed, Remaining } from "../countdown.tsx";
import { self, useDenial } from "../design/permitted.tsx";
import { linkTo } from "../routing.ts";

export type Holder = Lock["holders"][number];
type Leased = { readonly leaseId: string };

/** By lease id. Null if the lease has no principal, or is hidden from the caller. */
export type Principals = ReadonlyMap<string, string | null>;

/** What one caller with one set of permissions has read. */
let known: { readonly by: unknown; readonly principals: Principals } | undefined;

/** Reads only the leases that the previous call did not. */
export async function principalsOf(leased: readonly Leased[]): Promise<Principals> {
  const found = new Map<string, string | null>();
  if (!hasPrincipals()) return found;
  const by = self.value;
  const read = async (leaseId: string) => {
    const principal = known?.by === by ? known?.principals.get(leaseId) : undefined;
    if (principal !== undefined) return void found.set(leaseId, principal);
    const lease = await client.leases.get(leaseId);
    if (lease.ok || lease.error.code === "lease_not_found")
      found.set(leaseId, lease.ok ? (lease.value.principal ?? null) : null);
  };
  await Promise.all([...new Set(leased.map(({ leaseId }) => leaseId))].map(read));
  known = { by, principals: found };
  return found;
}

/** False if authentication is off. */
export function hasPrincipals(): boolean {
  return self.value?.principal !== null;
}

export function PrincipalsNote() {
  const denial = useDenial([{ kind: "lease", verb: "read" }]);
  return denial === undefined ? null : (
    <p class="soft note">Other principals are hidden. {denial}</p>
  );
}

export function ownerOf({ owner, leaseId }: Leased & { readonly owner: string | null }): string {
  return owner ?? leaseId;
}

export function LeaseLink({ leaseId }: Leased) {
  return (
    <a href={linkTo("leases", leaseId)}>
      <code>{leaseId}</code>
    </a>
  );
}

/** The cells of a holder. `atMs` is the page time of the response. */
export function cellsOf(principals: Principals, atMs: number) {
  return {
    principal: ({ leaseId }: Leased) => principals.get(leaseId) ?? <span class="soft">–</span>,
    held: ({ grantedAt }: Holder) => <Elapsed sinceMs={Date.parse(grantedAt)} />,
    left: ({ remainingMs, ttlMs }: Holder) => (
      <Remaining remainingMs={remainingMs} ttlMs={ttlMs} requestedAtMs={atMs} />
    ),
  };
}
