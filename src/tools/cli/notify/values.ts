/** Adds values to a notification. They are read for each attempt, so that a purge takes effect. */
import type { ConfigEntry } from "../../../../openapi/client/index.ts";
import { at } from "../../../core/base/assert.ts";
import { formatValue } from "../terminal/output.ts";
import type { Change, Version, Withheld } from "./notifications.ts";

/** Receivers limit the size of a request, and one that is rejected holds up all later ones. */
const valuesBytesMax = 65_536;
/** Each previous value takes a read, and one revision can delete any number of keys. */
const previousValuesMax = 256;

/** What the cluster says about a value at the time of delivery. */
export type ValueSource = {
  readonly isSensitive: (key: string) => boolean;
  readonly read: (version: Version) => Promise<ConfigEntry | "absent" | "unavailable">;
};

type Outcome = { readonly value?: unknown; readonly withheld?: Withheld };

/** Returns the changes as they are sent: without values, unless `source` is given. */
export async function withValues(
  changes: readonly Change[],
  source: ValueSource | undefined,
): Promise<Change[]> {
  const sent: Change[] = changes.map(({ version: _, previousVersion: __, ...change }) => change);
  if (source === undefined) return sent;

  let bytesLeft = valuesBytesMax;
  const fitting = (value: unknown): Outcome => {
    if (value instanceof Uint8Array) return { withheld: "binary" };
    const bytes = Buffer.byteLength(formatValue(value));
    if (bytes > bytesLeft) return { withheld: "too_large" };
    bytesLeft -= bytes;
    return { value };
  };

  // New values come first, so that a previous one never takes their space.
  for (const [i, { key, version }] of changes.entries()) {
    if (version === undefined) continue;
    const entry = source.isSensitive(key) ? "sensitive" : await source.read(version);
    const outcome: Outcome =
      typeof entry === "string"
        ? { withheld: entry === "absent" ? "unavailable" : entry }
        : fitting((entry.rollout ?? entry).value);
    Object.assign(at(sent, i), outcome);
  }

  let reads = 0;
  for (const [i, { key, previousVersion }] of changes.entries()) {
    if (previousVersion === undefined) continue;
    const entry = source.isSensitive(key)
      ? "sensitive"
      : reads++ < previousValuesMax
        ? await source.read(previousVersion)
        : "too_large";
    if (entry === "absent") continue;
    const { value, withheld }: Outcome =
      typeof entry === "string" ? { withheld: entry } : fitting(entry.value);
    Object.assign(at(sent, i), withheld ? { previousWithheld: withheld } : { previous: value });
  }
  return sent;
}
