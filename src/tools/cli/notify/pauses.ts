/**
 * Passes on the items, and also yields a pause when none arrives within `waitMs()`. That is
 * undefined if the consumer has nothing to do in a pause. The caller closes `items`.
 */
export async function* withPauses<Item>(
  items: AsyncIterable<Item>,
  waitMs: () => number | undefined,
): AsyncIterable<Item | { readonly kind: "pause" }> {
  const iterator = items[Symbol.asyncIterator]();
  for (let next = iterator.next(); ;) {
    const ms = waitMs();
    let timer: NodeJS.Timeout | undefined;
    const paused = new Promise<undefined>((resolve) => {
      if (ms !== undefined) timer = setTimeout(() => resolve(undefined), ms);
    });
    const result = await Promise.race([next, paused]).finally(() => clearTimeout(timer));
    if (result?.done === true) return;
    yield result === undefined ? { kind: "pause" } : result.value;
    if (result !== undefined) next = iterator.next();
  }
}
