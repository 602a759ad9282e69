/**
 * Bundles the compiled CLI and its dependencies from `dist` into a few files in `dist/bin`. This
 * halves a node's startup time, most of which is otherwise spent resolving and opening 800 modules.
 * Run it from the repository root, as `make build` does.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { relative } from "node:path";
import { build } from "esbuild";

const directory = "dist/bin";
/**
 * Subcommands that scripts call in loops. They share `main.js` with the SDK, which is a build of its
 * own. One build of everything splits that file into many chunks, and `get` takes a fifth longer.
 */
const eagerCommands = /\/src\/tools\/cli\/commands\/(keys|lock|status)\.js$/;

/**
 * Importing a built-in module evaluates all its exports. For `node:http` that loads the client
 * behind `fetch`, 3 % of an idle node's memory, which `require` avoids. Also, commander needs
 * `node:child_process` only for executable subcommands, which the CLI does not use.
 */
const modulesOfNode = {
  name: "modules of Node.js",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:http$/ }, ({ path, namespace }) =>
      namespace === "required" ? { path, external: true } : { path, namespace: "required" },
    );
    onLoad({ filter: /./, namespace: "required" }, ({ path }) => ({
      contents: `module.exports = require("${path}");`,
    }));
    onResolve({ filter: /^node:child_process$/ }, ({ path, importer }) =>
      importer.includes("/node_modules/commander/") ? { path, namespace: "unused" } : undefined,
    );
    onLoad({ filter: /./, namespace: "unused" }, () => ({ contents: "" }));
  },
};

/** Only `keyhold job` reads cron expressions, and it has its own copy of the SDK. */
const withoutCron = {
  name: "without cron",
  setup({ onLoad }) {
    onLoad({ filter: /\/client\/jobs\/cron\.js$/ }, () => ({
      contents: 'export function cronTicks() { throw new Error("omitted by deploy/bundle.mjs"); }',
    }));
  },
};

/**
 * Express and Socket.IO load these packages for features that a node does not use: body parsers,
 * query parsing, static files, and media types by file extension. They would add 5 % to an idle
 * node's memory.
 */
const unusedPackages = {
  name: "unused packages",
  setup({ onResolve, onLoad }) {
    const filter = /^(body-parser|mime-types|qs|send|serve-static)$/;
    onResolve({ filter }, ({ path, importer }) =>
      /\/node_modules\/(accepts|express|type-is)\//.test(importer)
        ? { path, namespace: "omitted" }
        : undefined,
    );
    onLoad({ filter: /./, namespace: "omitted" }, ({ path }) => ({
      contents: `module.exports = () => { throw new Error("${path} is omitted by deploy/bundle.mjs"); };`,
    }));
  },
};

/** The lazily imported modules outside `main.js`: their paths by output name. */
const later = {};
const leaveForLater = {
  name: "leave for later",
  setup({ onResolve, resolve }) {
    onResolve({ filter: /./ }, async ({ path, kind, importer, resolveDir, pluginData }) => {
      if (kind !== "dynamic-import" || pluginData === "asked") return undefined;
      const found = await resolve(path, { kind, importer, resolveDir, pluginData: "asked" });
      if (found.errors.length > 0 || eagerCommands.test(found.path)) return found;
      const name = relative("dist", found.path)
        .replaceAll(/[^\w-]+/g, "-")
        .replace(/^-+|-js$/g, "");
      later[name] = found.path;
      return { path: `./modules/${name}.js`, external: true };
    });
  },
};

const settings = {
  bundle: true,
  format: "esm",
  platform: "node",
  target: "node26",
  // These load native code from their own directories.
  external: ["lmdb", "msgpackr"],
  alias: {
    // The package's default build loads its files in a way that a bundler cannot follow.
    "jsonc-parser": "jsonc-parser/lib/esm/main.js",
    // The build for Node.js reads LOG_TOKENS for every token, and prints the file if that is set.
    yaml: "./node_modules/yaml/browser/index.js",
  },
  // CommonJS packages load built-in modules with `require`.
  banner: {
    js: 'import { createRequire as requireOf } from "node:module"; const require = requireOf(import.meta.url);',
  },
  // Keep names and short lines, so that stack traces stay readable.
  minifySyntax: true,
  minifyWhitespace: true,
  lineLimit: 160,
  metafile: true,
  logLevel: "warning",
};

rmSync(directory, { recursive: true, force: true });
await build({
  bundle: true,
  format: "esm",
  // It tells the user of an old Node.js to upgrade. This is the first version with top-level await.
  target: "node14.8",
  entryPoints: ["dist/src/tools/cli/keyhold.js"],
  external: ["./main.js"],
  outdir: directory,
});
const first = await build({
  ...settings,
  entryPoints: ["dist/src/tools/cli/main.js"],
  outdir: directory,
  plugins: [leaveForLater, modulesOfNode, withoutCron],
});
const others = await build({
  ...settings,
  entryPoints: later,
  // Two levels below dist, because `read-pages.ts` finds the console relative to its own location.
  outdir: `${directory}/modules`,
  // Code that a subcommand does not need goes into chunks that it never opens.
  splitting: true,
  plugins: [modulesOfNode, unusedPackages],
});
const outputs = { ...first.metafile.outputs, ...others.metafile.outputs };
const inputs = Object.keys({ ...first.metafile.inputs, ...others.metafile.inputs });

/**
 * A dynamic `import("a-package")` would then have only `default`. Import it through one of our
 * modules instead.
 */
const unnamed = Object.values(outputs).flatMap(({ entryPoint = "", exports }) =>
  entryPoint.includes("node_modules/") && String(exports) === "default" ? [entryPoint] : [],
);
if (unnamed.length > 0)
  throw new Error(`These CommonJS packages cannot be imported dynamically: ${unnamed.join(", ")}`);

/** The modules in each file, for the test that checks what simple subcommands load. */
const modules = Object.entries(outputs).map(([file, { inputs }]) => [file, Object.keys(inputs)]);
writeFileSync(`${directory}/modules.json`, JSON.stringify(Object.fromEntries(modules)));

const packages = new Set(
  inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []),
);
const licences = [...packages].sort().map((path) => {
  const { name, version, license } = JSON.parse(readFileSync(`${path}/package.json`, "utf8"));
  const file = readdirSync(path).find((found) => /^licen[cs]e/i.test(found));
  return `${name} ${version}, ${license}\n\n${file === undefined ? "" : readFileSync(`${path}/${file}`, "utf8").trim()}`;
});
writeFileSync(
  `${directory}/LICENSES.txt`,
  `The files in this directory contain these packages.\n\n${licences.join("\n\n----\n\n")}\n`,
);
