/** A paginated, auto-refreshing table of named items, with a remove button and an add form. */
import { useState } from "preact/hooks";
import type { Result } from "../../src/base/result.ts";
import { usePolled } from "./countdown.tsx";
import { Confirm, Problem } from "./parts.tsx";

type Outcome<Value = unknown> = Promise<Result<Value, { readonly detail: string }>>;
/** `fields` are labels with examples. `run` receives the entered values in the same order. */
type Form = {
  readonly action: string;
  readonly fields: Readonly<Record<string, string>>;
  readonly run: (values: readonly string[]) => Outcome;
};
type Removal = { readonly action: string; readonly warning: string; readonly run: (name: string) => Outcome };

const limit = 25;

/** The first cell of an item is its name. */
export function Listing<Item>(props: {
  readonly title: string;
  readonly heads: readonly string[];
  readonly read: (page: {
    limit: number;
    cursor?: string;
  }) => Outcome<{ readonly items: readonly Item[]; readonly cursor: string | null }>;
  readonly cellsOf: (item: Item) => readonly string[];
  readonly removal?: Removal;
  readonly form?: Form;
}) {
  const { title, heads, read, cellsOf, removal, form } = props;
  const [cursor, setCursor] = useState<string>();
  const [done, setDone] = useState<{ readonly count: number; readonly problem?: string }>({ count: 0 });
  const page = usePolled(() => read({ limit, ...(cursor && { cursor }) }), `${cursor} ${done.count}`)?.value;
  const tell = async (outcome: Outcome) => {
    const result = await outcome;
    setDone(({ count }) => ({ count: count + 1, ...(result.ok ? {} : { problem: result.error.detail }) }));
  };
  const next = page?.ok ? page.value.cursor : null;
  return (
    <section class="listing" aria-label={title}>
      <h2>{title}</h2>
      {page?.ok === false && <p class="soft">{page.error.detail}</p>}
      {page?.ok && <Rows heads={heads} rows={page.value.items.map(cellsOf)} removal={removal} tell={tell} />}
      {cursor !== undefined && (
        <button type="button" class="plain" onClick={() => setCursor(undefined)}>
          First page
        </button>
      )}
      {next !== null && (
        <button type="button" class="plain" onClick={() => setCursor(next)}>
          Next page
        </button>
      )}
      {form !== undefined && <Fields {...form} tell={tell} />}
      <Problem text={done.problem} />
    </section>
  );
}

type Telling = { readonly tell: (outcome: Outcome) => Promise<void> };
type Table = {
  readonly heads: readonly string[];
  readonly rows: readonly (readonly string[])[];
  readonly removal: Removal | undefined;
};

function Rows({ heads, rows, removal, tell }: Table & Telling) {
  if (rows.length === 0) return <p class="soft">None yet.</p>;
  return (
    <div class="scroll">
      <table>
        <thead>
          <tr>
            {heads.map((head) => (
              <th scope="col" key={head}>
                {head}
              </th>
            ))}
            {removal && <td />}
          </tr>
        </thead>
        <tbody>
          {rows.map(([name = "", ...cells]) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              {heads.slice(1).map((head, column) => (
                <td data-label={head} key={head}>
                  {cells[column]}
                </td>
              ))}
              {removal && <Remove {...removal} name={name} tell={tell} />}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Remove({ name, action, warning, run, tell }: Removal & Telling & { readonly name: string }) {
  const [isAsked, setAsked] = useState(false);
  const confirm = () => {
    setAsked(false);
    void tell(run(name));
  };
  return (
    <td class="removal">
      <button type="button" class="plain" aria-label={`${action} ${name}`} onClick={() => setAsked(true)}>
        {action}
      </button>
      {isAsked && (
        <Confirm title={`${action} ${name}?`} action={action} onConfirm={confirm} onCancel={() => setAsked(false)}>
          <p>{warning}</p>
        </Confirm>
      )}
    </td>
  );
}

function Fields({ action, fields, run, tell }: Form & Telling) {
  const submit = (event: Event & { readonly currentTarget: HTMLFormElement }) => {
    event.preventDefault();
    const entered = new FormData(event.currentTarget);
    void tell(run(Object.keys(fields).map((label) => String(entered.get(label)).trim())));
  };
  return (
    <form class="fields" onSubmit={submit}>
      {Object.entries(fields).map(([label, example]) => (
        <label key={label}>
          {label} <input name={label} placeholder={example} required autocomplete="off" spellcheck={false} />
        </label>
      ))}
      <button type="submit">{action}</button>
    </form>
  );
}
