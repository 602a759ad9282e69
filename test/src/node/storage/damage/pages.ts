/** Lists the pages of a sound LMDB file. It shares no code with the check that it helps to test. */

export const pageKinds = ["meta", "names", "branch", "leaf", "overflow", "free"] as const;
export type PageKind = (typeof pageKinds)[number];

/** Offsets in the file. */
export type PageNode = { at: number; keyAt: number; dataAt: number; key: string };

export type Page = {
  kind: PageKind;
  tree: string;
  at: number;
  nodes: PageNode[];
  /** The byte ranges that LMDB reads: the header, and each node's header, key and value. */
  fields: [from: number, below: number][];
};

export const pageBytesOf = (file: Buffer) => file.readUInt32LE(48);

/** The pages of the newest transaction, with its meta page first. */
export function pagesIn(file: Buffer): Page[] {
  const size = pageBytesOf(file);
  const long = (at: number) => Number(file.readBigInt64LE(at));
  const metas = [0, size].sort((a, b) => long(b + 152) - long(a + 152));
  const pages: Page[] = metas.map((at) => ({
    kind: "meta",
    tree: "",
    at,
    nodes: [],
    fields: [[at, at + 168]],
  }));
  const pending = [
    { tree: "free", number: long(metas[0] + 88) },
    { tree: "names", number: long(metas[0] + 136) },
  ];
  for (const { tree, number } of pending) {
    if (number === -1) continue;
    const add = (kind: PageKind, at: number, firstBytes: number): Page => {
      const own = tree === "free" || tree === "names" ? tree : kind;
      pages.push({
        kind: own,
        tree,
        at,
        nodes: [],
        fields: [
          [at, at + 24],
          [at + 24, at + 24 + firstBytes],
        ],
      });
      return pages.at(-1);
    };
    const start = number * size;
    const [isBranch, slotBytes] = [file[start + 18] === 1, file.readUInt16LE(start + 20)];
    const { nodes, fields } = add(isBranch ? "branch" : "leaf", start, slotBytes);
    for (let slot = 0; slot < slotBytes; slot += 2) {
      const at = start + 24 + file.readUInt16LE(start + 24 + slot);
      const [keyAt, dataAt] = [at + 8, at + 8 + file.readUInt16LE(at + 6)];
      const key = file.toString("utf8", keyAt, dataAt);
      const isLarge = !isBranch && file[at + 4] === 1;
      nodes.push({ at, keyAt, dataAt, key });
      fields.push([at, keyAt]);
      if (dataAt > keyAt) fields.push([keyAt, dataAt]);
      if (isBranch) pending.push({ tree, number: file.readUInt32LE(at) });
      else fields.push([dataAt, dataAt + (isLarge ? 24 : file.readUInt32LE(at))]);
      if (tree === "names" && !isBranch)
        pending.push({ tree: key.slice("table.".length, -1), number: long(dataAt + 40) });
      for (let i = 0; isLarge && i < long(dataAt + 16); i++)
        add("overflow", (long(dataAt) + i) * size, Math.min(size - 24, file.readUInt32LE(at)));
    }
  }
  return pages;
}
