// Processes that are paused while they lock a data directory whose owner was killed.
import { spawnSync } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import fs, { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { takeOwnership } from "../../../../src/node/storage/ownership.ts";
import { block } from "../../../kit/block.ts";
import { failCalls, intercept, systemError } from "../../../kit/file-calls.ts";
import { memoryDirectory, temporaryDirectory } from "../../../kit/temporary-directory.ts";

function abandonedDirectory(): string {
  const directory = temporaryDirectory();
  const owner = `require("net").createServer().listen("LOCK", () => process.kill(process.pid, "SIGKILL"))`;
  spawnSync(process.execPath, ["--eval", owner], { cwd: directory });
  expect(readdirSync(directory)).toEqual(["LOCK"]);
  return directory;
}

/** Calls `act` with each socket that this process connects. */
function onConnect(act: (socket: Socket) => void): void {
  const listener = ({ socket }) => act(socket);
  subscribe("net.client.socket", listener);
  onTestFinished(() => void unsubscribe("net.client.socket", listener));
}

/** Resolves with "owner", or with the error's message. */
function contend(directory: string): Promise<string> {
  return takeOwnership(directory).then(
    (ownership) => {
      onTestFinished(() => ownership.release());
      return "owner";
    },
    (error) => error.message,
  );
}

test("an owner whose lock was deleted still releases the directory", async () => {
  const directory = memoryDirectory();
  const ownership = await takeOwnership(directory);
  fs.rmSync(join(directory, "LOCK"));
  await ownership.release();
  expect(readdirSync(directory)).toEqual([]);
});

test("owning a directory does not keep a process running", () => {
  const owner = `import("./src/node/storage/ownership.ts").then((module) => module.takeOwnership(process.argv[1]))`;
  const args = ["--eval", owner, memoryDirectory()];
  expect(spawnSync(process.execPath, args, { timeout: 45_000 }).status).toBe(0);
});

test("a process that stalls while it checks a dead owner's lock gets the directory", async () => {
  const directory = abandonedDirectory();
  onConnect(() => process.nextTick(block, 300));
  // From this phase of the event loop, timers run before the refusal is reported.
  await new Promise(setImmediate);
  expect(await contend(directory)).toBe("owner");
  expect(readdirSync(directory)).toHaveLength(2);
});

test("a process that has found the lock dead never moves that of a new owner", async () => {
  const directory = abandonedDirectory();
  const resumes = [];
  const seen = [];
  onConnect((socket) => {
    seen.push(readdirSync(directory).includes("LOCK"));
    if (seen.length > 1) return;
    // The first contender learns of the refusal only when it is resumed.
    const emit = socket.emit.bind(socket);
    socket.emit = (name, ...rest) =>
      name === "error" ? resumes.push(() => emit(name, ...rest)) > 0 : emit(name, ...rest);
  });
  const paused = contend(directory);
  await expect.poll(() => resumes, { interval: 1 }).toHaveLength(1);
  expect(await contend(directory)).toBe("owner");

  resumes[0]();
  expect(await paused).toContain("is in use by");
  expect(seen).not.toContain(false);
  expect(await contend(directory)).toContain("is in use by");
});

test("of many that find a dead owner's lock at once, exactly one gets the directory", async () => {
  const directory = abandonedDirectory();
  const outcomes = await Promise.all(Array.from({ length: 6 }, () => contend(directory)));
  expect(outcomes.filter((outcome) => !outcome.includes("is in use by"))).toEqual(["owner"]);
});

test("an owner that sends no greeting, as a paused one, keeps the directory", async () => {
  const directory = temporaryDirectory();
  const owner = createServer((socket) => socket.resume()).listen(join(directory, "LOCK"));
  onTestFinished(() => void owner.close());
  await once(owner, "listening");
  expect(await contend(directory)).toContain("is in use by another process");
});

test("a lock that cannot be checked is left alone, and the error says why", async () => {
  const directory = temporaryDirectory();
  symlinkSync("LOCK", join(directory, "LOCK"));
  expect(await contend(directory)).toMatch(/may be in use.*ELOOP/);
});

test("a new owner removes the names that dead processes left, and no other file", async () => {
  const directory = temporaryDirectory();
  for (const name of ["LOCK", "LOCK.dead", "LOCKS"]) writeFileSync(join(directory, name), "");
  await (await takeOwnership(directory)).release();
  expect(readdirSync(directory)).toEqual(["LOCKS"]);
});

test.each([
  ["EEXIST", "is being locked by several processes"],
  ["ENOENT", "is being locked by several processes"],
  ["EPERM", "EPERM"],
])(
  "a process whose every link fails with %s gives up, and leaves nothing behind",
  async (code, says) => {
    const directory = temporaryDirectory();
    failCalls(fs, "linkSync", code);
    expect(await contend(directory)).toContain(says);
    expect(readdirSync(directory)).toEqual([]);
  },
);

test("a directory in which no socket can be created is rejected with the system's reason", async () => {
  expect(await contend(join(temporaryDirectory(), "missing"))).toMatch(/^listen E/);
});

test("without /proc, a directory's path may have 85 bytes", async () => {
  const [longest, tooLong] = [85, 86].map((bytes) => `${memoryDirectory()}/`.padEnd(bytes, "x"));
  mkdirSync(longest);
  intercept(fs, "existsSync", (real, path) => path !== "/proc/self/fd" && real(path));
  expect(await contend(longest)).toBe("owner");
  expect(await contend(tooLong)).toContain("is longer than 85 bytes");
});

test.each([
  ["has a full backlog", (socket) => process.nextTick(() => socket.destroy(systemError("EAGAIN")))],
  [
    "resets the connection",
    (socket) => socket.on("ready", () => socket.destroy(systemError("ECONNRESET"))),
  ],
])("an owner that %s keeps the directory", async (_, disturb) => {
  const directory = temporaryDirectory();
  expect(await contend(directory)).toBe("owner");
  onConnect(disturb);
  expect(await contend(directory)).toContain("is in use by another process");
});

test("an owner survives a contender that resets its connection", async () => {
  const directory = temporaryDirectory();
  expect(await contend(directory)).toBe("owner");
  const reset = ({ socket }) => socket.destroy(systemError("ECONNRESET"));
  subscribe("net.server.socket", reset);
  onTestFinished(() => void unsubscribe("net.server.socket", reset));
  for (const _ of [1, 2]) expect(await contend(directory)).toContain("is in use by");
});
