// Durations and sizes that the user enters as an amount and a unit.
import { timeUnits } from "../../../core/base/units.ts";
import { counted } from "../words.ts";
import { Select, TextField } from "./forms.tsx";

/** Factors by the unit's name in the singular, smallest first. */
type Units = Readonly<Record<string, number>>;
/** An empty amount means that the quantity is not set. */
export type Quantity = { readonly amount: string; readonly unit: string };

/**
 * Uses the largest unit that loses nothing, so that saving a form keeps the values that the user
 * did not edit.
 */
export function quantityOf(value: number | undefined, units: Units, defaultUnit: string): Quantity {
  if (value === undefined) return { amount: "", unit: defaultUnit };
  const [unit, factor] = Object.entries(units).findLast(([, factor]) => value % factor === 0) ?? [
    defaultUnit,
    1,
  ];
  return { amount: String(value / factor), unit };
}

export function numberOf({ amount, unit }: Quantity, units: Units): number | undefined {
  return amount === "" ? undefined : Number(amount) * (units[unit] ?? 1);
}

/** `90 days`, `36 hours`. */
export function duration(ms: number): string {
  const { amount, unit } = quantityOf(ms, timeUnits, "day");
  return counted(Number(amount), unit);
}

export function QuantityField(props: {
  readonly label: string;
  readonly placeholder: string;
  readonly units: Units;
  readonly value: Quantity;
  readonly onChange: (value: Quantity) => void;
}) {
  const { label, placeholder, units, value, onChange } = props;
  return (
    <TextField
      label={label}
      placeholder={placeholder}
      isCount
      value={value.amount}
      onInput={(amount) => onChange({ ...value, amount })}
    >
      <Select
        label={`${label}: unit`}
        isLabelHidden
        options={Object.keys(units).map((unit) => [unit, `${unit}s`] as const)}
        value={value.unit}
        onChange={(unit) => onChange({ ...value, unit })}
      />
    </TextField>
  );
}
