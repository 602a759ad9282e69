import { useEffect, useRef, useState } from "preact/hooks";
import { invisible } from "../../../core/base/invisible.ts";
import { CodeField } from "./code-field.tsx";
import type { Input, Notation } from "./input.ts";

const labels: Readonly<Record<Notation, string>> = {
  string: "Value (string, without quotes)",
  json: "Value (JSON)",
  yaml: "Value (YAML, stored as JSON)",
  text: "Value",
};

/**
 * A plain field for a string, number or boolean, and a code editor for the rest. Give it a new
 * `key` to replace its text.
 */
export function ValueField(props: {
  readonly input: Input;
  readonly contentType: string;
  readonly takesFocus: boolean;
  readonly onInput: (text: string) => void;
}) {
  const { input, contentType, takesFocus, onInput } = props;
  const { text, notation } = input;
  const [isPlain] = useState(
    // Only the code editor shows invisible characters.
    (notation === "string" && !invisible.test(text)) ||
      (notation === "json" && /^[\w.+-]+$/.test(text)),
  );
  const field = useRef<HTMLTextAreaElement>(null);
  useEffect(() => {
    if (takesFocus) field.current?.focus();
  }, []);
  if (isPlain) {
    return (
      <label class="field">
        {labels[notation]}
        <textarea
          ref={field}
          value={text}
          onInput={(event) => onInput(event.currentTarget.value)}
          rows={Math.min(24, text.split("\n").length + 1)}
          spellcheck={false}
        />
      </label>
    );
  }
  const language =
    notation === "json"
      ? "json"
      : notation === "yaml" || /yaml/i.test(contentType)
        ? "yaml"
        : "text";
  return (
    <div class="field">
      <span aria-hidden="true">{labels[notation]}</span>
      <CodeField
        label={labels[notation]}
        language={language}
        initialText={text}
        takesFocus={takesFocus}
        onInput={onInput}
      />
    </div>
  );
}
