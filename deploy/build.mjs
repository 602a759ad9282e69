/**
 * Builds Keyhold into `dist/`, and the SDK package into `openapi/dist/`: node deploy/build.mjs
 * [document] [server] [sdk] [ui] [references]
 *
 * It needs only Node.js and the development dependencies, because npm also runs it for an install
 * from a git URL, where make may be missing. A part whose inputs have not changed is skipped. Types
 * are not checked here; `make check` does that.
 */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { parse } from "yaml";

process.chdir(join(import.meta.dirname, ".."));

const documentModule = "openapi/generated/document.ts";
const sdkSources = [
  "openapi/client",
  "openapi/generated",
  "openapi/node",
  "openapi/openfeature",
  "openapi/postgres",
  "openapi/redis",
];
const sharedInputs = ["package-lock.json", "tsconfig.json", "deploy/build.mjs", ...sdkSources];

const parts = {
  // The spec as a module, so that a node does not parse YAML at each start. The other parts import
  // it. It holds JSON text, because V8 needs several times as much memory for an object literal.
  document: {
    inputs: ["openapi/keyhold.yaml", "deploy/build.mjs"],
    outputs: [documentModule],
    build() {
      const spec = parse(readFileSync("openapi/keyhold.yaml", "utf8"), {
        merge: true,
        maxAliasCount: -1,
      });
      // One character beyond Latin-1 would make V8 store the whole text with two bytes for each.
      const json = JSON.stringify(spec).replace(
        /[^ -~]/g,
        (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
      );
      const source = `export const document: Record<string, unknown> = JSON.parse(${JSON.stringify(json)});`;
      writeFileSync(
        documentModule,
        `// Made from keyhold.yaml by deploy/build.mjs. Do not edit.\n${source}\n`,
      );
    },
  },
  server: {
    inputs: ["api", "src", "deploy/bundle.mjs", "deploy/testing.cjs"],
    outputs: ["dist/api", "dist/src", "dist/openapi", "dist/bin", "dist/testing"],
    async build() {
      await tsc("-p . --declaration false --incremental false");
      await node("deploy/bundle.mjs");
      // The public types of `keyhold/testing` refer to no other file. Without this `--lib`, tsc
      // drops their `Symbol.asyncDispose`.
      await tsc(
        "src/server/test-cluster.ts --ignoreConfig --noResolve --declaration --emitDeclarationOnly " +
          "--lib es2022,esnext.disposable --rootDir . --outDir dist",
      );
      cpSync("dist/src/server/test-cluster.d.ts", "dist/testing/index.d.cts");
      cpSync("deploy/testing.cjs", "dist/testing/index.cjs");
    },
  },
  sdk: {
    inputs: ["openapi/tsconfig.build.json"],
    outputs: ["openapi/dist", "dist/sdk"],
    async build() {
      await tsc("-p openapi/tsconfig.build.json");
      await tsc(
        "-p openapi/tsconfig.build.json --module commonjs --moduleResolution bundler --verbatimModuleSyntax false --outDir openapi/dist/cjs",
      );
      writeFileSync("openapi/dist/cjs/package.json", '{ "type": "commonjs" }\n');
      const library = "openapi/dist/cjs/client/connection/socket-library";
      cpSync(`${library}-commonjs.js`, `${library}.js`);
      // TypeScript compares a class with `#private` by its declaration, not by its members. A `Hold`
      // from one copy of the SDK would then not be a `Hold` to another.
      for (const file of filesIn("openapi/dist").filter((name) => name.endsWith(".d.ts")))
        writeFileSync(file, readFileSync(file, "utf8").replace(/^ +#private;\r?\n/gm, ""));
      // npm cannot install a workspace from a git URL, so the main package carries the SDK too, as
      // `keyhold/client`.
      cpSync("openapi/dist", "dist/sdk", { recursive: true });
    },
  },
  ui: {
    inputs: ["src/core", "src/node", "src/tools/console", "src/tools/shared"],
    outputs: ["dist/ui"],
    async build() {
      await node("src/tools/console/build.ts dist/ui");
      compressPages("dist/ui");
    },
  },
  references: {
    inputs: [
      "src/tools/console/references",
      "src/tools/console/icon.svg",
      "src/tools/console/session.ts",
      "openapi/README.md",
      "src/server/test-cluster.ts",
    ],
    outputs: ["dist/references"],
    async build() {
      await node("src/tools/console/references/build.ts dist/references");
      compressPages("dist/references");
    },
  },
};

async function node(args) {
  const [code] = await once(spawn(process.execPath, args.split(" "), { stdio: "inherit" }), "exit");
  if (code !== 0) throw new Error(`The build failed at: node ${args}`);
}

function tsc(args) {
  return node(`node_modules/typescript-native/bin/tsc ${args} --noCheck`);
}

/** A node holds these files in memory, and sends them to browsers as they are. */
function compressPages(directory) {
  for (const file of filesIn(directory).filter((name) => /\.(html|css|js|svg)$/.test(name))) {
    writeFileSync(`${file}.gz`, gzipSync(readFileSync(file), { level: 9 }));
    rmSync(file);
  }
}

function filesIn(path) {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory())
    return existsSync(path) ? [path] : [];
  return readdirSync(path).flatMap((name) => filesIn(join(path, name)));
}

/** Hashes contents, because npm and git change modification times. */
function fingerprint(paths) {
  const hash = createHash("sha256");
  for (const file of paths.flatMap(filesIn).sort())
    hash.update(`${file}\0`).update(readFileSync(file));
  return hash.digest("hex");
}

async function update(name) {
  if (!Object.hasOwn(parts, name))
    throw new Error(`Unknown part "${name}". Choose from: ${Object.keys(parts).join(", ")}.`);
  const { inputs, outputs, build } = parts[name];
  const stamp = `dist/.built-${name}`;
  const current = fingerprint(name === "document" ? inputs : [...sharedInputs, ...inputs]);
  if ([stamp, ...outputs].every(existsSync) && readFileSync(stamp, "utf8") === current) return;
  process.stderr.write(`Building ${name} ...\n`);
  for (const path of [stamp, ...outputs]) rmSync(path, { recursive: true, force: true });
  await build();
  mkdirSync("dist", { recursive: true });
  writeFileSync(stamp, current);
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(parts);
await update("document");
for (const result of await Promise.allSettled(names.map(update))) {
  if (result.status === "fulfilled") continue;
  process.stderr.write(`${result.reason.message}\n`);
  process.exitCode = 1;
}
