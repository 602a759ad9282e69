/**
 * This file makes `dist/bin` of what the compiler wrote to `dist`: the command, and the packages that it uses, in a few files. A node then starts
 * in half the time, most of which went into finding and opening 800 modules. Run it in the top folder, as `make build` does.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { relative } from "node:path";
import { build } from "esbuild";

const folder = "dist/bin";
/** Verbs that scripts call in loops. They are in the first file, with the SDK: each file more takes as long as a fifth of such a verb. */
const atOnce = /\/src\/cli\/commands\/(get|put|del|ls|lock|status)\.js$/;

/**
 * An `import` of a module of Node.js reads all that it exports. Of `node:http` that loads the client behind `fetch`: a tenth of the start. `require`
 * does not. And commander needs `node:child_process` for a kind of verbs that there is none of here.
 */
const modulesOfNode = {
  name: "modules of Node.js",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^node:http$/ }, ({ path, namespace }) =>
      namespace === "required" ? { path, external: true } : { path, namespace: "required" },
    );
    onLoad({ filter: /./, namespace: "required" }, ({ path }) => ({ contents: `module.exports = require("${path}");` }));
    onResolve({ filter: /^node:child_process$/ }, ({ path, importer }) =>
      importer.includes("/node_modules/commander/") ? { path, namespace: "unused" } : undefined,
    );
    onLoad({ filter: /./, namespace: "unused" }, () => ({ contents: "" }));
  },
};

/** What is imported while the command runs, and is not in the first file: its path by the name of its own file. */
const later = {};
const leaveForLater = {
  name: "leave for later",
  setup({ onResolve, resolve }) {
    onResolve({ filter: /./ }, async ({ path, kind, importer, resolveDir, pluginData }) => {
      if (kind !== "dynamic-import" || pluginData === "asked") return undefined;
      const found = await resolve(path, { kind, importer, resolveDir, pluginData: "asked" });
      if (found.errors.length > 0 || atOnce.test(found.path)) return found;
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
  target: "node20",
  // They load native code from their own folders.
  external: ["lmdb", "msgpackr"],
  // The package's default build loads its files in a way that a bundler cannot follow.
  alias: { "jsonc-parser": "jsonc-parser/lib/esm/main.js" },
  inject: ["dist/src/cli/plain-headers.js"],
  // Packages written for CommonJS ask for modules of Node.js this way.
  banner: { js: 'import { createRequire as requireOf } from "node:module"; const require = requireOf(import.meta.url);' },
  // Names stay, and lines stay short, so that a stack trace says where it was.
  minifySyntax: true,
  minifyWhitespace: true,
  lineLimit: 160,
  metafile: true,
  logLevel: "warning",
};

rmSync(folder, { recursive: true, force: true });
const first = await build({
  ...settings,
  entryPoints: { keyhold: "dist/src/cli/main.js" },
  outdir: folder,
  plugins: [leaveForLater, modulesOfNode],
});
const others = await build({
  ...settings,
  entryPoints: later,
  // Two folders below dist, as all modules were: `page-files.ts` finds the pages from there.
  outdir: `${folder}/modules`,
  // What a verb does not need is in other files, which it does not open.
  splitting: true,
  plugins: [modulesOfNode],
});
const outputs = { ...first.metafile.outputs, ...others.metafile.outputs };
const inputs = Object.keys({ ...first.metafile.inputs, ...others.metafile.inputs });

/** `import("a-package")` would have nothing but `default` then: a module of ours has to import it, and is imported in its place. */
const unnamed = Object.values(outputs).flatMap(({ entryPoint = "", exports }) =>
  entryPoint.includes("node_modules/") && String(exports) === "default" ? [entryPoint] : [],
);
if (unnamed.length > 0) throw new Error(`written for CommonJS, and imported while the command runs: ${unnamed.join(", ")}`);

/** Which module is in which file, for the test that holds simple verbs to what they need. */
const modules = Object.entries(outputs).map(([file, { inputs }]) => [file, Object.keys(inputs)]);
writeFileSync(`${folder}/modules.json`, JSON.stringify(Object.fromEntries(modules)));

const packages = new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []));
const licences = [...packages].sort().map((path) => {
  const { name, version, license } = JSON.parse(readFileSync(`${path}/package.json`, "utf8"));
  const file = readdirSync(path).find((found) => /^licen[cs]e/i.test(found));
  return `${name} ${version}, ${license}\n\n${file === undefined ? "" : readFileSync(`${path}/${file}`, "utf8").trim()}`;
});
writeFileSync(`${folder}/LICENSES.txt`, `The files in this folder contain these packages.\n\n${licences.join("\n\n----\n\n")}\n`);
