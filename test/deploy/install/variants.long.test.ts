import { statSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import {
  cleanUp,
  emptyProject,
  expectCliToWork,
  expectSdkToWork,
  freshClone,
  installTimeoutMs,
  npm,
  run,
  startCluster,
  temporaryDirectory,
} from "./project.ts";

afterEach(cleanUp);

async function expectGlobalInstallToWork(cwd: string, source: string): Promise<void> {
  const prefix = temporaryDirectory();
  await npm(cwd, "install", "--global", "--prefix", prefix, "--allow-git=all", source);
  const cli = join(prefix, "bin/keyhold");
  await expectCliToWork(cli, await startCluster(cli));
}

describe("installation", { timeout: installTimeoutMs }, () => {
  test("the git URL installs globally", async () => {
    await expectGlobalInstallToWork(temporaryDirectory(), (await freshClone()).url);
  });

  test("a tarball packed from the git URL installs globally", async () => {
    const directory = temporaryDirectory();
    const tarball = await run(directory, [
      "npm",
      "pack",
      "--silent",
      "--allow-git=all",
      (await freshClone()).url,
    ]);
    await expectGlobalInstallToWork(directory, tarball.trim());
  });

  test("the SDK packs in a fresh clone, and works without the server package", async () => {
    const [{ directory }, project] = [await freshClone(), emptyProject()];
    const tarball = await run(directory, ["npm", "pack", "--silent", "--workspace", "openapi"]);
    await npm(project, "install", join(directory, tarball.trim()));
    await npm(directory, "run", "build");
    await expectSdkToWork(
      project,
      "@keyhold/client",
      await startCluster(join(directory, "dist/bin/keyhold.js")),
    );
  });

  test("make does not repeat the build that npm ran, and a production install keeps it", async () => {
    const { directory } = await freshClone();
    const cli = join(directory, "dist/bin/keyhold.js");
    await npm(directory, "ci");
    const { mtimeMs } = statSync(cli);
    await run(directory, ["make", "build"]);
    await npm(directory, "ci", "--omit=dev");
    expect(statSync(cli).mtimeMs).toBe(mtimeMs);
    await expectCliToWork(cli, await startCluster(cli));
  });
});
