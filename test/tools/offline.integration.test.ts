import { execFileSync } from "node:child_process";
import { readlinkSync } from "node:fs";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { lacks } from "../programs.ts";
import { offlineLauncher } from "./offline.ts";

const loopback = { lo: [{ internal: true }] };
const connected = { ...loopback, eth0: [{ internal: false }] };

test.skipIf(lacks("unshare", "ip") || process.getuid?.() !== 0)(
  "mutants run in a network namespace of their own, in which only loopback is up",
  () => {
    const script = `JSON.stringify([fs.readlinkSync("/proc/self/ns/net"), os.networkInterfaces()])`;
    const [file, ...args] = [
      ...offlineLauncher(["src/node/backup/s3-location.ts"]),
      process.execPath,
    ];
    const [namespace, interfaces] = JSON.parse(execFileSync(file, [...args, "--print", script]));
    expect(namespace).not.toBe(readlinkSync("/proc/self/ns/net"));
    expect(Object.keys(interfaces)).toEqual(["lo"]);
  },
);

describe("without network namespaces", () => {
  function launcherFor(files, interfaces) {
    vi.stubEnv("PATH", temporaryDirectory());
    onTestFinished(() => void vi.unstubAllEnvs());
    return offlineLauncher(files, interfaces);
  }

  test.each([
    "src/node/backup/s3-credentials.ts",
    "src/node/settings/aws.ts",
    "src/server/backups.ts",
  ])("%s is refused, unless the machine has only loopback", (file) => {
    const files = ["src/core/raft/log.ts", file, file];
    expect(() => launcherFor(files, connected)).toThrow(`A mutant of ${file} could`);
    expect(launcherFor(files, loopback)).toEqual([]);
  });

  test("code that has nothing to do with object stores is mutated", () => {
    expect(launcherFor(["openapi/client/locks/withdrawals.ts"], connected)).toEqual([]);
  });
});
