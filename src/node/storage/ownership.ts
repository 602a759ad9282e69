/**
 * Locks a data directory for one process, because LMDB would allow two writers. The lock is a
 * listening Unix socket named LOCK: a successful connect proves that the owner is alive, and the
 * kernel closes the socket when the owner is killed. A PID file would not work, because in
 * containers every owner has the same PID.
 */

import { hash, randomBytes } from "node:crypto";
import {
  closeSync,
  existsSync,
  linkSync,
  lstatSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
} from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";
import { TimeLimit } from "../system/time-limit.ts";
import { hasCode, StorageError } from "./errors.ts";

const lockName = "LOCK";
/** The longest socket path, without the terminating zero, that every supported system allows. */
const socketPathBytesMax = 103;
/** Milliseconds to wait for a living owner to send its process id. */
const greetingTimeoutMs = 250;
const attemptsMax = 5;

/** A directory that this process owns until `release`. */
export type Ownership = { release(): Promise<void> };

/** Locks `directory`. Throws StorageError `inUse` if a live process owns it. */
export async function takeOwnership(directory: string): Promise<Ownership> {
  const short = shortPath(directory);
  const ours = `${lockName}.${randomBytes(6).toString("hex")}`;
  let server: Server | undefined;
  try {
    server = await listen(join(short.path, ours));
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      if (await take({ directory, short: short.path, ours }, lockName))
        return owned(directory, ours, server, short.close);
    }
    throw new StorageError(
      "inUse",
      `${directory} is being locked by several processes at once. Start only one node on it.`,
    );
  } catch (error) {
    server?.close();
    rmSync(join(directory, ours), { force: true });
    short.close();
    throw error;
  }
}

function owned(directory: string, ours: string, server: Server, closeShort: () => void): Ownership {
  // The other names are those of owners that were killed, and of processes that have lost.
  for (const name of readdirSync(directory)) {
    if (name.startsWith(`${lockName}.`) && name !== ours)
      rmSync(join(directory, name), { force: true });
  }
  return {
    release: () =>
      new Promise<void>((resolve) => {
        rmSync(join(directory, lockName), { force: true });
        server.close(() => {
          rmSync(join(directory, ours), { force: true });
          closeShort();
          resolve();
        });
      }),
  };
}

/**
 * A path to the directory that fits into a socket address. Long paths go through a descriptor in
 * /proc/self/fd.
 */
function shortPath(directory: string): { readonly path: string; readonly close: () => void } {
  const nameBytes = lockName.length + 1 + 12 + 1;
  if (Buffer.byteLength(directory) + nameBytes <= socketPathBytesMax)
    return { path: directory, close: () => undefined };
  if (!existsSync("/proc/self/fd")) {
    throw new StorageError(
      "pathTooLong",
      `${directory} is longer than ${socketPathBytesMax - nameBytes} bytes. Use a shorter path.`,
    );
  }
  const fd = openSync(directory, "r");
  return { path: `/proc/self/fd/${fd}`, close: () => closeSync(fd) };
}

function listen(path: string): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => {
      socket.on("error", () => undefined);
      socket.end(`${process.pid}\n`);
    });
    server.once("error", reject);
    server.listen(path, () => {
      server.unref();
      resolve(server);
    });
  });
}

/** Creates a hard link. Returns false if the name is taken, or if a new owner has removed `from`. */
function link(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch (error) {
    if (hasCode(error, "EEXIST") || hasCode(error, "ENOENT")) return false;
    throw error;
  }
}

type Contender = { readonly directory: string; readonly short: string; readonly ours: string };

/**
 * Gives `name` to this process's socket, unless a live process has it. Returns false if another
 * process has changed the name meanwhile.
 *
 * A process can be paused after it has found a socket dead, and must then not replace a new owner's.
 * So it first takes a second name, which is derived from the dead socket. Only the process that has
 * that name may replace the socket.
 */
async function take(contender: Contender, name: string): Promise<boolean> {
  const { directory, short, ours } = contender;
  const path = join(directory, name);
  if (link(join(directory, ours), path)) return true;

  const found = identityOf(path);
  if (found === undefined) return false;
  await rejectIfAlive(directory, join(short, name));

  const claim = `${lockName}.${found}`;
  if (!(await take(contender, claim)) || identityOf(path) !== found) return false;
  renameSync(join(directory, claim), path);
  return true;
}

/** Identifies a file under any of its names. The inode number alone may be used again. */
function identityOf(path: string): string | undefined {
  const stats = lstatSync(path, { bigint: true, throwIfNoEntry: false });
  return stats && hash("sha256", `${stats.ino} ${stats.mtimeNs}`).slice(0, 12);
}

/**
 * Throws `inUse` if a process listens at `path`. The kernel accepts or refuses the connection at
 * once, even for a paused owner, so no timer takes part in the verdict.
 */
function rejectIfAlive(directory: string, path: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect(path);
    let greeting: TimeLimit | undefined;
    let owner = "";
    const refuse = (message: string) => {
      greeting?.cancel();
      socket.destroy();
      reject(new StorageError("inUse", `${directory} ${message}`));
    };
    const inUse = () => {
      const who = /^\d+\n/.test(owner) ? `process ${owner.trim()}` : "another process";
      refuse(`is in use by ${who}. Stop that process, or give this node its own data directory.`);
    };
    socket.on("connect", () => {
      greeting = new TimeLimit(greetingTimeoutMs, inUse);
    });
    socket.on("data", (bytes) => {
      owner += bytes.toString("latin1");
    });
    socket.on("end", inUse);
    socket.on("error", (error) => {
      if (["ECONNREFUSED", "ENOENT", "ENOTSOCK"].some((code) => hasCode(error, code))) resolve();
      // The backlog of a paused owner may be full.
      else if (greeting !== undefined || hasCode(error, "EAGAIN")) inUse();
      else refuse(`may be in use, because its lock cannot be checked: ${error.message}`);
    });
  });
}
