import type { ComponentChildren } from "preact";

/** Cells by heading. The first column names the row, and one that is `false` is omitted. */
export type Columns<Item> = Readonly<Record<string, false | ((item: Item) => ComponentChildren)>>;

export type TableProps<Item> = {
  readonly label: string;
  readonly items: readonly Item[];
  readonly keyOf: (item: Item) => string | number;
  readonly columns: Columns<Item>;
  /** The buttons at the end of a row. */
  readonly actions?: (item: Item) => ComponentChildren;
};

/** A table whose rows become cards on a narrow screen. */
export function Table<Item>(props: TableProps<Item>) {
  const { label, items, keyOf, actions } = props;
  const columns = Object.entries(props.columns).flatMap(([head, cellOf]) =>
    cellOf ? [{ head, cellOf }] : [],
  );
  return (
    <div class="scroll">
      <table class="records" aria-label={label}>
        <thead>
          <tr>
            {columns.map(({ head }) => (
              <th scope="col" key={head}>
                {head}
              </th>
            ))}
            {actions && (
              <th scope="col">
                <span class="hidden">Actions</span>
              </th>
            )}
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
              {actions && (
                <td class="row-actions">
                  <div>{actions(item)}</div>
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

/** A second, quieter line in a cell. */
export function Detail({ children }: { readonly children: ComponentChildren }) {
  return <small class="detail">{children}</small>;
}
