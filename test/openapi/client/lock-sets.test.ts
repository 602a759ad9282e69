import { describe, expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { json, problem } from "./fake-node.ts";
import { delayed, queued, success, terms, waiting, withScript } from "./lock-script.ts";

const names = ["a", "b", "c"];
const fences = { a: 11, b: 12, c: 13 };
const lockOf = (name: string) => ({ name, fence: fences[name] });
const grantOf = (granted: string[]) =>
  json(200, { storeId: "s1", leaseId: "l7", ...terms, locks: granted.map(lockOf) });

describe("a set of locks", () => {
  test("names each lock once", async () => {
    const { locks, finish, requests } = withScript({ acquire: [grantOf(names)] });
    const hold = await unwrap(finish(locks.acquireAll(["a", "b", "a", "c"], terms)));
    expect([hold.name, hold.fence, Object.fromEntries(hold.fences)]).toEqual(["a", 11, fences]);
    expect(requests.map(({ query, body }) => [query, body])).toEqual([
      [{ holdMs: "0" }, { names, ttlMs: 15_000, owner: "me" }],
    ]);
  });

  test("waits in long polls, and keeps its position if a node lags", async () => {
    const acquire = [queued(), problem(503, "upgrade_in_progress"), grantOf(names)];
    const { locks, finish, requests } = withScript({ acquire });
    await unwrap(finish(locks.acquireAll(names, waiting)));
    expect(requests.map(({ query, body }) => `${query.holdMs} ${body.waitMs}`)).toEqual([
      "0 60000",
      "7500 60000",
      "7500 60000",
    ]);
  });

  test.each([
    ["bad_response", grantOf([]), waiting],
    ["wait_timeout", problem(409, "wait_timeout"), waiting],
    ["invalid_request", problem(400, "invalid_request"), terms],
  ])("fails with %s after one acquire", async (code, response, options) => {
    const { locks, finish, actions } = withScript({ acquire: [response] });
    const { error } = await finish(locks.acquireAll(names, options));
    // A timeout looks for the holder.
    expect([error.code, actions()]).toEqual([
      code,
      code === "wait_timeout" ? "acquire a b c" : "acquire",
    ]);
  });

  test.each([{ limit: 2 }, { reentryKey: "r" }, { lockDelayMs: 1 }])(
    "cannot be used with %o",
    async (option) => {
      const used = withScript().locks.using(names, { ...terms, ...option }, () => 1);
      await expect(used).rejects.toThrow(`${Object.keys(option)} only with a single name`);
    },
  );

  test.each(names)("is released only after a write that its lock %s guards", async (name) => {
    const { client, finish, timesOf } = withScript({
      acquire: [grantOf(names)],
      k: [delayed(700, success())],
    });
    const write = () => void client.config.put("k", 1, { guard: lockOf(name) });
    await unwrap(finish(client.locks.using(names, terms, write)));
    expect(timesOf("release")).toEqual([700]);
  });
});
