import { expect, test } from "vitest";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const hour = { ttlMs: 3_600_000 };

test("a test cluster ends every hold on a lock at once, and no other", async () => {
  const shared = { ...hour, limit: 2 };
  const holds = await Promise.all(
    ["a/b", "a/b", "other"].map((name) => must(connect().locks.acquire(name, shared))),
  );
  await connect.cluster().breakLock("a/b", { reason: "test" });
  expect(holds.map(({ state }) => state)).toEqual(["lost", "lost", "held"]);
  expect(holds[0].signal.reason.broken.reason).toBe("test");
  await expect(connect.cluster().breakLock("a/b")).rejects.toThrow("not held");
});
