/** `jobs.schedule` in three real processes, under kills, deploys and config rollbacks. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../../openapi/client/index.ts";
import { TestCluster } from "../../kit/test-cluster.ts";
import { until } from "../../kit/until.ts";

type Noted = { event: string; owner: string; tick: number; fence: number };

const program = fileURLToPath(new URL("job-replica.mjs", import.meta.url));
const skewMsOf: Readonly<Record<string, number>> = { ada: -900, bob: 0, cy: 700 };

test("every tick that starts is finished, and none runs again after its success", {
  timeout: 300_000,
}, async () => {
  await using cluster = await TestCluster.start();
  const client = createClient({ endpoints: cluster.urls });
  const directory = mkdtempSync(join(tmpdir(), "keyhold-jobs-"));
  const log = join(directory, "log");
  const replicas = new Map<string, ChildProcess>();
  onTestFinished(() => {
    client.close();
    for (const replica of replicas.values()) replica.kill("SIGKILL");
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });
  const start = (owner: string) => {
    const args = [program, owner, String(skewMsOf[owner]), log, ...cluster.urls];
    replicas.set(owner, spawn(process.execPath, args, { stdio: ["ignore", "ignore", "inherit"] }));
  };
  const stop = async (owner: string, signal: NodeJS.Signals) => {
    const replica = replicas.get(owner) as ChildProcess;
    replica.kill(signal);
    return (await once(replica, "exit"))[0];
  };
  const all = (...events: readonly string[]): readonly Noted[] =>
    readFileSync(log, "utf8")
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Noted)
      .filter(({ event }) => events.includes(event));
  const more = (event: string) => {
    const { length } = all(event);
    return until(`another ${event}`, 90_000, () => all(event)[length]);
  };

  writeFileSync(log, "");
  const { modRevision } = await unwrap(client.config.put("shop/theme", "dark"));
  for (const owner of Object.keys(skewMsOf)) start(owner);
  await more("success");

  // A deploy stops the runner in the middle of a run, and so does a crash during a failover.
  let next = more("wait");
  writeFileSync(`${log}.wait`, "");
  const deployed = await next;
  next = more("wait");
  expect(await stop(deployed.owner, "SIGTERM")).toBe(0);
  start(deployed.owner);
  const killed = await next;
  next = more("wait");
  await stop(killed.owner, "SIGKILL");
  start(killed.owner);
  await (await cluster.leader()).kill();
  expect([killed.tick, (await next).tick]).toEqual([deployed.tick, deployed.tick]);
  next = more("success");
  rmSync(`${log}.wait`);
  expect((await next).tick).toBe(deployed.tick);

  for (let round = 0; round < 3; round++) {
    await unwrap(client.config.put("shop/theme", "broken"));
    await unwrap(client.config.rollbackPrefix("shop/", { toRevision: modRevision }));
    await more("success");
  }
  await until("all five processes handle SIGTERM", 90_000, () => all("ready").length === 5);
  const codes = await Promise.all([...replicas.keys()].map((owner) => stop(owner, "SIGTERM")));
  expect(codes).toEqual([0, 0, 0]);

  const [starts, successes] = [all("start", "wait"), all("success")];
  const repeats = starts.filter((run) =>
    successes.some(({ tick, fence }) => run.tick <= tick && run.fence > fence),
  );
  const lost = starts.filter((run) => !successes.some(({ tick }) => tick === run.tick));
  expect({ repeats, lost }).toEqual({ repeats: [], lost: [] });
  const { items } = await unwrap(client.config.list({ prefix: "shop/" }));
  expect(items.map(({ key }) => key)).toEqual(["shop/theme"]);
});
