/** The layers of `env`, `render` and `export`: their flags, warnings and origins. */
import { type Command, Option } from "commander";
import type { ConfigItem, KeyholdClient, Result } from "../../../openapi/client/index.ts";
import {
  type Layered,
  Layers,
  type MergeRule,
  mergeRules,
  missingSlashWarning,
} from "../../../openapi/client/live/layers.ts";
import { textInBytes } from "../../isomorphic/formats/text.ts";
import { type Failure, say } from "../terminal/messages.ts";
import { allItems } from "./session.ts";

export type LayerFlags = {
  readonly layer?: readonly string[];
  readonly merge?: MergeRule;
  readonly origins?: true;
};

export function withLayerFlags(command: Command, description: string): Command {
  return command
    .option(
      "--layer <prefix>",
      `${description}; repeat it for more layers, of which the last wins`,
      (prefix, earlier: readonly string[] = []) => [...earlier, prefix],
    )
    .addOption(
      new Option(
        "--merge <rule>",
        "deep merges the maps of layers field by field; replace takes the last value whole (default: replace, with a warning if it drops fields)",
      ).choices(mergeRules),
    )
    .option("--origins", "print the key that each value comes from, on standard error");
}

/** Prints the key of each name, if `--origins` was given. */
export function reportOrigins(
  flags: LayerFlags,
  origins: Iterable<readonly [string, string]>,
): void {
  if (flags.origins === true) for (const [name, key] of origins) say(`${name} comes from ${key}`);
}

/**
 * Merges the stored keys, and prints each warning about them once. `skipped` are keys that exist
 * but are left out of `stored`.
 */
export type Merge = (
  stored: ReadonlyMap<string, { readonly value?: unknown }>,
  skipped?: readonly string[],
) => ReadonlyMap<string, Layered>;

export function createMerge(prefixes: readonly string[], flags: LayerFlags): Merge {
  const layers = new Layers(prefixes, flags.merge);
  let checksPrefixes = flags.layer !== undefined;
  return (stored, skipped = []) => {
    if (checksPrefixes) warnOfMistypedPrefixes(prefixes, [...stored.keys(), ...skipped]);
    checksPrefixes = false;

    // Text that was stored as bytes must be text before it becomes the field of a map.
    const merged = layers.merge(stored, ({ value }) =>
      value instanceof Uint8Array ? (textInBytes(value) ?? value) : value,
    );
    const dropped = layers.dropWarning(merged);
    if (dropped !== undefined)
      say(
        `Warning: ${dropped}. Pass --merge deep to merge maps, or --merge replace if you mean to drop these fields.`,
      );
    return merged.names;
  };
}

function warnOfMistypedPrefixes(prefixes: readonly string[], keys: readonly string[]): void {
  const slash = missingSlashWarning(prefixes, new Set(keys));
  if (slash !== undefined) say(`Warning: ${slash}`);
  for (const prefix of new Set(prefixes))
    if (!keys.some((key) => key.startsWith(prefix)))
      say(
        `Warning: the layer "${prefix}" has no keys. If it should have some, check its spelling.`,
      );
}

/** Lists the keys of all prefixes at one revision. */
export async function listLayers(
  client: KeyholdClient,
  prefixes: readonly string[],
): Promise<Result<{ readonly items: readonly ConfigItem[]; readonly revision: number }, Failure>> {
  const found = new Map<string, ConfigItem>();
  let at: { readonly revision: number } | undefined;
  for (const prefix of prefixes) {
    const read = await allItems((next) =>
      client.config.list({ prefix, limit: 1000, ...(next.cursor ? next : at) }),
    );
    if (!read.ok) return read;
    at ??= { revision: read.value.revision };
    for (const item of read.value.items) found.set(item.key, item);
  }
  return { ok: true, value: { items: [...found.values()], revision: at?.revision ?? 0 } };
}
