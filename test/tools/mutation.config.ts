// Stryker runs this in a copy of the checkout, where mutation.json names the module's tests.
import { readFileSync } from "node:fs";
import { defineConfig } from "vitest/config";

const { module } = JSON.parse(readFileSync("mutation.json", "utf8"));

export default defineConfig({
  cacheDir: "tmp/vite",
  test: {
    include: module.tests,
    exclude: [...(module.slow ?? []), "**/*.{deploy,long}.test.ts"],
    setupFiles: ["test/kit/seed.ts", "test/tools/mutation-setup.ts"],
    // With CI=true, a missing server fails its tests. Skipped tests would let all mutants survive.
    env: { CI: "true", NODE_EXTRA_CA_CERTS: "" },
    testTimeout: 120_000,
    hookTimeout: 30_000,
    expect: { poll: { timeout: 15_000 } },
  },
});
