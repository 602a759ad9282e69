/**
 * Reads an own property only. Use it for keys that users choose, such as a node named
 * `constructor`.
 */
export function own<Value>(
  record: Readonly<Record<string, Value>>,
  key: string,
): Value | undefined {
  return Object.hasOwn(record, key) ? record[key] : undefined;
}
