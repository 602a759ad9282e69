export type PartLimits<Item> = {
  readonly countMax: number;
  readonly bytesMax: number;
  readonly bytesOf: (item: Item) => number;
};

/** Splits `items`, in order, into parts within both limits. A larger item gets a part of its own. */
export function splitIntoParts<Item>(
  items: readonly Item[],
  { countMax, bytesMax, bytesOf }: PartLimits<Item>,
): readonly (readonly Item[])[] {
  const parts: Item[][] = [];
  let bytes = 0;
  for (const item of items) {
    const size = bytesOf(item);
    const last = parts.at(-1);
    const fits = last !== undefined && last.length < countMax && bytes + size <= bytesMax;
    if (fits) last.push(item);
    else parts.push([item]);
    bytes = fits ? bytes + size : size;
  }
  return parts;
}
