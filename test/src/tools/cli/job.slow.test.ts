/** Runs `keyhold job`, and `doctor` on jobs, inside the test process. */
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { jobFindings } from "../../../../src/tools/shared/doctor/jobs.ts";
import { runInProcess } from "./in-process.ts";

let cluster: TestCluster;
let client: KeyholdClient;
beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints });
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

function keyhold(line: string, ...rest: string[]) {
  const [name, ...args] = line.split(" ");
  return runInProcess(cluster.endpoints, name, [...args, ...rest]);
}
const silent = { status: 0, stdout: "", stderr: "" };
const hostile = "\u001b[2J\nforged";
const escaped = "\\u001b[2J\\nforged";

/** Starts a run that lasts until the test ends. */
function hang(run: (job: () => Promise<void>) => Promise<unknown>): Promise<void> {
  return new Promise((started) => {
    const ended = run(
      () =>
        new Promise((finish) => {
          onTestFinished(async () => {
            finish();
            await ended;
          });
          started();
        }),
    );
  });
}

test("a failed tick is no success for the next caller, and runs again only after a retry", async () => {
  const call = (program: string) =>
    keyhold("job once flaky --rerun --tick 2026-01-05 -- sh -c", program);
  expect(await call("exit 3")).toMatchObject({
    status: 3,
    stderr: expect.stringContaining(
      "tick 2026-01-05T00:00:00Z of job flaky failed: sh exited with code 3",
    ),
  });
  expect(await call("true")).toMatchObject({
    status: 11,
    stderr: expect.stringContaining("keyhold job retry flaky --tick 2026-01-05T00:00:00Z"),
  });

  expect(await keyhold("job retry flaky --wait 10ms")).toMatchObject({
    status: 11,
    stderr: expect.stringContaining("keyhold job once flaky --tick 2026-01-05T00:00:00Z --"),
  });
  expect((await keyhold("job show flaky")).stdout).toContain("waits for a scheduler");
  expect(await call('test "$KEYHOLD_TICK $KEYHOLD_ATTEMPT" = "1767571200000 2"')).toEqual(silent);
  expect(await call("exit 4")).toEqual(silent);
  expect((await keyhold("job retry flaky")).status).toBe(4);
});

test("behind a hung run, only a call for that run's tick is silent", async () => {
  await hang((job) => client.jobs.run("hung", { rerun: true, tick: 1, owner: hostile }, job));
  expect(await keyhold("job once hung --rerun --tick 1 --wait 0s -- false")).toEqual(silent);
  const blocked = await keyhold("job once hung --rerun --tick 2 --wait 0s -- true");
  expect(blocked).toMatchObject({ status: 11, stderr: expect.stringContaining("hung") });
  expect(blocked.stderr).not.toContain("\u001b");
  expect((await keyhold("job rm hung")).status).toBe(4);
});

test("rm names the tick of the run that prevents it as a date", async () => {
  await hang((job) => client.jobs.run("busy", { rerun: true, tick: new Date("2026-01-05") }, job));
  expect((await keyhold("job rm busy")).stderr).toContain("tick 2026-01-05T00:00:00Z is still");
});

test("a call far from any tick makes up that tick, and fails if it is done", async () => {
  const cron = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;
  const call = () => keyhold("job once elsewhere --rerun --cron", cron, "--", "true");
  expect(await call()).toMatchObject({ status: 0, stderr: expect.stringContaining("ran late") });
  expect(await call()).toMatchObject({
    status: 11,
    stderr: expect.stringContaining(`"${cron}" in UTC is not due`),
  });
  await unwrap(client.jobs.trigger("elsewhere"));
  expect(await call()).toEqual(silent);
});

test.each([
  [3, 0],
  [2, 1],
])(
  "with %i attempts, a program that succeeds at its third exits with %i",
  async (attempts, status) => {
    const line = `job once third${attempts} --tick 1 --retry-attempts ${attempts} --retry-delay 20ms -- sh -c`;
    expect(await keyhold(line, 'test "$KEYHOLD_ATTEMPT" = 3')).toMatchObject({
      status,
      stderr: expect.stringContaining("attempt 2 is due in 0.02 s"),
    });
    expect(unwrap(await client.jobs.get(`third${attempts}`)).runs).toHaveLength(attempts);
  },
);

test("a tick below the job's newest is reported, and runs after the job is deleted", async () => {
  await keyhold("job once units --rerun --tick 2026-01-05 -- true");
  expect((await keyhold("job once units --rerun --tick 20260106 -- true")).status).toBe(11);
  expect((await keyhold("job rm units")).status).toBe(0);
  expect((await keyhold("job show units")).status).toBe(3);
  expect((await keyhold("job once units --rerun --tick 20260106 -- sh -c", "exit 7")).status).toBe(
    7,
  );
});

test.each([
  [" --rerun", 0, ["succeeded", "interrupted"]],
  [" --no-rerun", 11, ["interrupted"]],
])("an interrupted tick, called with '%s', exits with %i", async (flag, status, outcomes) => {
  const name = `interrupted${status}`;
  const stop = new AbortController();
  await client.jobs.run(name, { rerun: true, tick: 1, signal: stop.signal }, (_, { signal }) => {
    stop.abort();
    signal.throwIfAborted();
  });
  expect((await keyhold(`job once ${name} --tick 1${flag} -- true`)).status).toBe(status);
  expect(unwrap(await client.jobs.get(name)).runs.map((run) => run.outcome)).toEqual(outcomes);
});

test.each([
  [["once", "--rerun", "--", "true"], 2, "--cron"],
  [["once", "--tick", "1", "--", "true"], 2, "--rerun, --no-rerun or --retry-attempts"],
  [["run", "--cron", "@daily", "--", "true"], 2, "--rerun, --no-rerun or --retry-attempts"],
  [
    ["once", "--tick", "1", "--rerun", "--retry-delay", "1s", "--", "true"],
    2,
    "needs --retry-attempts",
  ],
  [
    ["once", "--tick", "1", "--no-rerun", "--retry-attempts", "2", "--", "true"],
    2,
    "excludes --no-rerun",
  ],
  [["once", "--rerun", "--cron", "61 * * * *", "--", "true"], 2, "invalid cron expression"],
  [["run", "--rerun", "--cron", "hourly", "--", "true"], 2, "invalid cron expression"],
  [
    ["run", "--rerun", "--cron", "0 3 * * *", "--time-zone", "Berlin", "--", "true"],
    2,
    "unknown time zone",
  ],
  [["once", "--rerun", "--tick", "1", "--time-limit", "0s", "--", "true"], 2, "--time-limit"],
  [["once", "--rerun", "--tick", "1", "--", "./missing"], 127, "command not found"],
])("job %j takes no tick", async ([form, ...args], status, message) => {
  expect(await keyhold(`job ${form} rejected`, ...args)).toMatchObject({
    status,
    stderr: expect.stringContaining(message),
  });
  expect(await client.jobs.get("rejected")).toMatchObject({ error: { code: "job_not_found" } });
});

test.each(["2026-02-30", "2026-01-05T03:00", "1.5", ""])(
  "--tick '%s' is rejected",
  async (tick) => {
    await expect(keyhold("job once x --rerun --tick", tick, "--", "true")).rejects.toThrow(
      "Expected an",
    );
  },
);

test("ls, show and doctor report a failing job, and its error stays text", async () => {
  await client.jobs.run("shop/it's late", { rerun: true, tick: 5, owner: "web-1" }, () => {
    throw new Error(hostile);
  });
  expect((await keyhold("job ls shop/")).stdout.split("\n")[1].split(/ {2,}/)).toEqual([
    "shop/it's late",
    "failing",
    "-",
    "5",
    "failed",
    "-",
  ]);
  const shown = await keyhold("job show", "shop/it's late");
  expect(shown.stdout).toMatch(/^5 +1 +failed .* web-1 /m);
  expect(shown.stdout).toContain(escaped);

  const doctor = await keyhold("doctor");
  expect(doctor.stdout).toMatch(
    /the job shop\/it's late is failing .*job show 'shop\/it'\\''s late'/,
  );
  expect(shown.stdout + doctor.stdout).not.toContain("\u001b");
});

const findingsFor = (...pages: object[]) =>
  jobFindings({ jobs: { list: async () => pages.shift() } }, (action, name) => `${action} ${name}`);
const page = (cursor: string | null, ...healths: string[]) => ({
  ok: true,
  value: {
    cursor,
    items: healths.map((health) => ({ name: health, health, healthDetail: "Fix." })),
  },
});

test("doctor reads every page, names hung jobs first, and counts those beyond ten", async () => {
  const found = await findingsFor(
    page("next", "ok", ...Array(11).fill("failing")),
    page(null, "overdue", "hung"),
  );
  expect([found.length, found[0], found[1].what, found[10].what]).toEqual([
    11,
    { level: "warning", what: "the job hung is hung", help: "Fix. See `show hung`." },
    "the job overdue is overdue",
    "more jobs that are not healthy: 3",
  ]);
});

test("doctor notes ten paused jobs, counts the others, and calls none of them healthy", async () => {
  const paused = { by: "ann", reason: "a move", pausedAt: "2026-01-05T03:00:00.250Z" };
  const items = Array.from({ length: 12 }, (_, at) => ({ name: `p${at}`, health: "ok", paused }));
  const found = await findingsFor({ ok: true, value: { cursor: "next", items } }, page(null, "ok"));
  expect([found.length, found[0].what, found[1], found[11].what]).toEqual([
    12,
    "1 job is healthy",
    {
      level: "ok",
      isNote: true,
      what: "the job p0 was paused by ann at 2026-01-05T03:00:00Z: a move",
      help: "when it may run again, use `resume p0`",
    },
    "more paused jobs: 2",
  ]);
});

test.each([
  ["permission_denied", [{ level: "ok", what: expect.stringContaining("not checked") }]],
  ["no_leader", [{ level: "warning" }]],
])("doctor calls no job healthy when listing them fails with %s", async (code, findings) => {
  expect(await findingsFor({ ok: false, error: { code, detail: "" } })).toMatchObject(findings);
});
