/** The commands that change a stopped node's data directory, run by root for the node's user. */
import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { call } from "../cluster/rest.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { keyhold } from "../src/tools/cli/command.ts";

const foreignFiles = (directory: string) =>
  execFileSync("find", ["-H", directory, "!", "(", "-uid", "61234", "-gid", "61235", ")"], {
    encoding: "utf8",
  });

describe.skipIf(process.platform !== "linux" || process.getuid?.() !== 0)("as root", () => {
  test("both recoveries leave every file to an owner that cannot reach its directory or the key", async () => {
    const lib = temporaryDirectory();
    const keyFile = join(lib, "master.key");
    writeFileSync(keyFile, "07".repeat(32), { mode: 0o600 });
    const env = { KEYHOLD_ENCRYPTION_KEY_FILE: keyFile };
    await using cluster = await TestCluster.start({ nodes: 1, environment: env });
    const [node] = cluster.nodes;
    await call(node.apiUrl, { method: "PUT", path: "/v1/config/pool", json: 20 });
    await node.stop();

    // The layout of systemd's DynamicUser=.
    const [directory, real] = [join(lib, "keyhold"), join(lib, "private/keyhold")];
    chmodSync(lib, 0o755);
    mkdirSync(join(lib, "private"), { mode: 0o700 });
    renameSync(node.dataDir, real);
    symlinkSync("private/keyhold", directory);
    execFileSync("chown", ["-R", "61234:61235", real]);

    expect(await keyhold(["recover-cluster", directory], { env })).toMatchObject({ status: 0 });
    expect(await keyhold(["recover", directory])).toMatchObject({
      status: 0,
      stderr: expect.stringContaining(`Wrote the new token to ${directory}/recovered-token.`),
    });
    const tokenFile = join(lib, "token");
    writeFileSync(tokenFile, `khk_0123456789abcdef_${"A".repeat(43)}`, { mode: 0o600 });
    expect(await keyhold(["recover", directory, "--token-file", tokenFile])).toMatchObject({
      status: 0,
    });
    expect(foreignFiles(directory)).toBe("");

    renameSync(real, node.dataDir);
    node.start(undefined, { KEYHOLD_INITIAL_CLUSTER: "" });
    await node.untilReady();
    const read = await call(node.apiUrl, { method: "GET", path: "/v1/config/pool" });
    expect(read?.body).toMatchObject({ value: 20 });
  });

  test("errors name the directories as they were typed", async () => {
    const [one, two] = [temporaryDirectory(), temporaryDirectory()];
    execFileSync("chown", ["61234:61235", one]);
    for (const command of ["recover", "recover-cluster"])
      expect(await keyhold([command, one])).toMatchObject({
        status: 2,
        stderr: expect.stringContaining(`${one} is not a member's data directory`),
      });
    expect(await keyhold(["recover", one, two])).toMatchObject({
      status: 2,
      stderr: expect.stringContaining(`${one} and ${two} belong to different users`),
    });
  });
});
