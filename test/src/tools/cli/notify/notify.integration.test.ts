import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeEach, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../../src/server/test-cluster.ts";
import { freePorts } from "../../../../kit/ports.ts";
import { until } from "../../../../kit/until.ts";
import { must } from "../../../../openapi/client/test-cluster-clients.ts";
import { endAll, keyhold, Running } from "../command.ts";
import { secret, startReceiver, summaries } from "./receiver.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-notify-"));
let cluster: TestCluster;
let client: KeyholdClient;
beforeEach(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints });
});
afterEach(async () => {
  await endAll();
  client.close();
  await cluster.stop();
});
afterAll(() => rmSync(directory, { recursive: true }));

async function start(args: string[], env: Record<string, string>, message: string) {
  const notifier = new Running(["notify", ...args], {
    env: { KEYHOLD_ENDPOINTS: cluster.endpoints.join(), KEYHOLD_WEBHOOK_SECRET: secret, ...env },
  });
  await until(`the notifier says ${message}`, () => {
    if (notifier.hasEnded) throw new Error(notifier.stderr);
    return notifier.stderr.includes(message);
  });
  return notifier;
}

test("when the sender is killed during a request, the standby repeats it and continues", async () => {
  const receiver = await startReceiver();
  const env = { KEYHOLD_WEBHOOK_URL: receiver.url };
  const args = ["all", "", "--ttl", "2m", "--timeout", "2m"];
  const first = await start(args, env, "Sending");
  const second = await start(args, env, "standby");
  receiver.responses.push(
    (response) => response.end(),
    () => first.child.kill("SIGKILL"),
  );
  for (const key of ["a", "b", "c"]) await must(client.config.put(key, 1));
  await first.ended();
  // This stands in for the expiry of a TTL that is too long for a busy machine to miss.
  await must(client.locks.break("keyhold/notify/all"));

  expect(summaries(await receiver.received(4))).toEqual(
    ["a", "b", "b", "c"].map((key) => `config.changed ${key}`),
  );
  const ids = receiver.requests.map(({ headers }) => headers["webhook-id"]);
  expect(ids[2]).toBe(ids[1]);
  second.child.kill("SIGTERM");
  expect((await second.ended()).status).toBe(0);
  expect(first.stderr + second.stderr).not.toMatch(/t0ken|whsec/);
});

test("by default, a receiver that needs 15 s gets each message once", async () => {
  const receiver = await startReceiver();
  await start(["slow", "", "--ttl", "2m"], { KEYHOLD_WEBHOOK_URL: receiver.url }, "Sending");
  receiver.responses.push((response) => setTimeout(() => response.end(), 15_000));
  for (const key of ["a", "b"]) await must(client.config.put(key, 1));
  expect(summaries(await receiver.received(2))).toEqual(["config.changed a", "config.changed b"]);
});

test("a Slack message needs no secret, and the URL can come from a file", async () => {
  const receiver = await startReceiver();
  const file = join(directory, "url");
  writeFileSync(file, `${receiver.url.replace("//", "//ann:pw@")}\n`);
  const env = { KEYHOLD_WEBHOOK_URL: `@${file}`, KEYHOLD_WEBHOOK_SECRET: "" };
  await start(["chat", "app/", "--slack", "--values"], env, "Sending");
  await must(client.config.put("app/size", 12));

  const { body, headers } = await until(() => receiver.requests[0]);
  expect(headers.authorization).toBe("Basic YW5uOnB3");
  const { text, blocks } = JSON.parse(body);
  expect(text).toContain(`<${cluster.endpoints[0]}/ui#config/app/size|`);
  expect(blocks[1].text.text).toBe("• app/size = 12");

  await must(client.config.policies.set("app/", { keptVersionsMax: 50 }));
  const policy = JSON.parse((await until(() => receiver.requests[1])).body);
  expect(policy.text).toContain("*Policy changed at revision");
  expect(policy.blocks[1].text.text).toBe("• _policies/app/: keptVersionsMax: unset -&gt; 50");
});

test("a restore that loses the checkpoint is reported, and so are the changes after it", async () => {
  const receiver = await startReceiver();
  const file = join(directory, "store.keyhold");
  const env = { KEYHOLD_ENDPOINTS: cluster.endpoints.join() };
  expect(await keyhold(["snapshot", "save", file], { env })).toMatchObject({ status: 0 });
  await start(["restored", "shop/"], { KEYHOLD_WEBHOOK_URL: receiver.url }, "Sending");
  await cluster.stop();
  const [peerPort] = await freePorts(1);
  new Running(["server"], {
    env: {
      KEYHOLD_DATA_DIR: join(directory, "restored"),
      KEYHOLD_API_PORT: new URL(env.KEYHOLD_ENDPOINTS).port,
      KEYHOLD_PEER_PORT: String(peerPort),
      KEYHOLD_RESTORE_FROM: file,
    },
  });
  client.close();
  client = createClient({ endpoints: cluster.endpoints });
  await until("the restored node responds", async () => (await client.config.list()).ok);
  await must(client.config.put("shop/after", 1));

  const all = await receiver.received(2);
  expect(summaries(all)).toEqual(["notifications.missed", "config.changed shop/after"]);
  expect(all[0]?.data.missed?.reason).toBe("store_changed");
});
