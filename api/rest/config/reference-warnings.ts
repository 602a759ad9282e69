// Schemas and approvals guard the stored value, in which a reference is only a name. These warnings
// say where a reference lets another key's value past them.

import { referencesIn } from "../../../openapi/client/config/references.ts";
import { ok, type Result } from "../../../src/core/base/result.ts";
import {
  type CompoundCall,
  governs,
  isReserved,
  nameBytesMax,
  type ServiceError,
  schemaRoot,
  thisNode,
} from "../../../src/core/service/service.ts";
import { valueKindOf } from "../../contract/headers.ts";

type Value = { readonly key: string; readonly value: Uint8Array; readonly contentType: string };

/** Limits the references that the warnings for one key name. */
const namedMax = 4;

/** The rules also apply to a caller who may not read them, so this node reads them itself. */
export async function referenceWarnings(
  { service, remainingMs }: Pick<CompoundCall, "service" | "remainingMs">,
  values: readonly Value[],
): Promise<Result<readonly string[], ServiceError>> {
  const referring = values
    .map((one) => ({ key: one.key, targets: targetsOf(one) }))
    .filter(({ key, targets }) => targets.length > 0 && !isReserved(key));
  if (referring.length === 0) return ok([]);

  const options = () =>
    ({
      caller: thisNode,
      consistency: "stale",
      minRevision: null,
      timeoutMs: remainingMs(),
    }) as const;
  const policies = await service.read({ kind: "policies" }, options());
  if (!policies.ok) return policies;
  const guarded = policies.value
    .filter(({ policy }) => policy.approvalRequired === true)
    .map(({ prefix }) => prefix)
    .sort((a, b) => a.length - b.length);
  const schemas: string[] = [];
  let after: string | null = null;
  do {
    const page = { prefix: schemaRoot, revision: null, limit: 1_000, bytesMax: 1024 * 1024 };
    const read = await service.read<"configList">(
      { kind: "configList", ...page, after },
      options(),
    );
    if (!read.ok) return read;
    schemas.push(...read.value.items.map(({ key }) => key.slice(schemaRoot.length)));
    after = read.value.next as string | null;
  } while (after !== null);

  const guardOf = (key: string) => guarded.find((prefix) => governs("approval", prefix, key));
  return ok(
    referring.flatMap(({ key, targets }) => {
      const guard = guardOf(key);
      const outside = guard === undefined ? [] : targets.filter((one) => guardOf(one) !== guard);
      const open = outside.filter((one) => guardOf(one) === undefined);
      const elsewhere = outside.filter((one) => guardOf(one) !== undefined);
      const warn = (about: readonly string[], text: string) =>
        about.length === 0 ? [] : [`${key} refers to ${named(about)}${text}`];
      return [
        ...warn(
          open,
          `, outside the protected prefix. A write there changes ${key} without approval.`,
        ),
        ...warn(elsewhere, `, outside the protected prefix. An approval there changes ${key} too.`),
        ...warn(
          schemas.some((prefix) => governs("schema", prefix, key)) ? targets : [],
          `. The schema for ${key} does not check the value behind a reference.`,
        ),
      ];
    }),
  );
}

function targetsOf({ value, contentType }: Value): readonly string[] {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  // An escape can spell any letter of the scheme.
  const mayRefer = bytes.includes("keyhold:") || bytes.includes("\\u00");
  if (!mayRefer || valueKindOf(contentType) !== "json") return [];
  try {
    return [...new Set(referencesIn(JSON.parse(bytes.toString())))];
  } catch {
    // A resolving read fails on such a value too.
    return [];
  }
}

function named(keys: readonly string[]): string {
  const shown = keys.slice(0, namedMax).map((key) => key.slice(0, nameBytesMax).toWellFormed());
  return shown.join(", ") + (keys.length > namedMax ? ` and ${keys.length - namedMax} more` : "");
}
