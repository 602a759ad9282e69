import { expect, test } from "vitest";
import { JobWatches } from "../../../src/service/watches/job-watches.ts";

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
