/**
 * Builds a state from the chunks of a snapshot, beside the current one. It takes effect only when
 * the storage installs it.
 */
import { assert, messageOf, unreachable } from "../../core/base/assert.ts";
import { type TableName, tableNames } from "../../core/machine/state/tables.ts";
import type { SnapshotMeta } from "../../core/raft/types.ts";
import { beginState, discardState, type StateDirectory } from "./directory.ts";
import { Environment } from "./environment.ts";
import { isOutOfSpace, StorageError } from "./errors.ts";
import type { LmdbStorageOptions } from "./options.ts";
import { decodeChecked, RecordEncoder, verifyChecksum } from "./records.ts";
import { tablesFormats } from "./rows.ts";
import { type SnapshotChunk, snapshotChunk } from "./snapshot-format.ts";

type Staged = { readonly stateDirectory: StateDirectory; readonly environment: Environment };

/** One snapshot that is being received. */
export class SnapshotSink {
  readonly #options: LmdbStorageOptions;
  readonly #onEnded: (hasFit: boolean) => void;
  /** Created by the first chunk. */
  #staged: Promise<Staged> | undefined;
  #meta: SnapshotMeta | undefined;
  #nextSequence = 0;
  #rows = 0;
  #complete = false;

  /** `onEnded` is called when the snapshot is complete, or when the disk is full. */
  constructor(options: LmdbStorageOptions, onEnded: (hasFit: boolean) => void) {
    this.#onEnded = onEnded;
    this.#options = options;
  }

  /** The number of the next chunk; an interrupted transfer continues there. */
  get nextSequence(): number {
    return this.#nextSequence;
  }

  /** Whether the last chunk has been written. */
  get complete(): boolean {
    return this.#complete;
  }

  /** Describes the state; undefined before the first chunk. */
  get meta(): SnapshotMeta | undefined {
    return this.#meta;
  }

  /**
   * Takes chunk `nextSequence`; resolves when it is on disk. Await one before writing the next.
   * Rejects with StorageError `badSnapshot` (damaged, out of order, or of another cluster), or with
   * DiskFull: then discard the sink and start over.
   */
  async write(bytes: Uint8Array): Promise<void> {
    try {
      await this.#write(bytes);
    } catch (error) {
      if (isOutOfSpace(error)) this.#onEnded(false);
      throw error;
    }
    if (this.#complete) this.#onEnded(true);
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const sequence = this.#nextSequence;
    const chunk = this.#parse(bytes, sequence);
    if ((chunk.kind === "head") !== (sequence === 0))
      throw bad(sequence, `a ${chunk.kind} chunk is out of order`);
    if (this.#complete) throw bad(sequence, "it comes after the end");
    this.#nextSequence++;
    switch (chunk.kind) {
      case "head":
        if (!tablesFormats.some((format) => format === chunk.formatVersion))
          throw bad(
            sequence,
            `it has format ${chunk.formatVersion}, not one of ${tablesFormats.join(", ")}`,
          );
        if (chunk.clusterId !== this.#options.clusterId)
          throw bad(sequence, `it belongs to cluster ${chunk.clusterId}`);
        this.#meta = chunk.meta;
        this.#staged = stage(this.#options);
        await this.#staged;
        return;
      case "rows":
        return this.#writeRows(chunk, sequence);
      case "end":
        if (chunk.rows !== this.#rows)
          throw bad(sequence, `${chunk.rows} rows were sent and ${this.#rows} received`);
        this.#complete = true;
        return;
      default:
        return unreachable(chunk);
    }
  }

  /** Closes the environment, and returns its directory if one was created. */
  async close(): Promise<StateDirectory | undefined> {
    const staged = await this.#staged?.catch(() => undefined);
    await staged?.environment.close();
    return staged?.stateDirectory;
  }

  async #writeRows(
    chunk: Extract<SnapshotChunk, { readonly kind: "rows" }>,
    sequence: number,
  ): Promise<void> {
    const { table: name, rows } = chunk;
    if (!isTableName(name)) throw bad(sequence, `there is no table ${name}`);
    assert(this.#staged !== undefined, "rows before the head");
    const { environment } = await this.#staged;
    const { cipher } = environment;
    const encoder = new RecordEncoder(cipher);
    const stored = rows.map(([key, checksummed]) => {
      const encoded = verifyChecksum(checksummed, name, key);
      return [key, cipher === undefined ? checksummed : encoder.wrap(encoded, name, key)] as const;
    });
    this.#rows += rows.length;
    const write = environment.plan();
    for (const [key, checksummed] of stored) write.table(name).put(key, checksummed);
    await environment.commit(write);
  }

  #parse(bytes: Uint8Array, sequence: number): SnapshotChunk {
    try {
      return snapshotChunk(decodeChecked(bytes, "snapshot", sequence));
    } catch (cause) {
      throw bad(sequence, messageOf(cause), cause);
    }
  }
}

async function stage(options: LmdbStorageOptions): Promise<Staged> {
  const stateDirectory = await beginState(options.directory);
  try {
    return { stateDirectory, environment: await Environment.open(stateDirectory.path, options) };
  } catch (error) {
    await discardState(stateDirectory);
    throw error;
  }
}

function isTableName(name: string): name is TableName {
  return (tableNames as readonly string[]).includes(name);
}

function bad(sequence: number, why: string, cause?: unknown): StorageError {
  return new StorageError("badSnapshot", `chunk ${sequence} of a snapshot cannot be used: ${why}`, {
    cause,
  });
}
