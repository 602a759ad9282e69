import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { governedPrefix } from "../../../core/machine/activity.ts";
import { policyRoot, policyScope } from "../../../core/machine/rule-keys.ts";
import { useResponse } from "../design/hooks.ts";
import { Badge, Loading } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { mayRead } from "../design/permitted.tsx";
import { Masked } from "../design/sensitive.tsx";
import { Text } from "../design/text.tsx";
import { KeyLink } from "../keys/key-link.tsx";
import { Problem } from "../parts.tsx";
import { linkTo } from "../routing.ts";
import type { KeyChange } from "./filter.ts";
import { summaryOf } from "./summary.ts";
import { decisionOf, versionAt } from "./versions.ts";

const ContentDiff = lazy(async () => (await import("../changes/diff.tsx")).ContentDiff);

/** A change to a key in one line, which expands to a diff. */
export function ChangeLine(props: {
  readonly change: KeyChange;
  readonly showsKey: boolean;
  readonly comment?: string | undefined;
  /** Who made the change, if no heading says so. */
  readonly byline?: ComponentChildren;
  /** A button at the end of the line. */
  readonly action?: ComponentChildren;
  /** Buttons below the diff. */
  readonly children?: ComponentChildren;
}) {
  const { change, showsKey, comment, byline, action, children } = props;
  const { key, revision } = change;
  const [isOpen, setOpen] = useState(false);
  // Activity also lists policies and schemas whose keys the caller may not read.
  const isReadable = mayRead("config", key);
  const isGoverning = !isReadable && policyScope(key) !== undefined;
  const isKnown = change.before !== undefined || !isReadable;
  const read = useResponse(
    async () => (isKnown ? undefined : versionAt(key, revision - 1)),
    String(isKnown),
  );
  const before = isKnown ? (change.before ?? null) : read?.ok ? read.value : undefined;
  const { verb, tone, text, texts, sides, labels } = useMemo(
    () => summaryOf({ ...change, before }),
    [before, change.kind === "configPut" && change.purged?.atMs],
  );
  const lines = useResponse(
    async () => {
      const loaded = texts && (await import("./changed-lines.tsx").catch(() => undefined));
      return texts && loaded?.changedLines(...texts);
    },
    String(texts !== undefined),
  );
  const decision = useResponse(() => decisionOf(change), "");
  const isLost = sides[0] === undefined && (change.kind === "configDeleted" || change.version > 1);
  const summary = (
    <code class={showsKey ? "soft" : ""}>
      <Text text={lines ?? text} />
    </code>
  );
  return (
    <li class="change-line">
      <span class="change-verb">
        <Badge {...(tone && { tone })}>{decision ?? verb}</Badge>
      </span>
      <div class="change-body">
        <div class="change-text">
          {showsKey && <Subject name={key} />}{" "}
          {isGoverning ? summary : <Masked name={key}>{summary}</Masked>}
          {comment !== undefined && (
            <p>
              <Text text={comment} />
            </p>
          )}
        </div>
        {byline}
      </div>
      <span class="change-buttons">
        {action}
        <button
          type="button"
          class="plain"
          aria-label={`Diff of ${key} at revision ${revision}`}
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          Diff
        </button>
      </span>
      {isOpen && (
        <div class="change-detail">
          {read?.ok === false ? (
            <Problem text={read.error} />
          ) : change.kind === "configPut" && change.purged !== undefined ? (
            <p class="soft note">The value of this version was purged.</p>
          ) : before === undefined ? (
            <Loading />
          ) : isLost ? (
            <p class="soft note">The version before this change is no longer in the history.</p>
          ) : (
            <ContentDiff name={key} before={sides[0]} after={sides[1]} labels={labels} />
          )}
          {children && <div class="actions">{children}</div>}
        </div>
      )}
    </li>
  );
}

/** A key, or the prefix that a policy or schema governs. */
function Subject({ name }: { readonly name: string }) {
  const prefix = governedPrefix(name);
  if (prefix === undefined) return <KeyLink name={name} />;
  const [noun, page] = name.startsWith(policyRoot) ? ["Policy", "policies"] : ["Schema", "schemas"];
  const text = <Text text={`${noun} of ${prefix || "all keys"}`} />;
  return mayRead("config", name) ? (
    <a class="key-link" href={linkTo("admin", page, { q: prefix })}>
      {text}
    </a>
  ) : (
    <code>{text}</code>
  );
}

/** Marks a write that skipped a required approval. */
export function OverrideNote({ override }: { readonly override: KeyChange["override"] }) {
  return override === undefined ? null : (
    <span>
      <Badge tone="bad">emergency override</Badge> <Text text={override.reason} />
    </span>
  );
}
