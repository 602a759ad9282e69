/** Arranges keys as a tree, splitting them at slashes. */

/** A key, a shared prefix, or both. */
export type Branch<Item> = {
  /** The row's label: `db`, or `db/pool` if nothing else is under `db`. */
  readonly name: string;
  /** Up to and including this part. */
  readonly path: string;
  readonly item: Item | undefined;
  readonly children: readonly Branch<Item>[];
  /** The number of keys in this subtree. */
  readonly count: number;
};

type Keyed = { readonly key: string };

/** Builds the tree. A chain of single children collapses into one row. */
export function treeOf<Item extends Keyed>(items: readonly Item[]): readonly Branch<Item>[] {
  // Sort the slash lowest, so that the children of `a` come before `a-b`.
  const rank = ({ key }: Item) => key.replaceAll("/", "\u0000");
  return branchesOf(
    items
      .map((item) => ({ item, rank: rank(item) }))
      .sort((a, b) => (a.rank < b.rank ? -1 : 1))
      .map(({ item }) => item),
    "",
  );
}

function branchesOf<Item extends Keyed>(items: readonly Item[], path: string): readonly Branch<Item>[] {
  const branches: Branch<Item>[] = [];
  for (let start = 0; start < items.length; ) {
    const first = items[start];
    if (first === undefined) break;
    const name = first.key.slice(path.length).split("/", 1)[0] ?? "";
    const here = path + name;
    const below = `${here}/`;
    let end = start;
    while (end < items.length && (items[end]?.key === here || items[end]?.key.startsWith(below))) end++;
    branches.push(branchOf(items.slice(start, end), { name, here }));
    start = end;
  }
  return branches;
}

function branchOf<Item extends Keyed>(
  items: readonly Item[],
  { name, here }: { readonly name: string; readonly here: string },
): Branch<Item> {
  const item = items[0]?.key === here ? items[0] : undefined;
  const children = branchesOf(item === undefined ? items : items.slice(1), `${here}/`);
  const [only] = children;
  if (item === undefined && only !== undefined && children.length === 1) return { ...only, name: `${name}/${only.name}` };
  return { name, path: here, item, children, count: items.length };
}
