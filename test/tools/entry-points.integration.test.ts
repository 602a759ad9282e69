/** The commands that a newcomer types first. */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { run } from "../deploy/install/project.ts";
import { projectRoot } from "../kit/project-root.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";

/** A checkout without an installation, whose build makes a CLI that prints its arguments. */
function freshCheckout() {
  const directory = temporaryDirectory();
  for (const file of ["package.json", "deploy/start.mjs", "test/tools/npm-test.mjs"])
    cpSync(join(projectRoot(), file), join(directory, file));
  writeFileSync(join(directory, "cli.js"), 'console.log(process.argv.slice(2).join("|"));');
  writeFileSync(
    join(directory, "Makefile"),
    `.PHONY: test
build: ; mkdir -p dist/bin && cp cli.js dist/bin/keyhold.js
test: ; @echo "the quick suite failed"; false`,
  );
  return directory;
}

const npm = (directory, ...args) => run(directory, ["npm", "--silent", ...args]);

test("npm start builds, and then starts the local cluster or runs the given command", async () => {
  expect(await npm(freshCheckout(), "start")).toBe("dev\n");
  expect(await npm(freshCheckout(), "start", "--", "get", "a b")).toBe("get|a b\n");
  expect(await npm(projectRoot(), "start", "--", "get", "--help")).toMatch(/^Usage: keyhold get/);
});

test("a bare npm test is make test, and fails with it", async () => {
  await expect(npm(freshCheckout(), "test")).rejects.toThrow("the quick suite failed");
});

test("npm test runs a named file that is not in the quick suite", async () => {
  const file = "test/tools/offline.integration.test.ts";
  const report = join(temporaryDirectory(), "report.json");
  await npm(projectRoot(), "test", "--", "--reporter", "json", "--outputFile", report, file);
  expect(JSON.parse(readFileSync(report, "utf8")).testResults).toMatchObject([
    { name: join(projectRoot(), file) },
  ]);
});

test("make help fits 80 columns, and starts with a newcomer's targets", async () => {
  const help = await run(projectRoot(), ["make", "help"]);
  expect(help.split("\n").filter((line) => line.length > 80)).toEqual([]);
  expect(
    help
      .match(/(?<=^ {2})\S+/gm)
      .slice(0, 5)
      .join(" "),
  ).toBe("run test demo build fix");
});
