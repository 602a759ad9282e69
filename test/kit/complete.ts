/**
 * Returns `table`, and throws unless it has exactly one row for each of `kinds`. Tests are not
 * type-checked, so a type such as `Record<Kind, ...>` would not notice a new kind.
 */
export function complete<Table extends object>(kinds: readonly string[], table: Table): Table {
  const missing = kinds.filter((kind) => !Object.hasOwn(table, kind));
  if (missing.length > 0) throw new Error(`add a row to this table for: ${missing.join(", ")}`);
  const unknown = Object.keys(table).filter((kind) => !kinds.includes(kind));
  if (unknown.length > 0) throw new Error(`the product has no such kind: ${unknown.join(", ")}`);
  return table;
}
