/** A side of the comparison is a cluster, with a process of clients for each library it needs. */
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { projectRoot } from "../../kit/project-root.ts";
import { builtRelease } from "../../upgrade/releases.ts";
import { type SystemName, type SystemOptions, startSystem } from "../compare/systems.ts";
import { buildWithEtcdClient, providePackage, provideSystems } from "../compare/tools.ts";
import { cpuClockOf } from "../cpu-clock.ts";
import type { libraries } from "./libraries.ts";
import { type RowName, rowNames, rows, shape } from "./rows.ts";
import type { Outcome, Side } from "./turns.ts";
import { urlsByZone } from "./zones.ts";

type Library = keyof typeof libraries | "go";

/** A row without a library is left out. `root` is the checkout of a Keyhold build. */
type SidePlan = Partial<Record<RowName, Library>> & {
  readonly title: string;
  readonly system: SystemName;
  readonly root?: string;
  /** The suffix of its name, which says how its clients reach the nodes. */
  readonly way?: "all" | "preferred" | "rest";
};

const through = (library: Library, names: readonly RowName[] = rowNames) =>
  Object.fromEntries(names.map((name) => [name, library]));

const restRows: RowName[] = ["rest", "one-rest"];
const plainRows = rowNames.filter((row) => row !== "handoff");
const goRows = through(
  "go",
  rowNames.filter((row) => !restRows.includes(row)),
);
// The lock of `etcd3` fails if it is held. Contenders of Redlock can stall for a whole TTL.
const etcd3Rows: RowName[] = [
  "main",
  "put",
  "get",
  "lock",
  "shared",
  "latency",
  "one-main",
  "one-put",
  "one-get",
];
const peers: Readonly<Record<string, SidePlan>> = {
  etcd: { title: "etcd", system: "etcd", ...goRows, ...through("gateway", restRows) },
  "etcd:all": { title: "etcd, all endpoints", system: "etcd", way: "all", ...goRows },
  etcd3: { title: "etcd3 package", system: "etcd", ...through("etcd3", etcd3Rows) },
  consul: { title: "Consul", system: "consul", ...through("consul") },
  redlock: { title: "Redlock", system: "redis", ...through("redlock", ["lock", "shared"]) },
};

const goLoad = join(import.meta.dirname, "etcd-load");
const nodeLoad = join(import.meta.dirname, "load-process.js");

/** Installs or builds what an argument of `--systems` needs. */
export function prepareSide(name: string): SidePlan {
  if (name === "etcd3") providePackage(name);
  if (peers[name]?.main === "go")
    buildWithEtcdClient(join(projectRoot(), "test/bench/clients/etcd-load.go"), goLoad);
  if (name in peers) {
    provideSystems([peers[name].system]);
    return peers[name];
  }

  const [, build, way] = /^(.*?)(?::(preferred|rest))?$/.exec(name);
  const { title, root } = buildOf(build);
  const plan = { system: "keyhold", title, root, way } as const;
  if (way === "rest") return { ...plan, title: `${title}, REST`, ...through("rest", plainRows) };
  const withSdk = { ...plan, ...through("sdk"), ...through("rest", restRows) };
  if (way === undefined) return withSdk;
  // An earlier SDK would ignore the option.
  if (!readFileSync(join(root, "openapi/client/options.ts"), "utf8").includes("preferredEndpoint"))
    throw new Error(`The SDK of ${title} has no preferredEndpoint.`);
  return { ...withSdk, title: `${title}, preferred` };
}

/** `name` is `keyhold`, a built checkout or a release's commit. */
export function buildOf(name: string): { readonly title: string; readonly root: string } {
  if (name === "keyhold") return { title: "Keyhold", root: projectRoot() };
  if (existsSync(name)) return { title: basename(name), root: resolve(name) };
  const { root } = builtRelease(name);
  const { version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  return { title: `Keyhold ${version}`, root };
}

export async function startSide(plan: SidePlan, options: SystemOptions): Promise<Side> {
  const { title, root, way } = plan;
  const directory = mkdtempSync(join(options.directory, "side-"));
  const main = root && join(root, "dist/bin/keyhold.js");
  const system = await startSystem(plan.system, { ...options, directory, main });
  const zones = await urlsByZone(system.urls, options.network);
  const target = { zones, root, way, hasDelay: options.network !== undefined };
  const nodesClock = cpuClockOf(system.nodes.map((node) => node.processId()));
  const loads: Partial<Record<Library, ReturnType<typeof startLoad>>> = {};
  const loadOf = (row: RowName) => (loads[plan[row]] ??= startLoad(plan[row], target));
  return {
    title,
    isKeyhold: plan.system === "keyhold",
    has: (row) => row in plan,
    run: (row, seconds) => loadOf(row).run({ ...rows[row], seconds }),
    cpuSeconds: (row) => ({ nodes: nodesClock(), clients: loadOf(row).clock() }),
    stop: async () => {
      for (const { child } of Object.values(loads)) child.kill();
      await system[Symbol.asyncDispose]();
    },
  };
}

function startLoad(library: Library, target: object) {
  const [program, ...args] = library === "go" ? [goLoad] : [process.execPath, nodeLoad];
  const plan = JSON.stringify({ ...shape, library, ...target });
  const child = spawn(program, [...args, plan], { stdio: ["pipe", "pipe", "inherit"] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  // A broken pipe also ends the lines.
  child.stdin.on("error", () => undefined);
  const run = async (turn: object): Promise<Outcome> => {
    child.stdin.write(`${JSON.stringify(turn)}\n`);
    const { done, value } = await lines.next();
    if (done) throw new Error(`The process of the ${library} clients has exited.`);
    return JSON.parse(value);
  };
  return { child, run, clock: cpuClockOf([child.pid]) };
}
