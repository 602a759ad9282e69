// Calls that build their command from history, retried after that history is gone.
import { expect, test } from "vitest";
import { unwrap } from "../../../../openapi/client/index.ts";
import { until } from "../../../kit/until.ts";
import { withTestCluster } from "../../../openapi/client/test-cluster-clients.ts";

const connect = withTestCluster();

/** Each prepares its key, and returns the call. */
const calls = {
  async "an approval"(config, key) {
    const request = await unwrap(config.requests.propose([{ key, value: 1 }]));
    return (options) => config.requests.approve(request, options);
  },
  async "a rollback"(config, key) {
    const { modRevision } = await unwrap(config.put(key, 1));
    await unwrap(config.put(key, 2));
    return (options) => config.rollback(key, { toRevision: modRevision, ...options });
  },
  async "a rollback of a prefix"(config, key, prefix) {
    const { modRevision } = await unwrap(config.put(key, 1));
    const { modRevision: fromRevision } = await unwrap(config.put(key, 2));
    return (options) =>
      config.rollbackPrefix(prefix, { toRevision: modRevision, fromRevision, ...options });
  },
};

test.each(Object.keys(calls))("the retry of %s does not deny its first attempt", async (name) => {
  const { config, cluster } = connect();
  const requestId = name.replaceAll(" ", "-");
  const prefix = `${requestId}/`;
  const call = await calls[name](config, `${prefix}k`, prefix);
  await unwrap(call({ requestId }));
  await unwrap(config.put(`${prefix}k`, 3));
  await unwrap(cluster.compact((await unwrap(config.put("other", 1))).modRevision));

  const retried = await until("the history is gone", async () => (await call({ requestId })).error);
  expect(retried.code).toBe("outcome_unknown");
  expect((await call({})).error.code).toMatch(/^(compacted|revision_mismatch|key_not_found)$/);
});
