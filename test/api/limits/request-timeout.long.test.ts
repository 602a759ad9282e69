// A node responds before the timeout that the client announced. The nodes' own request timeout is
// five seconds.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { hostEnvironment } from "../../../openapi/client/environment.ts";
import { createClient, type KeyholdClient } from "../../../openapi/client/index.ts";
import { send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { awakeMsOf, setAwakeTimer } from "../../kit/stopwatch.ts";

let single: TestApi;
let leaderless: TestApi;
beforeAll(async () => {
  single = await startApi();
  leaderless = await startApi({ voters: ["n1", "n2", "n3"] });
});
afterAll(async () => {
  await single.stop();
  await leaderless.stop();
});

/**
 * One attempt, which leaves half a second for the response. A pause of this process also delays the
 * node, so the client does not count it.
 */
const patience = {
  attemptTimeoutMs: 2_000,
  requestTimeoutMs: 4_000,
  retry: { attemptsMax: 1 },
  environment: { clock: { ...hostEnvironment.clock, setTimer: setAwakeTimer } },
};

async function asking<Answer>(
  api: TestApi,
  ask: (client: KeyholdClient) => Promise<Answer>,
): Promise<Answer> {
  const client = createClient({ endpoints: [api.url], ...patience });
  try {
    return await ask(client);
  } finally {
    client.close();
  }
}

// These tests mostly wait.
describe.concurrent("a client whose timeout is shorter than the node's", () => {
  test("learns that nothing was written if there is no leader", async () => {
    const calls: readonly ((client: KeyholdClient) => Promise<unknown>)[] = [
      (client) => client.config.put("k", 1),
      (client) => client.config.get("k"),
      (client) => client.locks.acquire("l", { ttlMs: 60_000, waitMs: 500 }),
    ];
    for (const answer of await Promise.all(calls.map((call) => asking(leaderless, call)))) {
      expect(answer).toMatchObject({ ok: false, error: { code: "no_leader" } });
    }
  }, 30_000);

  test("learns that the node did not reach the revision", async () => {
    const answer = await asking(single, (client) =>
      client.config.get("k", { consistency: "stale", minRevision: 9_999_999 }),
    );
    expect(answer).toMatchObject({ ok: false, error: { code: "revision_not_reached" } });
  });

  test("learns that its watch starts at a future revision", async () => {
    const items = await asking(single, async (client) => {
      const told: unknown[] = [];
      for await (const item of client.watch({ prefix: "", from: { revision: 9_999_999 } }))
        told.push(item);
      return told;
    });
    expect(items).toMatchObject([{ kind: "failed", error: { code: "future_revision" } }]);
  }, 30_000);
});

test("a request with a timeout header gets its response shortly before that timeout", async () => {
  const startedMs = performance.now();
  const path = "/v1/config/k?consistency=stale&minRevision=9999999";
  const sent = send(single, "GET", path, { headers: { "keyhold-timeout-ms": "400" } });
  expect(await awakeMsOf(() => sent)).toBeLessThan(2_500);
  const answer = await sent;
  expect([answer.status, answer.body["code"]]).toEqual([504, "revision_not_reached"]);
  expect(performance.now() - startedMs).toBeGreaterThan(290);
});
