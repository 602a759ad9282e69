import { expect } from "vitest";
import { seededRandom } from "../../../chaos/fuzz/frames.ts";
import { startEtcdApi } from "../etcd-calls.ts";
import { startEtcd } from "./etcd-server.ts";
import { Pair } from "./pair.ts";
import { Steps } from "./steps.ts";

/**
 * Sends at least `requests` random requests to etcd and to Keyhold, and fails on any difference
 * that the manual does not list.
 */
export async function expectSameAsEtcd(requests: number): Promise<void> {
  const seed = Number(process.env["SEED"] ?? 1);
  await using etcd = await startEtcd();
  const api = await startEtcdApi();
  await using _api = { [Symbol.asyncDispose]: () => api.stop() };
  const pair = new Pair({ etcd: etcd.url, keyhold: api.url });

  const probe = async (url: string) => {
    const health = await fetch(`${url}/health`);
    const empty = await (
      await fetch(`${url}/v3/kv/range`, { method: "POST", body: '{"key":"YQ=="}' })
    ).json();
    return {
      status: health.status,
      health: (await health.json()).health,
      hasRevision: Number(empty.header.revision) > 0,
    };
  };
  pair.compare({
    label: "a new cluster",
    request: null,
    etcd: await probe(etcd.url),
    keyhold: await probe(api.url),
  });

  const steps = new Steps(pair, seededRandom(seed));
  await steps.reset();
  await steps.large();
  while (pair.counts.requests < requests) await steps.next();

  const labels = [...new Set(pair.differences.map(({ label }) => label))];
  const byLabel = labels.map(
    (label) => [label, pair.differences.filter((one) => one.label === label)] as const,
  );
  const different = Object.fromEntries(byLabel.map(([label, found]) => [label, found.length]));
  process.stdout.write(
    `SEED=${seed} ${JSON.stringify({ ...pair.counts, undocumented: pair.differences.length, different })}\n`,
  );
  const examples = byLabel
    .flatMap(([, found]) => found.slice(0, 3))
    .map((one) => JSON.stringify(one).slice(0, 2_000));
  expect(examples, `replay with SEED=${seed}`).toEqual([]);
  // Rejecting requests as unsupported must not be a way to pass.
  expect(pair.counts.equal / pair.counts.requests).toBeGreaterThan(0.9);
}
