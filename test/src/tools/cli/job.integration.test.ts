/** Tests `keyhold job` with real processes: schedules, signals and time limits. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { until } from "../../../kit/until.ts";
import { endAll, Running } from "./command.ts";
import { isAlive } from "./lock-suite.ts";
import { Terminal } from "./pty.ts";

let cluster: TestCluster;
let client: KeyholdClient;
let cwd = "";

beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints });
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), "keyhold-job-"));
  // The worker survives SIGTERM, and exits when the test creates the file "finish".
  script(
    "worker",
    `trap "echo TERM >>events" TERM; echo $$ >pid; echo "start$KEYHOLD_ATTEMPT" >>events
    until [ -e finish ] || [ ! -e worker ]; do sleep 0.05; done; echo done >>events`,
  );
  // The wrapper reports success as soon as it is asked to stop.
  script("wrapper", "trap 'exit 0' TERM; ./worker & wait");
});
afterEach(async () => {
  finish();
  await endAll();
  rmSync(cwd, { recursive: true, force: true });
});

const runOptions = () => ({
  cwd,
  env: { KEYHOLD_ENDPOINTS: cluster.endpoints.join(), NO_COLOR: "1" },
});
/** In `line`, an underscore stands for a space within an argument. */
const start = (line: string, ...rest: string[]) =>
  new Running([...line.split(" ").map((word) => word.replaceAll("_", " ")), ...rest], runOptions());
const finish = () => writeFileSync(join(cwd, "finish"), "");
const script = (name: string, text: string) =>
  writeFileSync(join(cwd, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
const lines = (name = "events") =>
  existsSync(join(cwd, name)) ? readFileSync(join(cwd, name), "utf8").trim().split("\n") : [];
const logged = (line: string) => until(`${line} is logged`, 30_000, () => lines().includes(line));
const says = (running: Running, text: string) =>
  until(text, 30_000, () => running.stderr.includes(text));
const outcomes = async (name: string) =>
  unwrap(await client.jobs.get(name)).runs.map(({ outcome }) => outcome);
const everySecond = "--cron *_*_*_*_*_*";
/** Half a year from now, so that only the test starts a run. */
const yearly = `--cron 0_0_1_${((new Date().getUTCMonth() + 6) % 12) + 1}_*`;

describe("job run", { timeout: 90_000 }, () => {
  test("gives each tick to one of two hosts, and continues after a failure and a kill", async () => {
    const program = "echo $KEYHOLD_TICK.$KEYHOLD_ATTEMPT >>events; [ $(wc -l <events) != 1 ]";
    const hosts = [1, 2].map(() =>
      start(
        `job run shared --rerun ${everySecond} --time-zone Asia/Tokyo --ttl 3s -- sh -c`,
        program,
      ),
    );
    for (const host of hosts) await says(host, "waiting for");
    await until("three runs", 30_000, () => lines().length >= 3);
    hosts[0].child.kill("SIGKILL");
    const before = lines().length;
    await until("three more runs", 30_000, () => lines().length >= before + 3);
    hosts[1].child.kill("SIGTERM");
    await hosts[1].ended();

    expect(lines()).toEqual([...new Set(lines())].toSorted());
    for (const line of lines()) expect(line).toMatch(/^\d{10}000\.\d$/);
    expect(hosts[0].stderr + hosts[1].stderr).toContain("sh exited with code 1");
    expect(unwrap(await client.jobs.get("shared")).schedule?.timeZone).toBe("Asia/Tokyo");
  });

  test("lets its run finish after SIGTERM, and starts no other", async () => {
    const host = start(`job run draining --rerun ${everySecond} --drain 5m -- ./worker`);
    await logged("start1");
    host.child.kill("SIGTERM");
    await says(host, "to finish");
    finish();
    expect((await host.ended()).status).toBe(0);
    expect([lines(), await outcomes("draining")]).toEqual([["start1", "done"], ["succeeded"]]);
  });

  test("starts a requested retry, and hands it over to another host after --drain", async () => {
    await start(`job once handed --rerun ${yearly} -- false`).ended();
    const first = start(
      `job run handed --rerun ${yearly} --drain 100ms --grace 200ms -- ./wrapper`,
    );
    await says(first, "waiting for");
    expect(await start("job retry handed --wait 1m").ended()).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/started attempt 2 .* still running.* job show handed/),
    });
    await logged("start2");
    const second = start(`job run handed --rerun ${yearly} -- true`);
    await says(second, "waiting for");

    first.child.kill("SIGTERM");
    expect((await first.ended()).status).toBe(75);
    expect(isAlive(Number(lines("pid")))).toBe(false);
    await says(second, "succeeded");
    expect(await outcomes("handed")).toEqual(["succeeded", "interrupted", "failed"]);
    second.child.kill("SIGTERM");
    expect((await second.ended()).status).toBe(0);
  });
});

describe("an operator", { timeout: 90_000 }, () => {
  test("triggers a paused job, and cancels the run, whose program is killed after its grace", async () => {
    const program = "echo triggered=$KEYHOLD_TRIGGERED >>events; exec ./worker";
    const host = start(`job run steered --rerun ${yearly} --ttl 3s --grace 1s -- sh -c`, program);
    await until("the job exists", 30_000, async () => (await client.jobs.get("steered")).ok);
    await start("job pause steered").ended();
    expect(await start("job trigger steered --wait 1m").ended()).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/^started attempt 1 of steered .* still running/),
    });
    await logged("start1");

    expect((await start("job cancel steered -r wrong_rows").ended()).status).toBe(0);
    await until("the host reports it", 30_000, () =>
      /tick .* cancelled.*wrong rows/.test(host.stderr),
    );
    expect(isAlive(Number(lines("pid")))).toBe(false);
    host.child.kill("SIGTERM");
    expect((await host.ended()).status).toBe(0);
    expect(lines()).toEqual(["triggered=1", "start1", "TERM"]);
  });

  test("cancels a run of job once, which the next tick awaits, and a restarted pod does not repeat", async () => {
    const line = "job once ended --rerun --tick 1 --ttl 3s --grace 5m -- ./worker";
    const host = start(line);
    await logged("start1");
    await start("job cancel ended -r wrong_rows").ended();
    await logged("TERM");
    const next = (wait) =>
      start(`job once ended --rerun --tick 2 --wait ${wait} -- sh -c`, "echo next >>events");
    // This wait outlasts the cancelled run's TTL.
    expect(await next("4s").ended()).toMatchObject({
      status: 11,
      stderr: expect.stringContaining("has not stopped yet"),
    });
    finish();
    const stderr = expect.stringMatching(/cancelled.*wrong rows/);
    expect(await host.ended()).toMatchObject({ status: 75, stderr });
    expect(await start(line).ended()).toMatchObject({ status: 11, stderr });
    expect((await next("0s").ended()).status).toBe(0);
    expect(lines()).toEqual(["start1", "TERM", "done", "next"]);
  });
});

describe("job once", { timeout: 90_000 }, () => {
  test("starts no run after SIGTERM: neither its own tick after a trigger, nor an attempt", async () => {
    await start("job once drained --rerun --tick 1 -- true").ended();
    await unwrap(client.jobs.trigger("drained"));
    const line =
      "job once drained --tick 2 --retry-attempts 3 --retry-delay 0s --drain 5m -- sh -c";
    for (const status of [11, 3]) {
      rmSync(join(cwd, "finish"), { force: true });
      rmSync(join(cwd, "events"), { force: true });
      const host = start(line, `./worker; exit ${status === 11 ? 0 : 3}`);
      await logged("start1");
      host.child.kill("SIGTERM");
      await says(host, "stopping");
      finish();
      expect([(await host.ended()).status, lines()]).toEqual([status, ["start1", "done"]]);
    }
  });

  test("runs on one of three hosts, and all succeed silently", async () => {
    // A call is on time within a minute either side of its tick.
    const due = new Date(Date.now() + 45_000);
    const daily = `--cron ${due.getUTCSeconds()}_${due.getUTCMinutes()}_${due.getUTCHours()}_*_*_*`;
    const call = () =>
      start(`job once crontab --rerun ${daily} -- sh -c`, "echo run >>events").ended();
    const ends = await Promise.all([call(), call(), call()]);
    expect(ends).toEqual(Array(3).fill({ status: 0, stdout: "", stderr: "" }));
    expect(lines()).toEqual(["run"]);
  });

  test("keeps the lock past its time limit until the program's last process is gone", async () => {
    const host = start("job once slow --rerun --tick 1 --time-limit 2s --grace 5m -- ./wrapper");
    await says(host, "Waiting for the processes that it started");
    expect(unwrap(await client.locks.inspect("slow")).holders).toHaveLength(1);
    finish();
    expect((await host.ended()).status).toBe(124);
    expect(await outcomes("slow")).toEqual(["timedOut"]);
  });

  test("kills a process that survives SIGTERM at the time limit", async () => {
    const line = "job once stubborn --rerun --tick 1 --time-limit 2s --grace 500ms -- ./wrapper";
    expect((await start(line).ended()).status).toBe(124);
    expect([lines()[0], isAlive(Number(lines("pid")))]).toEqual(["start1", false]);
  });

  test("takes over from a host that was killed, instead of reporting its success", async () => {
    const first = start("job once pod --rerun --tick 1 --ttl 4s -- ./worker");
    await logged("start1");
    first.child.kill("SIGKILL");
    const second = start("job once pod --rerun --tick 1 --ttl 4s -- sh -c", "echo again >>events");
    expect((await second.ended()).status).toBe(0);
    expect([lines(), await outcomes("pod")]).toEqual([
      ["start1", "again"],
      ["succeeded", "interrupted"],
    ]);
  });

  test("kills its program when the lock is broken", async () => {
    const host = start("job once broken --rerun --tick 1 --ttl 3s -- ./worker");
    await logged("start1");
    unwrap(await client.locks.break("broken"));
    expect((await host.ended()).status).toBe(75);
    expect(isAlive(Number(lines("pid")))).toBe(false);
    expect(await outcomes("broken")).toEqual(["interrupted"]);
  });

  test.for(["INT", "TERM"])("hands its run over if SIG%s ends its program first", async (name) => {
    // The daemon signals the CLI once that has reaped the program.
    script("daemon", `: >ready; while kill -0 $1; do :; done 2>&-; kill -${name} $2`);
    const detach = `child_process.spawn("./daemon", process.argv.slice(1), { detached: true, stdio: "ignore", env: {} }).unref()`;
    script(
      "first",
      `"${process.execPath}" -e '${detach}' $$ $PPID
      until [ -e ready ]; do sleep 0.05; done; kill -${name} $$`,
    );
    expect((await start(`job once ${name} --rerun --tick 1 -- ./first`).ended()).status).toBe(75);
    expect(await outcomes(name)).toEqual(["interrupted"]);
  });

  test("fails its run if a signal ends only its program", async () => {
    expect(
      (await start("job once alone --rerun --tick 1 -- sh -c", "kill $$").ended()).status,
    ).toBe(143);
    expect(await outcomes("alone")).toEqual(["failed"]);
  });

  test("hands its run over at Ctrl-C", async (context) => {
    script("nap", "echo napping; exec sleep 300");
    script(
      "session",
      `trap : INT; "${process.execPath}" "${keyholdMain}" job once tty --rerun --tick 1 -- ./nap; echo "exit $?"`,
    );
    const terminal = new Terminal(context, "./session", runOptions());
    await terminal.shows("napping");
    terminal.type("\u0003");
    await terminal.shows("exit 75");
    expect(await outcomes("tty")).toEqual(["interrupted"]);
  });
});
