import { withMovedReferences } from "../../../../openapi/client/config/references.ts";
import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { policyScope } from "../../../core/machine/rule-keys.ts";
import { fileBytesMax, type OptionNames, type Typed } from "../../../node/formats/reading.ts";
import { planOf } from "../../shared/changes/plan.ts";
import { joinedKey, readMistyped } from "../../shared/changes/prefixes.ts";
import {
  isSkippedAsStaged,
  policyCountError,
  stagedWarning,
} from "../../shared/changes/reserved-keys.ts";
import { type DocumentOptions, readDocument } from "../../shared/documents/document.ts";
import {
  contentTypeOf,
  typeChanges,
  withStoredTypes,
} from "../../shared/documents/stored-types.ts";
import { secretMistake, sensitiveIn } from "../../shared/notices/secret-mistakes.ts";
import type { Change } from "../changes/changes.ts";
import { type Content, isSameAsShown } from "../changes/content.ts";
import type { Copy } from "../changes/save-checks.ts";
import { client } from "../cluster.ts";
import { count } from "../words.ts";

const optionNames: OptionNames = {
  format: '"Format"',
  document: '"Document number"',
  keepNames: '"Keep a map whole"',
};

export type Import = {
  readonly changes: readonly Change[];
  readonly warnings: readonly string[];
  readonly copy: Copy | undefined;
};

const importedKeysMax = 1_000;

/**
 * Reads a file, and returns the changes that it would make under `prefix`. An import deletes
 * nothing.
 */
export async function planImport(
  file: File,
  prefix: string,
  options: Pick<DocumentOptions, "format" | "document" | "flatten" | "keepNames">,
): Promise<Result<Import, string>> {
  const { name } = file;
  if (file.size > fileBytesMax) return err(`${name} is larger than ${fileBytesMax / 2 ** 20} MiB.`);
  const bytes = await file.arrayBuffer().catch(() => undefined);
  if (bytes === undefined) return err(`Cannot read ${name}. Choose the file again.`);
  const warnings: string[] = [];
  const read = readDocument(new Uint8Array(bytes), {
    ...options,
    name,
    optionNames,
    warn: (warning) => warnings.push(`${name} ${warning}.`),
  });
  if (!read.ok) return err(`${name} ${read.error}.`);
  const { entries, exportedFrom } = read.value;
  if (entries.size > importedKeysMax)
    return err(
      `${name} has ${count(entries.size)} keys, and the limit is ${count(importedKeysMax)}. Use keyhold apply.`,
    );

  // An export has whole key names, so its own prefix is replaced.
  const strip = exportedFrom?.prefix ?? "";
  const stray = [...entries.keys()].find((key) => !key.startsWith(strip));
  if (stray !== undefined)
    return err(`${name} is an export of ${strip}, but has the key ${stray}. Use keyhold apply.`);
  const isRoundTrip = exportedFrom !== undefined && (prefix === "" || prefix === strip);
  const copy = exportedFrom && !isRoundTrip ? { source: strip, target: prefix } : undefined;
  const names = isRoundTrip ? [] : [...entries.keys()].map((key) => key.slice(strip.length));
  const joined = joinedKey(prefix, names);
  if (joined !== undefined)
    return err(`The folder ${prefix} would give keys such as ${joined}. End it with a slash.`);
  const mistyped = await readMistyped(client, prefix);
  if (!mistyped.ok) return err(`Cannot list ${prefix}: ${mistyped.error.detail}`);
  if (mistyped.value !== undefined) return err(`Check the folder: ${mistyped.value}.`);
  const rows = await Promise.all(
    [...entries].map(async ([given, typed]) => {
      const key = isRoundTrip ? given : prefix + given.slice(strip.length);
      const value = copy ? withMovedReferences(typed.value, copy) : typed.value;
      return { key, typed: { ...typed, value }, current: await client.config.get(key) };
    }),
  );

  const stored = new Map<string, ConfigItem>();
  const given = new Map<string, Typed>();
  for (const { key, typed, current } of rows) {
    if (isSkippedAsStaged(key, prefix)) continue;
    if (!current.ok && current.error.code !== "key_not_found")
      return err(`Cannot import ${key}: ${current.error.detail}`);
    if (current.ok) stored.set(key, current.value);
    given.set(key, typed);
  }
  const isExport = exportedFrom !== undefined;
  const kept = withStoredTypes({ ...read.value, entries: given, isExport }, stored);
  if (kept.misfit !== undefined) return err(`Cannot import ${name}: ${kept.misfit}.`);
  const desired = new Map<string, Content>();
  for (const [key, typed] of kept.entries)
    desired.set(key, { value: typed.value, contentType: contentTypeOf(typed) });
  if (desired.size < rows.length) warnings.push(stagedWarning(rows.length - desired.size));

  const changes = planOf({ entries: desired, isSameValue: isSameAsShown }, stored).steps;
  warnings.push(...typeChanges(changes));
  const policies = await client.config.policies.usage();
  if (!policies.ok) return err(`Cannot read the policies: ${policies.error.detail}`);
  const mistake = secretMistake(
    changes,
    [...policies.value.sensitivePrefixes, ...sensitiveIn(desired)],
    {
      isExport,
      flatten: 'choose "Make a key of each nested value", and keep no map whole',
    },
  );
  if (mistake !== undefined) return err(`Cannot import ${name}: ${mistake}.`);
  const rules = changes.filter(({ key }) => policyScope(key) !== undefined);
  const invalid = (await policyError(rules)) ?? policyCountError(policies.value.items, [rules]);
  if (invalid !== undefined) return err(invalid);
  if (!isRoundTrip) return ok({ changes, warnings, copy });
  const storeId = await client.cluster.storeId();
  if (!storeId.ok) return err(`Cannot read the store id: ${storeId.error.detail}`);
  const replaced = changes.flatMap(({ before }) => before ?? []);
  // An export's revision says nothing about another store.
  if (storeId.value === exportedFrom.storeId) {
    for (const { key, modRevision } of replaced)
      if (modRevision > exportedFrom.revision)
        warnings.push(`${key} changed after this export was made.`);
  } else if (replaced.length > 0) {
    warnings.push(
      "The export is from another store, or from before a restore. The keys that it replaces may be newer.",
    );
  }
  return ok({ changes, warnings, copy });
}

/** A policy may be written after its keys, so a rejected one would leave them unprotected. */
async function policyError(policies: readonly Change[]): Promise<string | undefined> {
  for (const { key, after } of policies) {
    if (after?.value === undefined) continue;
    const checked = await client.config.check(key, after.value, { contentType: after.contentType });
    if (checked.ok) continue;
    const { code, detail } = checked.error;
    return code === "schema_violation" ? detail : `Cannot check ${key}: ${detail}`;
  }
  return undefined;
}
