import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { Loading } from "../design/labels.tsx";
import { Action, Denial } from "../design/permitted.tsx";
import { Empty, Problem } from "../parts.tsx";
import type { Outcome } from "./loading.ts";

/** The id of the page's one explanation of its disabled controls. */
const reasonId = "admin-denial";

/** The page's open dialog, or the result of the last one. */
export const overlay = signal<{
  readonly dialog?: ComponentChildren;
  readonly notice?: string | undefined;
}>({});

export type PageProps = {
  readonly title: string;
  readonly summary: string;
  /** Why the caller may not see the page. It replaces the content. */
  readonly readDenial?: string | undefined;
  /** Why some or all controls are disabled. */
  readonly denial?: string | undefined;
  readonly children?: ComponentChildren;
};

export function Page(props: PageProps & { readonly actions?: ComponentChildren }) {
  const { title, summary, readDenial, denial, actions, children } = props;
  const { dialog, notice } = overlay.value;
  useLayoutEffect(
    () => () => {
      overlay.value = {};
    },
    [],
  );
  return (
    <section class="admin-page" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <p class="soft">{summary}</p>
        {readDenial === undefined && actions}
      </header>
      {readDenial === undefined && <Denial id={reasonId} text={denial} />}
      <div role="status">{notice !== undefined && <p class="notice">{notice}</p>}</div>
      {readDenial === undefined ? children : <Empty>{readDenial}</Empty>}
      {dialog}
    </section>
  );
}

/** Opens `dialog`. In a table, `row` tells screen readers which row the button belongs to. */
export function DialogButton(props: {
  readonly text: string;
  readonly row?: string;
  readonly denial: string | undefined;
  readonly dialog: ComponentChildren;
}) {
  const { text, row, denial, dialog } = props;
  return (
    <Action
      denial={denial}
      reasonId={reasonId}
      {...(row === undefined ? { isPrimary: true } : { isPlain: true, label: `${text} ${row}` })}
      onClick={() => {
        overlay.value = { dialog };
      }}
    >
      {text}
    </Action>
  );
}

export function Loaded<Value>(props: {
  readonly outcome: Outcome<Value> | undefined;
  readonly children: (value: Value) => ComponentChildren;
}) {
  const { outcome, children } = props;
  if (outcome === undefined) return <Loading />;
  return outcome.ok ? (
    children(outcome.value)
  ) : (
    <Problem text={`Cannot load this page: ${outcome.error.detail}`} />
  );
}

export function Usage(props: {
  readonly used: number;
  readonly max: number;
  readonly label: string;
  readonly text: string;
}) {
  const { used, max, label, text } = props;
  return (
    <span class="usage">
      <meter min={0} max={1} high={0.8} value={used >= max ? 1 : used / max} aria-label={label} />
      {text}
    </span>
  );
}
