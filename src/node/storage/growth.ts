/**
 * An upper bound on how far a write may extend LMDB's file. LMDB is copy-on-write: it writes a new
 * page and puts the old one on a free list, which takes pages too. The bound assumes that every
 * page is new and every list is rewritten, so it holds for puts and removals of any size.
 * `test/src/node/storage/growth.test.ts` compares it with LMDB's behaviour.
 */

/** A page header, and a row header including its slot in the page index. */
const pageHeadBytes = 24;
const rowHeadBytes = 10;
/** Bytes of a page number in a list of free pages. */
const listedBytes = 8;
/**
 * Writing the free list may change it, which makes LMDB retry. Each attempt may leave its pages
 * unused.
 */
const listAttempts = 4;
/** An allowance for the tree of roots and for rounding. */
const pagesPerWrite = 64;

/** LMDB's statistics of one tree, in pages. */
export type TreeShape = {
  readonly treeDepth: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
};

/** What a write does to one tree. */
export type TreeChange = {
  readonly shape: TreeShape;
  /**
   * Rows put or removed at arbitrary keys. Each may be on a different page and change a
   * neighbouring one.
   */
  readonly scattered: number;
  /** Bytes that go into the pages of the tree: small rows, and the keys of large ones. */
  readonly bytesInPages: number;
  /** Overflow pages of large rows. */
  readonly ownPages: number;
};

/** How a row divides between tree pages and overflow pages. */
export function rowSpace(
  keyBytes: number,
  recordBytes: number,
  pageBytes: number,
): Pick<TreeChange, "bytesInPages" | "ownPages"> {
  // A larger row gets overflow pages, because two rows must fit into a page.
  const rowBytesInPage = Math.floor((pageBytes - pageHeadBytes) / 2) - rowHeadBytes;
  if (keyBytes + recordBytes <= rowBytesInPage)
    return { bytesInPages: rowHeadBytes + keyBytes + recordBytes, ownPages: 0 };
  return {
    bytesInPages: rowHeadBytes + keyBytes + listedBytes,
    ownPages: Math.ceil((pageHeadBytes + recordBytes) / pageBytes),
  };
}

/**
 * The maximum growth of the file: every page that the write changes, creates or lists as free.
 * `free` is the free-list tree. A file keeps the page size of the system that created it, which is
 * 16 KiB or more on many ARM machines.
 */
export function growthBytes(
  changes: readonly TreeChange[],
  free: TreeShape,
  pageBytes: number,
): number {
  let pages = 0;
  let freed = 0;
  for (const { shape, scattered, bytesInPages, ownPages } of changes) {
    const touched = pagesTouched(shape, scattered);
    // Each changed page may split, and new rows fill pages only half, on every level.
    const added = 2 * Math.ceil(bytesInPages / pageBytes) * (shape.treeDepth + 1);
    pages += 2 * touched + added + ownPages + 1;
    freed += touched + shape.overflowPages;
  }
  const listed = pagesOf(free);
  const list = Math.ceil(((freed + listed) * listedBytes) / pageBytes) + listed;
  return (pages + listAttempts * list + pagesPerWrite) * pageBytes;
}

/**
 * A row changes the path from the root to its page, a removed one also the neighbouring page;
 * together at most all pages of the tree.
 */
function pagesTouched(
  { treeDepth, treeBranchPageCount, treeLeafPageCount }: TreeShape,
  rows: number,
): number {
  return (
    Math.min(2 * rows, treeLeafPageCount) + Math.min(2 * rows * treeDepth, treeBranchPageCount)
  );
}

function pagesOf({ treeBranchPageCount, treeLeafPageCount, overflowPages }: TreeShape): number {
  return treeBranchPageCount + treeLeafPageCount + overflowPages;
}
