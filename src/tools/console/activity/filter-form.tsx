import { useEffect, useState } from "preact/hooks";
import { dayMs } from "../../../core/base/units.ts";
import { endOfSecond, type FilterText, isLiveOnly, kinds, localTime, periods } from "./filter.ts";

/** A choice from a list applies at once, and typed text when the form is submitted. */
export function FilterForm(props: {
  readonly applied: FilterText;
  readonly onApply: (filter: FilterText) => void;
}) {
  const { applied, onApply } = props;
  const [filter, setFilter] = useState(applied);
  useEffect(() => setFilter(applied), [JSON.stringify(applied)]);
  const isRange = !periods.has(filter.since) || filter.until !== "";
  const hasHistory = !isLiveOnly(filter.kind);
  const choosePeriod = (period: string) =>
    onApply({
      ...filter,
      since: period === "range" ? isoTime(localTime(Date.now() - dayMs)) : period,
      until: "",
    });
  const timeField = (label: string, name: "since" | "until") => (
    <label class="field time">
      {label}
      <input
        type="datetime-local"
        step={1}
        max="9999-12-31T00:00"
        required={name === "since"}
        // A controlled value would clear the other segments while one of them is being typed.
        defaultValue={localTime(applied[name])}
        key={applied[name]}
        onInput={({ currentTarget: { value } }) =>
          setFilter({ ...filter, [name]: isoTime(name === "until" ? endOfSecond(value) : value) })
        }
      />
    </label>
  );
  return (
    <form
      class="toolbar activity-filter"
      aria-label="Filters"
      onSubmit={(event) => {
        event.preventDefault();
        onApply({ ...filter, author: filter.author.trim() });
      }}
    >
      <label class="field">
        Prefix
        <input
          id="search"
          placeholder="Any prefix"
          spellcheck={false}
          disabled={filter.kind === "members"}
          value={filter.prefix}
          onInput={(event) => setFilter({ ...filter, prefix: event.currentTarget.value })}
        />
      </label>
      <label class="field">
        Author
        <input
          placeholder="Any name or principal"
          spellcheck={false}
          disabled={!hasHistory}
          value={filter.author}
          onInput={(event) => setFilter({ ...filter, author: event.currentTarget.value })}
        />
      </label>
      <label class="field">
        Kind
        <select
          value={filter.kind}
          onChange={(event) => onApply({ ...filter, kind: event.currentTarget.value })}
        >
          {Object.entries(kinds).map(([kind, label]) => (
            <option value={kind} key={kind}>
              {label}
            </option>
          ))}
        </select>
      </label>
      <label class="field">
        Time
        <select
          value={isRange ? "range" : filter.since}
          disabled={!hasHistory}
          onChange={(event) => choosePeriod(event.currentTarget.value)}
        >
          {[...periods].map(([period, { label }]) => (
            <option value={period} key={period}>
              {label}
            </option>
          ))}
          <option value="range">Custom range</option>
        </select>
      </label>
      {isRange && hasHistory && timeField("From", "since")}
      {isRange && hasHistory && timeField("Until (optional)", "until")}
      <button type="submit">Filter</button>
      <label class="routine soft">
        <input
          type="checkbox"
          disabled={!hasHistory}
          checked={filter.routine !== ""}
          onChange={(event) =>
            onApply({ ...filter, routine: event.currentTarget.checked ? "shown" : "" })
          }
        />
        Show counters and Keyhold's own keys
      </label>
    </form>
  );
}

/** The URL holds UTC, so that a shared link means the same range in every time zone. */
function isoTime(time: string | number): string {
  const date = new Date(time);
  return Number.isNaN(date.getTime()) ? "" : date.toISOString();
}
