import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { writeAtomically } from "../../../node/system/write-file.ts";

type Modes = { readonly mode: number | undefined; readonly newMode: number };

/**
 * Writes `text` to the file that `path` names or links to, and keeps that file's owner and mode.
 * A new file gets `newMode`, and `mode` overrides both. Returns whether the content changed.
 *
 * The file is replaced atomically where a new file can take its place. Otherwise it is overwritten:
 * a device, a file with several hard links, a bind mount, a file in a read-only directory, or one
 * whose owner we cannot assign. Throws if it cannot be written.
 */
export function replaceFile(
  path: string,
  text: string,
  { mode, newMode = 0o644 }: Partial<Modes> = {},
): boolean {
  const old = fs.statSync(path, { throwIfNoEntry: false });
  const setMode = () => {
    if (mode !== undefined && old?.isFile() && (old.mode & 0o7777) !== mode)
      fs.chmodSync(path, mode);
  };
  if (old?.isFile() === true && fs.readFileSync(path).equals(Buffer.from(text))) {
    setMode();
    return false;
  }
  try {
    if (old === undefined || (old.isFile() && old.nlink === 1)) {
      renameInto(followLinks(path), text, old, { mode, newMode });
      return true;
    }
  } catch (error) {
    const code = error instanceof Error && "code" in error ? String(error.code) : "";
    if (old === undefined || !["EPERM", "EACCES", "EBUSY", "EROFS"].includes(code)) throw error;
  }
  setMode();
  fs.writeFileSync(path, text);
  return true;
}

function renameInto(
  path: string,
  text: string,
  old: fs.Stats | undefined,
  { mode, newMode }: Modes,
): void {
  const temporary = join(
    fs.realpathSync.native(dirname(path)),
    `.keyhold-${randomBytes(6).toString("hex")}`,
  );
  const exact = mode ?? (old && old.mode & 0o7777);
  const onWritten = (fd: number) => {
    // In this order, because chown clears the setuid and setgid bits.
    if (old !== undefined) fs.fchownSync(fd, old.uid, old.gid);
    if (exact !== undefined) fs.fchmodSync(fd, exact);
  };
  try {
    writeAtomically(path, text, {
      temporary,
      mode: exact === undefined ? newMode : 0o600,
      onWritten,
    });
  } finally {
    fs.rmSync(temporary, { force: true });
  }
}

/**
 * Unlike realpath, also follows a link whose target does not exist yet. The caller's stat has ruled
 * out a loop.
 */
function followLinks(path: string): string {
  if (fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return path;
  const target = fs.readlinkSync(path);
  return followLinks(isAbsolute(target) ? target : `${dirname(path)}/${target}`);
}
