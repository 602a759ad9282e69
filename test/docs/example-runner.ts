import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { transformSync } from "esbuild";
import { onTestFinished } from "vitest";
import type { Example } from "./examples.ts";
import { root } from "./pages.ts";

export type Placed = Example & {
  /** The URL of its node. */
  readonly url: string;
  /** The port for a server of its own. Default: any. */
  readonly ownPort?: number;
  /** Added to the options of its client. */
  readonly options?: { readonly token?: string; readonly requestTimeoutMs?: number };
};

/** What an example has done so far. */
export type ExampleRun = {
  printed: string;
  /** The uncaught exception or the exit code that would have ended its process. */
  failure?: string;
  /** Whether its last statement has run. Its timers and watches may continue. */
  isEvaluated: boolean;
};

const scope = join(root, "test/docs/example-scope.mjs");

/** Removes the types, as Node.js does for a reader. */
export function toJavaScript(code: string): string {
  const tsconfigRaw = { compilerOptions: { verbatimModuleSyntax: true } };
  return transformSync(code, { loader: "ts", format: "esm", target: "node26", tsconfigRaw }).code;
}

/**
 * Starts all examples in one process, which lives until the test ends. A process for each would
 * take minutes.
 */
export function startExamples<Given extends Placed>(
  examples: readonly Given[],
): readonly (Given & ExampleRun)[] {
  // Inside the checkout, so that the examples find the built SDK and their libraries.
  const cwd = mkdtempSync(join(root, "dist/examples-"));
  const files = examples.map((example, id) => {
    const file = join(cwd, `${id}.mjs`);
    writeFileSync(file, moduleOf(example, id));
    return pathToFileURL(file).href;
  });
  const env = {
    ...process.env,
    KEYHOLD_ENDPOINTS: undefined,
    EXAMPLE_PORTS: examples.map(({ url }) => new URL(url).port).join(),
  };
  const child = fork(scope, files, { cwd, env, execArgv: [], silent: true });
  const closed = once(child, "close");
  let errors = "";
  child.stdout?.resume();
  child.stderr?.on("data", (chunk) => {
    errors += chunk;
  });
  onTestFinished(async () => {
    const hasCrashed = child.exitCode !== null;
    child.kill("SIGKILL");
    await closed;
    rmSync(cwd, { recursive: true });
    if (hasCrashed) throw new Error(`the examples' process crashed: ${errors}`);
  });

  const runs = examples.map((example) => ({ ...example, printed: "", isEvaluated: false }));
  child.on("message", ({ id, printed = "", ...rest }: Partial<ExampleRun> & { id: number }) => {
    const run = runs[id];
    if (run !== undefined) Object.assign(run, rest, { printed: run.printed + printed });
  });
  return runs;
}

/** Points every address at the example's node, and makes every schedule fire each second. */
function moduleOf({ code, url, ownPort = 0, options = {} }: Placed, id: number): string {
  const client = /^const client\b/m.test(code)
    ? ""
    : `const client = createClient({ endpoints: ["${url}"] });\n`;
  const body = (client + code)
    .replaceAll("createClient({", `createClient({ ...${JSON.stringify(options)},`)
    .replaceAll(/https?:\/\/[\w.-]+(:\d+)?/g, url)
    .replaceAll(/\b3000\b/g, String(ownPort))
    .replaceAll(/"(?:[\d*/,-]+ ){4,5}[\w*/,-]+"/g, '"* * * * * *"')
    // OpenFeature has one provider for each domain in a process.
    .replaceAll(/OpenFeature\.(setProviderAndWait|getClient)\(/g, `$&"${id}", `)
    .replaceAll("new Redis()", "new Redis({ lazyConnect: true })")
    .replaceAll(/"\.\.?\/client\/index\.ts"/g, '"@keyhold/client"')
    .replaceAll(/"\.\.\/(node|openfeature|redis)\/[\w-]+\.ts"/g, '"@keyhold/client/$1"');
  return [
    `import { scopeOf } from "${pathToFileURL(scope)}";`,
    `const { console, process } = scopeOf(${id});`,
    toJavaScript(body),
  ].join("\n");
}
