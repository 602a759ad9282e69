/**
 * This file is the one list of who may import whom: each room, the rooms (or single files) and the packages that it may import, and how
 * it may reach the world. What is not listed is refused (`walls.test.ts`). A room is a folder without the folders in it; it may import
 * itself.
 */

import type { World } from "./worlds.ts";

/** One room and what it may use. */
export type Room = {
  readonly room: string;
  readonly world: World;
  /** Rooms, or single files of rooms that are otherwise closed. */
  readonly imports: readonly string[];
  /** Packages by name. Of Node's own modules a free room names the module, every other one each import of it: `crc32 of node:zlib`. */
  readonly packages: readonly string[];
  /** Files where ports are given the real world, and what they may use besides: packages, imports, globals. */
  readonly ports?: { readonly [path: string]: readonly string[] };
  /** Files of a free room that the simulator plays all the same, and what they may import of Node's own modules. */
  readonly played?: { readonly [path: string]: readonly string[] };
};

/** The entry of the algorithm, and the types that cross its border. */
const raft = ["src/raft/index.ts", "src/raft/types.ts"];
const machine = "src/machine";
const machineState = [machine, "src/base", "src/raft/types.ts"];
const aboveState = [...machineState, "src/machine/state"];
const node = "src/node";
const service = "src/node/service.ts";

const route = [service, "src/base", "api", "api/contract", "api/rest"];

/** All rooms. */
export const rooms: readonly Room[] = [
  { room: "src/base", world: "pure", imports: [], packages: [] },
  { room: "src/raft", world: "pure", imports: ["src/base"], packages: [] },
  {
    room: "src/codec",
    world: "played",
    imports: ["src/base", machine, "src/raft/ceilings.ts", "src/raft/types.ts"],
    packages: ["Buffer of node:buffer", "isUtf8 of node:buffer", "hash of node:crypto"],
  },

  {
    room: machine,
    world: "pure",
    imports: [
      ...["src/base", "src/raft/types.ts", "src/machine/commands", "src/machine/config", "src/machine/identity"],
      "src/machine/state",
    ],
    packages: [],
  },
  { room: "src/machine/state", world: "pure", imports: machineState, packages: [] },
  { room: "src/machine/config", world: "pure", imports: [...aboveState, "src/machine/leases/due.ts"], packages: [] },
  { room: "src/machine/identity", world: "pure", imports: ["src/base", machine, "src/machine/state"], packages: [] },
  { room: "src/machine/leases", world: "pure", imports: [...aboveState, "src/machine/identity"], packages: [] },
  { room: "src/machine/locks", world: "pure", imports: [...aboveState, "src/machine/leases"], packages: [] },
  {
    room: "src/machine/commands",
    world: "pure",
    imports: [...aboveState, ...["src/machine/config", "src/machine/identity", "src/machine/leases", "src/machine/locks"]],
    packages: [],
  },
  {
    room: "src/machine/reads",
    world: "pure",
    imports: [...aboveState, ...["src/machine/config", "src/machine/identity", "src/machine/leases", "src/machine/locks"]],
    packages: [],
  },

  {
    room: "src/storage/log",
    world: "free",
    imports: ["src/base", "src/codec", "src/encryption", "src/raft/types.ts", "src/storage"],
    packages: ["node:crypto", "node:fs", "node:fs/promises", "node:path", "node:zlib"],
    played: { "src/storage/log/log-write.ts": [] },
  },
  {
    room: "src/storage",
    world: "free",
    imports: [
      ...["src/base", "src/raft/types.ts", "src/machine/state", "src/machine/limits.ts", "src/machine/rule-keys.ts"],
      ...["src/encryption", "src/machine/policies.ts", "src/storage/log"],
    ],
    packages: [
      ...["lmdb", "msgpackr", "node:fs/promises"],
      ...["node:crypto", "node:fs", "node:net", "node:os", "node:path", "node:timers/promises", "node:util", "node:zlib"],
    ],
    played: {
      "src/storage/budget.ts": [],
      "src/storage/errors.ts": [],
      "src/storage/folder-runs.ts": [],
      "src/storage/writes.ts": [],
      "src/storage/tables-and-log.ts": [],
    },
  },
  { room: "src/encryption", world: "free", imports: ["src/base"], packages: ["node:crypto"] },
  { room: "src/jwt", world: "free", imports: ["src/base"], packages: ["jose"] },
  {
    room: "src/intake",
    world: "free",
    imports: [],
    packages: ["node:http", "node:net"],
    played: { "src/intake/repeats.ts": [] },
  },
  {
    room: "src/tls",
    world: "free",
    imports: ["src/base", "src/intake"],
    packages: ["node:crypto", "node:fs/promises", "node:http", "node:net", "node:tls"],
    // The API asks it who a caller is, also where there is no TLS.
    played: { "src/tls/certificate-names.ts": [], "src/tls/verified-callers.ts": [] },
  },
  {
    room: "src/tls/making",
    world: "free",
    imports: [],
    packages: ["node:crypto", "node:fs", "node:net", "node:path"],
  },
  {
    room: "src/transport",
    world: "free",
    imports: ["src/base", "src/codec", "src/raft/types.ts", "src/intake", "src/tls"],
    packages: ["node:buffer", "node:crypto", "node:http", "node:https", "node:net", "node:tls"],
    played: {
      "src/transport/frame.ts": ["Buffer of node:buffer", "crc32 of node:zlib"],
      "src/transport/start-exchange.ts": [],
      "src/transport/wire.ts": ["types of node:buffer"],
    },
  },

  {
    room: node,
    world: "played",
    imports: [
      ...["src/base", "src/codec", ...raft, machine, "src/machine/config", "src/machine/identity", "src/machine/reads"],
      "src/machine/state",
      "src/node/members",
      "src/node/snapshots",
      "src/node/waits",
      "src/node/watches",
      "src/node/writes",
    ],
    packages: ["Buffer of node:buffer", "hash of node:crypto", "timingSafeEqual of node:crypto"],
    ports: {
      "src/node/real-time.ts": [
        ...["Date.now", "clearInterval", "clearTimeout", "performance.now", "setImmediate", "setInterval", "setTimeout"],
      ],
    },
  },
  {
    room: "src/node/writes",
    world: "played",
    imports: [
      ...["src/base", "src/codec", ...raft, machine, "src/machine/config", "src/machine/reads", "src/machine/state", node],
      "src/node/waits/reads.ts",
    ],
    packages: [],
  },
  {
    room: "src/node/waits",
    world: "played",
    imports: ["src/base", "src/raft/types.ts", machine, "src/machine/state", node],
    packages: [],
  },
  {
    room: "src/node/snapshots",
    world: "played",
    imports: ["src/base", ...raft, node],
    packages: [],
  },
  {
    room: "src/node/watches",
    world: "played",
    imports: [
      ...["src/base", machine, "src/machine/config", "src/machine/identity", "src/machine/leases", "src/machine/reads"],
      ...["src/machine/state", "src/raft/types.ts", node],
    ],
    packages: [],
  },
  {
    room: "src/node/members",
    world: "played",
    imports: ["src/base", "src/codec", ...raft, "src/machine/state"],
    packages: [],
  },

  {
    room: "src/schemas",
    world: "free",
    imports: ["src/base"],
    packages: ["node:child_process", "node:module"],
  },
  {
    room: "src/config",
    world: "free",
    imports: [
      "src/base",
      "src/machine/limits.ts",
      "src/raft/ceilings.ts",
      "src/raft/options.ts",
      "src/raft/types.ts",
      "src/storage/budget.ts",
    ],
    packages: ["node:net", "yaml"],
    played: {
      "src/config/jwt-options.ts": [],
      "src/config/options.ts": [],
      "src/config/peer-settings.ts": [],
      "src/config/budget-options.ts": [],
      "src/config/tls-options.ts": [],
    },
  },
  {
    room: "src/bootstrap",
    world: "free",
    imports: ["src/base", "src/config", "src/encryption", "src/raft/types.ts", "src/storage", "src/transport"],
    packages: ["node:crypto", "node:fs", "node:path", "node:timers/promises"],
    played: {
      "src/bootstrap/establish.ts": [],
      "src/bootstrap/form.ts": [],
      "src/bootstrap/formation.ts": ["createHash of node:crypto"],
      "src/bootstrap/join.ts": [],
      "src/bootstrap/start-keeper.ts": [],
      "src/bootstrap/starts.ts": [],
      "src/bootstrap/uncounted-runs.ts": [],
    },
  },
  {
    room: "src/composition",
    world: "free",
    imports: [
      ...["api", "api/contract/contract.ts", "openapi/generated", "src/base", "src/bootstrap", "src/config", "src/intake", node],
      ...["src/encryption", "src/jwt", "src/tls"],
      ...["src/node/members/lost-for-good.ts", "src/node/snapshots/snapshot-transfer.ts", "src/schemas", "src/storage"],
      "src/transport",
      // Bounds of rooms that are otherwise closed, to be held against each other.
      ...["api/watch/watch-requests.ts", "src/machine/limits.ts", "src/machine/reads/page.ts", "src/machine/reads/views.ts"],
      ...["src/codec/entry-codec.ts", "src/node/writes/commands.ts", "src/raft/ceilings.ts"],
    ],
    packages: [
      ...["node:crypto", "node:fs", "node:fs/promises", "node:net", "node:os", "node:path", "node:timers/promises"],
      ...["node:perf_hooks", "node:tls", "node:url"],
    ],
  },
  {
    room: "src/cli",
    world: "free",
    imports: [
      ...["src/base", "src/config", "src/encryption", "src/composition/recovery.ts", "src/composition/start-node.ts"],
      ...[
        "src/bootstrap/folder-summary.ts",
        "src/bootstrap/restore.ts",
        "openapi/client/index.ts",
        "src/tls/certificate-names.ts",
        "src/tls/making/folder.ts",
      ],
      ...["src/cli/cluster", "src/cli/documents", "src/cli/terminal", "src/cli/verbs"],
    ],
    packages: [
      ...["commander", "pino", "node:child_process", "node:crypto", "node:events", "node:fs", "node:fs/promises", "node:net"],
      ...["node:path", "node:readline", "node:timers/promises", "node:url", "node:util"],
    ],
    // Asked for when it is needed, because that file is loaded by every verb.
    ports: { "src/cli/plain-headers.ts": ["getBuiltinModule"] },
  },
  {
    room: "src/cli/terminal",
    world: "free",
    imports: ["openapi/client/index.ts", "src/base/exact-json.ts", "src/cli/documents/exact-yaml.ts"],
    packages: ["commander", "node:util"],
  },
  {
    room: "src/cli/documents",
    world: "free",
    imports: ["openapi/client/index.ts", "src/base/exact-json.ts", "src/base/result.ts", "src/cli/terminal/output.ts"],
    packages: ["yaml", "node:buffer", "node:crypto", "node:path", "node:util"],
  },
  {
    room: "src/cli/cluster",
    world: "free",
    imports: ["openapi/client/index.ts", "src/base/exact-json.ts", "src/base/result.ts", "src/cli/terminal"],
    packages: ["commander", "node:fs", "node:http", "node:https", "node:os", "node:path"],
  },
  {
    room: "src/cli/redis",
    world: "free",
    imports: [
      ...["openapi/client/index.ts", "openapi/redis/fenced-redis.ts", "src/base/exact-json.ts", "src/base/result.ts"],
      ...["src/cli/documents/values.ts", "src/cli/terminal"],
    ],
    packages: ["ioredis", "prom-client", "node:http", "node:os", "node:timers/promises"],
  },
  {
    room: "src/cli/programs",
    world: "free",
    imports: ["openapi/client/index.ts", "src/cli/cluster/live-keys.ts", "src/cli/documents/environment.ts", "src/cli/terminal"],
    packages: ["node:child_process", "node:os", "node:stream", "node:timers/promises"],
  },
  {
    room: "src/cli/verbs",
    world: "free",
    imports: [
      ...["openapi/client/index.ts", "src/base/at.ts", "src/base/exact-json.ts", "src/base/result.ts"],
      ...["src/cli/cluster", "src/cli/documents", "src/cli/programs", "src/cli/redis", "src/cli/terminal"],
    ],
    packages: [...["commander", "node:child_process", "node:events", "node:fs", "node:os", "node:path", "node:timers/promises"]],
  },

  {
    room: "api",
    world: "played",
    imports: [
      ...[service, "src/base", "src/intake", "src/tls/tls-port.ts", "src/tls/verified-callers.ts"],
      ...["api/contract", "api/etcd", "api/rest", "api/watch"],
      ...["batches", "cluster", "config", "events", "locks"].map((subject) => `api/rest/${subject}`),
    ],
    packages: ["express", "prom-client", "types of node:http", "types of node:net", "types of node:stream"],
    ports: {
      "api/native-classes.ts": ["IncomingMessage of node:http", "ServerResponse of node:http"],
      "api/node-call.ts": ["request of node:http", "Agent of node:https", "request of node:https", "types of node:tls"],
      "api/server.ts": ["createServer of node:http"],
    },
  },
  {
    room: "api/contract",
    world: "played",
    imports: [service, "src/base", "openapi/generated"],
    packages: ["ajv", "ajv-formats", "isUtf8 of node:buffer", "types of node:http", "crc32 of node:zlib"],
  },
  {
    room: "api/rest",
    world: "played",
    imports: [service, "src/base", "src/intake", "src/tls/verified-callers.ts", "api", "api/contract"],
    packages: [...["express", "helmet"], ...["types of node:http", "STATUS_CODES of node:http", "types of node:stream"]],
  },
  { room: "api/rest/config", world: "played", imports: route, packages: ["isUtf8 of node:buffer"] },
  { room: "api/rest/locks", world: "played", imports: route, packages: ["types of node:http"] },
  { room: "api/rest/batches", world: "played", imports: [...route, "api/rest/config", "api/rest/locks"], packages: [] },
  {
    room: "api/rest/cluster",
    world: "played",
    imports: route,
    packages: ["express", "createHash of node:crypto", "types of node:http"],
  },
  { room: "api/rest/events", world: "played", imports: route, packages: [] },
  {
    room: "api/etcd",
    world: "played",
    imports: [service, "src/base", "openapi/generated", "api", "api/contract", "api/rest", "api/rest/locks"],
    packages: ["express", "isUtf8 of node:buffer", "createHash of node:crypto"],
  },
  {
    room: "api/watch",
    world: "played",
    imports: [
      ...[service, "src/base", "api", "api/contract"],
      // A lock means the same over a socket.
      ...["api/rest/locks", "api/rest/exchange-options.ts", "api/rest/routing.ts"],
    ],
    packages: ["socket.io", "types of node:http", "types of node:stream"],
    // A server that listens to nothing: requests are handed to it.
    ports: { "api/watch/watch-gateway.ts": ["createServer of node:http"] },
  },
  {
    // Runs in browsers, but for the build, which makes it.
    room: "api/ui",
    world: "free",
    imports: [
      ...["openapi/client/index.ts", "openapi/generated", "src/base/exact-json.ts", "src/base/result.ts"],
      ...["src/cli/cluster/grants.ts", "src/cli/documents/three-way.ts"],
    ],
    packages: ["@preact/signals", "esbuild", "marked", "node:fs", "node:path", "node:url", "preact", "typescript"],
  },
  { room: "openapi/redis", world: "free", imports: ["openapi/client/result.ts"], packages: [] },
  {
    room: "openapi/node",
    world: "free",
    imports: ["openapi/client/live-cache.ts"],
    packages: ["node:fs/promises", "node:path"],
  },
  { room: "openapi/generated", world: "pure", imports: [], packages: [] },
  {
    room: "openapi/client",
    world: "played",
    imports: ["openapi/generated"],
    packages: ["openapi-fetch", "types of node:http", "types of node:https"],
    ports: {
      "openapi/client/environment.ts": [
        ...["Date.now", "Math.random", "clearTimeout", "crypto.getRandomValues", "crypto.randomUUID"],
        ...["performance.now", "setTimeout"],
      ],
      // Asked for, and not imported: bundles for browsers must not look for the modules.
      "openapi/client/host-fetch.ts": ["getBuiltinModule", "globalThis.Request", "globalThis.fetch", "globalThis.process"],
      "openapi/client/watch-socket.ts": ["socket.io-client", "a dynamic import"],
    },
  },
];
