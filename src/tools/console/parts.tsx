/** Small components shared by several views. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Busy, Unanswered, useBusy } from "./design/labels.tsx";
import { confirmDiscard, useUnsaved } from "./unsaved.ts";

/** An equivalent command for another tool. */
export type EquivalentCommand = { readonly name: string; readonly text: string };

/** Copyable commands that are equivalent to the view. */
export function EquivalentCommands({
  title,
  commands,
}: {
  readonly title: string;
  readonly commands: readonly EquivalentCommand[];
}) {
  const [name, setName] = useState(commands[0]?.name);
  const [isCopied, setCopied] = useState(false);
  const shown = commands.find((command) => command.name === name) ?? commands[0];
  if (shown === undefined) return null;
  const copy = async () => {
    await navigator.clipboard.writeText(shown.text);
    setCopied(true);
    setTimeout(() => setCopied(false), 1_200);
  };
  return (
    <section class="ways" aria-label={title}>
      <div class="ways-head">
        <span class="soft">{title}</span>
        {commands.map((command) => (
          <button
            type="button"
            class="plain"
            aria-pressed={command === shown}
            onClick={() => setName(command.name)}
            key={command.name}
          >
            {command.name}
          </button>
        ))}
        {/* Without https a browser gives the clipboard to pages of this machine only. */}
        {isSecureContext && (
          <button type="button" class="plain copy" onClick={() => void copy()}>
            {isCopied ? "copied" : "copy"}
          </button>
        )}
      </div>
      <pre>{shown.text}</pre>
    </section>
  );
}

/** An empty state, with a command that creates the first item. */
export function Empty({
  children,
  command,
}: {
  readonly children: ComponentChildren;
  readonly command?: string;
}) {
  return (
    <div class="empty">
      <p>{children}</p>
      {command !== undefined && <pre>{command}</pre>}
    </div>
  );
}

/** An error alert. */
export function Problem({ text }: { readonly text: string | undefined }) {
  return text === undefined ? null : (
    <p class="problem" role="alert">
      {text}
    </p>
  );
}

/**
 * Confirms an irreversible action. With `name`, the user must type that name to continue. Long
 * content scrolls between the title and the footer.
 */
export function Confirm(props: {
  readonly title: string;
  readonly children: ComponentChildren;
  /** Warnings and errors, which stay in view. So does a `Problem` that ends the content. */
  readonly notes?: ComponentChildren;
  /** Fields that stay in view, above the buttons. */
  readonly fields?: ComponentChildren;
  readonly action: string;
  readonly name?: string;
  /** The label of the button that closes the dialog. Default: Cancel. */
  readonly dismissal?: string;
  readonly tone?: "danger" | "primary";
  /** Disables the action. The dialog's content should give the reason. */
  readonly isDisabled?: boolean;
  /** Whether closing the dialog would discard the user's input. It then asks first. */
  readonly isEdited?: boolean;
  /** If it returns a promise, the dialog cannot be dismissed until that settles. */
  readonly onConfirm: () => unknown;
  /** Makes the promise of `onConfirm` settle early, for work that has several steps. */
  readonly onStop?: (() => void) | undefined;
  readonly onCancel: () => void;
}) {
  const { title, children, action, name, tone = "danger", isDisabled, onConfirm, onCancel } = props;
  const dialog = useRef<HTMLDialogElement>(null);
  const [typed, setTyped] = useState("");
  const heading = useRef<HTMLHeadingElement>(null);
  const [isBusy, run, isUnanswered] = useBusy();
  const isClosed = useRef(false);
  useLayoutEffect(() => {
    const opener = document.activeElement;
    dialog.current?.showModal();
    // Set before `showModal`, this would take the focus from the first field.
    heading.current?.setAttribute("tabindex", "-1");
    const regions = [...(dialog.current?.querySelectorAll(".dialog-body, .dialog-notes") ?? [])];
    const [body] = regions;
    // The browser focuses the first control, which may come after a long preview.
    if (body && overflows(body) && (body.scrollTop || !body.querySelector(":focus"))) {
      heading.current?.focus();
      body.scrollTop = 0;
    }
    // The keyboard can scroll only what it can focus.
    const sizes = new ResizeObserver(() => {
      for (const region of regions) {
        if (overflows(region)) region.setAttribute("tabindex", "0");
        else region.removeAttribute("tabindex");
      }
    });
    for (const region of regions) sizes.observe(region);
    return () => {
      sizes.disconnect();
      // The browser restores the focus when a dialog is closed, but not when it is removed.
      restoreFocus(opener);
    };
  }, []);
  const { isEdited = false, onStop } = props;
  useUnsaved(isEdited);
  const close = () => {
    isClosed.current = true;
    dialog.current?.close();
    onCancel();
  };
  const dismiss = () => {
    if (isBusy) onStop?.();
    else confirmDiscard(isEdited, close);
  };
  const onEscape = (event: Event) => {
    // A file input's `cancel` event bubbles.
    if (event.target !== dialog.current) return;
    event.preventDefault();
    // The browser closes a dialog on a repeated Escape, whatever the page says.
    if (event.cancelable) dismiss();
  };
  const reopen = () => {
    if (isClosed.current || dialog.current?.isConnected !== true) return;
    dialog.current.showModal();
    dismiss();
  };
  return (
    <dialog ref={dialog} aria-label={title} onCancel={onEscape} onClose={reopen}>
      <form
        method="dialog"
        onSubmit={(event) => {
          event.preventDefault();
          run(onConfirm);
        }}
      >
        <h2 ref={heading}>{title}</h2>
        <div class="dialog-body">{children}</div>
        <div class="dialog-notes">
          {props.notes}
          <Unanswered isShown={isUnanswered} />
        </div>
        {props.fields}
        {name !== undefined && (
          <label>
            <span>
              To confirm, type <code>{name}</code>
            </span>
            <input
              value={typed}
              onInput={(event) => setTyped(event.currentTarget.value)}
              autocomplete="off"
              spellcheck={false}
            />
          </label>
        )}
        <div class="actions">
          <Busy isBusy={isBusy} />
          <button type="button" aria-disabled={isBusy && onStop === undefined} onClick={dismiss}>
            {isBusy && onStop !== undefined ? "Stop" : (props.dismissal ?? "Cancel")}
          </button>
          <button
            type="submit"
            class={tone}
            aria-disabled={isBusy}
            disabled={isDisabled || (name !== undefined && typed !== name)}
          >
            {action}
          </button>
        </div>
      </form>
    </dialog>
  );
}

function overflows({ scrollHeight, clientHeight }: Element): boolean {
  return scrollHeight > clientHeight;
}

/**
 * Call it when a form is removed. Unless something else has taken the focus, it goes to `opener`,
 * or to the view if that is gone too.
 */
export function restoreFocus(opener?: Element | null): void {
  const offer = (next: Element | null | undefined) => {
    if (document.activeElement === document.body) (next as HTMLElement | null)?.focus();
  };
  setTimeout(() => {
    offer(opener);
    // A form and its question are removed together, and either one's opener may remain.
    setTimeout(() => offer(document.getElementById("main")));
  });
}
