import { expect, test, vi } from "vitest";
import { DriverCluster } from "./driver-cluster.ts";
import { ScriptedDriver } from "./scripted-driver.ts";

test("a step that only responds flushes its response", () => {
  const node = ScriptedDriver.follower();
  const before = node.flushed.length;
  node.heartbeat();
  expect(node.flushed.slice(before)).toEqual(["heartbeatResponse"]);
});

test("a step flushes its messages and starts its log write before it applies", () => {
  const cluster = new DriverCluster();
  const { n1 } = cluster;
  cluster.tick(3);
  const { commitIndex } = n1.driver.raft.status;
  const first = cluster.put(n1, "first");
  n1.stepOnce();
  // Keep the leader from stepping, so that the acknowledgements and the next proposal share a step.
  const paused = vi.spyOn(n1, "stepOnce").mockReturnValue(false);
  cluster.settle();
  paused.mockRestore();
  n1.completeWrite();
  cluster.put(n1, "second");

  const seen: unknown[] = [];
  const see = (event: string) =>
    seen.push([event, n1.driver.raft.status.commitIndex - commitIndex, first.length]);
  n1.onFlush = () => see("flush");
  vi.spyOn(n1.storage, "writeLog").mockImplementation(() => void see("write"));
  n1.stepOnce();
  see("end");
  expect(seen).toEqual([
    ["flush", 1, 0],
    ["write", 1, 0],
    ["end", 1, 1],
  ]);
});
