import { useState } from "preact/hooks";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { isSensitive } from "../../shared/access/sensitive.ts";
import { fileFormats } from "../../shared/documents/document.ts";
import { importWarnings, revisionedExport } from "../../shared/documents/export.ts";
import { namesText } from "../../shared/notices/common.ts";
import type { Outcome } from "../changes/changes.ts";
import { readPrefix } from "../changes/read-prefix.ts";
import { SaveDialog } from "../changes/save-dialog.tsx";
import { client } from "../cluster.ts";
import { saveFile } from "../design/download.ts";
import { Confirm, Problem } from "../parts.tsx";
import { count, counted } from "../words.ts";
import { type Import, planImport } from "./plan-import.ts";

type Props = {
  readonly prefix: string;
  /** `folder` is where the keys were written. */
  readonly onClose: (outcome?: Outcome, folder?: string) => void;
};

export function ImportDialog({ prefix, onClose }: Props) {
  const [folder, setFolder] = useState(prefix);
  const [document, setDocument] = useState<number>();
  const [file, setFile] = useState<File>();
  const [format, setFormat] = useState<(typeof fileFormats)[number]>();
  const [flatten, setFlatten] = useState(false);
  const [keepNames, setKeepNames] = useState(false);
  const [plan, setPlan] = useState<Import>();
  const [problem, setProblem] = useState<string>();
  const preview = async () => {
    if (file === undefined) return;
    const planned = await planImport(file, folder, { format, document, flatten, keepNames });
    if (!planned.ok) setProblem(planned.error);
    else if (planned.value.changes.length === 0)
      setProblem(`Nothing to import: ${file.name} has no value that differs.`);
    else setPlan(planned.value);
  };
  if (plan !== undefined)
    return (
      <SaveDialog
        {...plan}
        onDone={(outcome) => onClose(outcome, folder.slice(0, folder.lastIndexOf("/") + 1))}
        onCancel={() => onClose()}
      />
    );
  return (
    <Confirm
      title="Import a file"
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
        Folder
        <input
          value={folder}
          placeholder="The top folder"
          spellcheck={false}
          onInput={(event) => setFolder(event.currentTarget.value)}
        />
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
      <label class="field">
        Document number, if the YAML has several
        <input
          type="number"
          min={1}
          onInput={(event) => setDocument(event.currentTarget.valueAsNumber || undefined)}
        />
      </label>
      <label class="choice">
        <input type="checkbox" checked={flatten} onChange={() => setFlatten(!flatten)} />
        Make a key of each nested value
      </label>
      {flatten && (
        <label class="choice">
          <input type="checkbox" checked={keepNames} onChange={() => setKeepNames(!keepNames)} />
          Keep a map whole if a name in it has a slash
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
