import { useState } from "preact/hooks";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { ok } from "../../../core/base/result.ts";
import { schemaRoot } from "../../../core/machine/rule-keys.ts";
import { allOf } from "../../shared/doctor/admin-tokens.ts";
import { textOf } from "../changes/content.ts";
import { client } from "../cluster.ts";
import { lazy } from "../design/lazy.tsx";
import { useViolation } from "../editor/use-violation.ts";
import { isJson } from "../json-text.ts";
import { ActionDialog, Checkbox, formError } from "./forms.tsx";
import { both } from "./loading.ts";
import { CommentField, nameOf, PrefixField, type Rule, RulesPage, saveRule } from "./rules.tsx";

const CodeField = lazy(async () => (await import("../editor/code-field.tsx")).CodeField);

const template = '{\n  "type": "object",\n  "properties": {}\n}';
const notJson = "The schema is not valid JSON.";

export function Schemas() {
  return (
    <RulesPage
      title="Schemas"
      noun="schema"
      root={schemaRoot}
      summary="The cluster rejects a value that violates the JSON Schema of its prefix."
      effect="The keys stay, and this schema no longer validates them."
      read={() => both(allOf(client.config.schemas.list), Promise.resolve(ok(undefined)))}
      columns={() => ({
        Schema: ({ value }) => (
          <code class="excerpt">{jsonAsWritten.stringify(value).slice(0, 400)}</code>
        ),
      })}
      Form={SchemaForm}
    />
  );
}

function SchemaForm({ rule }: { readonly rule: Rule | undefined }) {
  const initialText = rule === undefined ? template : textOf(rule);
  const [prefix, setPrefix] = useState(rule?.prefix ?? "");
  const [text, setText] = useState(initialText);
  const [force, setForce] = useState(false);
  const [comment, setComment] = useState("");
  const [key, isEdited, isValid] = [schemaRoot + prefix, text !== initialText, isJson(text)];
  // A check reads every value under the prefix, so the template is not checked.
  const violation = useViolation(
    key,
    isValid && (isEdited || rule !== undefined) ? text : undefined,
    "application/json",
  );
  return (
    <ActionDialog
      title={rule === undefined ? "New schema" : `Edit the schema for ${nameOf(prefix)}`}
      action="Save"
      isEdited={isEdited}
      run={async () =>
        isValid ? saveRule(key, text, { before: rule, comment, force }) : formError(notJson)
      }
      notice={`Saved the schema for ${nameOf(prefix)}.`}
    >
      {rule === undefined && <PrefixField value={prefix} onInput={setPrefix} />}
      <div class="field wide">
        <span aria-hidden="true">JSON Schema</span>
        <CodeField
          label="JSON Schema"
          language="json"
          initialText={initialText}
          takesFocus={rule !== undefined}
          onInput={setText}
        />
      </div>
      <p class="violation" role="status">
        {isValid ? violation : notJson}
      </p>
      <Checkbox
        label="Save even if existing values violate it"
        hint="Those values stay in place. The next write to each must satisfy the schema."
        isChecked={force}
        onChange={setForce}
      />
      <CommentField value={comment} onInput={setComment} />
    </ActionDialog>
  );
}
