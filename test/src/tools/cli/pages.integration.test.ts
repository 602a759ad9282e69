/**
 * Runs the marked examples of every Markdown page and compares their output with the page. Each
 * page gets a new cluster and an empty directory. test/docs/pages.ts describes the marks.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startExampleNode } from "../../../docs/example-node.ts";
import { toJavaScript } from "../../../docs/example-runner.ts";
import { allPages, type Block, blocksOf, outputPattern, root } from "../../../docs/pages.ts";
import { Running, Shell } from "../../../docs/shell.ts";
import { freeBasePort, freePorts } from "../../../kit/ports.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { until } from "../../../kit/until.ts";

const timeoutMs = 60_000;
const runnablePages = allPages().filter((page) =>
  blocksOf(page).some(({ kind }) => kind === "run"),
);

/**
 * Starts a page's cluster, and returns the ports that stand for 7001 to 7003. One node in this
 * process is enough, except for the README and for commands that address a second node.
 */
async function startCluster(page: string, blocks: readonly Block[]): Promise<readonly number[]> {
  const commands = blocks.flatMap(({ language, text }) => (language === "sh" ? text : [])).join("");
  if (page !== "README.md" && !/\b700[23]\b/.test(commands)) {
    const { port } = await startExampleNode({ etcdApi: commands.includes("/v3/") });
    return [port, port, port];
  }

  const basePort = await freeBasePort(3);
  const args = [keyholdMain, "dev", "--data-dir", memoryDirectory(), "--base-port", `${basePort}`];
  const dev = new Running(process.execPath, args, { cwd: root, env: process.env });
  onTestFinished(() => dev.stop());
  await until("the cluster is ready", timeoutMs, () => {
    if (dev.hasExited) throw new Error(dev.errors);
    return dev.output.includes("Keyhold is ready");
  });
  return [basePort + 1, basePort + 2, basePort + 3];
}

/** Waits until the program's next output matches, and consumes it. */
async function expectOutput(program: Running, { place, name, text }: Block): Promise<void> {
  const pattern = new RegExp(`^${outputPattern(text)}\\n`);
  const found = await until(`${place}: ${name} prints this`, timeoutMs, () =>
    program.isClosed
      ? (pattern.exec(program.output)?.[0] ?? "")
      : pattern.exec(program.output)?.[0],
  ).catch(() => "");
  if (found === "") throw new Error(`${place}: ${name} printed ${program.output}${program.errors}`);
  program.output = program.output.slice(found.length);
}

test("the README is among the pages with runnable examples", () => {
  expect(runnablePages).toContain("README.md");
});

test.each(runnablePages)("the examples of %s print what the page shows", async (page) => {
  const written = blocksOf(page).filter(({ kind }) => kind !== "check");
  // The last port stands for 3000, the reader's own server.
  const ports = [...(await startCluster(page, written)), ...(await freePorts(1))];
  const blocks = written.map((block) => ({
    ...block,
    text: block.text.replaceAll(/\b(?:700([1-3])|3000)\b/g, (_, node = 4) => `${ports[node - 1]}`),
  }));
  const shell = new Shell(`http://127.0.0.1:${ports[0]}`);
  const programs = new Map<string, Running>();

  let printed = "";
  for (const [index, block] of blocks.entries()) {
    const { place, kind, language, name, text } = block;
    const program = programs.get(name);
    if (kind === "run" && language === "sh") {
      const { output, errors, code } = await shell.run(place, text);
      // curl exits with 22 for an error response, which a page may show on purpose.
      const next = blocks[index + 1];
      const showsError = next?.kind === "output" && next.text.includes('"code":');
      expect(code, `${place}: ${output}${errors}`).toBe(showsError ? 22 : 0);
      printed = output;
    } else if (kind === "run") {
      const file = name.replace(/\.mts$/, ".mjs");
      writeFileSync(join(shell.directory, file), toJavaScript(text));
      programs.set(name, shell.start(process.execPath, [file]));
    } else if (program !== undefined) await expectOutput(program, block);
    else expect(printed.trimEnd(), place).toMatch(new RegExp(`^${outputPattern(text)}$`));
  }

  // A program that has exited must have succeeded, and printed only what the page shows.
  for (const [name, { hasExited, child, output, errors }] of programs) {
    if (hasExited) expect([name, child.exitCode, output, errors]).toEqual([name, 0, "", ""]);
  }
});

test("the TypeScript examples have no type errors", () => {
  const typed = mkdtempSync(join(root, "dist/typed-"));
  onTestFinished(() => rmSync(typed, { recursive: true }));
  writeFileSync(
    join(typed, "client.d.ts"),
    'declare const client: import("@keyhold/client").KeyholdClient;\n',
  );
  for (const { place, kind, language, text } of allPages().flatMap(blocksOf)) {
    if (kind !== "output" && language === "ts")
      writeFileSync(join(typed, `${place.replaceAll(/\W/g, "-")}.mts`), text);
  }
  const compilerOptions = {
    strict: true,
    skipLibCheck: true,
    module: "nodenext",
    lib: ["esnext", "dom"],
    types: ["node"],
  };
  writeFileSync(join(typed, "tsconfig.json"), JSON.stringify({ compilerOptions }));
  const tsc = join(root, "node_modules/typescript-native/bin/tsc");
  const { status, stdout } = spawnSync(process.execPath, [tsc, "--noEmit", "-p", typed], {
    encoding: "utf8",
  });
  expect({ status, stdout }).toEqual({ status: 0, stdout: "" });
});
