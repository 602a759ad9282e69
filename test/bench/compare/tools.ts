/**
 * Finds the compared systems and installs them if permitted: servers from Debian packages, and the
 * Node.js clients from npm into a separate directory.
 */
import { type ExecFileSyncOptions, execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { projectRoot } from "../../kit/project-root.ts";
import type { SystemName } from "./systems.ts";

/** The directory whose package.json lists the comparisons' own dependencies. */
const packagesDirectory = join(projectRoot(), "test/bench/compare");

/** Loads one of those packages. */
export const loadPackage = createRequire(join(packagesDirectory, "package.json"));

type Program = { readonly command: string; readonly debianPackage: string };

const programs: Readonly<Partial<Record<SystemName, Program>>> = {
  etcd: { command: "etcd", debianPackage: "etcd-server" },
  redis: { command: "redis-server", debianPackage: "redis-server" },
};

/** Throws with installation instructions if a system is missing and cannot be installed. */
export function provideSystems(names: readonly SystemName[]): void {
  const missing = names
    .flatMap((name) => programs[name] ?? [])
    .filter(({ command }) => !isInstalled(command));
  if (missing.length > 0) installDebian(missing.map(({ debianPackage }) => debianPackage));
  if (names.includes("redis")) providePackage("redlock");
}

/** Installs the comparisons' packages if this one is missing. */
export function providePackage(name: string): void {
  if (!existsSync(join(packagesDirectory, "node_modules", name)))
    installPackages(packagesDirectory);
}

function installPackages(directory: string): void {
  tell(`Installing the packages of ${directory}`);
  const quiet = ["--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  execFileSync("npm", ["ci", "--prefix", directory, ...quiet], {
    stdio: ["ignore", "ignore", "inherit"],
  });
}

/** Compiles a Go program that uses etcd's own client, as Debian packages it. */
export function buildWithEtcdClient(source: string, program: string): void {
  const GOPATH = "/usr/share/gocode";
  const missing = [
    ...(isInstalled("go") ? [] : ["golang-go"]),
    ...(existsSync(join(GOPATH, "src/go.etcd.io/etcd/clientv3")) ? [] : ["golang-etcd-server-dev"]),
  ];
  if (missing.length > 0) installDebian(missing);
  execFileSync("go", ["build", "-o", program, source], {
    env: { ...process.env, GOPATH, GO111MODULE: "off", CGO_ENABLED: "0" },
    stdio: ["ignore", "ignore", "inherit"],
  });
}

/** The version that each system reports. */
export function versionsOf(names: readonly SystemName[]): Readonly<Record<string, string>> {
  const version = (name: SystemName): string => {
    if (name === "keyhold") return `this checkout, Node.js ${process.versions.node}`;
    const text = execFileSync(programs[name]?.command ?? name, ["--version"], { encoding: "utf8" });
    return /\d+\.\d+\.\d+/.exec(text)?.[0] ?? text;
  };
  return Object.fromEntries(names.map((name) => [name, version(name)]));
}

function installDebian(packages: readonly string[]): void {
  const command = `apt-get install ${packages.join(" ")}`;
  if (process.getuid?.() !== 0 || !isInstalled("apt-get"))
    throw new Error(`not installed; on Debian: ${command}`);
  tell(`Installing ${packages.join(" and ")}`);
  // Runlevel 1 keeps the packages from starting their services.
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive", RUNLEVEL: "1" };
  const quiet: ExecFileSyncOptions = { env, stdio: ["ignore", "ignore", "inherit"] };
  execFileSync("apt-get", ["update", "-qq"], quiet);
  execFileSync("apt-get", ["install", "-y", "-qq", "--no-install-recommends", ...packages], quiet);
}

export function isInstalled(command: string): boolean {
  return spawnSync("sh", ["-c", 'command -v "$0"', command]).status === 0;
}

function tell(text: string): void {
  process.stderr.write(`${text}\n`);
}
