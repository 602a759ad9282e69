// The fields of `VersionMetadata`. Storage, the quota, backups and the API carry it as one value,
// and know its fields only from here.
import type { VersionMetadata } from "./types.ts";

type MetadataName = keyof VersionMetadata;

/** A tag identifies the field on disk. Never change or reuse one. */
const definitions: Record<MetadataName, { readonly tag: number; readonly sinceVersion: number }> = {
  review: { tag: 1, sinceVersion: 7 },
  purged: { tag: 2, sinceVersion: 7 },
  override: { tag: 8, sinceVersion: 8 },
  counter: { tag: 9, sinceVersion: 8 },
};

export const metadataFields = Object.entries(definitions).map(([name, definition]) => ({
  name: name as MetadataName,
  ...definition,
}));

/**
 * The fields of `wanted` that every member knows, or undefined if there are none. Apply must pass
 * new metadata through it, or an older member would reach another state.
 */
export function allowedMetadata(
  { clusterVersion }: { readonly clusterVersion: number },
  wanted: { readonly [Name in MetadataName]?: VersionMetadata[Name] | undefined },
): VersionMetadata | undefined {
  const allowed = metadataFields
    .filter(
      ({ name, sinceVersion }) => sinceVersion <= clusterVersion && wanted[name] !== undefined,
    )
    .map(({ name }) => [name, wanted[name]]);
  return allowed.length === 0 ? undefined : Object.fromEntries(allowed);
}
