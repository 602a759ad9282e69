/**
 * Like `{ ...record, ...more }`, for hot paths. On Node.js 20 the spread is ten times slower and creates a new hidden class each
 * time, which also slows down every reader of the result.
 */
export function extended<Base extends object, const More extends object>(record: Base, more: More): Base & More {
  return Object.assign({}, record, more);
}
