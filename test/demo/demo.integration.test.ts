import { afterAll, beforeAll, expect, test } from "vitest";
import { unwrap } from "../../openapi/client/index.ts";
import { type Demo, startDemo } from "./demo.ts";

let demo: Demo;
beforeAll(async () => {
  demo = await startDemo();
}, 240_000);
afterAll(() => demo?.[Symbol.asyncDispose]());

const hoursAgo = (time: string) => Math.round((Date.now() - Date.parse(time)) / 3_600_000);

test("history spans the past day, and new writes get the real time", async () => {
  const { config } = demo.clients["release-manager"];
  unwrap(await config.patch("prod/orders/db/pool", { size: 50 }, { comment: "now" }));
  const { items } = unwrap(await config.history("prod/orders/db/pool"));
  expect(
    items.map(({ updatedAt, author, value }) => [hoursAgo(updatedAt), author, value.size]),
  ).toEqual([
    [0, "release-manager", 50],
    [8, "platform-team", 48],
    [9, "platform-team", 40],
    [9, "platform-team", 12],
    [24, "deploy-bot", 40],
  ]);
});

test("release-manager can approve a change that payments-team proposed", async () => {
  const { config } = demo.clients["release-manager"];
  const { items } = unwrap(await config.requests.list());
  expect(
    items.flatMap(({ proposer, changes }) => changes.map(({ key }) => `${proposer} ${key}`)).sort(),
  ).toEqual([
    "payments-team prod/payments/currencies",
    "payments-team prod/payments/db/pool",
    "payments-team prod/payments/fax-receipts",
  ]);
  const request = items.find(({ changes }) => changes[0].key.endsWith("currencies"));
  unwrap(await config.requests.approve(request));
  expect(unwrap(await config.get("prod/payments/currencies")).value).toContain("CHF");
});

test("a rollout is running and a lock is contended", async () => {
  const { config, locks } = demo.clients["support-team"];
  expect(unwrap(await config.get("prod/flags/new-checkout")).rollout).toMatchObject({
    percent: 10,
    value: true,
  });
  expect(unwrap(await locks.inspect("inventory/sku-20417")).queueLength).toBe(3);
});

test("one job is failing, and its scheduler runs a retry", async () => {
  const { jobs } = demo.clients["platform-team"];
  const healths = async () =>
    unwrap(await jobs.list()).items.map(({ name, health }) => `${name} ${health}`);
  expect(await healths()).toEqual(["billing/export-ledger failing", "billing/send-reminders ok"]);
  unwrap(await jobs.retry("billing/export-ledger"));
  await expect.poll(healths, { timeout: 30_000 }).toContain("billing/export-ledger ok");
});

test("there is a verified backup", async () => {
  const { cluster } = demo.clients["support-team"];
  await expect.poll(async () => unwrap(await cluster.backups()).backups.length).toBeGreaterThan(0);
});
