import { constants } from "node:fs";
import { join, resolve } from "node:path";
import { callsFor, type FileCalls } from "../system/files.ts";
import { HelperUnavailable, helperOnDemand } from "../system/helper-process.ts";
import { type Location, LocationUnavailable } from "./location.ts";

const backups = helperOnDemand({ title: "backups", threads: 4, timeoutMs: 60_000 });
const readBytes = 256 * 1024;
/** A large file is synced in parts, so that no sync on a slow mount comes near the timeout. */
const unsyncedBytesMax = 16 * 1024 * 1024;

/**
 * It never creates the directory, because a missing one may be a missing mount. A listing or a write
 * then rejects with LocationUnavailable, as does a call that hangs.
 */
export function directoryLocation(url: string, helper = backups): Location {
  const directory = resolve(url);
  const run = <T>(action: (calls: FileCalls) => Promise<T>) =>
    callsFor(directory, helper).then(action).catch(rethrow);
  const explainMissing = (error: NodeJS.ErrnoException): never => {
    if (error.code !== "ENOENT") throw error;
    throw new LocationUnavailable(
      "the directory does not exist. Mount it, or create it if it is new",
    );
  };
  return {
    url: url.replace(/(?<=.)\/+$/, ""),
    list: (prefix) =>
      run(async (calls) => {
        const names = await calls.call("readdir", directory).catch(explainMissing);
        const files = [];
        for (const name of names.filter((each) => each.startsWith(prefix))) {
          // Another node may remove it meanwhile. It stays listed, because the remaining names could
          // show a state that the location never had, such as one without its owner's files.
          const found = await calls.call("stat", join(directory, name)).catch(ignoring("ENOENT"));
          if (found === undefined || (found.mode & constants.S_IFMT) === constants.S_IFREG)
            files.push({ name, bytes: found?.size ?? 0 });
        }
        // If the directory is deleted while it is read, the names end early without an error.
        await calls.call("stat", directory).catch(explainMissing);
        return files;
      }),
    async *read(name) {
      const calls = await callsFor(directory, helper);
      const file = await open(calls, join(directory, name), "r").catch(rethrow);
      try {
        for (;;) {
          const bytes = await calls.call("read", file.fd, readBytes).catch(rethrow);
          if (bytes.length === 0) return;
          yield bytes;
        }
      } finally {
        await file.close().catch(rethrow);
      }
    },
    write: (name, chunks) =>
      run(async (calls) => {
        const file = await open(calls, join(directory, name), "wx").catch(explainMissing);
        try {
          let unsyncedBytes = 0;
          for await (const chunk of chunks) {
            await calls.call("writeFile", file.fd, chunk);
            unsyncedBytes += chunk.length;
            if (unsyncedBytes < unsyncedBytesMax) continue;
            await calls.call("fsync", file.fd);
            unsyncedBytes = 0;
          }
          await calls.call("fsync", file.fd);
        } finally {
          await file.close();
        }
        await syncDirectory(calls, directory);
      }),
    remove: (name) => run((calls) => calls.call("rm", join(directory, name), { force: true })),
  };
}

/** Rejects if the path does not exist, and with LocationUnavailable if its mount hangs. */
export async function isDirectory(path: string): Promise<boolean> {
  const absolute = resolve(path);
  const calls = await callsFor(absolute, backups);
  const { mode } = await calls.call("stat", absolute).catch(rethrow);
  return (mode & constants.S_IFMT) === constants.S_IFDIR;
}

async function open(
  calls: FileCalls,
  path: string,
  flags: string,
): Promise<{ readonly fd: number; close(): Promise<void> }> {
  const fd = await calls.call("open", path, flags, 0o600);
  const release = calls.keepAlive();
  return { fd, close: () => calls.call("close", fd).finally(release) };
}

async function syncDirectory(calls: FileCalls, path: string): Promise<void> {
  const { fd, close } = await open(calls, path, "r");
  await calls.call("fsync", fd).finally(close);
}

function ignoring(code: string): (error: NodeJS.ErrnoException) => undefined {
  return (error) => {
    if (error.code !== code) throw error;
    return undefined;
  };
}

/** What a network file system reports while its server is unreachable. */
const outageCodes = new Set([
  "EAGAIN",
  "EHOSTDOWN",
  "EHOSTUNREACH",
  "EIO",
  "ENOTCONN",
  "ESTALE",
  "ETIMEDOUT",
]);

function rethrow(error: NodeJS.ErrnoException): never {
  throw outageCodes.has(error.code ?? "") || error instanceof HelperUnavailable
    ? new LocationUnavailable(error.message)
    : error;
}
