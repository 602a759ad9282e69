/** Describes the hardware and file system of a measurement. */
import { statfsSync } from "node:fs";
import { availableParallelism, cpus, release, totalmem } from "node:os";

/** Linux's file system magic numbers (statfs(2)). */
const fileSystems = new Map([
  [0xef53, "ext4"],
  [0x58465342, "xfs"],
  [0x9123683e, "btrfs"],
  [0x794c7630, "overlay"],
  [0x01021994, "tmpfs: nothing is synced, the numbers say nothing"],
]);

/** The machine, and the file system of `directory`. */
export function describeMachine(directory: string): Readonly<Record<string, string | number>> {
  const { type } = statfsSync(directory);
  return {
    date: new Date().toISOString().slice(0, 10),
    processor: cpus()[0]?.model ?? "unknown",
    cores: availableParallelism(),
    memoryGib: Math.round(totalmem() / 2 ** 30),
    kernel: release(),
    fileSystem: fileSystems.get(type) ?? `0x${type.toString(16)}`,
  };
}
