/** `LINEAGE` in a data directory: what a node remembers about its store and the backup location. */
import { join } from "node:path";
import { readChecksummed, writeChecksummedAsync } from "../storage/checksummed-file.ts";
import type { Founding } from "./restore-check.ts";

export type OfflineFounding = Omit<Founding, "node">;

export type Lineage = {
  readonly replacedBy: string | null;
  /** The number of the last takeover by or from the store. Only a later one revokes a stop. */
  readonly takeover: number;
  /** The stores that were replaced as of that takeover. 2.0.0 did not record them. */
  readonly replaced?: readonly string[];
  /** Set for a store that was made offline, until it has passed the checks of a new store. */
  readonly founding?: OfflineFounding & { readonly revision: number };
};

export const noLineage: Lineage = { replacedBy: null, takeover: 0 };

/** Earlier releases wrote other fields too, and 0.4.0 no `takeover`. */
export function readLineage(directory: string, storeId: string): Lineage {
  const file = readChecksummed(join(directory, "LINEAGE"));
  const stored = file.kind === "present" ? (file.body as Lineage & { storeId: string }) : undefined;
  if (stored?.storeId !== storeId) return noLineage;
  const { replacedBy, takeover = 0, replaced, founding } = stored;
  return { replacedBy, takeover, ...(replaced && { replaced }), ...(founding && { founding }) };
}

export function writeLineage(directory: string, storeId: string, lineage: Lineage): Promise<void> {
  return writeChecksummedAsync(join(directory, "LINEAGE"), { ...lineage, storeId });
}
