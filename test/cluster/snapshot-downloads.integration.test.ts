import { get, type IncomingMessage } from "node:http";
import { json } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../kit/test-cluster.ts";
import { until } from "../kit/until.ts";

test("a node serves eight downloads of a full snapshot at once, and another when one ends", async () => {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const [url] = cluster.urls;
  const put = async (key: string, body: string) =>
    (await fetch(`${url}/v1/config/${key}`, { method: "PUT", body })).ok;
  // More than the kernel buffers, so that a download that is not read stays open.
  for (let key = 0; key < 16; key++) expect(await put(`${key}`, "x".repeat(1e6))).toBe(true);
  const download = () =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const request = get(`${url}/v1/snapshot/full`, { agent: false }, resolve).on("error", reject);
      onTestFinished(() => void request.destroy());
    });

  const responses = await Promise.all(Array.from({ length: 9 }, download));
  const [cut, finished, ...others] = responses.filter(({ statusCode }) => statusCode === 200);
  expect(others).toHaveLength(6);
  const rejected = responses.find(({ statusCode }) => statusCode === 503);
  expect(await json(rejected)).toMatchObject({ code: "overloaded", limit: "snapshotDownloads" });
  expect(await put("during", "1")).toBe(true);

  for (const end of [() => cut.destroy(), () => finished.resume()]) {
    end();
    await until("a download starts", 5_000, async () => (await download()).statusCode === 200);
  }
}, 60_000);
