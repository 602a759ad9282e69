// The response to a bulk renewal stays small even if every holder has a long release request.
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { Schemas } from "../../../../api/contract/contract.ts";
import { send, startApi, type TestApi } from "../../../kit/api/harness.ts";
import { WatchClient } from "../../../kit/api/watch-client.ts";

let api: TestApi;
let leaseIds: readonly unknown[];
beforeAll(async () => {
  api = await startApi();
  const acquire = () =>
    send(api, "POST", "/v1/locks/n/acquire", { body: { ttlMs: 600_000, limit: 100 } });
  leaseIds = (await Promise.all(Array.from({ length: 40 }, acquire))).map(
    ({ body }) => body["leaseId"],
  );
  await send(api, "POST", "/v1/locks/n/ask", {
    body: { by: "b".repeat(256), reason: "r".repeat(1_024) },
  });
});
afterAll(() => api.stop());

const ways = {
  REST: async (body: object) => (await send(api, "POST", "/v1/keepalive", { body })).body,
  "Socket.IO": async (body: object) => {
    const client = await WatchClient.connect(api);
    onTestFinished(() => client.close());
    return client.ask("lease:keepalive", body);
  },
};

test.each(Object.entries(ways))(
  "over %s each lease reports its release request once, and the first 32 include the requester and reason",
  async (_, renew) => {
    const counts = async (asked: readonly unknown[]) => {
      const { renewals } = (await renew({ leaseIds: asked })) as Schemas["LeasesRenewed"];
      const notes = renewals.flatMap(({ releaseAsked }) => releaseAsked ?? []);
      const whole = notes.filter(({ by, reason }) => by !== null || reason !== null);
      return {
        renewed: renewals.filter(({ ttlMs }) => ttlMs !== null).length,
        told: notes.length,
        whole: whole.length,
      };
    };
    expect(await counts(Array(1_000).fill(leaseIds[0]))).toEqual({
      renewed: 1_000,
      told: 1,
      whole: 1,
    });
    expect(await counts(leaseIds)).toEqual({ renewed: 40, told: 40, whole: 32 });
  },
);
