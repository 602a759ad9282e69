import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../src/server/test-cluster.ts";
import { liveKeys } from "../../../../src/tools/cli/cluster/live-keys.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { keyhold } from "./command.ts";

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.stop());

test("a new order is reported without a new exit code, and only apply --force writes it", async () => {
  const env = {
    KEYHOLD_ENDPOINTS: cluster.endpoints.join(),
    XDG_CONFIG_HOME: temporaryDirectory(),
  };
  const run = (value, ...args) =>
    keyhold([...args, "-", "--prefix", "web/"], { env, input: `{"sites": ${value}}` });
  const stored = async () =>
    (await fetch(`${cluster.endpoints[0]}/v1/config/web/sites?raw=true`)).text();
  const [old, moved] = ['[{"rules":{"*":1,"admin":2}}]', '[{"rules":{"admin":2,"*":1}}]'];
  await run(old, "apply");

  for (const command of ["apply", "diff", "import"])
    expect(await run(moved, command)).toEqual({
      status: 0,
      stdout: "only the order differs\n",
      stderr: expect.stringMatching(/web\/sites.*--force/),
    });
  expect(await stored()).toBe(old);

  expect((await run(moved, "apply", "--force")).status).toBe(0);
  expect(await stored()).toBe(moved);
  expect((await run(moved, "apply", "--force")).stdout).toBe("nothing differs\n");
});

test("env and render get a key that is created later in its sorted place", async () => {
  const client = createClient({ endpoints: cluster.endpoints });
  onTestFinished(client.close);
  await unwrap(client.config.put("live/z", 1));
  const targets = [{ kind: "config", prefix: "live/" }];
  const keys = liveKeys(client, {
    targets,
    firstMsMax: 30_000,
    signal: new AbortController().signal,
  });
  await keys.next();
  await unwrap(client.config.put("live/a", 1));
  expect([...(await keys.next()).value.value.keys()]).toEqual(["live/a", "live/z"]);
});
