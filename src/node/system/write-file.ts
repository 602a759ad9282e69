/**
 * Writes small files whole. Their content is durable on return, and their name once the caller has
 * synced the directory.
 */
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { open, rename, rm } from "node:fs/promises";

type FileOptions = {
  /** Default: 0600. */
  readonly mode?: number;
  /** Runs between the write and the sync, for example to set the owner. */
  readonly onWritten?: (fd: number) => void;
};

/**
 * Writes a temporary file and renames it to `path`, so that a reader or a crash finds either the old
 * content or the new. If several processes may write at once, each needs its own `temporary` path.
 */
export function writeAtomically(
  path: string,
  text: string,
  { temporary = `${path}.new`, ...options }: FileOptions & { readonly temporary?: string } = {},
): void {
  writeNew(temporary, text, options);
  renameSync(temporary, path);
}

/** `writeAtomically` for a node that is serving. */
export async function writeAtomicallyAsync(path: string, text: string): Promise<void> {
  await writeNewAsync(`${path}.new`, text);
  await rename(`${path}.new`, path);
}

/** Writes a new file, replacing any leftover from a crash. By default only its owner can read it. */
export function writeNew(
  path: string,
  text: string,
  { mode = 0o600, onWritten }: FileOptions = {},
): void {
  // An existing file would keep its mode.
  rmSync(path, { force: true });
  const fd = openSync(path, "wx", mode);
  try {
    // Continues after a short write, which is what a nearly full disk returns first.
    writeFileSync(fd, text);
    onWritten?.(fd);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/** `writeNew` for a node that is serving. */
export async function writeNewAsync(path: string, text: string): Promise<void> {
  await rm(path, { force: true });
  const handle = await open(path, "wx", 0o600);
  try {
    await handle.writeFile(text);
    await handle.sync();
  } finally {
    await handle.close();
  }
}
