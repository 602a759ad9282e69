/**
 * The DAMAGED marker records corruption across restarts. It names the state with a corrupt record,
 * which is never used again.
 */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../core/base/assert.ts";
import { writeAtomically } from "../system/write-file.ts";
import { withPath } from "./disk-errors.ts";
import { syncDirectory } from "./durable-writes.ts";
import type { CorruptRecord } from "./errors.ts";

const markerName = "DAMAGED";

/** A corrupt record in state number `state`. */
export type Damage = {
  readonly state: number;
  readonly table: string;
  readonly key: number | string;
  readonly why: string;
};

export function damageOf(error: CorruptRecord, state: number): Damage {
  return { state, table: error.table, key: error.key, why: error.why };
}

/** Durable when it returns. It is synchronous because the process is about to exit. */
export function writeMarker(directory: string, damage: Damage): void {
  const path = join(directory, markerName);
  writeAtomically(path, `${JSON.stringify(damage)}\n`);
  syncDirectory(directory);
}

/**
 * `writeMarker` for a node that exits either way. Returns why the marker could not be written, or
 * null on success.
 */
export function markDamage(directory: string, damage: Damage): string | null {
  try {
    writeMarker(directory, damage);
    return null;
  } catch (error) {
    return `This could not be recorded for the next start: ${messageOf(error)}.`;
  }
}

/**
 * Returns undefined if there is no marker. An unparsable marker counts as damage of state
 * `current`.
 */
export function readMarker(directory: string, current: number): Damage | undefined {
  let text: string;
  try {
    text = readFileSync(join(directory, markerName), "utf8");
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
    throw withPath(error, join(directory, markerName));
  }
  return (
    parse(text) ?? {
      state: current,
      table: "unknown",
      key: "unknown",
      why: `the marker says ${JSON.stringify(text)}`,
    }
  );
}

/** Removes the marker, if any. Durable when it returns. */
export function removeMarker(directory: string): void {
  rmSync(join(directory, `${markerName}.new`), { force: true });
  rmSync(join(directory, markerName), { force: true });
  syncDirectory(directory);
}

function parse(text: string): Damage | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (typeof value !== "object" || value === null) return undefined;
  const { state, table, key, why } = value as Readonly<Record<string, unknown>>;
  if (typeof state !== "number" || typeof table !== "string" || typeof why !== "string")
    return undefined;
  return typeof key === "number" || typeof key === "string"
    ? { state, table, key, why }
    : undefined;
}
