// The tests that run on every supported Node.js version: those that use files, native code, HTTP,
// TLS, streams, timers or stack traces.
import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { seed } from "../kit/replay.ts";

export default defineConfig({
  test: {
    include: [
      "test/src/{flow,security,server,storage,transport}/**/*.test.ts",
      "test/api/{etcd/watch,http/connection-errors,http/tls,library-internals,rest/rest,server,watch/watch}.test.ts",
      "test/openapi/client/{cluster,forward-proxy,host-fetch,own-stops,transport,watch}.test.ts",
      "test/src/backup/{earlier-backups,founder-takeover,recover-store}.test.ts",
      "test/src/cli/node-options.test.ts",
      "test/cluster/kill.test.ts",
      "test/contracts/schema-*.test.ts",
    ],
    exclude: ["**/*.{integration,long}.test.ts"],
    // The rest is as in the unit project of test/vitest.config.ts.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
    sequence: { seed },
    experimental: { fsModuleCache: true },
    isolate: false,
    setupFiles: ["test/kit/seed.ts", "test/kit/fresh-modules.ts"],
    maxWorkers: availableParallelism() + 1,
  },
});
