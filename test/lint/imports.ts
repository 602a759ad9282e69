// Part of `make lint`: checks the direction of imports against import-rules.ts, and fails if modules
// import each other. Biome finds only cycles between files, and matches only the text of an import.
// The optional argument is the root of the project to check.
import { globSync, readFileSync } from "node:fs";
import { dirname, join, matchesGlob } from "node:path/posix";
import ts from "typescript";
import { publicSdk, rules, sdkInternals } from "./import-rules.ts";

process.chdir(process.argv[2] ?? join(import.meta.dirname, "../.."));

/** `names` is what a static import or re-export lists in braces. */
type Import = { readonly file: string; readonly target: string; readonly names: readonly string[] };

function importsOf(file: string): readonly Import[] {
  const found: Import[] = [];
  const add = (path: ts.Node | undefined, list?: ts.Node): void => {
    if (path === undefined || !ts.isStringLiteralLike(path)) return;
    const isNamed = list !== undefined && (ts.isNamedImports(list) || ts.isNamedExports(list));
    found.push({
      file,
      target: path.text.startsWith(".") ? join(dirname(file), path.text) : path.text,
      names: isNamed ? list.elements.map((one) => (one.propertyName ?? one.name).text) : ["*"],
    });
  };
  const visit = (node: ts.Node): void => {
    if (ts.isImportDeclaration(node)) add(node.moduleSpecifier, node.importClause?.namedBindings);
    else if (ts.isExportDeclaration(node)) add(node.moduleSpecifier, node.exportClause);
    else if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument))
      add(node.argument.literal);
    else if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword)
      add(node.arguments[0]);
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile(file, readFileSync(file, "utf8"), ts.ScriptTarget.Latest));
  return found;
}

function matches(path: string, globs: readonly string[]): boolean {
  // A module such as `node:fs/promises` is matched by its first part.
  return globs.some((glob) => matchesGlob(path.replace(/^(node:\w+)\/.*/, "$1"), glob));
}

function brokenRules(file: string, imports: readonly Import[]): readonly string[] {
  return rules
    .filter(({ files, except = [] }) => matches(file, files) && !matches(file, except))
    .flatMap(({ among = ["**"], allowed, why }) =>
      imports
        .filter(({ target }) => matches(target, among) && !matches(target, allowed))
        .map(({ target }) => `${file} imports ${target}. ${why}`),
    );
}

function undeclaredInternals(imports: readonly Import[]): readonly string[] {
  return imports
    .filter(({ file, target }) => file.startsWith("src/tools/") && target.startsWith("openapi/"))
    .filter(({ target }) => !matches(target, publicSdk))
    .flatMap(({ file, target, names }) =>
      names
        .filter((name) => !sdkInternals[target.replace("openapi/client/", "")]?.includes(name))
        .map(
          (name) =>
            `${file} imports ${name} from ${target}. Use the SDK's public exports, or say why not in sdkInternals.`,
        ),
    );
}

/** A module is a directory or a file directly in `api`, in a group of `src`, or in `src/tools/shared`. */
function moduleOf(path: string): string {
  const [group = ""] = /^src\/(?:tools\/shared|core|node|tools)\/|^[^/]*\//.exec(path) ?? [];
  return group + path.slice(group.length).split("/")[0];
}

function moduleCycle(imports: readonly Import[]): readonly string[] {
  const graph = Map.groupBy(
    imports.filter(({ file, target }) => moduleOf(file) !== moduleOf(target)),
    ({ file }) => moduleOf(file),
  );
  const acyclic = new Set<string>();

  /** Searches depth first from `module`, to which the imports in `path` lead. */
  function cycleFrom(module: string, path: readonly Import[]): readonly Import[] | undefined {
    if (acyclic.has(module)) return undefined;
    const start = path.findIndex(({ file }) => moduleOf(file) === module);
    if (start >= 0) return path.slice(start);
    for (const next of graph.get(module) ?? []) {
      const cycle = cycleFrom(moduleOf(next.target), [...path, next]);
      if (cycle !== undefined) return cycle;
    }
    acyclic.add(module);
    return undefined;
  }

  for (const module of graph.keys()) {
    const cycle = cycleFrom(module, []);
    if (cycle === undefined) continue;
    const modules = [...cycle, ...cycle.slice(0, 1)].map(({ file }) => moduleOf(file));
    return [
      `Modules must not form a cycle: ${modules.join(" -> ")}`,
      ...cycle.map(({ file, target }) => `  ${file} imports ${target}`),
    ];
  }
  return [];
}

const files = globSync("{api,openapi,src}/**/*.{ts,mts,cts,tsx}", {
  exclude: ["**/dist", "**/node_modules", "openapi/generated"],
}).sort();
const byFile = files.map((file) => [file, importsOf(file)] as const);
const all = byFile.flatMap(([, imports]) => imports);
const errors = [
  ...byFile.flatMap(([file, imports]) => brokenRules(file, imports)),
  ...undeclaredInternals(all),
  ...moduleCycle(all.filter(({ file }) => !file.startsWith("openapi/"))),
];
for (const error of errors) process.stderr.write(`${error}\n`);
process.exitCode = errors.length === 0 ? 0 : 1;
