/** Three lists, with `odd` as the first, the middle and the last item. */
export function atEachPosition(
  odd: unknown,
  [one, other]: readonly [unknown, unknown],
): unknown[][] {
  return [
    [odd, one, other],
    [one, odd, other],
    [one, other, odd],
  ];
}
