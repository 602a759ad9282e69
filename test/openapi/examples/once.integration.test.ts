/** `locks.once` in three real processes, while they and the cluster's leader are killed. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import type { JobRun } from "../../../openapi/client/index.ts";
import { TestCluster } from "../../kit/test-cluster.ts";
import { until } from "../../kit/until.ts";

type Noted = JobRun & { readonly event: "start" | "end"; readonly name: string };

const program = fileURLToPath(new URL("replica.mjs", import.meta.url));
const skewMsOf: Readonly<Record<string, number>> = { ada: -900, bob: 0, cy: 700 };

test("no finished tick runs again under skew, kills, restarts and a failover", {
  timeout: 240_000,
}, async () => {
  await using cluster = await TestCluster.start();
  const directory = mkdtempSync(join(tmpdir(), "keyhold-once-"));
  const log = join(directory, "log");
  const replicas = new Map<string, ChildProcess>();
  onTestFinished(() => {
    for (const replica of replicas.values()) replica.kill("SIGKILL");
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });
  const restart = (owner: string) => {
    replicas.get(owner)?.kill("SIGKILL");
    const args = [program, owner, String(skewMsOf[owner]), log, ...cluster.urls];
    replicas.set(owner, spawn(process.execPath, args, { stdio: ["ignore", "ignore", "inherit"] }));
  };
  const all = (name: string, event: Noted["event"]): readonly Noted[] =>
    readFileSync(log, "utf8")
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line) as Noted)
      .filter((noted) => noted.name === name && noted.event === event);

  writeFileSync(log, "");
  // On a busy machine an attempt can lose its lock before it starts, so the first few all hang.
  const hangs = Array.from({ length: 9 }, (_, index) => `${log}.named.1.${index + 1}`);
  for (const path of [...hangs, `${log}.due.1`]) writeFileSync(path, "");
  for (const owner of Object.keys(skewMsOf)) restart(owner);
  await until("a period has run", 90_000, () => all("periodic", "start").length > 0);
  const hung = await until(() => all("named", "start").findLast(({ tick }) => tick === 1));
  restart(String(hung.owner));
  await (await cluster.leader()).kill();
  await until("another attempt starts", 90_000, () =>
    all("named", "start").some(({ attempt }) => attempt > hung.attempt),
  );
  for (const path of hangs) rmSync(path);
  await until("the tick succeeds", 90_000, () =>
    all("named", "end").some(({ tick, outcome }) => tick === 1 && outcome === "succeeded"),
  );

  for (const owner of replicas.keys()) restart(owner);
  const count = all("periodic", "start").length;
  await until("more periods have run", 90_000, () => all("periodic", "start").length >= count + 4);

  const periods = all("periodic", "start")
    .toSorted((a, b) => a.fence - b.fence)
    .map(({ tick }) => tick);
  expect(periods).toEqual([...new Set(periods)].sort((a, b) => a - b));
  const finished = all("named", "end").filter(({ outcome }) => outcome === "succeeded");
  const repeats = all("named", "start").filter((run) =>
    finished.some(({ tick, fence }) => run.tick <= tick && run.fence > fence),
  );
  expect(repeats).toEqual([]);
});
