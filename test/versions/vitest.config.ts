/**
 * This file says which tests run on every version of Node.js: those that meet what differs between versions, which is files and native code,
 * HTTP, TLS, streams and timers, among them two suites of real processes.
 */
import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";

/**
 * They compute, and reach next to nothing of Node.js. They run on the newest version, and the
 * compiler keeps them to what the oldest has.
 */
const computing = [
  ...["base", "raft", "machine", "codec", "node", "fuzz", "simulation"].map((room) => `test/${room}/**`),
  "test/bootstrap/formation.test.ts",
];
/** They say the same of the same sources on every version. */
const reading = [
  ...["docs", "deploy"].map((folder) => `test/${folder}/**`),
  ...["test/client/examples.test.ts", "test/client/generated.test.ts"],
];

export default defineConfig({
  test: {
    // As in test/vitest.config.ts.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
    include: ["test/**/*.test.ts"],
    exclude: [
      ...computing,
      ...reading,
      // What takes minutes; and a small disk is filled for the sake of LMDB, whose binary is the same for all versions.
      "test/**/!(process|keyhold).integration.test.ts",
      "test/**/*.long.test.ts",
      "test/storage/full-disk.test.ts",
    ],
    // As in test/vitest.config.ts.
    experimental: { fsModuleCache: true },
    isolate: false,
    setupFiles: ["test/fresh-modules.ts"],
    globalSetup: ["test/cluster/built.ts"],
    // Half of the time of these tests is waiting, for times to run out and for processes to start.
    maxWorkers: availableParallelism() + 2,
  },
});
