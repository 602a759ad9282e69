// The fields for the steps and the labels of a new rollout.
import type { Rollout, RolloutStep } from "../../../../openapi/client/index.ts";
import { units } from "../changes/rollout-text.ts";

export type StepInput = {
  readonly id: number;
  readonly percent: string;
  readonly amount: string;
  readonly unit: Unit;
};
export type LabelInput = { readonly id: number; readonly name: string; readonly value: string };
type Unit = keyof typeof units;
type Rows<Row> = {
  readonly rows: readonly Row[];
  readonly onChange: (rows: readonly Row[]) => void;
};

const stepsMax = 16;
const stepMsMax = 30 * units.days;
const labelsMax = 8;

const defaultSteps: readonly StepInput[] = [
  { id: 0, percent: "10", amount: "30", unit: "minutes" },
  { id: 1, percent: "50", amount: "", unit: "minutes" },
];

/** The current and the later steps of `running`, so that no client loses its value. */
export function initialSteps(running: Rollout | undefined): readonly StepInput[] {
  if (running === undefined) return defaultSteps;
  return running.steps.slice(running.step).map(({ percent, forMs }, id) => {
    const names = Object.keys(units) as Unit[];
    const unit =
      names.findLast((name) => (forMs ?? units.minutes) % units[name] === 0) ?? "seconds";
    const amount = forMs === undefined ? "" : String(Math.ceil(forMs / units[unit]));
    return { id, percent: String(percent), amount, unit };
  });
}

export function initialLabels(running: Rollout | undefined): readonly LabelInput[] {
  return Object.entries(running?.labels ?? {}).map(([name, value], id) => ({ id, name, value }));
}

export function stepOf({ percent, amount, unit }: StepInput): RolloutStep {
  return {
    percent: Number(percent),
    ...(amount === "" ? {} : { forMs: Number(amount) * units[unit] }),
  };
}

export function StepFields(props: Rows<StepInput>) {
  const { rows } = props;
  const { add, update, remove } = editorOf(props);
  return (
    <fieldset>
      <legend>Steps</legend>
      {rows.map((row, index) => (
        <div class="plan-row" key={row.id}>
          <input
            type="number"
            aria-label={`Percent of clients in step ${index + 1}`}
            required
            min={0}
            max={100}
            value={row.percent}
            onInput={(event) => update(row, { percent: event.currentTarget.value })}
          />
          <span aria-hidden="true">% for</span>
          <input
            type="number"
            aria-label={`Duration of step ${index + 1}`}
            required={index < rows.length - 1}
            min={1}
            max={stepMsMax / units[row.unit]}
            value={row.amount}
            onInput={(event) => update(row, { amount: event.currentTarget.value })}
          />
          <select
            aria-label={`Unit of step ${index + 1}`}
            value={row.unit}
            onChange={(event) => update(row, { unit: event.currentTarget.value as Unit })}
          >
            {Object.keys(units).map((unit) => (
              <option key={unit}>{unit}</option>
            ))}
          </select>
          {rows.length > 1 && (
            <Remove label={`Remove step ${index + 1}`} onRemove={() => remove(row)} />
          )}
        </div>
      ))}
      <div class="actions">
        <button
          type="button"
          disabled={rows.length >= stepsMax}
          onClick={() => add({ percent: "", amount: "", unit: "minutes" })}
        >
          Add step
        </button>
        <span class="soft denial">
          {rows.at(-1)?.amount === ""
            ? "The last step has no duration, so it lasts until you raise, promote or abort."
            : "After the last step, the new value is promoted. Clear its duration to decide yourself."}
        </span>
      </div>
    </fieldset>
  );
}

export function LabelFields(props: Rows<LabelInput>) {
  const { rows } = props;
  const { add, update, remove } = editorOf(props);
  const field = (row: LabelInput, index: number, part: "name" | "value", example: string) => (
    <input
      aria-label={`Label ${index + 1} ${part}`}
      placeholder={example}
      required={part === "name"}
      maxLength={256}
      spellcheck={false}
      value={row[part]}
      onInput={(event) => update(row, { [part]: event.currentTarget.value })}
    />
  );
  return (
    <fieldset>
      <legend>Labels (optional)</legend>
      {rows.map((row, index) => (
        <div class="plan-row" key={row.id}>
          {field(row, index, "name", "ring")}
          <span aria-hidden="true">=</span>
          {field(row, index, "value", "canary")}
          <Remove label={`Remove label ${index + 1}`} onRemove={() => remove(row)} />
        </div>
      ))}
      <div class="actions">
        <button
          type="button"
          disabled={rows.length >= labelsMax}
          onClick={() => add({ name: "", value: "" })}
        >
          Add label
        </button>
        <span class="soft denial">
          Clients that have all of the labels get the new value in every step.
        </span>
      </div>
    </fieldset>
  );
}

function Remove({ label, onRemove }: { readonly label: string; readonly onRemove: () => void }) {
  return (
    <button
      type="button"
      class="plain"
      aria-label={label}
      onClick={(event) => {
        const add = event.currentTarget
          .closest("fieldset")
          ?.querySelector<HTMLElement>(".actions button");
        onRemove();
        // This button goes with its row. Add may be disabled until the next render.
        setTimeout(() => add?.focus());
      }}
    >
      Remove
    </button>
  );
}

function editorOf<Row extends { readonly id: number }>({ rows, onChange }: Rows<Row>) {
  return {
    add: (fields: Omit<Row, "id">) =>
      onChange([...rows, { ...fields, id: (rows.at(-1)?.id ?? 0) + 1 } as Row]),
    update: (row: Row, fields: Partial<Row>) =>
      onChange(rows.map((other) => (other === row ? { ...row, ...fields } : other))),
    remove: (row: Row) => onChange(rows.filter((other) => other !== row)),
  };
}
