import { expect, test } from "vitest";
import { JobWatches } from "../../../../src/core/service/watches/job-watches.ts";

test("a job's listener is called once, whichever other listeners of that job have left", () => {
  const watches = new JobWatches(() => undefined);
  const called: string[] = [];
  const add = (name: string) => watches.add("j", () => called.push(name));
  const removeEarlier = add("earlier");
  watches.notifyAll();
  add("kept");
  removeEarlier();
  add("removed")();
  watches.notifyAll();
  expect([called, watches.count]).toEqual([["earlier", "kept"], 0]);
});

test.each([
  [{ kind: "lockGranted", name: "j" }, 0, true],
  [{ kind: "lockReleased", name: "j" }, 0, true],
  [{ kind: "lockReleased", name: "jj" }, 1, false],
  [{ kind: "lockQueued", name: "j" }, 0, false],
  [{ kind: "configPut", key: "j/last-run" }, 1, true],
  [{ kind: "configPut", key: "j/last-run" }, 0, false],
])("%j with %i changes of the record notifies: %s", (change, missed, notifies) => {
  let [record, isNotified] = [{ missed: 0 }, false];
  const watches = new JobWatches(() => record);
  watches.add("j", () => {
    isNotified = true;
  });
  record = { missed };
  watches.publish([{ changes: [change] }]);
  expect(isNotified).toBe(notifies);
});
