/**
 * A file's suffix alone decides which command runs it:
 *
 *   NAME.test.ts               make test and make test-full, in a process that files share
 *   NAME.isolated.test.ts      make test and make test-full
 *   NAME.slow.test.ts          make test-full
 *   NAME.integration.test.ts   make test-integration
 *   NAME.deploy.test.ts        make test-deploy, and make test-long at the full size
 *   NAME.long.test.ts          make test-long
 */
import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { ProgressReporter } from "./kit/progress-reporter.ts";
import { isShuffled, ReplayReporter, seed } from "./kit/replay.ts";

/**
 * Node.js parses extra certificates at every start, which can double the cost of a CLI call. A test
 * that installs packages gives them back to npm, which may need them to reach its registry.
 */
const offline = {
  NODE_EXTRA_CA_CERTS: "",
  REGISTRY_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? "",
};

// Many tests wait for timers and processes, so there are more workers than cores.
const quick = { env: offline, maxWorkers: availableParallelism() + 2, sequence: { groupOrder: 0 } };
const processes = { globalSetup: ["test/kit/built.ts"], testTimeout: 240_000 };

const suites = {
  isolated: quick,
  slow: quick,
  integration: { ...processes, env: offline, maxWorkers: 4, sequence: { groupOrder: 1 } },
  deploy: { ...processes, maxWorkers: 3, sequence: { groupOrder: 2 } },
  // They measure time or put a cluster under load, so they must not compete with each other.
  long: { ...processes, fileParallelism: false, sequence: { groupOrder: 3 } },
};

const filesOf = (suffix: string): string => `test/**/*.${suffix}.test.ts`;

export default defineConfig({
  test: {
    // Generous, because a busy machine is slow and no test passes sooner with a shorter timeout.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
    setupFiles: ["test/kit/seed.ts"],
    sequence: { seed, shuffle: isShuffled && { files: true, tests: true } },
    reporters: [
      new ProgressReporter(),
      ...(process.env.GITHUB_ACTIONS === "true" ? ["github-actions"] : []),
      new ReplayReporter(),
    ],
    fsModuleCache: true,
    coverage: {
      // Vitest's own V8 provider, from where `make coverage` installs it.
      provider: "custom",
      customProviderModule: "test/tools/node_modules/@vitest/coverage-v8/dist/index.js",
      include: ["{api,openapi,src}/**/*.ts"],
      exclude: [
        "test/{api,openapi,src}/**",
        "**/dist/**",
        "src/tools/console/**",
        "openapi/{examples,generated}/**",
      ],
      reporter: ["html", "json", "text-summary"],
      reportsDirectory: "dist/coverage",
      reportOnFailure: true,
    },
    projects: [
      {
        extends: true,
        test: {
          ...quick,
          name: "unit",
          include: ["test/**/*.test.ts"],
          exclude: [...Object.keys(suites).map(filesOf), "**/node_modules/**"],
          // Starting a process and loading the sources costs more than most of these files do.
          isolate: false,
          setupFiles: ["test/kit/shared-process.ts"],
        },
      },
      ...Object.entries(suites).map(([name, options]) => ({
        extends: true,
        test: { ...options, name, include: [filesOf(name)] },
      })),
    ],
  },
});
