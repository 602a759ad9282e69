import { expect, test } from "vitest";
import { LockNotices } from "../../../api/watch/lock-notices.ts";
import { ok } from "../../../src/core/base/result.ts";
import { anyone } from "../../../src/core/service/service.ts";

function start(...leaseIds) {
  const [living, tasks, sent] = [new Set(leaseIds), [], []];
  const listener = {};
  const service = {
    listen: (given) => {
      Object.assign(listener, given);
      return () => {};
    },
    remainingMs: (leaseId) => (living.has(leaseId) ? 1 : 0),
    permissionsOf: () => ok({ principal: null, grants: [] }),
    breakOf: () => null,
  };
  return {
    notices: new LockNotices(service, (task) => tasks.push(task)),
    sink: { caller: anyone, send: (event, json) => sent.push([event, JSON.parse(json).name]) },
    living,
    tasks,
    sent,
    replaceState: () => listener.onStateReplaced(),
    apply(...changes) {
      for (const { kind, leaseId } of changes) if (kind === "leaseEnded") living.delete(leaseId);
      listener.onBatches([{ changes }]);
    },
    runTasks() {
      for (const task of tasks.splice(0)) task();
    },
  };
}

const ended = (leaseId) => ({ kind: "leaseEnded", leaseId });
const released = (name, leaseId, reason) => ({ kind: "lockReleased", name, leaseId, reason });

test("a release frees the registration of its lease alone, and schedules no task", () => {
  const { notices, sink, apply, tasks } = start("l1", "l2");
  expect([notices.register("l1", sink), notices.register("l2", sink)]).toEqual([true, true]);
  apply(released("a", "l1", "released"), ended("l1"));
  expect([notices.has("l1", sink), notices.has("l2", sink)]).toEqual([false, true]);
  expect([notices.count(sink), tasks.length]).toEqual([1, 0]);
});

test("the end of a lease does not overtake the notices about its locks", () => {
  const { notices, sink, apply, runTasks, sent } = start("l1", "l2");
  notices.register("l1", sink);
  apply(ended("l1"), released("a", "l1", "leaseEnded"), released("b", "l2", "broken"));
  runTasks();
  expect(sent).toEqual([["lock:lost", "a"]]);
  expect(notices.count(sink)).toBe(0);
});

test("a socket learns of a break that was applied before its grant was answered", () => {
  const { notices, sink, apply, runTasks, sent } = start("l1");
  apply(released("a", "l1", "broken"), ended("l1"));
  expect(notices.register("l1", sink)).toBe(false);
  runTasks();
  expect(sent).toEqual([["lock:lost", "a"]]);
  expect(notices.count(sink)).toBe(0);
});

test("a lease that a lagging node learns of after its registration stays registered", () => {
  const { notices, sink, apply, runTasks, living } = start("l2");
  apply(released("b", "l2", "broken"));
  expect(notices.register("l1", sink)).toBe(false);
  living.add("l1");
  expect(notices.register("l1", sink)).toBe(true);
  runTasks();
  expect(notices.has("l1", sink)).toBe(true);
});

test("a lease that ended long ago is not kept", () => {
  const { notices, sink } = start();
  expect(notices.register("l1", sink)).toBe(false);
  expect(notices.count(sink)).toBe(0);
});

test("notices continue after a snapshot, for the leases that have outlasted it", () => {
  const { notices, sink, apply, runTasks, sent, living, replaceState } = start("l1", "l2");
  for (const leaseId of living) notices.register(leaseId, sink);
  living.delete("l1");
  replaceState();
  expect([notices.has("l1", sink), notices.has("l2", sink)]).toEqual([false, true]);
  apply(released("b", "l2", "broken"));
  runTasks();
  expect(sent).toEqual([["lock:lost", "b"]]);
});

test("a socket that has left gets nothing, and another of the same lease still does", () => {
  const { notices, sink, apply, runTasks, sent } = start("l1");
  const leaver = { caller: anyone, send: () => sent.push("to the leaver") };
  for (const one of [leaver, sink]) notices.register("l1", one);
  notices.unregisterAll(leaver);
  apply(released("a", "l1", "broken"));
  runTasks();
  expect(sent).toEqual([["lock:lost", "a"]]);
});
