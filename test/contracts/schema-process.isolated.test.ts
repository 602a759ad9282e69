/** The schema checker's process: what it inherits from the node, and when it exits. */
import { type ChildProcess, spawnSync } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { readFileSync, readlinkSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { SchemaProcess } from "../../src/node/schemas/schema-process.ts";
import { LmdbStorage } from "../../src/node/storage/lmdb-storage.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { optionsFor } from "../src/node/storage/storage-options.ts";

const endless = ['{"pattern":"^(a+)+$"}', [Buffer.from(`"${"a".repeat(60)}!"`)]] as const;

async function started() {
  const failures: string[] = [];
  const checks = new SchemaProcess((why) => failures.push(why));
  onTestFinished(() => checks.close());
  let child: ChildProcess | undefined;
  const note = (message: unknown) => {
    child = (message as { readonly process: ChildProcess }).process;
  };
  subscribe("child_process", note);
  const answer = await checks.check("{}", []).finally(() => unsubscribe("child_process", note));
  expect(answer.ok).toBe(true);
  return { checks, failures, child: child ?? expect.unreachable() };
}

test.runIf(process.platform === "linux")(
  "it holds neither a data file nor the working directory, and keeps its memory out of core dumps",
  async () => {
    const directory = temporaryDirectory();
    await using _storage = await LmdbStorage.open(optionsFor(directory));
    const { child } = await started();
    const held = spawnSync("ls", ["-l", `/proc/${child.pid}/fd`], { encoding: "utf8" }).stdout;
    expect(held).toContain("/dev/null");
    expect(held).not.toContain(directory);
    expect(readlinkSync(`/proc/${child.pid}/cwd`)).toBe("/");
    expect(readFileSync(`/proc/${child.pid}/coredump_filter`, "utf8")).toBe("00000000\n");
  },
);

test("it exits when the node is gone", async () => {
  const { child } = await started();
  child.disconnect();
  await expect.poll(() => child.exitCode).toBe(0);
});

test("if it is killed, the values are not blamed and a new process replaces it", async () => {
  const { checks, failures, child } = await started();
  const inFlight = checks.check(...endless);
  await Promise.resolve();
  child.kill("SIGINT");
  expect(await inFlight).toMatchObject({ ok: false, error: { kind: "putOff" } });
  expect(failures).toEqual(["it exited with SIGINT"]);
  expect((await checks.check("{}", [])).ok).toBe(true);
});
