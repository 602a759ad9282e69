/**
 * A loop-mounted file system with simulated power cuts. The kernel discards unwritten data and
 * fails all further access, and the next mount sees what a real power failure would leave. Requires
 * root and loop device support.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The file systems whose power can be cut. */
export const fileSystems = ["ext4", "xfs"] as const;
export type FileSystem = (typeof fileSystems)[number];

/** mkfs.xfs needs at least 300 MiB. The file is sparse. */
const diskBytes = 320 * 1024 * 1024;

/** One file system in a file. Must be disposed of. */
export class LoopDisk {
  readonly #fileSystem: FileSystem;
  readonly #folder: string;
  readonly #file: string;
  /** The mount point. */
  readonly path: string;
  #mounted = false;

  /** Creates an empty file system in a file under `parent`. */
  constructor(fileSystem: FileSystem, parent: string) {
    this.#fileSystem = fileSystem;
    this.#folder = mkdtempSync(join(parent, "keyhold-power-"));
    this.#file = join(this.#folder, "disk");
    this.path = join(this.#folder, "mounted");
    mkdirSync(this.path);
    this.format();
  }

  /** Makes it empty. */
  format(): void {
    rmSync(this.#file, { force: true });
    writeFileSync(this.#file, "");
    truncateSync(this.#file, diskBytes);
    run(`mkfs.${this.#fileSystem}`, "-q", this.#file);
  }

  /** Mounts it and replays the journal, as at boot. */
  mount(): void {
    run("mount", "-o", "loop", this.#file, this.path);
    this.#mounted = true;
  }

  /**
   * With `journal`, the file system's journal still reaches the disk, and the contents of files do
   * not.
   */
  cutPower(options: { readonly journal: boolean }): void {
    run("xfs_io", "-x", "-c", options.journal ? "shutdown -f" : "shutdown", this.path);
  }

  /** No process may still be using it. */
  unmount(): void {
    run("umount", this.path);
    this.#mounted = false;
  }

  [Symbol.dispose](): void {
    if (this.#mounted) this.unmount();
    rmSync(this.#folder, { recursive: true });
  }
}

function run(command: string, ...options: readonly string[]): string {
  return execFileSync(command, options, { encoding: "utf8" }).trim();
}
