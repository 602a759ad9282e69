/**
 * npm's `prepare` script. npm runs it after an install in a checkout, before it packs, and in its
 * temporary clone of a git URL.
 */
import { execSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, realpathSync, renameSync, unlinkSync } from "node:fs";
import { join } from "node:path";

process.chdir(join(import.meta.dirname, ".."));

const { env } = process;
const isGlobal = env.npm_config_global === "true" || env.npm_config_location === "global";
const hasCompiler = () => existsSync("node_modules/typescript-native");
const npm = (args) =>
  execSync(`npm ${args} --ignore-scripts --no-dry-run --no-audit --no-fund`, {
    stdio: ["ignore", 2, 2],
  });

/**
 * For `npm install --global GIT_URL`, npm starts a second npm to install the clone's dependencies,
 * and that one inherits `--global`. It installs no dependencies. Instead it moves the half-finished
 * global installation aside and links the clone in its place, so the user ends up with a link to a
 * deleted directory. This puts the directory back, and returns whether that was necessary.
 */
function undoGlobalLink() {
  if (!isGlobal || env._PACOTE_NO_PREPARE_ === undefined) return false;
  const modules = join(
    env.npm_config_global_prefix,
    process.platform === "win32" ? "" : "lib",
    "node_modules",
  );
  const installed = join(modules, "keyhold");
  if (!existsSync(installed) || realpathSync(installed) !== realpathSync(".")) return false;
  unlinkSync(installed);
  const movedAside = readdirSync(modules).find((name) => /^\.keyhold-\w{8}$/.test(name));
  if (movedAside === undefined) mkdirSync(installed);
  else renameSync(join(modules, movedAside), installed);
  return true;
}

const wasLinked = undoGlobalLink();
// A global install and `npm pack` in a fresh clone need the build tools. `npm ci --omit=dev` in a
// checkout has asked to go without them.
if (!hasCompiler() && (isGlobal || !["ci", "install"].includes(env.npm_command))) {
  npm("ci --global=false --location=project --prefix . --include=dev");
}
// The Makefile builds only the parts that its target needs.
if (hasCompiler() && env.KEYHOLD_BUILT_BY_MAKE === undefined)
  execSync(`node deploy/build.mjs ${process.argv.slice(2).join(" ")}`, { stdio: "inherit" });
// Dependencies that npm unpacked while the link existed went to the clone.
if (wasLinked) npm("install --global --install-links .");
