/** An operator with this CLI controls the jobs that the CLI of a release runs. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createTestCluster } from "../../src/server/test-cluster.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { until } from "../kit/until.ts";
import { endAll, Running, startDev } from "../src/cli/command.ts";
import { isAlive } from "../src/cli/lock-suite.ts";
import { builtRelease } from "./releases.ts";

const msMax = 60_000;
afterEach(endAll);

/** 0.4.0 is the first release with jobs, and 1.2.0 the last without their controls. */
describe.each(["c00a11f8", "c6d08827"])("with the CLI of %s", { timeout: 240_000 }, (commit) => {
  beforeAll(() => void builtRelease(commit), 900_000);

  async function setUp() {
    const cluster = await createTestCluster();
    onTestFinished(() => cluster.stop());
    const cwd = temporaryDirectory();
    const env = { KEYHOLD_ENDPOINTS: cluster.endpoints.join(), XDG_CONFIG_HOME: cwd };
    // The program logs its tick and its process ID, and hangs while the file "hang" exists.
    const program = 'echo "$KEYHOLD_TICK $$" >>runs; while [ -e hang ]; do sleep 0.05; done';
    writeFileSync(join(cwd, "work"), `#!/bin/sh\n${program}\n`, { mode: 0o755 });
    const runs = () =>
      (existsSync(join(cwd, "runs")) ? readFileSync(join(cwd, "runs"), "utf8") : "")
        .split("\n")
        .slice(0, -1)
        .map((line) => line.split(" ").map(Number))
        .map(([tick, pid]) => ({ tick, pid }));
    const released = (...args: string[]) =>
      new Running(["job", ...args], { main: builtRelease(commit).main, cwd, env });
    const operator = async (line: string) => {
      const ended = await new Running(`job ${line} -o json`.split(" "), { cwd, env }).ended();
      expect(ended.status, ended.stderr).toBe(0);
      return JSON.parse(ended.stdout);
    };
    return { runs, released, operator, hang: () => writeFileSync(join(cwd, "hang"), "") };
  }

  test("job run skips the ticks of a pause, runs a trigger, and kills a cancelled program", async () => {
    const { runs, released, operator, hang } = await setUp();
    const hosts = [1, 2].map(() =>
      released("run", "sync", "--cron", "* * * * * *", "--ttl", "6s", "--", "./work"),
    );
    await until("a tick has run", msMax, () => runs().length > 0);
    const pausedAtMs = Date.parse((await operator("pause sync -r a-move")).paused.pausedAt);
    await until("ticks have passed in the pause", msMax, async () => {
      const job = await operator("show sync");
      return job.runs[0].outcome !== "running" && Date.now() > pausedAtMs + 3_000;
    });

    hang();
    const { tick } = await operator("trigger sync --wait 1m");
    const { pid } = await until("the triggered program runs", msMax, () =>
      runs().find((run) => run.tick === tick),
    );
    await operator("cancel sync -r wrong-rows");
    await until("the program is gone", msMax, () => !isAlive(pid));
    await until("its host has said why", msMax, () =>
      hosts.some(({ stderr }) => /cancelled.*wrong-rows/.test(stderr)),
    );
    for (const subcommand of ["ls", "show"])
      expect(await released(subcommand, "sync").ended()).toMatchObject({
        status: 0,
        stdout: expect.stringContaining("failed"),
      });

    const resumedAtMs = Date.now();
    await operator("resume sync");
    await until("a later tick runs", msMax, () => runs().some((run) => run.tick >= resumedAtMs));
    const inPause = runs().filter((run) => run.tick > pausedAtMs && run.tick < resumedAtMs);
    expect(inPause).toEqual([{ tick, pid }]);
  });

  test("job once does not repeat a cancelled tick, and succeeds without a run in a pause", async () => {
    const { runs, released, operator, hang } = await setUp();
    const once = (tick: string) =>
      released("once", "report", "--tick", tick, "--ttl", "6s", "--", "./work").ended();
    hang();
    const first = once("1");
    await until("the program runs", msMax, () => runs().length > 0);
    await operator("cancel report");
    expect((await first).status).toBe(75);
    expect((await once("1")).status).toBe(11);

    await operator("pause report");
    expect((await once("2")).status).toBe(0);
    expect((await released("rm", "report").ended()).status).toBe(4);
    expect(runs().map(({ tick }) => tick)).toEqual([1]);
  });

  test("as the server, the controls fail and name the release that they need", async () => {
    const dev = await startDev(1, ["--data-dir", temporaryDirectory()], {
      main: builtRelease(commit).main,
    });
    const env = { KEYHOLD_ENDPOINTS: dev.endpoints };
    const run = (line: string) => new Running(line.split(" "), { env }).ended();
    await until(
      "the job has run",
      msMax,
      async () => (await run("job once old --tick 1 -- true")).status === 0,
    );
    for (const subcommand of ["pause", "resume", "cancel", "trigger"])
      expect(await run(`job ${subcommand} old`)).toMatchObject({
        status: 1,
        stderr: expect.stringContaining("needs 1.3.0 or later"),
      });
    expect((await run("job ls")).stdout).toMatch(/^old +ok /m);
  });
});
