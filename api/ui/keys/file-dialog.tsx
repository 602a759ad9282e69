import { useState } from "preact/hooks";
import { withMovedReferences } from "../../../openapi/client/config/references.ts";
import type { ConfigItem } from "../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../src/base/result.ts";
import { isSensitive } from "../../../src/isomorphic/access/sensitive.ts";
import { planOf } from "../../../src/isomorphic/changes/plan.ts";
import {
  isSkippedAsStaged,
  policyCountError,
  stagedWarning,
  withPoliciesAfterKeys,
} from "../../../src/isomorphic/changes/reserved-keys.ts";
import { changesMax } from "../../../src/isomorphic/changes/writes.ts";
import {
  type DocumentOptions,
  fileFormats,
  readDocument,
} from "../../../src/isomorphic/formats/document.ts";
import { importWarnings, revisionedExport } from "../../../src/isomorphic/formats/export.ts";
import { fileBytesMax, type Typed } from "../../../src/isomorphic/formats/reading.ts";
import { textInBytes } from "../../../src/isomorphic/formats/text.ts";
import { namesText } from "../../../src/isomorphic/notices/common.ts";
import { secretMistake, sensitiveIn } from "../../../src/isomorphic/notices/secret-mistakes.ts";
import { policyScope } from "../../../src/machine/rule-keys.ts";
import {
  type Change,
  type Content,
  isSameAsShown,
  type Outcome,
  readPrefix,
} from "../changes/changes.ts";
import { type Copy, inTransactions, SaveDialog } from "../changes/save-dialog.tsx";
import { client } from "../cluster.ts";
import { saveFile } from "../design/download.ts";
import { Confirm, Problem } from "../parts.tsx";
import { count, counted } from "../words.ts";

type Props = { readonly prefix: string; readonly onClose: (outcome?: Outcome) => void };

/** Keeps each change in its planned transaction, also when the import resumes after a failure. */
function splitAsPlanned(planned: readonly Change[]): typeof inTransactions {
  const groups = withPoliciesAfterKeys(planned, inTransactions, {});
  return (remaining) => {
    // The dialog then promises that all are saved or none.
    if (remaining.length <= changesMax) return [remaining];
    const byKey = new Map(remaining.map((change) => [change.key, change]));
    return groups
      .map((group) => group.flatMap(({ key }) => byKey.get(key) ?? []))
      .filter(({ length }) => length > 0);
  };
}

export function ImportDialog({ prefix, onClose }: Props) {
  const [file, setFile] = useState<File>();
  const [format, setFormat] = useState<(typeof fileFormats)[number]>();
  const [flatten, setFlatten] = useState(false);
  const [keepNames, setKeepNames] = useState(false);
  const [plan, setPlan] = useState<Import>();
  const [problem, setProblem] = useState<string>();
  const preview = async () => {
    if (file === undefined) return;
    const planned = await planImport(file, prefix, { format, flatten, keepNames });
    if (!planned.ok) setProblem(planned.error);
    else if (planned.value.changes.length === 0)
      setProblem(`Nothing to import: ${file.name} has no value that differs.`);
    else setPlan(planned.value);
  };
  if (plan !== undefined)
    return (
      <SaveDialog
        {...plan}
        split={splitAsPlanned(plan.changes)}
        onDone={onClose}
        onCancel={() => onClose()}
      />
    );
  return (
    <Confirm
      title={prefix === "" ? "Import a file" : `Import a file into ${prefix}`}
      action="Preview"
      tone="primary"
      onConfirm={preview}
      onCancel={() => onClose()}
    >
      <p class="soft">You see the changes before they are saved. An import deletes no keys.</p>
      <label class="field">
        File
        <input type="file" required onChange={(event) => setFile(event.currentTarget.files?.[0])} />
      </label>
      <label class="field">
        Format
        <select
          onChange={(event) =>
            setFormat(fileFormats.find((name) => name === event.currentTarget.value))
          }
        >
          <option>Detect automatically</option>
          {fileFormats.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <label class="choice">
        <input type="checkbox" checked={flatten} onChange={() => setFlatten(!flatten)} />
        Make a key of each nested value
      </label>
      {flatten && (
        <label class="choice">
          <input type="checkbox" checked={keepNames} onChange={() => setKeepNames(!keepNames)} />
          Keep a map whole if a name in it has a slash (--keep-names)
        </label>
      )}
      <Problem text={problem} />
    </Confirm>
  );
}

const sensitiveChoices = ["Omit", "Include"] as const;
type SensitiveChoice = (typeof sensitiveChoices)[number];

export function ExportDialog({ prefix, onClose }: Props) {
  const [format, setFormat] = useState<"yaml" | "json">("yaml");
  const [choice, setChoice] = useState<SensitiveChoice>();
  const [result, setResult] = useState<Awaited<ReturnType<typeof download>>>();
  return (
    <Confirm
      title={`Export ${prefix || "all keys"}`}
      action="Download"
      dismissal="Close"
      tone="primary"
      onConfirm={() => download(prefix, format, choice).then(setResult)}
      onCancel={() => onClose()}
    >
      <p class="soft">
        You can import the file here, or write it with <code>keyhold apply</code>.
      </p>
      <label class="field">
        Format
        <select
          onChange={(event) => setFormat(event.currentTarget.value === "JSON" ? "json" : "yaml")}
        >
          <option>YAML</option>
          <option>JSON</option>
        </select>
      </label>
      <label class="field">
        Sensitive values
        <select
          onChange={(event) =>
            setChoice(sensitiveChoices.find((one) => one === event.currentTarget.value))
          }
        >
          <option>Stop if there are any</option>
          {sensitiveChoices.map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>
      </label>
      <p class="note" role="status">
        {result?.ok && result.value}
      </p>
      <Problem text={result?.ok === false ? result.error : undefined} />
    </Confirm>
  );
}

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
  options: Pick<DocumentOptions, "format" | "flatten" | "keepNames">,
): Promise<Result<Import, string>> {
  const { name } = file;
  if (file.size > fileBytesMax) return err(`${name} is larger than ${fileBytesMax / 2 ** 20} MiB.`);
  const bytes = await file.arrayBuffer().catch(() => undefined);
  if (bytes === undefined) return err(`Cannot read ${name}. Choose the file again.`);
  const warnings: string[] = [];
  const read = readDocument(new Uint8Array(bytes), {
    ...options,
    name,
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
  const rows = await Promise.all(
    [...entries].map(async ([given, typed]) => {
      const key = isRoundTrip ? given : prefix + given.slice(strip.length);
      const value = copy ? withMovedReferences(typed.value, copy) : typed.value;
      return { key, typed: { ...typed, value }, current: await client.config.get(key) };
    }),
  );

  const stored = new Map<string, ConfigItem>();
  const desired = new Map<string, Content>();
  for (const { key, typed, current } of rows) {
    if (isSkippedAsStaged(key, prefix)) continue;
    if (!current.ok && current.error.code !== "key_not_found")
      return err(`Cannot import ${key}: ${current.error.detail}`);
    if (current.ok) stored.set(key, current.value);
    desired.set(key, contentOf(typed, exportedFrom === undefined ? stored.get(key) : undefined));
  }
  if (desired.size < rows.length) warnings.push(stagedWarning(rows.length - desired.size));

  const changes = planOf({ entries: desired, isSameValue: isSameAsShown }, stored).steps;
  const policies = await client.config.policies.usage();
  if (!policies.ok) return err(`Cannot read the policies: ${policies.error.detail}`);
  const mistake = secretMistake(
    changes,
    [...policies.value.sensitivePrefixes, ...sensitiveIn(desired)],
    {
      isExport: exportedFrom !== undefined,
      flatten: 'choose "Make a key of each nested value", and keep no map whole',
    },
  );
  if (mistake !== undefined) return err(`Cannot import ${name}: ${mistake}.`);
  const rules = changes.filter(({ key }) => policyScope(key) !== undefined);
  const invalid = (await policyError(rules)) ?? policyCountError(policies.value.items, [rules]);
  if (invalid !== undefined) return err(invalid);
  for (const { key, before } of changes)
    if (isRoundTrip && before !== undefined && before.modRevision > exportedFrom.revision)
      warnings.push(`${key} changed after this export was made.`);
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

/** A file without content types keeps the type of a key that holds text. */
function contentOf({ value, contentType }: Typed, before: ConfigItem | undefined): Content {
  if (contentType !== undefined) return { value, contentType };
  if (value instanceof Uint8Array) return { value, contentType: "application/octet-stream" };
  if (typeof value === "string" && before !== undefined) {
    if (/^text\//i.test(before.contentType)) return { value, contentType: before.contentType };
    if (before.value instanceof Uint8Array && textInBytes(before.value) === value) return before;
  }
  return { value, contentType: "application/json" };
}

/** Downloads what `keyhold export` would write, and returns a summary. */
export async function download(
  prefix: string,
  format: "yaml" | "json",
  choice?: SensitiveChoice,
): Promise<Result<string, string>> {
  const [storeId, read] = await Promise.all([client.cluster.storeId(), readPrefix(prefix)]);
  if (!storeId.ok) return err(`Cannot read the store id: ${storeId.error.detail}`);
  if (!read.ok) return read;
  const { items, revision } = read.value;
  if (items.length === 0 && prefix !== "") return err(`There are no keys under ${prefix}.`);
  // A key on a lease belongs to the process that renews the lease.
  const unleased = items.filter(({ leaseId }) => leaseId === null);
  const policies = choice === "Include" ? undefined : await client.config.policies.usage();
  if (policies?.ok === false) return err(`Cannot read the policies: ${policies.error.detail}`);
  const isOmitted = (key: string) => isSensitive(key, policies?.value.sensitivePrefixes ?? []);
  const omitted = unleased.map(({ key }) => key).filter(isOmitted);
  if (omitted.length > 0 && choice === undefined)
    return err(
      `The export would have the sensitive value of ${namesText(omitted)}. Choose Omit or Include.`,
    );
  const lasting = unleased.filter(({ key }) => !isOmitted(key));
  const text = revisionedExport({ storeId: storeId.value, revision, prefix }, lasting, format);
  const warnings = importWarnings(lasting, new Blob([text]).size).map((one) => ` Warning: ${one}`);
  saveFile(`${prefix.replace(/[^\w]+/g, "-").replace(/^-|-$/g, "") || "keyhold"}.${format}`, text);
  if (omitted.length > 0) warnings.unshift(` Omitted as sensitive: ${namesText(omitted)}.`);
  const skipped = items.length - unleased.length;
  return ok(
    `Exported ${counted(lasting.length, "key")}${skipped === 0 ? "" : `, and skipped ${count(skipped)} attached to a lease`}.${warnings.join("")}`,
  );
}
