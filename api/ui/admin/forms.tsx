import type { ComponentChildren, JSX } from "preact";
import { useId, useLayoutEffect, useState } from "preact/hooks";
import { err } from "../../../src/base/result.ts";
import { refreshSelf } from "../design/permitted.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { useUnsaved } from "../routing.ts";
import { failedWrite } from "../words.ts";
import { type Outcome, reload } from "./loading.ts";
import { overlay } from "./page.tsx";

/**
 * Runs an action after confirmation. If it fails, the dialog stays open with the error and the
 * user's input.
 */
export function ActionDialog(props: {
  readonly title: string;
  readonly action: string;
  readonly isDestructive?: boolean;
  /** A name that the user must type to continue. */
  readonly name?: string;
  readonly run: () => Promise<Outcome>;
  /** Reports the success, unless the page shows it in another way. */
  readonly notice?: string;
  readonly children: ComponentChildren;
}) {
  const { title, action, isDestructive, name, run, notice, children } = props;
  const [problem, setProblem] = useState<string>();
  const [progress] = useState({ isClosed: false });
  useLayoutEffect(
    () => () => {
      progress.isClosed = true;
    },
    [],
  );
  const [isEdited, setEdited] = useState(false);
  useUnsaved(isEdited);
  const confirm = async () => {
    setProblem(undefined);
    const outcome = await run();
    reload();
    void refreshSelf();
    // Another dialog may be open by now.
    if (progress.isClosed) return;
    if (!outcome.ok)
      return setProblem(
        outcome.error.code === "form" ? outcome.error.detail : failedWrite(outcome.error),
      );
    overlay.value = { notice };
    // The button that opened the dialog is about to be removed with its row.
    if (isDestructive)
      setTimeout(() => document.getElementById("main")?.focus({ preventScroll: true }));
  };
  return (
    <Confirm
      title={title}
      action={action}
      tone={isDestructive ? "danger" : "primary"}
      {...(name === undefined ? {} : { name })}
      onConfirm={confirm}
      onCancel={() => {
        overlay.value = {};
      }}
    >
      <div
        class="admin-form"
        onInput={() => {
          setProblem(undefined);
          setEdited(true);
        }}
      >
        {children}
      </div>
      <Problem text={problem} />
    </Confirm>
  );
}

/** A failure that the form itself reports, in a complete sentence. */
export function formError(detail: string): Outcome<never> {
  return err({ code: "form", detail });
}

type InputAttributes = Pick<
  JSX.InputHTMLAttributes,
  "placeholder" | "required" | "maxLength" | "max"
>;

export function TextField(
  props: InputAttributes & {
    readonly label: string;
    readonly hint?: string;
    /** Accepts only whole numbers from 0. */
    readonly isCount?: boolean;
    readonly value: string;
    readonly onInput: (value: string) => void;
    /** Controls beside the field. */
    readonly children?: ComponentChildren;
  },
) {
  const { label, hint, isCount, onInput, children, ...attributes } = props;
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <div class="inputs">
        <input
          {...attributes}
          {...(isCount ? { type: "number", min: 0 } : {})}
          id={id}
          aria-describedby={hint && `${id}-hint`}
          autocomplete="off"
          spellcheck={false}
          onInput={(event) => onInput(event.currentTarget.value)}
        />
        {children}
      </div>
      {hint !== undefined && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

export function Select<Value extends string>(props: {
  readonly label: string;
  readonly isLabelHidden?: boolean;
  /** Pairs of a value and its text. */
  readonly options: readonly (readonly [Value, string])[];
  readonly required?: boolean;
  readonly value: Value;
  readonly onChange: (value: Value) => void;
}) {
  const { label, isLabelHidden, options, required, value, onChange } = props;
  const id = useId();
  return (
    <div class="field">
      <label for={id} class={isLabelHidden ? "hidden" : ""}>
        {label}
      </label>
      <select
        id={id}
        value={value}
        required={required}
        onChange={(event) => onChange(event.currentTarget.value as Value)}
      >
        {options.map(([option, text]) => (
          <option value={option} key={option}>
            {text}
          </option>
        ))}
      </select>
    </div>
  );
}

export function Checkbox(props: {
  readonly label: string;
  readonly hint?: string;
  readonly isChecked: boolean;
  readonly onChange: (isChecked: boolean) => void;
}) {
  const { label, hint, isChecked, onChange } = props;
  const id = useId();
  return (
    <div class="checkbox">
      <label>
        <input
          type="checkbox"
          checked={isChecked}
          aria-describedby={hint && id}
          onChange={(event) => onChange(event.currentTarget.checked)}
        />
        {label}
      </label>
      {hint !== undefined && <small id={id}>{hint}</small>}
    </div>
  );
}

/** Adds `item` to the list or removes it. */
export function toggled<Item>(
  items: readonly Item[],
  item: Item,
  isIncluded: boolean,
): readonly Item[] {
  return isIncluded ? [...items, item] : items.filter((other) => other !== item);
}

export const nameHint =
  "Up to 128 letters, digits and . _ : @ + -, starting with a letter or digit.";

/**
 * Returns the reason not to save a role or principal, if there is one: its name is taken, or it has
 * changed while the form was open. `ifUnchanged` covers the time between this read and the write.
 */
export async function checkUnchanged<Item extends { readonly name: string }>(
  name: string,
  before: Item | undefined,
  read: Promise<Outcome<readonly Item[]>>,
  field: keyof Item,
): Promise<Outcome<never> | undefined> {
  if (!/^[A-Za-z0-9][\w.:@+-]{0,127}$/.test(name))
    return formError(`"${name}" is not a valid name. ${nameHint}`);
  const all = await read;
  if (!all.ok) return formError(`Nothing was written: ${all.error.detail}`);
  const current = all.value.find((item) => item.name === name);
  return JSON.stringify(current?.[field]) === JSON.stringify(before?.[field])
    ? undefined
    : conflict(name, before === undefined);
}

export function conflict(name: string, isNew: boolean): Outcome<never> {
  return formError(
    isNew
      ? `Nothing was written: ${name} already exists. Edit it instead.`
      : `Nothing was written: ${name} changed after you loaded it. Cancel, and review it first.`,
  );
}
