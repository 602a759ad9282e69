// A restored cluster requires what the saved one required: encryption at rest, and authentication.
import { type Protection, protections, protectionsIn } from "../../core/base/protections.ts";
import { tableNames } from "../../core/machine/state/tables.ts";
import { describeLack } from "../bootstrap/protections.ts";
import type { ProtectionSettings } from "../settings/protections.ts";
import { decodeRow } from "../storage/rows.ts";
import { InvalidSnapshot, linesIn, type SnapshotFile } from "./snapshot-reader.ts";

/** A snapshot lists the tables in the order of `tableNames`. */
const tablesAfterNodes: readonly string[] = tableNames.slice(tableNames.indexOf("nodes") + 1);

/** Rejects with InvalidSnapshot if a node with these settings would weaken the saved cluster. */
export async function checkProtections(
  file: SnapshotFile,
  settings: ProtectionSettings,
): Promise<void> {
  if (describeLack(protections, settings) === undefined) return;
  const lack = describeLack(await protectionsOfSnapshot(file), settings);
  if (lack !== undefined) throw new InvalidSnapshot(`is from a cluster that required ${lack}`);
}

/**
 * What the saved cluster required. Before 2.0.0 the first line does not say, but a full snapshot has
 * the records that the members published. One with keys only has none, and requires nothing.
 */
export async function protectionsOfSnapshot(file: SnapshotFile): Promise<readonly Protection[]> {
  const published: Protection[] = [];
  for await (const lines of linesIn(file)) {
    for (const line of lines) {
      if (line.kind === "keyhold" && (line.requires !== undefined || line.rowFormat === undefined))
        return protectionsIn(line.requires ?? []);
      if (line.kind !== "row") continue;
      if (tablesAfterNodes.includes(line.table)) return protectionsIn(published);
      if (line.table !== "nodes") continue;
      const record = decodeRow("nodes", new Uint8Array(Buffer.from(line.row, "base64")));
      published.push(...(record.protections ?? []));
    }
  }
  return protectionsIn(published);
}
