/** The list of clients on real nodes: behind a balancer, and in failures. */
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { createClient, type KeyholdClient, pagesOf, unwrap } from "../../openapi/client/index.ts";
import { hasNginx, startNginxWith } from "../kit/nginx.ts";
import { freePorts } from "../kit/ports.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { eventually, until } from "../kit/until.ts";

const schema = z.object({ max: z.number() });

function connect(endpoints: readonly string[], name?: string): KeyholdClient {
  const client = createClient({ endpoints, environment: { warn() {} }, ...(name && { name }) });
  onTestFinished(() => client.close());
  return client;
}

/** Reads pages of two rows, so that each list has several. */
async function list({ cluster }: KeyholdClient) {
  const pages = [];
  for await (const page of pagesOf((next) =>
    cluster.clients({ prefix: "shop/", limit: 2, ...next }),
  ))
    pages.push(unwrap(page));
  const rows = pages.flatMap(({ items }) => items);
  const states = rows.map(({ name, state }) => `${name} ${state}`).sort();
  return { rows, states, missing: pages[0].missing, text: JSON.stringify(pages) };
}

test.runIf(hasNginx)(
  "behind a balancer, clients keep their ids and states when the leader dies",
  async () => {
    const [port] = await freePorts(1);
    const environment = { KEYHOLD_ALLOWED_HOSTS: `127.0.0.1:${port}` };
    await using cluster = await TestCluster.start({ environment });
    const servers = cluster.urls.map((url) => `server ${new URL(url).host};`).join(" ");
    await using balancer = await startNginxWith(
      `upstream nodes { ${servers} } server { listen 127.0.0.1:${port}; location / {
      proxy_pass http://nodes; proxy_http_version 1.1; proxy_set_header Host $http_host;
      proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade; } }`,
      port,
    );
    const operator = connect([balancer.url]);
    await unwrap(operator.config.policies.set("shop/", { sensitive: true }));
    await unwrap(operator.config.put("shop/max", 30));
    const names = ["a", "b", "c"];
    for (const name of names)
      await unwrap(connect([balancer.url], name).config.live("shop/", { schema }).ready());
    await unwrap(operator.config.put("shop/max", "hunter2"));
    const rejected = { states: names.map((name) => `${name} rejected`) };
    await eventually(async () =>
      expect(await list(operator)).toMatchObject({ ...rejected, missing: [] }),
    );
    const before = await list(operator);
    expect(before.text).not.toContain("hunter2");
    expect(before.rows.map(({ node }) => node).sort()).toEqual(["n1", "n2", "n3"]);

    const leader = await cluster.leader();
    await leader.kill();
    const missing = [{ node: leader.id, reason: "unreachable" }];
    await eventually(async () =>
      expect(await list(operator)).toMatchObject({ ...rejected, missing }),
    );
    expect((await list(operator)).rows.map(({ id }) => id)).toEqual(
      before.rows.map(({ id }) => id),
    );
    await unwrap(operator.config.put("shop/max", 40));
    await eventually(async () =>
      expect((await list(operator)).states).toEqual(names.map((name) => `${name} current`)),
    );
  },
);

test("a silent member is named, and its client is listed again when it responds", async () => {
  await using cluster = await TestCluster.start({ steady: true });
  const silent = await cluster.follower();
  const operator = connect([(await cluster.leader()).apiUrl]);
  await unwrap(operator.config.put("shop/max", 30));
  const live = connect([silent.apiUrl], "a").config.live("shop/", { schema });
  await unwrap(live.ready());

  silent.pause();
  await unwrap(operator.config.put("shop/max", 40));
  expect(await list(operator)).toMatchObject({
    states: [],
    missing: [{ node: silent.id, reason: "unreachable" }],
  });
  silent.resume();
  await until(async () => (await list(operator)).states.includes("a current"));
  expect(live.value).toEqual({ max: 40 });
});
