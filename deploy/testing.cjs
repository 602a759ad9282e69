/**
 * The entry point of `keyhold/testing`, for both `import` and `require`.
 *
 * Jest runs modules in a sandbox with its own loader and globals. The server cannot run there: it
 * consists of ES modules, and errors from Node.js fail `instanceof Error`. So the server is loaded
 * by Node's own loader, in the main context of the same process.
 */
const { runInThisContext } = require("node:vm");

const server = "../src/server/test-cluster.js";

exports.createTestCluster = async function createTestCluster(options) {
  const host = runInThisContext("process");
  const loaded = host.getBuiltinModule("node:module").createRequire(__filename)(server);
  const cluster = await loaded.createTestCluster(options);
  // The SDK runs in the sandbox, and registers its holds and schedules there.
  for (const key of ["keyhold.testing.holds", "keyhold.testing.schedules"].map(Symbol.for))
    globalThis[key] = runInThisContext("globalThis")[key];
  return cluster;
};
