/** Shows a key's value, last writer and history, with an edit mode. */

import { useEffect, useState } from "preact/hooks";
import { base, client } from "./cluster.ts";
import { Decisions } from "./decisions.tsx";
import { Editor } from "./editor.tsx";
import { History } from "./history.tsx";
import { isJson, tokensOf } from "./json-text.ts";
import { keys } from "./keys.ts";
import { Confirm, Problem, Ways } from "./parts.tsx";
import { goTo, linkTo } from "./place.ts";
import { readStored, type Stored } from "./stored.ts";
import { count, isUnknown, keyUrl, moment, quoted, size } from "./words.ts";

export function EntryView({ name }: { readonly name: string }) {
  const info = keys.value.get(name);
  const [stored, setStored] = useState<Stored>();
  const [mode, setMode] = useState<"view" | "edit" | "delete">("view");
  const [problem, setProblem] = useState<string>();
  // In a large store not every key is watched, so a rollback forces a reload.
  const [rollbacks, setRollbacks] = useState(0);
  const modRevision = info?.modRevision;
  useEffect(() => {
    // An edit keeps its base version. Saving detects the conflict.
    if (mode === "edit") return;
    let isWanted = true;
    void readStored(name).then((read) => {
      if (!isWanted) return;
      setStored(read.ok ? read.value : undefined);
      setProblem(read.ok ? undefined : read.error);
    });
    return () => {
      isWanted = false;
    };
  }, [name, modRevision, mode, rollbacks]);

  const remove = async () => {
    const removed = await client.config.delete(name, stored === undefined ? {} : { expect: { revision: stored.revision } });
    setMode("view");
    if (removed.ok) goTo("config");
    else
      setProblem(
        `The key ${isUnknown(removed.error) ? "may or may not have been" : "was not"} deleted: ${removed.error.code === "revision_mismatch" ? "it changed after you loaded it" : removed.error.code}.`,
      );
  };

  return (
    <article>
      <header>
        <a href={linkTo("config")} class="back">
          All keys
        </a>
        <h1 class="key">{name}</h1>
        {stored !== undefined && mode === "view" && (
          <div class="actions">
            {stored.text !== undefined && (
              <button type="button" onClick={() => setMode("edit")}>
                Edit
              </button>
            )}
            <button type="button" onClick={() => setMode("delete")}>
              Delete
            </button>
          </div>
        )}
      </header>
      <Problem text={problem} />
      {mode === "edit" && stored !== undefined ? (
        <Editor name={name} stored={stored} leaseId={info?.leaseId ?? null} onDone={() => setMode("view")} />
      ) : (
        stored !== undefined && <Value name={name} stored={stored} />
      )}
      {stored !== undefined && <Decisions name={name} revision={stored.revision} />}
      {info !== undefined && <Facts info={info} />}
      {mode !== "edit" && <History name={name} revision={stored?.revision} onWritten={() => setRollbacks(rollbacks + 1)} />}
      <Ways
        title="Do the same with"
        ways={[
          { name: "keyhold", text: `keyhold get ${quoted(name)}` },
          { name: "curl", text: `curl ${quoted(`${base}${keyUrl(name)}`)}` },
          { name: "SDK", text: `const entry = await client.config.get(${JSON.stringify(name)});` },
        ]}
      />
      {mode === "delete" && (
        <Confirm title="Delete this key?" action="Delete" onConfirm={() => void remove()} onCancel={() => setMode("view")}>
          <p>
            This deletes <code>{name}</code> and its value. Clients that watch it are notified immediately.
          </p>
        </Confirm>
      )}
    </article>
  );
}

/** A form for a new key. `onDone` receives its name, or undefined if it was not created. */
export function NewEntry({ onDone }: { readonly onDone: (name: string | undefined) => void }) {
  const [name, setName] = useState("");
  return (
    <article>
      <header>
        <h1>New key</h1>
      </header>
      <label class="field">
        Key
        <input
          value={name}
          onInput={(event) => setName(event.currentTarget.value)}
          placeholder="payments/db/pool"
          autocomplete="off"
          spellcheck={false}
        />
      </label>
      <Editor name={name} stored={undefined} leaseId={null} onDone={(isSaved) => onDone(isSaved ? name : undefined)} />
    </article>
  );
}

/** Longer values get no syntax highlighting, which needs one DOM element per token. */
const colouredMax = 50_000;

function Value({ name, stored }: { readonly name: string; readonly stored: Stored }) {
  const { text, contentType, bytes } = stored;
  if (text === undefined) {
    return (
      <p class="value">
        {size(bytes)} of {contentType}. <a href={`${base}${keyUrl(name, "raw=true")}`}>Open the raw value</a>
      </p>
    );
  }
  return (
    <pre class="value" data-testid="value">
      {stored.isJson && text.length <= colouredMax && isJson(text)
        ? tokensOf(text).map((token, index) => (
            <span class={token.kind} key={`${index}${token.text}`}>
              {token.text}
            </span>
          ))
        : text}
    </pre>
  );
}

function Facts({ info }: { readonly info: NonNullable<ReturnType<typeof keys.value.get>> }) {
  const { version, modRevision, createRevision, updatedAt, author, comment, leaseId, contentType } = info;
  const facts: readonly (readonly [string, string])[] = [
    ["Updated", `${moment(updatedAt)}${author === null ? "" : ` by ${author}`}`],
    ...(comment === null ? [] : [["Comment", comment] as const]),
    ["Version", `${count(version)} at revision ${count(modRevision)}, created at revision ${count(createRevision)}`],
    ["Content type", contentType],
    ...(leaseId === null ? [] : [["Lease", leaseId] as const]),
  ];
  return (
    <dl>
      {facts.map(([term, text]) => (
        <div key={term}>
          <dt>{term}</dt>
          <dd>{text}</dd>
        </div>
      ))}
    </dl>
  );
}
