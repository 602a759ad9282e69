/** Runs `keyhold job pause`, `resume`, `cancel` and `trigger` inside the test process. */
import { userInfo } from "node:os";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { until } from "../../../kit/until.ts";
import { json, startFakeNode } from "../../../openapi/client/fake-node.ts";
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
const hostile = "\u001b[2J forged";
const escaped = "\\u001b[2J forged";
const [day, dayMs] = ["2026-01-05T00:00:00Z", 1_767_571_200_000];
const containing = (text: string) => expect.stringContaining(text);
const jobOf = (name: string) => unwrap(client.jobs.get(name));
const cellsOf = (table: string) =>
  table
    .trimEnd()
    .split("\n")
    .map((line) => line.trim().split(/ {2,}/));

async function post(name: string, action: string, body: object) {
  const response = await fetch(new URL(`/v1/jobs/${name}/${action}`, cluster.endpoints[0]), {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  });
  expect(response.status).toBe(200);
  return response.json();
}
const begin = (name: string, tick = dayMs, terms = {}) =>
  post(name, "start", { tick, ttlMs: 600_000, owner: "web-1", ...terms });
const complete = async (name: string, outcome: string, tick = dayMs) =>
  post(name, "finish", { fence: (await begin(name, tick)).fence, outcome });
const requested = (name: string) =>
  until("a run is requested", 30_000, async () => (await jobOf(name)).retry ?? undefined);

test("ls, show and doctor say who paused a job, when and why, until it is resumed", async () => {
  await complete("noted", "succeeded");
  const before = await keyhold("job ls noted");
  expect(await keyhold("job pause noted --by ann --reason", hostile)).toMatchObject({
    status: 0,
    stdout: "paused noted\n",
    stderr: containing("keyhold job resume noted"),
  });
  const { pausedAt } = (await jobOf("noted")).paused;
  const pause = `by ann at ${pausedAt.slice(0, 19)}Z: ${escaped}`;

  const [headers, row] = cellsOf(before.stdout);
  expect(cellsOf((await keyhold("job ls noted")).stdout)).toEqual([
    [...headers, "PAUSED"],
    [...row, pause],
  ]);
  expect((await keyhold("job show noted")).stdout).toContain(`Paused:       ${pause}\n`);
  expect((await keyhold("doctor")).stdout).toContain(`the job noted was paused ${pause}`);
  expect((await keyhold("job pause noted -r other")).stdout).toBe(
    `noted was already paused ${pause}\n`,
  );
  expect(await keyhold("job rm noted")).toMatchObject({ status: 4, stderr: containing("paused") });

  expect((await keyhold("job resume noted")).stdout).toBe("resumed noted\n");
  expect(await keyhold("job resume noted")).toEqual({
    status: 0,
    stdout: "noted is not paused\n",
    stderr: "",
  });
  expect(await keyhold("job ls noted")).toEqual(before);
});

test("in a pause, job once runs nothing and says why, and fails only for a tick that it names", async () => {
  await complete("quiet", "succeeded");
  await keyhold("job pause quiet -r a-move");
  const stderr = expect.stringMatching(/paused.*a-move/);
  const call = (...flags: string[]) => keyhold("job once quiet --rerun", ...flags, "--", "false");
  expect(await call("--cron", "* * * * *")).toMatchObject({ status: 0, stderr });
  expect(await call("--tick", "2026-01-06")).toMatchObject({ status: 11, stderr });
  expect((await jobOf("quiet")).runs).toHaveLength(1);
});

test("pause and resume name the requests that they hold and release", async () => {
  await complete("holding", "failed");
  await unwrap(client.jobs.retry("holding"));
  expect((await keyhold("job pause holding")).stderr).toContain(
    `attempt 2 of tick ${day} waits for the end of the pause`,
  );
  const { stderr } = await keyhold("job resume holding");
  expect(stderr).toContain(`Attempt 2 of tick ${day} can start now`);
  expect(stderr).not.toContain("job trigger");
});

test.each([
  { outcomes: ["failed", "succeeded"], status: 0, stdout: /^attempt 2 .*: succeeded\n$/ },
  { outcomes: ["failed", "timedOut"], status: 1, stdout: /^attempt 2 .*: timed out\n$/ },
])(
  "trigger --until-done exits with $status after $outcomes",
  async ({ outcomes, status, stdout }) => {
    const name = `awaited${status}`;
    await complete(name, "succeeded");
    const waiting = keyhold(`job trigger ${name} --wait 1m --until-done`);
    const { tick } = await requested(name);
    for (const outcome of outcomes) {
      const { fence } = await begin(name, tick, { retry: { attempts: 2, delayMs: 0 } });
      await post(name, "finish", { fence, outcome });
    }
    expect(await waiting).toMatchObject({ status, stdout: expect.stringMatching(stdout) });
  },
);

test("retry --until-done calls the outcome unknown if the runner only lost its lock", async () => {
  await complete("vanished", "failed");
  const waiting = keyhold("job retry vanished --wait 1m --until-done");
  await requested("vanished");
  await begin("vanished");
  await unwrap(client.locks.break("vanished"));
  expect(await waiting).toMatchObject({ status: 6, stderr: containing("may still be running") });
  expect((await jobOf("vanished")).healthDetail).toContain("may have done its work");
});

test("retry --until-done ends when a pause holds the next attempt", async () => {
  await complete("stalled", "failed");
  const waiting = keyhold("job retry stalled --wait 1m --until-done");
  await requested("stalled");
  const { fence } = await begin("stalled", dayMs, { retry: { attempts: 2, delayMs: 0 } });
  await unwrap(client.jobs.pause("stalled"));
  await post("stalled", "finish", { fence, outcome: "failed" });
  expect(await waiting).toMatchObject({ status: 1, stderr: containing("the end of the pause") });
});

test("pause names a run that continues, and cancel advises a pause only if there is none", async () => {
  await begin("first");
  expect((await keyhold("job pause first")).stderr).toContain(
    `tick ${day} is running on web-1. To end it: keyhold job cancel first`,
  );
  expect(await keyhold("job cancel first -r wrong-rows")).toMatchObject({
    status: 0,
    stdout: `cancelled attempt 1 of first for tick ${day} on web-1\n`,
    stderr: expect.not.stringContaining("job pause"),
  });
  expect(cellsOf((await keyhold("job show first")).stdout).at(-1)).toMatchObject({
    2: "cancelled",
    6: `cancelled by ${userInfo().username}: wrong-rows`,
  });
  expect((await keyhold("job cancel first")).status).toBe(3);

  await begin("second");
  expect((await keyhold("job cancel second")).stderr).toContain("keyhold job pause second");
});

test("a trigger that no scheduler takes exits with 11, and its two suggestions work", async () => {
  await complete("idle", "succeeded");
  const suggested = async (subcommand: string) => {
    const { status, stderr } = await keyhold("job trigger idle --wait 10ms -r a-test");
    expect([status, stderr]).toEqual([11, containing("no scheduler has taken it")]);
    expect((await keyhold("job show idle")).stdout).toMatch(/^Waiting: .* scheduler.*: a-test$/m);
    return new RegExp(`keyhold (job ${subcommand} idle --tick \\S+Z)`).exec(stderr)[1];
  };
  expect((await keyhold(await suggested("cancel"))).stdout).toMatch(/^withdrew the request .*\n$/);
  expect((await jobOf("idle")).retry).toBe(null);

  const once = await suggested("once");
  expect((await keyhold("job trigger idle --wait 0s")).stderr).toContain("no second run");
  expect(
    (await keyhold(`${once} --no-rerun -- sh -c`, 'test "$KEYHOLD_TRIGGERED" = 1')).status,
  ).toBe(0);
  expect((await keyhold("job show idle")).stdout).toContain("succeeded (triggered)");
  const scheduled = "job once idle --rerun --tick 2026-01-06 -- sh -c";
  expect((await keyhold(scheduled, 'test -z "$KEYHOLD_TRIGGERED"')).status).toBe(0);
});

test("cancel --tick withdraws a trigger that waits behind a run, and leaves that run", async () => {
  await begin("behind");
  const { stdout, stderr } = await keyhold("job trigger behind --wait 10ms -o raw");
  expect(stderr).toContain(`tick ${day} is running on web-1`);
  expect((await keyhold(`job cancel behind --tick ${stdout.trim()} -o raw`)).stdout).toBe(stdout);
  expect(await jobOf("behind")).toMatchObject({ retry: null, runs: [{ outcome: "running" }] });
});

test.each(["trigger", "retry"])(
  "a %s that is withdrawn is not reported as started",
  async (kind) => {
    const name = `withdrawn-${kind}`;
    await complete(name, "failed");
    const waiting = keyhold(`job ${kind} ${name} --wait 1m`);
    await requested(name);
    await unwrap(client.jobs.cancel(name));
    expect(await waiting).toMatchObject({ status: 4, stdout: "", stderr: containing("withdrawn") });
  },
);

test("a retry behind a trigger still counts as waiting", async () => {
  await complete("hidden", "failed");
  await unwrap(client.jobs.trigger("hidden"));
  expect(await keyhold("job retry hidden --wait 10ms")).toMatchObject({
    status: 11,
    stderr: containing("stays requested"),
  });
});

test("in a pause, retry does not wait in vain, and trigger waits for its start", async () => {
  await complete("held", "failed");
  await keyhold("job pause held");
  const waiting = keyhold("job trigger held --wait 1m");
  await begin("held", (await requested("held")).tick);
  expect(await waiting).toMatchObject({ status: 0, stdout: containing("started attempt 1") });

  expect(await keyhold(`job retry held --tick ${day} --wait 1h`)).toMatchObject({
    status: 11,
    stderr: containing("keyhold job resume held"),
  });
  expect((await keyhold("job show held")).stdout).toContain("waits for the end of the pause");
});

test("lock break says that a job's tick starts again, which cancel then prevents", async () => {
  await begin("broken", dayMs, { rerun: true });
  const { stdout, stderr } = await keyhold("lock break broken");
  expect(stdout).toMatch(/^force-released broken \(fence \d+\)\n$/);
  expect(stderr).toMatch(new RegExp(`tick ${day} starts again.*: keyhold job cancel broken$`));
  expect((await keyhold("job cancel broken")).status).toBe(0);
  expect((await keyhold(`job once broken --rerun --tick ${day} -- true`)).status).toBe(11);
});

test("lease revoke says which run it interrupted and which rollout it aborted", async () => {
  await begin("revoked", dayMs, { rerun: true });
  const [{ leaseId }] = (await unwrap(client.locks.inspect("revoked"))).holders;
  await unwrap(client.config.put("web/size", 1));
  await unwrap(client.config.put("web/up", true, { leaseId }));
  const plan = { steps: [{ percent: 5 }], healthKey: "web/up" };
  await unwrap(client.config.rollouts.start("web/size", 2, plan));
  const { status, stderr } = await keyhold(`lease revoke ${leaseId}`);
  expect(status).toBe(0);
  expect(stderr).toContain("This aborted the rollout of web/size");
  expect(stderr).toContain(`the job revoked, and tick ${day} starts again`);
});

test("lock break promises no rerun of a run that allows none, or of a hold that is no run", async () => {
  await complete("other", "succeeded");
  await unwrap(client.locks.acquire("other", { ttlMs: 600_000 }));
  expect(await keyhold("lock break other")).toMatchObject({ status: 0, stderr: "" });
  await begin("other", (await unwrap(client.jobs.trigger("other"))).tick);
  const { stderr } = await keyhold("lock break other");
  expect(stderr).toMatch(/now counts as failing/);
  expect((await jobOf("other")).health).toBe("failing");
  expect((await keyhold(`${stderr.split(": keyhold ")[1]} --wait 0s`)).status).toBe(0);
});

test("lock break does not wait its whole timeout for a job that it cannot read", async () => {
  const gateway = await startFakeNode(({ path, method }) => {
    if (path.startsWith("/v1/jobs")) return { kind: "hang" };
    return json(200, method === "GET" ? { holders: [] } : { fence: 3, revision: 4 });
  });
  expect(
    await runInProcess([gateway.url], "lock", ["break", "x", "--timeout", "1h"]),
  ).toMatchObject({ status: 0, stdout: "force-released x (fence 3)\n" });
});

test("audit lists the controls, and keeps ticks as numbers in a pipe", async () => {
  await begin("audited");
  for (const subcommand of ["pause", "cancel", "resume"])
    await keyhold(`job ${subcommand} audited -r ${dayMs}`);
  await keyhold("job retry audited --wait 0s");
  const rows = cellsOf((await keyhold("audit")).stdout).filter((row) => row[4] === "audited");
  expect(rows.map((row) => [row[3], row[5]])).toEqual([
    ["jobRetried", `${dayMs}`],
    ["jobResumed", `${dayMs}`],
    ["jobCancelled", `${dayMs}; ${dayMs}`],
    ["jobPaused", `${dayMs}`],
  ]);
});

test.each(["pause", "resume", "cancel", "trigger"])(
  "%s of an unknown job exits with 3",
  async (one) => {
    expect(await keyhold(`job ${one} missing`)).toMatchObject({ status: 3, stdout: "" });
  },
);
