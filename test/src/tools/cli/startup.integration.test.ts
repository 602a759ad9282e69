/**
 * Scripts call simple subcommands in loops, so they must start fast. Timing depends on the machine,
 * so these tests check what is loaded, which is where the time goes.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { keyholdMain } from "../../../kit/test-node.ts";

/** Writes every module that is imported to the file in LOADED. */
const hooks = `import { appendFileSync, writeFileSync } from "node:fs";
import { registerHooks } from "node:module";
registerHooks({
  load(url, context, next) {
    appendFileSync(process.env.LOADED, url + "\\n");
    return next(url, context);
  },
});
process.on("exit", () => writeFileSync(process.env.LOADED + "-of-node", process.moduleLoadList.join("\\n")));`;

const bundle = `${pathToFileURL(dirname(keyholdMain)).href}/`;
const modulesOf = JSON.parse(readFileSync(new URL("modules.json", bundle), "utf8")) as Readonly<
  Record<string, readonly string[]>
>;

/** Returns the files, packages and built-in modules that a command loads. */
function loadedBy(args: readonly string[]) {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-startup-"));
  try {
    writeFileSync(join(directory, "loaded"), "");
    const importing = ["--import", `data:text/javascript,${encodeURIComponent(hooks)}`];
    const env = { ...process.env, LOADED: join(directory, "loaded") };
    spawnSync(process.execPath, [...importing, keyholdMain, ...args], { env, stdio: "ignore" });
    const urls = readFileSync(join(directory, "loaded"), "utf8").trim().split("\n");
    const files = urls
      .filter((url) => url.startsWith(bundle))
      .map((url) => url.slice(bundle.length));
    const modules = files.flatMap((file) => modulesOf[`dist/bin/${file}`] ?? []);
    const packages = modules.flatMap(
      (path) => /\bnode_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? [],
    );
    const ofNode = readFileSync(join(directory, "loaded-of-node"), "utf8").split("\n");
    return { files, packages: [...new Set(packages)].toSorted(), ofNode };
  } finally {
    rmSync(directory, { recursive: true });
  }
}

const unreachable = ["--endpoints", "http://127.0.0.1:9", "--timeout", "1ms"];
test.each([
  ["get", "k"],
  ["put", "k", "1"],
  ["lock", "ls"],
])("%s loads one bundle with two small packages, and not Node's fetch", (...args) => {
  const { files, packages, ofNode } = loadedBy([...args, ...unreachable]);
  expect(files).toEqual(["keyhold.js", "main.js"]);
  expect(packages).toEqual(["commander", "openapi-fetch"]);
  expect(ofNode.filter((name) => /undici|https|child_process/.test(name))).toEqual([]);
});

test("only issuing a certificate loads the X.509 library", () => {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-startup-certs-"));
  try {
    expect(loadedBy(["certs", "node", "n1", "--dir", directory]).packages).toContain(
      "@peculiar/x509",
    );
    expect(loadedBy(["certs", "--help"]).packages).not.toContain("@peculiar/x509");
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test("a node loads no package that only the CLI or an unused feature needs", () => {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-startup-node-"));
  try {
    // The missing key file stops the node after its modules have loaded.
    const { packages } = loadedBy([
      ...["server", "--data-dir", directory],
      ...["--encryption-key-file", join(directory, "missing")],
    ]);
    expect(packages).toContain("express");
    const unused = [
      ...["@peculiar/x509", "aws4fetch", "ioredis", "jose", "socket.io-client"],
      ...["body-parser", "iconv-lite", "mime-db", "qs", "send", "serve-static"],
    ];
    expect(packages.filter((name) => unused.includes(name))).toEqual([]);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test.each(["server", "--version"])("on a Node.js that is too old, %s only says so", (command) => {
  const preload = "Object.defineProperty(process.versions,'node',{value:'26.9.0'})";
  const args = ["--import", `data:text/javascript,${preload}`, keyholdMain, command];
  expect(spawnSync(process.execPath, args, { encoding: "utf8", timeout: 30_000 })).toMatchObject({
    status: 2,
    stdout: "",
    stderr: expect.stringMatching(/^keyhold: Node\.js 26\.9\.0 .* too old.* 26\.10 or later.*\n$/),
  });
});
