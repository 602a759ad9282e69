import { expect, test } from "vitest";
import { valueFor } from "../../../openapi/client/index.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

test("a rollout reaches its percentage of subjects, keeps earlier ones, and picks others for another key", () => {
  const ids = Array.from({ length: 10_000 }, (_, index) => `host-${index}`);
  const reached = (key: string, percent: number) => {
    const rollout = {
      value: true,
      percent,
      step: 0,
      steps: [{ percent }],
      labels: {},
      healthKey: null,
    };
    return new Set(ids.filter((id) => valueFor({ key, value: false, rollout }, { id })));
  };
  expect([0, 10, 50, 100].map((percent) => Math.round(reached("a", percent).size / 200))).toEqual([
    0, 5, 25, 50,
  ]);
  const [few, more, others] = [[...reached("a", 10)], reached("a", 11), reached("b", 10)];
  expect(few.filter((id) => !more.has(id))).toEqual([]);
  expect(few.filter((id) => others.has(id)).length).toBeLessThan(150);
});

test("live configs follow a rollout by label, its abort by the health key, and its schedule", async () => {
  const { config } = connect();
  await must(config.put("flags/checkout", "old"));
  await must(config.put("healthy", true));
  const copies = ["canary", "rest"].map((ring) =>
    config.live("flags/", { defaults: { checkout: "" }, subject: { id: ring, labels: { ring } } }),
  );
  const seen = () =>
    expect.poll(() => copies.map(({ value }) => value["checkout"]), { timeout: 10_000 });
  const canaries = { steps: [{ percent: 0 }], labels: { ring: "canary" }, healthKey: "healthy" };
  await must(config.rollouts.start("flags/checkout", "new", canaries));
  await seen().toEqual(["new", "old"]);
  await must(config.put("healthy", false));
  await seen().toEqual(["old", "old"]);
  expect(await config.rollouts.promote("flags/checkout")).toMatchObject({
    error: { code: "rollout_not_found" },
  });
  await must(
    config.rollouts.start("flags/checkout", "newer", { steps: [{ percent: 0, forMs: 100 }] }),
  );
  await seen().toEqual(["newer", "newer"]);
});

test("a raise reaches more live configs, and takes the value from none", async () => {
  const { config } = connect();
  await must(config.put("raised/checkout", "old"));
  const [canary, rest] = ["canary", "rest"].map((ring) =>
    config.live("raised/", { defaults: { checkout: "" }, subject: { id: ring, labels: { ring } } }),
  );
  const seen = () =>
    expect.poll(() => [canary, rest].map(({ value }) => value["checkout"]), { timeout: 10_000 });
  const plan = { steps: [{ percent: 0 }], labels: { ring: "canary" } };
  const { modRevision } = await must(config.rollouts.start("raised/checkout", "new", plan));
  await seen().toEqual(["new", "old"]);
  const options = { percent: 100, expect: { revision: modRevision } };
  expect(await must(config.rollouts.raise("raised/checkout", options))).toMatchObject({
    percent: 100,
  });
  await seen().toEqual(["new", "new"]);
  expect(await config.rollouts.raise("raised/checkout", options)).toMatchObject({
    error: { code: "revision_mismatch" },
  });
  expect(await config.rollouts.raise("raised/checkout")).toMatchObject({
    error: { code: "rollout_not_raised", percent: 100 },
  });
});

test("a planned rollback is rejected if one of its keys has changed since", async () => {
  const { config } = connect();
  const toRevision = (await must(config.put("back/a", 1))).modRevision;
  await must(config.put("back/a", 2));
  await must(config.put("back/b", 2));
  const { fromRevision } = await must(config.rollbackPrefix("back/", { toRevision, dryRun: true }));
  await must(config.put("back/a", 3));
  expect(await config.rollbackPrefix("back/", { toRevision, requestId: "mine" })).toMatchObject({
    error: { code: "invalid_request" },
  });
  expect(await config.rollbackPrefix("back/", { toRevision, fromRevision })).toMatchObject({
    error: { code: "revision_mismatch" },
  });
  expect((await must(config.diff("back/a", { from: toRevision }))).changes).toMatchObject([
    { before: 1, value: 3 },
  ]);
  expect(await must(config.rollbackPrefix("back/", { toRevision }))).toMatchObject({
    restored: ["back/a"],
    deleted: ["back/b"],
  });
  await must(config.rollback("back/b", { toRevision: fromRevision }));
  expect((await must(config.list({ prefix: "back/" }))).items).toMatchObject([
    { value: 1 },
    { value: 2 },
  ]);
});
