import { useId } from "preact/hooks";
import { useCommentRule } from "./protection.ts";

/** The comment for new values of `keys`. The form cannot be submitted without it if a policy requires one. */
export function CommentField(props: {
  readonly keys: readonly string[];
  readonly hint?: string | undefined;
  readonly value: string;
  readonly onInput: (value: string) => void;
}) {
  const { keys, value, onInput } = props;
  const id = useId();
  const rule = useCommentRule(keys);
  const hint = [rule, props.hint].filter(Boolean).join(" ");
  return (
    <div class="field comment">
      <label for={id}>Comment ({rule === undefined ? "optional" : "required"})</label>
      <input
        id={id}
        value={value}
        maxLength={300}
        required={rule !== undefined}
        aria-describedby={`${id}-hint`}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
      <small id={`${id}-hint`}>{hint}</small>
    </div>
  );
}
