import { assert, unreachable } from "../../../src/core/base/assert.ts";
import { type TableWrite, tableNames } from "../../../src/core/machine/state/tables.ts";
import type { SnapshotMeta } from "../../../src/core/raft/types.ts";
import type {
  SnapshotSink,
  SnapshotSource,
  SnapshotStore,
} from "../../../src/core/replica/snapshots/snapshot-transfer.ts";
import { MemoryTables } from "../../contracts/memory-tables.ts";
import type { DiskModel, StateImage } from "./disk-model.ts";
import { StateHash } from "./state-hash.ts";

/**
 * A chunk's content. The bytes sent are a placeholder, one per row, so that a transfer has a size.
 */
type ChunkContent =
  | { readonly kind: "head"; readonly meta: SnapshotMeta }
  | { readonly kind: "rows"; readonly rows: readonly TableWrite[] }
  | { readonly kind: "end"; readonly rows: number };

const contents = new WeakMap<Uint8Array, ChunkContent>();

/** Resolves in the process after one disk latency, or never if the process has exited. */
type Worked = () => Promise<void>;

/** The number of chunks into which a snapshot's rows are split. */
const chunksOfRows = 5;

/** Reads one process's snapshots in chunks, and assembles the snapshot that it receives. */
export class SimSnapshotStore implements SnapshotStore {
  readonly #disk: DiskModel;
  readonly #worked: Worked;
  readonly #sources = new Set<SnapshotSource>();
  #sink: StateSink | null = null;

  constructor(disk: DiskModel, worked: Worked) {
    this.#disk = disk;
    this.#worked = worked;
  }

  /** The number of snapshots that are being read. */
  get openSources(): number {
    return this.#sources.size;
  }

  /** As in production, installing a snapshot invalidates the readers of the previous state. */
  openSnapshot({ meta }: { readonly meta: SnapshotMeta }): SnapshotSource {
    const disk = this.#disk;
    const { installs } = disk.counts;
    const chunks = chunksOf(disk.knownImage(meta));
    const source: SnapshotSource = {
      read: (sequence) => {
        assert(this.#sources.has(source), "read of a closed snapshot");
        if (disk.counts.installs !== installs) throw new Error("the state was replaced");
        return chunks[sequence] ?? null;
      },
      close: () => void this.#sources.delete(source),
    };
    this.#sources.add(source);
    return source;
  }

  beginSnapshot(): SnapshotSink {
    const before = this.#sink;
    // An installed snapshot does not block the next transfer.
    const isGone =
      before === null || (before.image !== null && this.#disk.received !== before.image);
    assert(isGone, "a snapshot is being received");
    this.#sink = new StateSink(this.#disk, this.#worked);
    return this.#sink;
  }

  async discardSnapshot(): Promise<void> {
    const sink = this.#sink;
    if (sink === null) return;
    this.#sink = null;
    if (sink.image !== null && this.#disk.received === sink.image) this.#disk.receive(null);
    await this.#worked();
  }
}

class StateSink implements SnapshotSink {
  readonly #disk: DiskModel;
  readonly #worked: Worked;
  readonly #tables = new MemoryTables();
  readonly #hash = new StateHash();
  #rows = 0;
  nextSequence = 0;
  meta: SnapshotMeta | undefined;
  /** Set when the snapshot is complete. */
  image: StateImage | null = null;

  constructor(disk: DiskModel, worked: Worked) {
    this.#disk = disk;
    this.#worked = worked;
  }

  get complete(): boolean {
    return this.image !== null;
  }

  async write(chunk: Uint8Array): Promise<void> {
    const sequence = this.nextSequence;
    const content = contents.get(chunk);
    // As in production, a chunk identifies neither its transfer nor its position among the rows.
    if (content === undefined || (content.kind === "head") !== (sequence === 0) || this.complete)
      throw new Error(`chunk ${sequence} is out of order, or damaged`);
    await this.#worked();
    if (this.#disk.isFull()) throw new Error("no room");
    this.nextSequence++;
    switch (content.kind) {
      case "head":
        this.meta = content.meta;
        return;
      case "rows":
        for (const row of content.rows) this.#take(row);
        return;
      case "end":
        this.#end(content.rows);
        return;
      default:
        unreachable(content);
    }
  }

  #take(row: TableWrite): void {
    if (row.record !== undefined) this.#tables.put(row.table, row.key, row.record);
    this.#hash.update(row);
    this.#rows++;
  }

  #end(rows: number): void {
    if (rows !== this.#rows || this.meta === undefined)
      throw new Error(`it has ${this.#rows} rows, not ${rows}`);
    this.image = { meta: this.meta, tables: this.#tables, hash: this.#hash };
    this.#disk.receive(this.image);
  }
}

/** Splits a snapshot into a header, row chunks and a trailer. */
function chunksOf({ meta, tables }: StateImage): readonly Uint8Array[] {
  const rows = tableNames.flatMap((table) =>
    [...tables.range(table, {})].map(([key, record]) => ({ table, key, record }) as TableWrite),
  );
  const perChunk = Math.max(1, Math.ceil(rows.length / chunksOfRows));
  const parts: ChunkContent[] = [{ kind: "head", meta }];
  for (let from = 0; from < rows.length; from += perChunk)
    parts.push({ kind: "rows", rows: rows.slice(from, from + perChunk) });
  parts.push({ kind: "end", rows: rows.length });
  return parts.map((content) => {
    const chunk = new Uint8Array(content.kind === "rows" ? content.rows.length : 1);
    contents.set(chunk, content);
    return chunk;
  });
}
