import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Application, PageEvent } from "typedoc";
import ts from "typescript";
import { document } from "../../../../openapi/generated/document.ts";
import { schemaAnchor } from "./viewer-spec.ts";

const testing = "src/server/test-cluster.ts";
/** The source of each import path. */
const modules = {
  "@keyhold/client": "openapi/client/index.ts",
  "@keyhold/client/node": "openapi/node/cache-file.ts",
  "@keyhold/client/openfeature": "openapi/openfeature/provider.ts",
  "@keyhold/client/postgres": "openapi/postgres/fenced-postgres.ts",
  "@keyhold/client/redis": "openapi/redis/fenced-redis.ts",
  "keyhold/testing": testing,
};
/**
 * Stands for the node's root in links. Each page gets a relative path, because a proxy may add a
 * path prefix.
 */
const nodeRoot = "https://node.invalid/";

/**
 * Writes TypeDoc's pages for the SDK to the directory `to`. Throws on any warning, such as a broken
 * link.
 */
export async function buildSdkPages(to: string): Promise<void> {
  const app = await Application.bootstrapWithPlugins({
    name: "Keyhold SDK",
    readme: "openapi/README.md",
    tsconfig: "openapi/tsconfig.build.json",
    // Signatures refer to types that cannot be imported, such as the overloads of `config.get`.
    plugin: ["typedoc-plugin-missing-exports"],
    ...{ internalModule: "Supporting types" },
    excludeExternals: true,
    // Wire types link to the API reference. Only private members refer to the last two files.
    externalPattern: [
      "**/node_modules/**",
      "**/generated/types.ts",
      "**/client/{transport,call-types}.ts",
    ],
    excludeInternal: true,
    disableSources: true,
    hideGenerator: true,
    // The README has its own title.
    headings: { readme: false },
    searchInComments: true,
    highlightLanguages: ["typescript", "shellscript"],
    lightHighlightTheme: "github-light-high-contrast",
    darkHighlightTheme: "github-dark-high-contrast",
    navigationLinks: { Console: `${nodeRoot}ui`, API: `${nodeRoot}docs` },
    navigation: { includeFolders: false, includeCategories: true },
    // The two tiers. A declaration without a `@category` belongs to the core.
    defaultCategory: "Core",
    categoryOrder: ["Core", "Optional"],
    // `createClient` and `unwrap` come before the many types.
    kindSortOrder: ["Function", "Class", "Variable", "TypeAlias"],
    visibilityFilters: {},
    customCss: "src/tools/console/references/sdk.css",
    customJs: "src/tools/console/references/sdk-accessibility.js",
    favicon: "src/tools/console/icon.svg",
    logLevel: "Warn",
  });
  const { schemas } = document["components"] as { readonly schemas: object };
  app.converter.addUnknownSymbolResolver(({ symbolReference }, _reflection, _part, symbol) => {
    const name = symbolReference?.path?.at(-1)?.path ?? "";
    const isSchema =
      symbol?.packagePath.endsWith("generated/types.ts") === true && Object.hasOwn(schemas, name);
    return isSchema ? `${nodeRoot}docs#${schemaAnchor(name)}` : undefined;
  });
  let startScript = "";
  app.renderer.on(PageEvent.END, (page) => {
    const up = "../".repeat(page.url.split("/").length - 1);
    page.contents = (page.contents ?? "")
      .replaceAll(nodeRoot, `${up}../`)
      // Every page has the same inline script, which the Content-Security-Policy would block.
      .replace(/<script>(.*?)<\/script>/s, (_element, script: string) => {
        startScript = script;
        return `<script src="${up}assets/start.js"></script>`;
      });
  });
  const program = createProgram(app.options.getCompilerOptions(app.logger));
  const entryPoints = Object.entries(modules).map(([displayName, path]) => {
    const sourceFile = program.getSourceFile(resolve(path));
    if (sourceFile === undefined)
      throw new Error(`${path}, the source of ${displayName}, does not exist.`);
    return { displayName, program, sourceFile };
  });
  await app.generateDocs(app.converter.convert(entryPoints), to);
  writeFileSync(join(to, "assets/start.js"), startScript);
  if (app.logger.hasErrors() || app.logger.hasWarnings())
    throw new Error("TypeDoc reported the problems above.");
}

/**
 * `keyhold/testing` is reduced to its declarations, because its imports would load the whole
 * server.
 */
function createProgram(options: ts.CompilerOptions): ts.Program {
  const host = ts.createCompilerHost(options);
  const declarations = ts.transpileDeclaration(readFileSync(testing, "utf8"), {}).outputText;
  host.readFile = (path) =>
    resolve(path) === resolve(testing) ? declarations : ts.sys.readFile(path);
  return ts.createProgram({
    rootNames: Object.values(modules).map((path) => resolve(path)),
    options,
    host,
  });
}
