import { useEffect, useRef, useState } from "preact/hooks";
import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { formatBytes } from "../../../core/base/units.ts";
import { nameOf } from "../../../core/machine/caller.ts";
import { isReserved, stagedRoot } from "../../../core/machine/rule-keys.ts";
import type { Outcome } from "../changes/changes.ts";
import { draft } from "../changes/draft.ts";
import type { OnOutcome } from "../changes/outcome.tsx";
import { KeyClients } from "../clients/lazy-key-clients.ts";
import { base, client } from "../cluster.ts";
import { usePolled } from "../countdown.tsx";
import { isWithdrawn } from "../design/caller.ts";
import { saveFile } from "../design/download.ts";
import { useResponse } from "../design/hooks.ts";
import { lazy } from "../design/lazy.tsx";
import { Action, mayRead, useDenial } from "../design/permitted.tsx";
import { Masked } from "../design/sensitive.tsx";
import { Text } from "../design/text.tsx";
import { isJson, tokensOf } from "../json-text.ts";
import { EquivalentCommands, Problem } from "../parts.tsx";
import { KeyRollout } from "../rollouts/key-rollout.tsx";
import { count, keyUrl, moment, quoted } from "../words.ts";
import { notFound, readStored, type Stored } from "./stored.ts";

const History = lazy(async () => (await import("./history.tsx")).History);

const ChangeRequestCards = lazy(
  async () => (await import("../change-requests/card.tsx")).ChangeRequestCards,
);
const Editor = lazy(async () => (await import("../editor/editor.tsx")).Editor);
const DeleteDialog = lazy(async () => (await import("./erase-dialogs.tsx")).DeleteDialog);

export function EntryView(props: { readonly name: string; readonly onOutcome: OnOutcome }) {
  const { name, onOutcome } = props;
  // A key sorts before all others that start with its name.
  const [listed, staged] =
    usePolled(
      () =>
        Promise.all([
          mayRead("config", name)
            ? client.config.list({ prefix: name, limit: 1, keysOnly: true })
            : undefined,
          client.config.requests.list({ prefix: name }),
        ]),
      name,
    )?.value ?? [];
  const info = listed?.ok ? listed.value.items.find(({ key }) => key === name) : undefined;
  const drafted = draft.value.get(name);
  const isDrafted = drafted !== undefined;
  const pending = staged?.ok
    ? staged.value.items.find(({ changes }) => changes.some(({ key }) => key === name))
    : undefined;
  // A card stays when its request ends, because its dialog may still wait for the outcome.
  const hasCards = useRef(false);
  hasCards.current ||= pending !== undefined;
  const isReadable = !isWithdrawn(name);
  const [cannotWrite, cannotDelete] = [
    useDenial([{ verb: "write", name }]),
    useDenial([{ verb: "delete", name }]),
  ];
  const cannotPropose = useDenial([{ verb: "write", name: stagedRoot + name }]);
  const [stored, setStored] = useState<Stored>();
  const [mode, setMode] = useState<"view" | "edit" | "delete">("view");
  const [problem, setProblem] = useState<string>();
  // A rollback or a rollout reloads the value without waiting for the next poll.
  const [writes, setWrites] = useState(0);
  const reload = () => setWrites((before) => before + 1);
  const modRevision = info?.modRevision;
  // The listing omits the rollout. The last entry stays while the next one loads or the node is
  // down, so that an open confirmation does not vanish and an edit keeps the key's lease.
  const read = useResponse(
    () => client.config.get(name),
    String(Math.max(stored?.revision ?? 0, modRevision ?? 0)),
  );
  const latest = useRef<ConfigItem | undefined>(undefined);
  if (read?.ok) latest.current = read.value;
  else if (read?.error.code === "key_not_found") latest.current = undefined;
  const entry = latest.current;
  useEffect(() => {
    // An edit or a deletion keeps its base version. Saving detects the conflict.
    if (mode !== "view") return;
    let isWanted = true;
    void readStored(name).then((read) => {
      if (!isWanted) return;
      // Without the value, an open rollout form would close and lose its input.
      if (read.ok || read.error === notFound) setStored(read.ok ? read.value : undefined);
      setProblem(read.ok ? undefined : read.error);
    });
    return () => {
      isWanted = false;
    };
  }, [name, modRevision, mode, writes]);

  const finishDeletion = (outcome: Outcome) => {
    setMode("view");
    if (outcome === "proposed") onOutcome(outcome);
    else onOutcome({ text: `Deleted ${name}.` }, name.slice(0, name.lastIndexOf("/") + 1));
  };
  const start = (next: "edit" | "delete") => {
    onOutcome(undefined);
    setMode(next);
  };

  return (
    <article>
      <header>
        <h1 class="key">
          <Text text={name} />
        </h1>
        {(stored !== undefined || isDrafted) && isReadable && mode === "view" && (
          <div class="actions">
            {(isDrafted
              ? !(drafted?.after?.value instanceof Uint8Array)
              : stored?.text !== undefined) && (
              <Action denial={cannotPropose && cannotWrite} onClick={() => start("edit")}>
                Edit
              </Action>
            )}
            {stored !== undefined && (
              <button
                type="button"
                onClick={() => saveFile(name.slice(name.lastIndexOf("/") + 1), stored.bytes)}
              >
                Download
              </button>
            )}
            {stored !== undefined && (
              <Action denial={cannotPropose && cannotDelete} onClick={() => start("delete")}>
                Delete
              </Action>
            )}
          </div>
        )}
      </header>
      <Problem text={problem} />
      {isDrafted && (
        <p class="notice">
          {mode === "edit"
            ? "You are editing this key's change in the draft."
            : "The draft has a change to this key. Edit opens it."}
        </p>
      )}
      {stored !== undefined && !isReserved(name) && (
        <KeyClients name={name} isRollout={entry?.rollout !== undefined} key={stored.revision} />
      )}
      {problem === notFound && !isReserved(name) && (
        <KeyClients name={name} isRollout={false} isDeleted />
      )}
      {mode === "edit" ? (
        <Editor
          name={name}
          stored={stored}
          info={entry ?? info}
          onDone={(outcome) => {
            setMode("view");
            onOutcome(outcome);
          }}
        />
      ) : (
        stored !== undefined && (
          <Masked name={name}>
            <Value stored={stored} />
          </Masked>
        )
      )}
      {hasCards.current && (
        <ChangeRequestCards
          ids={pending ? [pending.id] : []}
          onDone={(text) => onOutcome({ text })}
        />
      )}
      {info !== undefined && isReadable && <Facts info={info} />}
      {stored !== undefined && entry !== undefined && !isReserved(name) && (
        <KeyRollout item={entry} isEditing={mode === "edit"} onWritten={reload} />
      )}
      {mode !== "edit" && <History name={name} revision={stored?.revision} onWritten={reload} />}
      <EquivalentCommands
        title="Do the same with"
        commands={[
          { name: "keyhold", text: `keyhold get ${quoted(name)}` },
          { name: "curl", text: `curl ${quoted(`${base}${keyUrl(name)}`)}` },
          { name: "SDK", text: `const entry = await client.config.get(${JSON.stringify(name)});` },
        ]}
      />
      {mode === "delete" && stored !== undefined && (
        <DeleteDialog
          name={name}
          stored={stored}
          info={entry}
          onDone={finishDeletion}
          onCancel={() => setMode("view")}
        />
      )}
    </article>
  );
}

/**
 * A form for a new key. The outcome is undefined if the user cancelled it or added it to the draft.
 */
export function NewEntry(props: {
  readonly prefix: string;
  readonly onDone: (name: string, outcome: Outcome | undefined) => void;
}) {
  const { prefix, onDone } = props;
  const [name, setName] = useState(prefix);
  const nameError = mistakeInName(name);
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
      <p class={name === prefix ? "violation soft" : "violation"} role="status">
        {nameError}
      </p>
      <Editor
        name={name}
        nameError={nameError}
        stored={undefined}
        info={undefined}
        isNew
        onDone={(outcome) => onDone(name, outcome)}
      />
    </article>
  );
}

/** Such names are valid, but in a form they are far more often typing errors. */
function mistakeInName(name: string): string | undefined {
  if (/(?:^|\/)\s|\s(?:\/|$)/.test(name))
    return "Remove the white space at the start or end of the name, or beside a slash.";
  // A schema or a policy is named after its prefix.
  return name.endsWith("/") && !isReserved(name) ? "Add a name after the slash." : undefined;
}

/** Longer values get no syntax highlighting, which needs one DOM element per token. */
const colouredMax = 50_000;

function Value({ stored }: { readonly stored: Stored }) {
  const { text, contentType, bytes } = stored;
  if (text === undefined) {
    return (
      <p class="value">
        {formatBytes(bytes.length)} of {contentType}
      </p>
    );
  }
  return (
    <pre class="value" data-testid="value">
      {stored.isJson && text.length <= colouredMax && isJson(text) ? (
        tokensOf(text).map((token, index) => (
          <span class={token.kind} key={`${index}${token.text}`}>
            <Text text={token.text} />
          </span>
        ))
      ) : (
        <Text text={text} />
      )}
    </pre>
  );
}

function Facts({ info }: { readonly info: ConfigItem }) {
  const { version, modRevision, createRevision, updatedAt, author, comment, leaseId, contentType } =
    info;
  const { proposer, state, decidedBy } = info.review ?? {};
  const by =
    proposer && decidedBy
      ? `${nameOf(proposer)}, ${state} by ${nameOf(decidedBy)}`
      : author && nameOf(author);
  const facts: readonly (readonly [string, string])[] = [
    ["Updated", `${moment(updatedAt)}${by === null ? "" : ` by ${by}`}`],
    ...(comment === null ? [] : [["Comment", comment] as const]),
    [
      "Version",
      `${count(version)} at revision ${count(modRevision)}, created at revision ${count(createRevision)}`,
    ],
    ["Content type", contentType],
    ...(leaseId === null ? [] : [["Lease", leaseId] as const]),
  ];
  return (
    <dl>
      {facts.map(([term, text]) => (
        <div key={term}>
          <dt>{term}</dt>
          <dd>
            <Text text={text} />
          </dd>
        </div>
      ))}
    </dl>
  );
}
