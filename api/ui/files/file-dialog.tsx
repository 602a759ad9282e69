import { useState } from "preact/hooks";
import { fileFormats } from "../../../src/formats/document.ts";
import type { Outcome } from "../changes/changes.ts";
import { SaveDialog } from "../changes/save-dialog.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { download, type Import, planImport } from "./files.ts";

type Props = { readonly prefix: string; readonly onClose: (outcome?: Outcome) => void };

export function ImportDialog({ prefix, onClose }: Props) {
  const [file, setFile] = useState<File>();
  const [format, setFormat] = useState<(typeof fileFormats)[number]>();
  const [flatten, setFlatten] = useState(false);
  const [plan, setPlan] = useState<Import>();
  const [problem, setProblem] = useState<string>();
  const preview = async () => {
    if (file === undefined) return;
    const planned = await planImport(file, prefix, { format, flatten });
    if (!planned.ok) setProblem(planned.error);
    else if (planned.value.changes.length === 0) setProblem(`Nothing to import: ${file.name} has no value that differs.`);
    else setPlan(planned.value);
  };
  if (plan !== undefined) return <SaveDialog {...plan} onDone={onClose} onCancel={() => onClose()} />;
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
        <select onChange={(event) => setFormat(fileFormats.find((name) => name === event.currentTarget.value))}>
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
      <Problem text={problem} />
    </Confirm>
  );
}

export function ExportDialog({ prefix, onClose }: Props) {
  const [format, setFormat] = useState<"yaml" | "json">("yaml");
  const [result, setResult] = useState<Awaited<ReturnType<typeof download>>>();
  return (
    <Confirm
      title={`Export ${prefix || "all keys"}`}
      action="Download"
      dismissal="Close"
      tone="primary"
      onConfirm={() => download(prefix, format).then(setResult)}
      onCancel={() => onClose()}
    >
      <p class="soft">
        You can import the file here, or write it with <code>keyhold apply</code>.
      </p>
      <label class="field">
        Format
        <select onChange={(event) => setFormat(event.currentTarget.value === "JSON" ? "json" : "yaml")}>
          <option>YAML</option>
          <option>JSON</option>
        </select>
      </label>
      <p class="note" role="status">
        {result?.ok && result.value}
      </p>
      <Problem text={result?.ok === false ? result.error : undefined} />
    </Confirm>
  );
}
