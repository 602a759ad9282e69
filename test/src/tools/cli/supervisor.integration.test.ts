/**
 * Tests the supervisor behind `lock run`, `elect run`, `group join`, `env` and `render` with real
 * processes.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
} from "vitest";
import { createClient, type KeyholdClient } from "../../../../openapi/client/index.ts";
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
  cwd = mkdtempSync(join(tmpdir(), "keyhold-jobs-"));
  // The worker logs its signals, and exits only when the test creates the file "finish".
  const worker = `for name in TERM INT; do trap "echo $name >>events" $name; done; echo $$ >pid; echo "start$V" >>events
    until [ -e finish ] || [ ! -e worker ]; do sleep 0.05; done; echo done >>events`;
  script("worker", worker);
  script("wrapper", "./worker; exit");
  // timeout(1) moves itself and its command to a new process group.
  script("timed", "echo $PPID >cli; timeout 600 ./worker; exit");
  script("keyhold", `exec "${process.execPath}" "${keyholdMain}" "$@"`);
  write("package.json", '{"scripts":{"start":"./worker"}}');
});
afterEach(async () => {
  write("finish");
  await endAll();
  // A worker on a terminal may still run, and would create its log again during the removal.
  await workerGone();
  rmSync(cwd, { recursive: true, force: true });
});

const runOptions = () => ({
  cwd,
  env: { KEYHOLD_ENDPOINTS: cluster.endpoints.join(), NO_COLOR: "1" },
});
const start = (line: string, ...rest: string[]) =>
  new Running([...line.split(" "), ...rest], { ...runOptions(), isGroup: true });
const write = (name: string, text = "") => writeFileSync(join(cwd, name), text);
const script = (name: string, text: string) =>
  writeFileSync(join(cwd, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
const read = (name: string) =>
  existsSync(join(cwd, name)) ? readFileSync(join(cwd, name), "utf8") : "";
const logged = (text: string) =>
  until(`${text} is logged`, 30_000, () => read("events").includes(text) || undefined);
const messages = (running: Running, text: string) =>
  until(text, 30_000, () => running.stderr.includes(text) || undefined);
const workerGone = () =>
  until("the worker is gone", 30_000, () => !isAlive(Number(read("pid"))) || undefined);
const put = async (key: string, value: unknown) =>
  expect((await client.config.put(key, value)).ok).toBe(true);
async function holders(name: string) {
  const lock = await client.locks.inspect(name);
  return lock.ok ? lock.value.holders.length : lock.error;
}

/** The NODE_OPTIONS with which the CLI is suspended before its call to start `./wrapper` returns. */
function suspendedAtStart() {
  write(
    "suspend.cjs",
    `const { prototype } = require("node:child_process").ChildProcess;
    const { spawn } = prototype;
    prototype.spawn = function (options) {
      const result = spawn.call(this, options);
      if (options.file === "./wrapper") process.kill(process.pid, "SIGSTOP");
      return result;
    };`,
  );
  return "--require=./suspend.cjs";
}

describe("a job under a lock", { timeout: 60_000 }, () => {
  test.each([
    ["lock run a -- npm start", "a"],
    ["elect run b -- ./wrapper", "b"],
    ["group join c w1 -- ./wrapper", "c/w1"],
    ["lock run d -- ./timed", "d"],
  ])("%s keeps the lock after SIGTERM until the wrapper's worker is gone", async (line, lock) => {
    const running = start(line);
    await logged("start");
    running.child.kill("SIGTERM");
    await messages(running, "Waiting for the processes that it started");
    expect(await holders(lock)).toBe(1);
    write("finish");
    await running.ended();
    expect(await holders(lock)).toBe(0);
  });

  test("is killed if the lock is lost after its wrapper has exited", async () => {
    const running = start("lock run lost --ttl 3s -- sh -c", "./worker &");
    await logged("start");
    await client.locks.break("lost");
    expect((await running.ended()).status).toBe(75);
    expect(isAlive(Number(read("pid")))).toBe(false);
  });

  test("is killed at the deadline while the CLI is suspended, but not while the CLI renews", async () => {
    const running = start("lock run paused --ttl 3s -- sh -c", "sleep 4; ./worker");
    await logged("start");
    running.child.kill("SIGSTOP");
    await workerGone().finally(() => running.child.kill("SIGCONT"));
    expect((await running.ended()).status).toBe(75);
  });

  test("is killed at the deadline if the CLI is suspended as it starts the job", async () => {
    const env = { ...runOptions().env, NODE_OPTIONS: suspendedAtStart() };
    const running = new Running("lock run early --ttl 3s -- ./wrapper".split(" "), { cwd, env });
    await logged("start");
    await workerGone().finally(() => running.child.kill("SIGCONT"));
    expect((await running.ended()).status).toBe(75);
  });

  test("is killed with the CLI after its wrapper has exited", async () => {
    const running = start("lock run killed -- sh -c", "./worker &");
    await messages(running, "Waiting for the processes");
    running.child.kill("SIGKILL");
    await workerGone();
  });

  test.each(["SIGKILL", "SIGSTOP"] as const)(
    "loses its other process groups too when the CLI gets %s",
    async (signal) => {
      const running = start(`lock run timed-${signal} --ttl 3s -- ./timed`);
      await logged("start");
      running.child.kill(signal);
      await workerGone().finally(() => running.child.kill("SIGCONT"));
    },
  );

  test("does not include a daemon", async () => {
    const running = start("lock run daemon -- sh -c", "setsid ./worker >/dev/null 2>&1 &");
    expect((await running.ended()).status).toBe(0);
    write("finish");
    await logged("done");
  });

  test("ends although its orphan stays a zombie under a PID 1 that does not reap", async (context) => {
    const unshare = "unshare --map-root-user --pid --fork --kill-child --mount-proc";
    context.skip(
      spawnSync("sh", ["-c", `${unshare} true`]).status !== 0,
      "PID namespaces are not permitted here",
    );
    const { stdout, status } = await start(
      "lock run outer -- sh -c",
      `${unshare} ./keyhold lock run z -- sh -c '(sleep 0.2; echo end) & exit 9'`,
    ).ended();
    expect([status, stdout]).toEqual([9, "end\n"]);
  });

  test("gets its environment unchanged, and may be a script without a #! line", async () => {
    const env = { ...runOptions().env, "a.b-c": "1", PWD: "/nowhere", IFS: "x" };
    const { stdout } = await new Running(["lock", "run", "env", "--", "env"], { env }).ended();
    expect(stdout.split("\n")).toEqual(
      expect.arrayContaining(["a.b-c=1", "PWD=/nowhere", "IFS=x"]),
    );
    writeFileSync(join(cwd, "bare"), "exit 9\n", { mode: 0o755 });
    expect((await start("lock run env -- ./bare").ended()).status).toBe(9);
    expect((await start("lock run env -- ./package.json").ended()).status).toBe(126);
  });
});

describe("a job on a terminal", { timeout: 60_000 }, () => {
  test("can prompt on /dev/tty", async (context) => {
    script("ask", 'echo "Password?" >/dev/tty; read -r word </dev/tty; echo "got $word"');
    const terminal = new Terminal(
      context,
      "./keyhold lock run prompt -- ./ask </dev/null",
      runOptions(),
    );
    await terminal.shows("Password?");
    terminal.type("sesame\n");
    await terminal.shows("got sesame");
  });

  test("gets Ctrl-C once, gets the CLI's signals as an orphan, and leaves its pipeline alone", async (context) => {
    script("detach", "echo $PPID >cli; env --default-signal=INT ./worker &");
    script(
      "pipeline",
      "trap : INT; ./keyhold lock run tty -- ./detach | { trap '' INT; cat; echo piped; }",
    );
    const terminal = new Terminal(context, "./pipeline", runOptions());
    await terminal.shows("Waiting for the processes");
    await logged("start");
    terminal.type("\u0003");
    await logged("INT");
    process.kill(Number(read("cli")), "SIGTERM");
    await logged("TERM");
    expect(await holders("tty")).toBe(1);
    write("finish");
    await terminal.shows("piped");
    expect([read("events"), await holders("tty")]).toEqual(["start\nINT\nTERM\ndone\n", 0]);
  });

  test("gets Ctrl-C once although the CLI handles a later signal first", async (context) => {
    script("direct", "echo $PPID >cli; trap '' HUP; exec ./worker");
    script("caller", "trap : INT; ./keyhold lock run tty-order -- ./direct; echo returned");
    const terminal = new Terminal(context, "./caller", runOptions());
    await logged("start");
    const cli = Number(read("cli"));
    process.kill(cli, "SIGSTOP");
    terminal.type("\u0003");
    await logged("INT");
    for (const name of ["SIGHUP", "SIGTERM", "SIGCONT"]) process.kill(cli, name);
    await logged("TERM");
    write("finish");
    await terminal.shows("returned");
    expect(read("events")).toBe("start\nINT\nTERM\ndone\n");
  });

  test("includes its other process groups", async (context) => {
    const terminal = new Terminal(context, "./keyhold lock run tty-timed -- ./timed", runOptions());
    await logged("start");
    process.kill(Number(read("cli")), "SIGTERM");
    await terminal.shows("Waiting for the processes");
    await logged("TERM");
    expect(await holders("tty-timed")).toBe(1);
  });

  test("is suspended by Ctrl-Z, and does not outlive its lock", async (context) => {
    const terminal = new Terminal(context, "bash --norc -i", runOptions());
    terminal.type("./keyhold lock run suspended --ttl 3s -- ./wrapper\n");
    await logged("start");
    terminal.type("\u001a");
    await terminal.shows("Stopped");
    await workerGone();
    terminal.type('fg; echo "status $?"\n');
    await terminal.shows("status 75");
  });

  test("does not outlive its lock if the CLI is suspended as it starts the job", async (context) => {
    const terminal = new Terminal(context, "bash --norc -i", runOptions());
    terminal.type(
      `NODE_OPTIONS=${suspendedAtStart()} ./keyhold lock run tty-early --ttl 3s -- ./wrapper\n`,
    );
    await logged("start");
    await terminal.shows("Stopped");
    await workerGone();
    terminal.type('fg; echo "status $?"\n');
    await terminal.shows("status 75");
  });
});

describe("env", { timeout: 60_000 }, () => {
  test("restarts only after the old worker is gone, with the latest value", async () => {
    await put("restart/v", 1);
    const running = start("env restart/ --settle 1ms --grace 1m -- ./wrapper");
    await logged("start1");
    await put("restart/v", 2);
    await logged("TERM");
    await put("restart/v", 3);
    await messages(running, "Waiting for the processes");
    write("finish");
    await running.ended();
    expect(read("events")).toBe("start1\nTERM\ndone\nstart3\ndone\n");
  });

  test("does not restart a program that was told to stop", async () => {
    await put("final/v", 1);
    const running = start("env final/ --settle 1ms --grace 1m -- ./wrapper");
    await logged("start1");
    running.child.kill("SIGTERM");
    await logged("TERM");
    await put("final/v", 2);
    await messages(running, "Waiting for the processes");
    write("finish");
    expect([(await running.ended()).status, read("events")]).toEqual([143, "start1\nTERM\ndone\n"]);
  });

  test("keeps the old program while a new one could not start", async () => {
    await put("kept/v", 1);
    const running = start("env kept/ --settle 1ms -- ./wrapper");
    await logged("start1");
    await put("kept/v", "x".repeat(140_000));
    await messages(running, "its largest variable is V (140000 bytes)");
    rmSync(join(cwd, "wrapper"));
    await put("kept/v", 2);
    await messages(running, "./wrapper: command not found");
    expect(read("events")).toBe("start1\n");
  });
});

describe("render", { timeout: 60_000 }, () => {
  beforeEach(async () => {
    await put("render/v", 0);
    write("in", "v={{ render/v }}\n");
  });

  test("skips the values that were replaced during a reload, and exits on SIGTERM while one hangs", async () => {
    const running = start(
      "render in -o out -- sh -c",
      "cat out >>events; until rm next 2>/dev/null; do sleep 0.05; done",
    );
    await logged("v=0");
    for (let value = 1; value <= 20; value++) await put("render/v", value);
    write("next");
    await until(
      "a second reload",
      30_000,
      () => read("events").split("\n").length > 2 || undefined,
    );
    // The last change may still be on its way to the CLI.
    expect(read("events")).toMatch(/^v=0\nv=(1\d|20)\n$/);
    running.child.kill("SIGTERM");
    expect((await running.ended()).status).toBe(0);
  });

  test("reports a reload that fails or times out", async () => {
    const failed = await start("render in -o a --once -- sh -c", "exit 3").ended();
    expect(failed).toMatchObject({
      status: 1,
      stderr: expect.stringContaining("exited with code 3"),
    });
    const late = await start("render in -o b --once --reload-timeout 100ms -- sleep 600").ended();
    expect(late).toMatchObject({
      status: 1,
      stderr: expect.stringContaining("timed out after 100 ms"),
    });
  });

  test("leaves a server running that the reload command started", async () => {
    expect(
      (await start("render in -o out --once -- sh -c", "./worker >/dev/null 2>&1 &").ended())
        .status,
    ).toBe(0);
    write("finish");
    await logged("done");
  });
});

test("env, render and export let later layers win", { timeout: 60_000 }, async () => {
  const stored = { "all/host": "h", "all/pool-size": 1, "web/port": 2, "web/prod/port": 3 };
  for (const [name, value] of Object.entries(stored)) await put(`l/${name}`, value);
  await put("l/web/POOL_SIZE", 4);
  write("template", "{{ host }}:{{ port }}");
  const layers = "--layer l/web/ --layer l/web/prod/ --origins";
  const ends = await Promise.all([
    start(`env l/all/ ${layers} -- sh -c`, "echo $HOST $POOL_SIZE $PORT $PROD_PORT").ended(),
    start(`render template --layer l/all/ ${layers}`).ended(),
    start(`export l/all/ ${layers}`).ended(),
    start(`export ${layers}`).ended(),
  ]);
  expect(ends.map(({ stdout }) => stdout)).toEqual([
    "h 4 3\n",
    "h:3",
    "host: h\npool-size: 1\nPOOL_SIZE: 4\nport: 3\n",
    "POOL_SIZE: 4\nport: 3\n",
  ]);
  for (const command of ["export", "render template"])
    expect((await start(`${command} --layer l/all`).ended()).stderr).toContain("pass l/all/");
  for (const { stderr } of ends) expect(stderr).toContain("port comes from l/web/prod/port\n");
});

test("env, render and export agree on a merged map", { timeout: 60_000 }, async () => {
  await put("m/all/db", { host: "a", port: 1 });
  await put("m/prod/db", { host: "b" });
  write("merged", "{{ db }}\n");
  const run = (flags: string) =>
    Promise.all(
      [
        `env m/all/ ${flags} -- printenv DB`,
        `render merged --layer m/all/ ${flags}`,
        `export m/all/ ${flags} --format sh`,
      ].map((command) => start(command).ended()),
    );
  for (const { stdout, stderr } of await run("--layer m/prod/ --merge deep --origins")) {
    expect(stdout).toContain('{"host":"b","port":1}');
    expect(stderr).toContain("db/host comes from m/prod/db\ndb/port comes from m/all/db\n");
  }
  for (const { stdout } of await run("--layer m/prod/ --merge replace"))
    expect(stdout).toContain('{"host":"b"}');
  for (const ended of await run("--layer m/prod/"))
    expect(ended).toMatchObject({
      status: 2,
      stdout: "",
      stderr: expect.stringMatching(/lacks "db\/port".*--merge deep.*--merge replace/),
    });

  const lease = await client.leases.grant({ ttlMs: 60_000 });
  await client.config.put("m/prod/db/port", 2, { leaseId: lease.value.leaseId });
  expect((await start("export m/all/ --layer m/prod/ --merge deep").ended()).stderr).toContain(
    "lack the overrides in m/prod/db/port;",
  );
});

describe("under a process manager that listens on an IPC channel, as PM2 does", () => {
  function startManaged(...args: string[]) {
    write("manager.cjs", 'process.on("message", () => {});');
    const child = spawn(
      process.execPath,
      ["--require", join(cwd, "manager.cjs"), keyholdMain, ...args],
      {
        cwd,
        env: { ...process.env, ...runOptions().env },
        stdio: ["ignore", "pipe", "ignore", "ipc"],
      },
    );
    onTestFinished(() => void child.kill("SIGKILL"));
    return child;
  }

  test("the CLI exits with its program", async () => {
    const child = startManaged("lock", "run", "managed", "--", "sh", "-c", "exit 7");
    expect(await once(child, "exit")).toEqual([7, null]);
  });

  test("the CLI finishes an output that is larger than its pipe", async () => {
    await client.config.put("managed/large", "x".repeat(900_000));
    expect((await textOf(startManaged("get", "managed/large").stdout)).length).toBe(900_001);
  });
});
