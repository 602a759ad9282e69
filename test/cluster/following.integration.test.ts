/** Clients outlive the endpoints that they were given. */
import { spawn } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { keyholdMain } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";

test("applications keep their locks and watches while all three members are replaced", async () => {
  await using cluster = await TestCluster.start();
  const warnings = [];
  const environment = { warn: (text: string) => warnings.push(text) };
  const kinds = [
    { endpoints: cluster.urls },
    { endpoints: cluster.urls.slice(0, 1) },
    { endpoints: cluster.urls, callsOver: "rest" },
  ];
  const clients = kinds.map((options) => createClient({ ...options, environment }));
  const [operator, watcher] = [0, 1].map(() =>
    createClient({ endpoints: cluster.urls, environment }),
  );
  onTestFinished(() => Promise.all([...clients, operator, watcher].map(({ close }) => close())));
  const holds = await Promise.all(
    clients.map(({ locks }, index) => unwrap(locks.acquire(`leader/${index}`, { ttlMs: 6_000 }))),
  );
  const live = clients[0].config.live("app/");
  const seen = [];
  void (async () => {
    for await (const item of watcher.watch({ prefix: "app/", from: { revision: 1 } }))
      if (item.kind === "events") seen.push(...item.events.map(({ value }) => value));
  })();
  const cli = spawn(process.execPath, [
    keyholdMain,
    "watch",
    "app/",
    "--endpoints",
    cluster.urls[1],
  ]);
  onTestFinished(() => void cli.kill());
  let printed = "";
  cli.stdout.on("data", (text) => {
    printed += text;
  });

  const written = [];
  /** Also waits until every holder has renewed. */
  const write = async (value: string) => {
    const untilMs = Date.now() + 2_500;
    await unwrap(operator.config.put("app/step", value));
    written.push(value);
    await until(`all have ${value}`, 20_000, () => {
      const haveIt = live.value?.step === value && seen.at(-1) === value && printed.includes(value);
      return (haveIt && Date.now() > untilMs) || undefined;
    });
  };
  await write("at-first");
  for (const [index, old] of cluster.nodes.entries()) {
    const { node, member } = await cluster.newcomer(`m${index}`);
    node.start();
    await unwrap(operator.cluster.addLearner(member));
    await node.untilReady();
    await unwrap(operator.cluster.replace(old.id, { by: member.id }));
    await old.untilEnded(20_000);
    await write(`without-${old.id}`);
  }
  for (const value of ["later", "a-ttl-later"]) await write(value);

  expect(holds.map(({ signal }) => signal.aborted)).toEqual([false, false, false]);
  expect(seen).toEqual(written);
  expect(warnings.map((text) => text.split(".")[0])).toEqual(
    Array(5).fill("None of the client's endpoints is a member any more"),
  );
});
