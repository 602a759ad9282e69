// Which files may import what. Paths are globs from the project's root, and every rule whose `files`
// match applies. A package, or a module of Node.js, is matched by its name.

export type Rule = {
  readonly files: readonly string[];
  readonly except?: readonly string[];
  /** What the rule is about. Default: every import. */
  readonly among?: readonly string[];
  readonly allowed: readonly string[];
  readonly why: string;
};

const base = "src/core/base/**";
const project = ["{api,openapi,src,test}/**"];
const sdk = "openapi/{client,generated,node,openfeature,postgres,redis}/**";
const consoleBuild = "src/tools/console/{build.ts,references/**}";

/** What the tools share with a node, and which needs nothing of Node.js. */
const forBrowsers = [
  base,
  "src/core/machine/{activity,caller,grants,limits,policies,rollout-steps,rule-keys}.ts",
  "src/core/machine/{config/rollbacks,identity/authorize}.ts",
  "src/core/raft/limits.ts",
  "src/node/backup/ownership.ts",
  "src/node/formats/*",
  "src/node/security/jwt/sign-on{,-settings}.ts",
];

export const rules: readonly Rule[] = [
  {
    files: ["src/core/**"],
    allowed: ["src/core/**", "node:buffer", "node:crypto", "openapi/generated/types.ts"],
    why: "The simulator runs the core. It reaches the disk and the network only through interfaces that are passed in.",
  },
  { files: [base], allowed: [base], why: "The base imports only itself." },
  {
    files: ["src/core/bytes/**"],
    allowed: [base, "src/core/bytes/**", "node:buffer"],
    why: "src/core/bytes knows no layout.",
  },
  {
    files: ["src/core/raft/**"],
    allowed: [base, "src/core/raft/**"],
    why: "Raft imports only itself and the base.",
  },
  {
    files: ["src/core/machine/**"],
    allowed: [base, "src/core/{bytes,machine}/**", "src/core/raft/types.ts"],
    why: "The state machine imports only itself, the base, src/core/bytes and the types of Raft.",
  },
  {
    files: ["src/core/replica/**"],
    allowed: [
      "src/core/{base,flow,raft,replica}/**",
      "src/core/machine/state/{meta,staged-tables,tables}.ts",
    ],
    why: "The replica knows nothing of commands, keys or leases. Add what it needs to the StateMachine interface.",
  },
  {
    files: ["src/core/**"],
    except: ["src/core/wire/*"],
    among: [sdk],
    allowed: [],
    why: "Of the core, only src/core/wire knows the types of the spec.",
  },
  {
    files: ["src/node/**"],
    among: project,
    allowed: ["src/{core,node}/**", sdk],
    why: "The node's modules must not import the API, the server or the tools.",
  },
  {
    files: ["src/node/**"],
    except: ["src/node/{backup,system}/**"],
    among: ["src/core/{replica,service}/**", sdk],
    allowed: [],
    why: "This module implements ports, and must not import what uses them.",
  },
  {
    files: ["api/**"],
    among: [...project, "lmdb"],
    allowed: [
      "api/**",
      "src/core/{base,flow,wire}/*",
      "src/core/service/service.ts",
      "src/node/{net,security/tls}/*",
      sdk,
    ],
    why: "The API reaches the node only through src/core/service/service.ts.",
  },
  {
    files: ["src/server/**"],
    among: ["src/tools/**"],
    allowed: [],
    why: "The server must not import the tools.",
  },
  {
    files: ["src/tools/cli/**"],
    among: ["api/**", "src/tools/console/**"],
    allowed: [],
    why: "The CLI starts a node through src/server, and shares code with the console in src/tools/shared.",
  },
  {
    files: ["src/tools/console/**"],
    among: project,
    allowed: ["src/tools/{console,shared}/**", ...forBrowsers, sdk],
    why: "The console runs in browsers, and calls only the public API.",
  },
  {
    files: ["src/tools/shared/**", "src/node/formats/**", "src/node/backup/ownership.ts"],
    allowed: [
      "src/tools/shared/**",
      ...forBrowsers,
      sdk,
      "{dot-properties,jsonc-parser,smol-toml,yaml}",
    ],
    why: "This also runs in browsers.",
  },
  {
    files: ["src/tools/console/**"],
    except: [consoleBuild],
    among: ["node:*"],
    allowed: [],
    why: "The console runs in browsers.",
  },
  {
    files: [sdk],
    among: project,
    allowed: ["openapi/**"],
    why: "The SDK is a package of its own and must not import the server.",
  },
  { files: ["**"], among: ["test/**"], allowed: [], why: "The product must not import tests." },
];

/** The package's exports, and the code that is generated from the spec. */
export const publicSdk = ["openapi/{client/index,redis/fenced-redis,generated/*}.ts"];

/**
 * What else the tools take from `openapi/client`. They call a cluster only through the public API. But
 * an export is a promise to users, so these are neither exported nor written twice.
 */
export const sdkInternals: Readonly<Record<string, readonly string[]>> = {
  // Rules on which a program and a tool must agree, so that both see the same config.
  "base/base64.ts": ["decodeBase64", "encodeBase64"],
  "config/references.ts": ["isPlainObject", "resolveReferences", "withMovedReferences"],
  "config/separator.ts": ["endsWithSeparator"],
  "config/value.ts": ["deletionType", "isJson", "isSameValue"],
  "connection/names.ts": ["isSafeInPath"],
  "live/layers.ts": [
    ...["Layered", "Layers", "Named", "describeConflict", "isMap"],
    ...["locate", "mergeRules", "originsOf", "parentsOf"],
  ],

  // `env` and `render` follow keys as a live config does, but need them as stored, and not as one value.
  "live/resolved-watch.ts": ["watchResolved"],
  "live/store-guard.ts": ["StoreGuard"],
  "watches/reports.ts": ["Seen"],

  // `lock run` and `job` supervise a process where the SDK awaits a function, and report the same.
  "errors.ts": ["lastErrorIn", "withCause"],
  "jobs/options.ts": ["jobDefaults", "repeatChoice", "supervised"],
  "jobs/runner.ts": ["blockingAdvice"],
  "locks/hold.ts": ["lossFrom"],

  // Small helpers. The SDK cannot import them from `src`.
  "base/masked-url.ts": ["maskedUrl"],
  "base/signals.ts": ["linkedController"],
  "connection/host-fetch.ts": ["ClientTls", "isLoopback", "proxyVariablesFor"],
  "environment.ts": ["isReadableOnce"],
  "options.ts": ["defined", "toBaseUrl"],
};
