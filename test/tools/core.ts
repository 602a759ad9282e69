import { readdirSync } from "node:fs";
import { join } from "node:path";

export const root = join(import.meta.dirname, "../..");

export type Module = {
  /** Reports use it, because several modules can share a directory. */
  readonly name: string;
  /** The module's directory. */
  readonly path: string;
  /** The directories and files in `path` that belong to the core. Default: all. */
  readonly core?: readonly string[];
  /** The tests that exercise the module, as globs. */
  readonly tests: readonly string[];
  /** Those of them that take too long to run for each mutant. */
  readonly slow?: readonly string[];
};

const restSuites = "test/api/rest/rest.isolated.test.ts";

/** The code that docs/guarantees.md and SECURITY.md rely on. */
export const coreModules: readonly Module[] = [
  {
    name: "src/core/raft",
    path: "src/core/raft",
    tests: ["test/src/core/raft/*.test.ts"],
    slow: ["test/src/core/raft/{random-cluster,hostile-messages}.*test.ts"],
  },
  {
    name: "src/core/replica",
    path: "src/core/replica",
    tests: ["test/src/core/replica/*.test.ts"],
  },
  {
    name: "src/node/storage",
    path: "src/node/storage",
    tests: ["test/src/node/storage/**/*.test.ts", "test/frozen/storage.test.ts"],
    slow: ["**/*.integration.test.ts"],
  },
  {
    name: "src/core/machine (locks, identity)",
    path: "src/core/machine",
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
    tests: ["test/src/core/machine/**/*.test.ts"],
    slow: ["test/src/core/machine/bounded-work/*"],
  },
  {
    name: "src/core/machine (config, jobs)",
    path: "src/core/machine",
    core: [
      "commands/change-request-commands.ts",
      "commands/config-commands.ts",
      "commands/history-commands.ts",
      "commands/job-commands.ts",
      "commands/job-controls.ts",
      "commands/job-holds.ts",
      "commands/job-rows.ts",
      "commands/job-version-14.ts",
      "commands/range-delete.ts",
      "commands/rollout-commands.ts",
      "commands/transaction.ts",
      "config",
      "jobs",
      "reads/lookups.ts",
      "restore-keys.ts",
      "restore.ts",
      "rollout-steps.ts",
    ],
    tests: [
      "test/src/core/machine/**/*.test.ts",
      restSuites,
      "test/api/rest/config/{change-records,change-requests,incidents,parts,purge}.*test.ts",
      "test/api/operations/holder-writes.slow.test.ts",
    ],
    slow: ["test/src/core/machine/bounded-work/*"],
  },
  {
    name: "src/core/service",
    path: "src/core/service",
    core: [
      "authorization.ts",
      "lock-waits.ts",
      "reads",
      "state-waits.ts",
      "store.ts",
      "tokens.ts",
      "watches",
      "writes",
    ],
    tests: [
      "test/src/core/service/*.test.ts",
      restSuites,
      "test/api/{auth,calls,operations}/*.test.ts",
      "test/simulation/write-order.slow.test.ts",
      "test/api/rest/batches/*.test.ts",
      "test/api/watch/watch{,-access,-confirm,-options}.*test.ts",
    ],
    slow: ["test/src/core/service/{autopilot,costs,members,state-check,stop-permits}.*test.ts"],
  },
  {
    name: "src/core/service/config",
    path: "src/core/service/config",
    tests: [
      "test/src/core/service/{change-records,clean-ups,prefix-delete}.*test.ts",
      restSuites,
      "test/api/rest/config/*.test.ts",
    ],
  },
  {
    name: "api (auth, watch)",
    path: "api",
    core: ["auth", "watch"],
    tests: [
      "test/api/{auth,calls,watch}/*.test.ts",
      restSuites,
      "test/api/http/{cors,tls}.*test.ts",
      "test/src/core/service/{revoked-permissions,shared-snapshots}.*test.ts",
      "test/openapi/client/{broken-locks,token-rotation}.*test.ts",
    ],
  },
  {
    name: "src/node/security",
    path: "src/node/security",
    tests: [
      "test/src/node/security/**/*.test.ts",
      "test/src/node/storage/at-rest.isolated.test.ts",
      "test/{src/node/transport,api/http}/tls.*test.ts",
      "test/api/{auth/sign-on,limits/connection-storm}.*test.ts",
    ],
    slow: ["test/src/node/security/tls/reload.integration.test.ts"],
  },
  {
    name: "src/node/backup",
    path: "src/node/backup",
    tests: ["test/src/node/backup/*.test.ts"],
    slow: ["**/*.integration.test.ts"],
  },
  {
    name: "openapi/client (watches, live config)",
    path: "openapi/client",
    core: ["live", "watches"],
    tests: [
      "test/openapi/client/{live,watch}*.test.ts",
      "test/simulation/{watch-moves,programs/watch-starts}.*test.ts",
      "test/openapi/client/{cache-file,causes,connection,custom-json,layers,odd-values,openfeature,own-stops,rollouts,shared-connection,token-rotation}.*test.ts",
    ],
  },
  {
    name: "openapi/client (jobs)",
    path: "openapi/client",
    core: ["jobs"],
    tests: [
      "test/openapi/client/{job*,own-stops,run-recorder,shared-connection}.*test.ts",
      "test/src/server/test-cluster.slow.test.ts",
      "test/simulation/programs/{deadlines,endings,job-progress,one-shot-jobs,shutdown}.*test.ts",
    ],
  },
  {
    name: "openapi/client (locks)",
    path: "openapi/client",
    core: [
      "connection/name-tree.ts",
      "connection/names.ts",
      "connection/order.ts",
      "connection/turn.ts",
      "locks",
    ],
    tests: ["test/openapi/client/*.test.ts"],
    slow: ["**/*.integration.test.ts", "test/openapi/client/{browser,examples}.*test.ts"],
  },
  {
    name: "openapi/postgres",
    path: "openapi/postgres",
    tests: ["test/openapi/postgres/*.test.ts"],
    slow: ["test/openapi/postgres/{guide,transfers}.integration.test.ts"],
  },
  {
    name: "openapi/redis",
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
  const depth = /^src\/(core|node|tools)\//.test(file) ? 3 : 2;
  const path = file.split("/").slice(0, -1).slice(0, depth).join("/");
  const contains = ({ path, core = ["."] }: Module): boolean =>
    core.some((part) => `${file}/`.startsWith(`${join(path, part)}/`));
  return (
    coreModules.find(contains) ?? {
      name: path,
      path,
      tests: [`test/${path}/**/*.test.ts`],
      slow: ["**/*.integration.test.ts"],
    }
  );
}
