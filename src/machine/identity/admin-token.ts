import { adminRole } from "../caller.ts";
import type { TableReader } from "../state/tables.ts";
import { isExpired } from "./authorize.ts";

/** A principal or a token that is about to be deleted. */
export type Without = { readonly principal?: string; readonly token?: string };

/** Finds a token that is valid at `wallTimeMs` and whose principal has the role `admin`, ignoring `without`. */
export function findAdminToken(
  tables: TableReader,
  { wallTimeMs, without = {} }: { readonly wallTimeMs: number; readonly without?: Without },
): { readonly id: string; readonly label: string | null } | undefined {
  for (const [id, token] of tables.range("tokens", {})) {
    if (id === without.token || token.principal === without.principal || isExpired(token, wallTimeMs)) continue;
    if (tables.get("principals", token.principal)?.roles.includes(adminRole) === true) return { id, label: token.label };
  }
  return undefined;
}
