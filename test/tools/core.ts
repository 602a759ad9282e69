import { readdirSync } from "node:fs";
import { join } from "node:path";

export const root = join(import.meta.dirname, "../..");

export type Module = {
  /** The module's directory. */
  readonly path: string;
  /** The directories and files in `path` that belong to the core. Default: all. */
  readonly core?: readonly string[];
  /** The module's own tests, as globs. */
  readonly tests: readonly string[];
  /** Those of them that take too long to run for each mutant. */
  readonly slow?: readonly string[];
};

/** The code in which a bug can lose a write or allow a second holder. */
export const coreModules: readonly Module[] = [
  {
    path: "src/raft",
    tests: ["test/src/raft/*.test.ts"],
    slow: ["test/src/raft/{random-cluster,hostile-messages}.test.ts"],
  },
  {
    path: "src/replica",
    tests: ["test/src/replica/*.test.ts"],
  },
  {
    path: "src/storage",
    tests: ["test/src/storage/**/*.test.ts", "test/frozen/storage.test.ts"],
    slow: ["**/*.integration.test.ts"],
  },
  {
    path: "src/machine",
    core: [
      "apply.ts",
      "commands/identity-commands.ts",
      "commands/lease-commands.ts",
      "commands/lock-commands.ts",
      "identity",
      "leases",
      "locks",
      "state",
    ],
    tests: ["test/src/machine/**/*.test.ts"],
    slow: ["test/src/machine/bounded-work/*"],
  },
  {
    path: "openapi/client",
    core: [
      "connection/name-tree.ts",
      "connection/names.ts",
      "connection/order.ts",
      "connection/turn.ts",
      "locks",
    ],
    tests: ["test/openapi/client/*.test.ts"],
    slow: ["**/*.integration.test.ts", "test/openapi/client/{browser,examples}.test.ts"],
  },
  {
    path: "openapi/postgres",
    tests: ["test/openapi/postgres/*.test.ts"],
    slow: ["test/openapi/postgres/{guide,transfers}.integration.test.ts"],
  },
  {
    path: "openapi/redis",
    tests: ["test/openapi/redis/*.test.ts"],
  },
];

/** The TypeScript files at `path`, which is a file or a directory in the checkout. */
export function sourcesAt(path: string): string[] {
  if (path.endsWith(".ts")) return [path];
  return readdirSync(join(root, path), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts") && !/(^|\/)(dist|node_modules)\//.test(file))
    .map((file) => join(path, file))
    .sort();
}

export function coreFilesOf({ path, core = ["."] }: Module): string[] {
  return core.flatMap((part) => sourcesAt(join(path, part)));
}

/** Outside the core, a module's tests are those at its own path under `test`. */
export function moduleOf(file: string): Module {
  const path = file.split("/").slice(0, -1).slice(0, 2).join("/");
  return (
    coreModules.find((module) => module.path === path) ?? {
      path,
      tests: [`test/${path}/**/*.test.ts`],
      slow: ["**/*.integration.test.ts"],
    }
  );
}
