/**
 * This file adds fields to a record where that happens for every request.
 */

/**
 * A copy of `record` with the fields of `more`. On Node.js 20, `{ ...record, added }` takes ten times as long, and makes a new hidden class each
 * time, which slows down all that reads the result.
 */
export function extended<Base extends object, const More extends object>(record: Base, more: More): Base & More {
  return Object.assign({}, record, more);
}
