import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { json } from "@codemirror/lang-json";
import { yaml } from "@codemirror/lang-yaml";
import {
  bracketMatching,
  HighlightStyle,
  indentOnInput,
  syntaxHighlighting,
} from "@codemirror/language";
import { EditorState } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { useLayoutEffect, useRef } from "preact/hooks";
import { invisible } from "../../../core/base/invisible.ts";

export type Language = "json" | "yaml" | "text";

const languages = { json, yaml, text: () => [] };

const highlighting = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--accent)" },
  { tag: [tags.number, tags.bool, tags.null], color: "var(--warn)" },
  { tag: [tags.comment, tags.punctuation], color: "var(--soft)" },
]);

const theme = EditorView.theme({
  "&": { maxHeight: "60vh", color: "var(--ink)", fontSize: "12.5px" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.55" },
  ".cm-content, .cm-gutter": { minHeight: "136px" },
  ".cm-content": { padding: "10px 0", caretColor: "var(--ink)" },
  ".cm-gutters": { border: "none", backgroundColor: "var(--tint)", color: "var(--soft)" },
  ".cm-specialChar": { color: "var(--bad)" },
});

// The form saves on Mod-Enter. Tab is not bound, so it leaves the field.
const keys = keymap.of([
  ...defaultKeymap.filter(({ key }) => key !== "Mod-Enter"),
  ...historyKeymap,
]);

/**
 * When Chromium itself replaces highlighted text, it keeps the color with an inline style, which
 * the CSP forbids.
 */
const replaceSelection = EditorView.domEventHandlers({
  beforeinput(event, view) {
    // Only Chromium has this method on a shadow root. `event.getTargetRanges()` is empty in a
    // plain-text field.
    const selection = (view.root as { getSelection?: () => Selection | null }).getSelection?.();
    const range = selection?.rangeCount ? selection.getRangeAt(0) : undefined;
    if (
      event.inputType !== "insertText" ||
      event.data === null ||
      range === undefined ||
      range.collapsed
    )
      return false;
    // The editor's selection can lag behind the browser's, and the browser's covers only the
    // rendered lines.
    const { main } = view.state.selection;
    const from = main.empty ? view.posAtDOM(range.startContainer, range.startOffset) : main.from;
    const to = main.empty ? view.posAtDOM(range.endContainer, range.endOffset) : main.to;
    const insert = view.state.toText(event.data);
    view.dispatch({
      changes: { from, to, insert },
      selection: { anchor: from + insert.length },
      userEvent: "input.type",
    });
    return true;
  },
});

/** The one line ending that `text` uses. Undefined if it has several kinds, or a lone CR. */
function lineEndOf(text: string): string | undefined {
  if (!text.includes("\r")) return "\n";
  return /\r(?!\n)|(?<!\r)\n/.test(text) ? undefined : "\r\n";
}

/**
 * Keeps each carriage return as a visible character of its line. Text that is typed at the end of
 * such a line goes before it, so that a CRLF is not split.
 */
const mixedLineEnds = [
  EditorState.lineSeparator.of("\n"),
  EditorState.transactionFilter.of((transaction) => {
    const { startState, changes } = transaction;
    const { head, empty } = startState.selection.main;
    const isInCrlf = empty && head > 0 && startState.sliceDoc(head - 1, head + 1) === "\r\n";
    if (!isInCrlf || !transaction.isUserEvent("input")) return transaction;
    const insert = transaction.newDoc.sliceString(head, changes.mapPos(head, 1));
    if (insert === "" || insert.startsWith("\n")) return transaction;
    return {
      changes: { from: head - 1, insert },
      selection: { anchor: head - 1 + insert.length },
      userEvent: "input.type",
    };
  }),
];

/**
 * A CodeMirror field that starts with `initialText`. Give it a new `key` to replace its text or
 * language.
 */
export function CodeField(props: {
  readonly label: string;
  readonly language: Language;
  readonly initialText: string;
  readonly takesFocus: boolean;
  readonly onInput: (text: string) => void;
}) {
  const host = useRef<HTMLDivElement>(null);
  const onInput = useRef(props.onInput);
  onInput.current = props.onInput;
  useLayoutEffect(() => {
    // In a shadow root CodeMirror uses a constructed style sheet. Elsewhere it adds a style
    // element, which the CSP forbids.
    const root = host.current?.attachShadow({ mode: "open" });
    if (root === undefined) return;
    const lineEnd = lineEndOf(props.initialText);
    const view = new EditorView({
      root,
      parent: root,
      doc: props.initialText,
      extensions: [
        [
          lineNumbers(),
          history(),
          indentOnInput(),
          bracketMatching(),
          highlightSpecialChars({ addSpecialChars: invisible }),
          EditorView.lineWrapping,
        ],
        [
          languages[props.language](),
          syntaxHighlighting(highlighting),
          theme,
          keys,
          replaceSelection,
        ],
        lineEnd === undefined ? mixedLineEnds : [],
        EditorView.contentAttributes.of({ "aria-label": props.label, tabindex: "0" }),
        EditorView.updateListener.of(({ docChanged, state }) => {
          if (docChanged) onInput.current(state.doc.sliceString(0, undefined, lineEnd));
        }),
      ],
    });
    if (props.takesFocus) view.focus();
    return () => view.destroy();
  }, []);
  return <div class="code-field" ref={host} />;
}
