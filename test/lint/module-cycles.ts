// Part of `make lint`: fails if modules import each other, directly or through other modules. Biome
// finds only cycles between files. A module is a directory or a file directly in `src`,
// `src/tools/shared` or `api`. The optional argument is the root of the project to check.
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, sep } from "node:path";

const root = process.argv[2] ?? join(import.meta.dirname, "../..");

/** Matches static and dynamic imports and re-exports of a relative path, also those of types. */
const relativeImport = /\b(?:from|import)\s*\(?\s*"(\.\.?\/[^"]+)"/g;

function moduleOf(path: string): string {
  const parts = path.split(sep);
  return parts
    .slice(0, parts[2] === "shared" ? 4 : /^(core|node|tools)$/.test(parts[1] ?? "") ? 3 : 2)
    .join("/");
}

/** For each module, the modules that it imports, and the imports that do so. */
const graph = new Map<string, Map<string, string[]>>();
for (const top of ["src", "api"]) {
  for (const name of readdirSync(join(root, top), { recursive: true, encoding: "utf8" })) {
    if (!/\.tsx?$/.test(name)) continue;
    const file = join(top, name);
    const imported = graph.get(moduleOf(file)) ?? new Map<string, string[]>();
    graph.set(moduleOf(file), imported);

    for (const [, path = ""] of readFileSync(join(root, file), "utf8").matchAll(relativeImport)) {
      const target = join(dirname(file), path);
      const module = moduleOf(target);
      if (module !== moduleOf(file))
        imported.set(module, [...(imported.get(module) ?? []), `${file} imports ${target}`]);
    }
  }
}

const acyclic = new Set<string>();

/** Searches depth first from `module`, which `path` leads to. A cycle ends with its first module. */
function findCycle(module: string, path: readonly string[]): readonly string[] | undefined {
  if (acyclic.has(module)) return undefined;
  if (path.includes(module)) return [...path.slice(path.indexOf(module)), module];
  for (const next of graph.get(module)?.keys() ?? []) {
    const cycle = findCycle(next, [...path, module]);
    if (cycle !== undefined) return cycle;
  }
  acyclic.add(module);
  return undefined;
}

for (const module of [...graph.keys()].sort()) {
  const cycle = findCycle(module, []);
  if (cycle === undefined) continue;

  const lines = [`Modules must not form a cycle: ${cycle.join(" -> ")}`];
  for (const [position, to] of cycle.slice(1).entries()) {
    const [first, ...others] = graph.get(cycle[position] ?? "")?.get(to) ?? [];
    lines.push(`  ${first}${others.length === 0 ? "" : ` (and ${others.length} more)`}`);
  }
  process.stderr.write(`${lines.join("\n")}\n`);
  process.exit(1);
}
