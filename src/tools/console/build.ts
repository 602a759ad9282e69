/** Builds the console and replaces the given directory with it: `node src/tools/console/build.ts dist/ui`. */
import { copyFileSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { build, type Plugin } from "esbuild";

const [, , to = "dist/ui"] = process.argv;
const source = (name: string) => fileURLToPath(new URL(name, import.meta.url));

/** `createClient` links every feature. The console uses none of these, so it omits them. */
const withoutUnusedSdk: Plugin = {
  name: "without-unused-sdk",
  setup: ({ onLoad }) =>
    onLoad(
      {
        filter:
          /openapi\/client\/\w+\/(live|once|schedule|one-shot|recorder|elections|groups|barriers|staged|lookup)\.ts$/,
      },
      () => ({
        contents: `export const openLive = () => { throw new Error("omitted by src/tools/console/build.ts"); };
        export const createOnce = () => openLive;
        export const createElectionClient = () => ({});
        export { createElectionClient as createGroupClient, createElectionClient as createBarrierClient };
        export { createElectionClient as createStaged, createOnce as serializeFailingNames };
        export class Lookups {}
        export { openLive as runOnce, openLive as schedule };
        export class RunRecorder {}`,
      }),
    ),
};

/**
 * The console holds no locks and makes no concurrent updates, and a browser makes no calls on its
 * socket.
 */
const withoutHolds: Plugin = {
  name: "without-holds",
  setup: ({ onLoad }) =>
    onLoad(
      {
        filter:
          /openapi\/client\/\w+\/(acquire|acquire-all|call-context|cleanups?|contention|deadline|hold|lifecycle|resume|retry-queues|token-grace|unseen|withdrawals|link-calls)\.ts$/,
      },
      () => ({
        contents: `export const acquireHold = () => { throw new Error("omitted by src/tools/console/build.ts"); };
        export { acquireHold as acquireAll, acquireHold as resumeHold, acquireHold as lossFrom };
        export { acquireHold as promptly, acquireHold as withDeadline, acquireHold as lockLostOf };
        export class Hold {}
        export { Hold as ContendedLocks, Hold as Cleanups, Hold as WorkCalls };
        export const reportUnseenOf = () => {};
        export class CallContext { current = []; }
        export const cleanupMsMax = 0;
        export class TokenGrace { accepted() {} }
        export class Lifecycle { constructor(closed) { this.inJob = { closed }; } }
        export class RetryQueues { join() {} }
        export class LinkCalls { isOpen = true; close() { this.isOpen = false; } prolong() {} forgetOverdue() {} }`,
      }),
    ),
};

/** A page may connect only to the node that served it. */
const withoutMembers: Plugin = {
  name: "without-members",
  setup: ({ onLoad }) =>
    onLoad({ filter: /openapi\/client\/connection\/members\.ts$/ }, () => ({
      contents: `export class Members {
        constructor({ endpoints }) { this.groups = { configured: endpoints, learned: [], former: [] }; }
        learn() {} noteResponse() {} needsCheck() {} openSocket(_, open) { return open(); }
      }`,
    })),
};

/** Replaces functions of an SDK module with expressions, so that what only they use is dropped. */
function replacing(file: string, functions: Readonly<Record<string, string>>): Plugin {
  return {
    name: `replacing-in-${file}`,
    setup: ({ onLoad }) =>
      onLoad({ filter: new RegExp(`openapi/client/${file}$`) }, ({ path }) => {
        let contents = readFileSync(path, "utf8");
        for (const [name, value] of Object.entries(functions))
          contents = contents.replace(
            new RegExp(`(async )?function ${name}\\b`),
            `const ${name} = ${value}; $1function omitted_${name}`,
          );
        return { loader: "ts", contents };
      }),
  };
}

/** Empties methods of a class in an SDK module, which esbuild would keep although nothing calls them. */
function emptying(file: string, ...methods: readonly string[]): Plugin {
  const pattern = new RegExp(`^  (${methods.join("|")})\\(.*?^  }$`, "gms");
  return {
    name: `emptying-in-${file}`,
    setup: ({ onLoad }) =>
      onLoad({ filter: new RegExp(`openapi/client/${file}$`) }, ({ path }) => ({
        loader: "ts",
        contents: readFileSync(path, "utf8").replaceAll(pattern, "  $1() {}"),
      })),
  };
}

const nothing = "() => undefined";

/**
 * The console only inspects and breaks locks, sends no patches or updates, adds to no counters, and has no hooks or
 * validators. It calls neither `getText` nor `resolve`, and writes only parsed JSON, text
 * and bytes, so it needs no check for values that JSON cannot hold.
 */
const withoutUnusedCalls = [
  replacing("locks/locks.ts", { createLockClient: "createLockAdmin" }),
  replacing("config/update.ts", {
    createPatch: nothing,
    createUpdate: nothing,
  }),
  replacing("config/json-loss.ts", { refuseLoss: nothing }),
  replacing("config/keys.ts", {
    createAdd: nothing,
    createGetText: nothing,
    createResolve: nothing,
  }),
  replacing("config/expiring.ts", { putExpiring: nothing }),
  // It has a `json` option.
  replacing("connection/json.ts", { defaultWireJson: nothing }),
  replacing("config/schema.ts", { checkValue: nothing }),
  // A page has no shutdown, and no variables.
  replacing("client.ts", { drain: nothing, withVariables: "(options) => options" }),
  replacing("connection/transport.ts", { withHooks: "(call) => call" }),
  // It renews no leases, and makes no calls on its socket.
  emptying("connection/queue.ts", "#renewalsAwaitHandshake", "#expectsLink", "leaveLink"),
  emptying("connection/connection.ts", "awaitsLink", "dialForCalls", "#followLeases"),
  emptying("connection/call-loop.ts", "#startHedge", "#requestWrites"),
  emptying("connection/health.ts", "#linkForRenewal", "probedHome"),
  // It has one endpoint, and so none to prefer.
  replacing("connection/home-probe.ts", { probeHome: nothing }),
  replacing("options.ts", { preferredAmong: nothing }),
];

/** A browser has `fetch`, and no agents, TLS options, files, environment variables or tracing. */
const withoutNodeParts = [
  replacing("connection/host-fetch.ts", {
    httpWith: "() => (request) => sendByFetch(undefined, request)",
    hostLookups: "() => ({})",
    moduleFor: nothing,
    socketAgentFor: nothing,
    avoidBundledAddon: nothing,
  }),
  replacing("environment.ts", {
    activeTraceparent: nothing,
    hostOwner: nothing,
    hostVariable: nothing,
    readHostFile: nothing,
  }),
  replacing("connection/tls.ts", { tlsReaderOf: nothing }),
];

/** The compiler has checked the console's calls, so it omits the SDK's checks of their arguments. */
const withoutArgumentChecks: Plugin = {
  name: "without-argument-checks",
  setup: ({ onLoad }) =>
    onLoad({ filter: /openapi\/client\/arguments\/(arguments|signatures)\.ts$/ }, () => ({
      contents: `export const withChecks = (api) => api;
        export const checkArguments = () => {};
        export const clientSignatures = {}, createClientParameters = {};`,
    })),
};

/** The console shows an error's `detail`, so it omits the SDK's description of each code. */
const withoutErrorMeanings: Plugin = {
  name: "without-error-meanings",
  setup: ({ onLoad }) =>
    onLoad({ filter: /openapi\/client\/errors\.ts$/ }, ({ path }) => ({
      loader: "ts",
      contents: readFileSync(path, "utf8").replaceAll(/\bmeaning:\s+"[^"]*",?/g, ""),
    })),
};

/** The SDK opens Socket.IO only over a WebSocket, so the console omits its other transports. */
const withoutOtherTransports: Plugin = {
  name: "without-other-transports",
  setup: ({ onLoad }) =>
    onLoad(
      { filter: /engine\.io-client\/.*\/(polling-xhr|polling-fetch|webtransport)\.js$/ },
      () => ({
        contents: "export const XHR = undefined, Fetch = undefined, WT = undefined;",
      }),
    ),
};

/** Watches are JSON text in both directions, so the console omits Socket.IO's binary attachments. */
const withoutAttachments: Plugin = {
  name: "without-attachments",
  setup: ({ onLoad }) =>
    onLoad({ filter: /socket\.io-parser\/.*\/(is-)?binary\.js$/ }, () => ({
      contents: `export const isBinary = () => false, hasBinary = isBinary;
        export const deconstructPacket = undefined, reconstructPacket = undefined;`,
    })),
};

/**
 * esbuild makes a chunk for each set of views that share a module, which would split the shell into
 * a dozen small files that compress badly. The shell is always loaded first, so this lets every
 * lazy part import all of it, and it stays in one file.
 */
const wholeShell: Plugin = {
  name: "whole-shell",
  setup: ({ onResolve, onLoad }) => {
    onResolve({ filter: /^\..*\.tsx?$/ }, ({ kind, path, resolveDir }) => {
      if (kind !== "dynamic-import") return undefined;
      // The path enters the chunk's hash, so it must not depend on where the checkout is.
      return { path: relative(source("."), join(resolveDir, path)), namespace: "lazy" };
    });
    onLoad({ filter: /./, namespace: "lazy" }, ({ path }) => ({
      contents: `import "./main.tsx"; export * from ${JSON.stringify(`./${path}`)};`,
      resolveDir: source("."),
    }));
  },
};

rmSync(to, { recursive: true, force: true });
mkdirSync(to, { recursive: true });
await build({
  entryPoints: [source("main.tsx"), source("style.css")],
  outdir: to,
  bundle: true,
  splitting: true,
  minify: true,
  format: "esm",
  target: ["chrome111", "firefox113", "safari16.4"],
  jsx: "automatic",
  jsxImportSource: "preact",
  legalComments: "linked",
  logLevel: "warning",
  plugins: [
    wholeShell,
    withoutUnusedSdk,
    withoutHolds,
    withoutMembers,
    ...withoutUnusedCalls,
    ...withoutNodeParts,
    withoutArgumentChecks,
    withoutErrorMeanings,
    withoutOtherTransports,
    withoutAttachments,
  ],
});
for (const name of ["ui.html", "icon.svg"]) copyFileSync(source(name), join(to, name));
