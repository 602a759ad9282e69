import type { ComponentChildren } from "preact";

/** Cells by heading. The first column names the row, and one that is `false` is omitted. */
type Columns<Item> = Readonly<Record<string, false | ((item: Item) => ComponentChildren)>>;

/** A table whose rows become cards on a narrow screen. */
export function Table<Item>(props: {
  readonly label: string;
  readonly items: readonly Item[];
  readonly keyOf: (item: Item) => string | number;
  readonly columns: Columns<Item>;
}) {
  const { label, items, keyOf } = props;
  const columns = Object.entries(props.columns).flatMap(([head, cellOf]) => (cellOf ? [{ head, cellOf }] : []));
  return (
    <div class="scroll cards holds">
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map(({ head }) => (
              <th scope="col" key={head}>
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {items.map((item) => (
            <tr key={keyOf(item)}>
              {columns.map(({ head, cellOf }, index) =>
                index === 0 ? (
                  <th scope="row" key={head}>
                    {cellOf(item)}
                  </th>
                ) : (
                  <td data-label={head} key={head}>
                    <div>{cellOf(item)}</div>
                  </td>
                ),
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
