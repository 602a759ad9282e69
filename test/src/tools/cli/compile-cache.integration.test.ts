import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createTestCluster } from "../../../../src/server/test-cluster.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { keyhold } from "./command.ts";

/** Make gives all the processes of the tests one cache, which these must not inherit. */
function envAt(home: string, more = {}) {
  return {
    HOME: home,
    TMPDIR: home,
    XDG_CACHE_HOME: undefined,
    NODE_COMPILE_CACHE: undefined,
    ...more,
  };
}

async function help(home: string, more = {}, command = "get"): Promise<void> {
  expect(await keyhold([command, "--help"], { env: envAt(home, more) })).toEqual({
    status: 0,
    stdout: expect.stringContaining(`Usage: keyhold ${command}`),
    stderr: "",
  });
}

const filesIn = (directory: string) =>
  readdirSync(directory, { recursive: true, withFileTypes: true }).filter((one) => one.isFile());

test("the second run takes main.js from a cache that only its user can read", async () => {
  const home = temporaryDirectory();
  await help(home);
  expect(readdirSync(home)).toEqual([".cache"]);
  expect(statSync(join(home, ".cache/keyhold")).mode & 0o777).toBe(0o700);
  const env = envAt(home, { NODE_DEBUG_NATIVE: "COMPILE_CACHE" });
  expect((await keyhold(["get", "--help"], { env })).stderr).toMatch(/main\.js was accepted/);
});

test("XDG_CACHE_HOME chooses the directory", async () => {
  const home = temporaryDirectory();
  await help(home, { XDG_CACHE_HOME: join(home, "other") });
  expect(readdirSync(home)).toEqual(["other"]);
  expect(filesIn(join(home, "other/keyhold"))).not.toEqual([]);
});

test.each([
  [".", 0o777],
  [".cache", 0o775],
  [".cache/keyhold", 0o757],
  [".cache/keyhold", 0o1777],
])("there is no cache if others can write to %s (%#)", async (path, mode) => {
  const home = temporaryDirectory();
  mkdirSync(join(home, ".cache/keyhold"), { recursive: true, mode: 0o700 });
  chmodSync(join(home, path), mode);
  await help(home);
  expect(filesIn(home)).toEqual([]);
});

test("there is no cache behind a link into a directory that others can change", async () => {
  const [home, shared] = [temporaryDirectory(), temporaryDirectory()];
  mkdirSync(join(shared, "caches"), { mode: 0o700 });
  chmodSync(shared, 0o777);
  symlinkSync(join(shared, "caches"), join(home, ".cache"));
  await help(home);
  expect(filesIn(shared)).toEqual([]);
});

test.runIf(process.geteuid() === 0)("root creates nothing in another user's home", async () => {
  const home = temporaryDirectory();
  chownSync(home, 1234, 1234);
  await help(home);
  expect(readdirSync(home)).toEqual([]);
});

test("a missing home, or a file in the place of the cache, is harmless", async () => {
  const home = temporaryDirectory();
  await help(join(home, "missing"));
  writeFileSync(join(home, ".cache"), "", { mode: 0o600 });
  await help(home);
  expect(readdirSync(home)).toEqual([".cache"]);
});

test.each([
  ["server", {}],
  ["healthcheck", {}],
  ["ok-to-stop", {}],
  ["get", { NODE_DISABLE_COMPILE_CACHE: "1" }],
])("%s with %j writes nothing", async (command, more) => {
  const home = temporaryDirectory();
  await help(home, more, command);
  expect(readdirSync(home)).toEqual([]);
});

test("a supervised program does not inherit the cache", async () => {
  const [home, cluster] = [temporaryDirectory(), await createTestCluster()];
  onTestFinished(() => cluster.stop());
  const env = envAt(home, { KEYHOLD_ENDPOINTS: cluster.endpoints.join() });
  const program = [process.execPath, "-p", "String(require('node:module').getCompileCacheDir())"];
  const { stdout } = await keyhold(["lock", "run", "a", "--", ...program], { env });
  expect([stdout, filesIn(home).length > 0]).toEqual(["undefined\n", true]);
});
