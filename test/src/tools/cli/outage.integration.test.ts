// What the CLI says when its cluster goes away. All commands share one outage.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../../../openapi/client/index.ts";
import { createTestCluster } from "../../../../src/server/test-cluster.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { endAll, Running } from "./command.ts";

test("every command that an outage ends names the last failure, and an ordinary exit is silent", async () => {
  await using cluster = await createTestCluster();
  const client = createClient({ endpoints: cluster.endpoints, environment: { warn() {} } });
  onTestFinished(() => client.close());
  onTestFinished(endAll);
  const cwd = temporaryDirectory();
  const env = { KEYHOLD_ENDPOINTS: cluster.endpoints.join() };
  const start = (line: string, ...rest: string[]) =>
    new Running([...line.split(" "), ...rest], { cwd, env });
  const untilDown = (name: string) => `touch ${name}; until [ -e down ]; do sleep 0.05; done`;
  writeFileSync(join(cwd, "template"), "{{ a }}");
  await unwrap(client.locks.acquire("taken", { ttlMs: 600_000 }));

  const silent = { status: 0, stdout: "", stderr: "" };
  expect(await start("lock run free -- true").ended()).toEqual(silent);
  writeFileSync(join(cwd, "schema.json"), "{}");
  expect(await start("schema set a/ schema.json").ended()).toMatchObject({ status: 0, stderr: "" });

  const early = {
    waiting: start("lock run taken --wait 10m --ttl 1m -- true"),
    releasing: start("lock run releasing --timeout 3s --ttl 1m -- sh -c", untilDown("releasing")),
  };
  await expect.poll(() => existsSync(join(cwd, "releasing"))).toBe(true);
  await expect.poll(() => early.waiting.stderr).toContain("Waiting for taken");
  const losing = start("lock run losing --ttl 4s -- sh -c", "touch losing; exec sleep 600");
  await expect.poll(() => existsSync(join(cwd, "losing"))).toBe(true);
  await cluster.takeDown();
  writeFileSync(join(cwd, "down"), "");

  const late = {
    job: start("job once nightly --rerun --tick 1 --timeout 1m -- true"),
    render: start("render template --timeout 1m"),
    snapshot: start("snapshot save copy"),
    env: start("env app/ --timeout 2s -- true"),
  };
  for (const command of [late.job, late.render]) {
    await expect.poll(() => command.stderr).toContain("ECONNREFUSED");
    command.child.kill("SIGINT");
  }
  // Its only notice may name the connection that broke, and not the refusals since.
  await expect.poll(() => early.waiting.stderr).toContain("Still waiting for a response");
  early.waiting.child.kill("SIGINT");

  const expectEnd = async (command: Running, status: number, ...lines: RegExp[]) => {
    const ended = await command.ended();
    expect.soft(ended.status).toBe(status);
    for (const line of lines) expect.soft(ended.stderr).toMatch(line);
  };
  await expectEnd(
    early.waiting,
    1,
    /interrupted by SIGINT.*last error: .*ECONNREFUSED/,
    /could not withdraw.*given up.*ECONNREFUSED/,
  );
  await expectEnd(early.releasing, 0, /could not release.*given up.*ECONNREFUSED/);
  await expectEnd(losing, 75, /was lost.*last error: .*ECONNREFUSED/);
  await expectEnd(late.job, 11, /stopped by a signal.*last error: .*ECONNREFUSED/);
  await expectEnd(late.render, 1, /stopped by a signal before it was rendered/);
  await expectEnd(late.snapshot, 5, /no node responded.*last error: .*ECONNREFUSED/);
  await expectEnd(late.env, 5, /no node responded.*last error: .*ECONNREFUSED/);
});
