/** A failed write or lock call that the program does not look at is never silent. */
import { once } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { inspect } from "node:util";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { describe, expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { until } from "../../kit/until.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connectTo = withTestCluster();
setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc");

function connect() {
  const warnings: string[] = [];
  const client = connectTo({ environment: { warn: (message) => warnings.push(message) } });
  const failingPut = (key = "absent") => client.config.put(key, "a secret", { expect: "exists" });
  /** Returns all warnings, including those of the client's end. */
  const close = async () => {
    client.close();
    await new Promise((resolve) => setTimeout(resolve));
    return warnings;
  };
  return { client, warnings, failingPut, close };
}

const mismatch = { code: "work_failed", cause: { code: "revision_mismatch" } };
const unmet = {
  conditions: [{ key: "absent", expect: "exists" }],
  writes: [{ key: "k", value: 1 }],
};

describe("a function that the SDK runs", () => {
  test.each([
    ["using", (client, work) => client.locks.using("one", work)],
    ["using with several locks", (client, work) => client.locks.using(["a", "b"], work)],
    ["lead", (client, work) => client.elections.lead("leader", {}, work)],
    ["join", (client, work) => client.groups.join("group", { member: "m" }, work)],
  ])("fails in %s if it has not checked a failed write", async (_, run) => {
    const { client, failingPut, close } = connect();
    const { error } = await run(client, async () => void (await failingPut()));
    expect(error).toMatchObject(mismatch);
    expect(error.detail).toContain('did not check the result of config.put of "absent"');
    expect(await close()).toEqual([]);
  });

  test("is recorded as a failed run of its job", async () => {
    const { client, failingPut } = connect();
    const ran = await client.jobs.run(
      "report",
      { tick: 1, rerun: false },
      async () => void (await failingPut()),
    );
    expect(ran).toMatchObject({ error: { code: "job_failed" } });
    const { runs } = await must(client.jobs.get("report"));
    expect(runs).toMatchObject([
      { outcome: "failed", error: expect.stringContaining("config.put") },
    ]);
  });

  test.each([
    ["a busy lock", (client) => client.locks.using("outer", () => {}), { code: "lock_held" }],
    ["an invalid key", (client) => client.config.put([], 1), { code: "invalid_request" }],
    ["an unmet condition", (client) => client.config.transact(unmet), { succeeded: false }],
  ])("fails if it has not checked %s", async (_, call, cause) => {
    const { client } = connect();
    const used = await client.locks.using("outer", async () => void (await call(client)));
    expect(used).toMatchObject({ error: { code: "work_failed", cause } });
  });

  test.each([
    ["reads ok", (result) => result.ok],
    ["reads error", ({ error }) => error],
    ["catches unwrap", (result) => expect(() => unwrap(result)).toThrow("revision_mismatch")],
    ["prints the result", (result) => expect(inspect(result)).toMatch(/ok: false,\s+error: {/)],
    ["clones the result", (result) => expect(structuredClone(result).ok).toBe(false)],
  ])("succeeds if it %s", async (_, look) => {
    const { client, failingPut, close } = connect();
    await must(client.locks.using("one", async () => void look(await failingPut())));
    expect(await close()).toEqual([]);
  });

  test.each([
    ["a read", (client) => client.config.get("absent")],
    ["a delete of a missing key", (client) => client.config.delete("absent")],
    [
      "a revocation of a missing lease",
      async (client) => {
        const { leaseId } = await must(client.leases.grant({ ttlMs: 60_000 }));
        for (const _ of [1, 2]) await client.leases.revoke(leaseId);
      },
    ],
    [
      "a candidacy that it has aborted",
      (client) => client.elections.lead("leader", { signal: AbortSignal.abort() }, () => {}),
    ],
    [
      "a transaction with an otherwise",
      (client) => client.config.transact({ ...unmet, otherwise: unmet.writes }),
    ],
  ])("need not check %s", async (_, call) => {
    const { client, close } = connect();
    await must(client.locks.using("one", async () => void (await call(client))));
    expect(await close()).toEqual([]);
  });

  test("may pass a failure to its caller, who must check it", async () => {
    const { client, failingPut, close } = connect();
    const work = async () => ({
      all: await Promise.allSettled([failingPut("x"), failingPut("y")]),
    });
    const { all } = await must(client.locks.using("one", work));
    expect(all[0].value.ok).toBe(false);
    expect(await close()).toEqual([expect.stringContaining('"y"')]);
  });

  test("succeeds if it checks the first failure of calls that it started together", async () => {
    const { client, failingPut, close } = connect();
    const work = async () => (await Promise.all(["x", "y"].map(failingPut))).every(({ ok }) => ok);
    expect(await must(client.locks.using("one", work))).toBe(false);
    expect(await close()).toEqual([expect.stringContaining('"y"')]);
  });

  test("fails if it checks only a later failure", async () => {
    const { client, failingPut } = connect();
    const { error } = await client.locks.using("one", async () => {
      await failingPut("x");
      return (await failingPut("y")).ok;
    });
    expect(error.detail).toContain('"x"');
  });

  test("cannot pass a failure on from a schedule without onRun", async () => {
    const { client, failingPut } = connect();
    const { promise, resolve: onError } = Promise.withResolvers();
    const options = { cron: "* * * * * *", rerun: false, onError };
    const schedule = client.jobs.schedule("settled", options, () =>
      Promise.allSettled([failingPut()]),
    );
    expect(await promise).toMatchObject({ code: "job_failed" });
    await schedule.stop();
  });

  test("does not fail for a call that another function has made meanwhile", async () => {
    const { client, failingPut } = connect();
    const [begun, failed] = [Promise.withResolvers(), Promise.withResolvers()];
    const bystander = client.locks.using("a", () => {
      begun.resolve();
      return failed.promise;
    });
    await begun.promise;
    await client.locks
      .using("b", async () => {
        const result = await failingPut();
        failed.resolve();
        await must(bystander);
        expect(result.ok).toBe(false);
      })
      .then(unwrap);
  });

  test("fails for a result that was collected while it ran, which is also reported at once", async () => {
    const { client, failingPut, warnings } = connect();
    const used = await client.locks.using("one", async () => {
      await failingPut().then(() => {});
      await until(() => collectGarbage() ?? warnings.length > 0);
    });
    expect([used.error, warnings]).toMatchObject([mismatch, [expect.stringContaining("absent")]]);
  });

  test("has its unchecked failure reported if its lock is lost", async () => {
    const { client, close } = connect();
    const used = await client.locks.using("one", async (hold) => {
      await Promise.all([
        once(hold.signal, "abort"),
        must(client.locks.break("one")),
        hold.verify(),
      ]);
      await client.config.put("late", 1, { guard: hold });
    });
    expect(used.error.code).toBe("lock_lost");
    expect(await close()).toEqual([expect.stringContaining('"late" failed with not_holder')]);
  });

  test.each([
    [Response.redirect("https://example.org", 303), true],
    [new Response(null, { status: 304 }), true],
    [new Response(null, { status: 400 }), false],
    [Response.error(), false],
    [{ ok: false, status: 200 }, false],
  ])("that returns %o is ok: %s", async (response, ok) => {
    expect((await connect().client.locks.using("one", () => response)).ok).toBe(ok);
  });

  test("that throws the abort error of another realm has lost its lock", async () => {
    const { client } = connect();
    const used = await client.locks.using("one", async (hold) => {
      await must(client.locks.break("one"));
      await hold.verify();
      throw runInNewContext("new Error('aborted', { cause })", { cause: hold.signal.reason });
    });
    expect(used.error.code).toBe("lock_lost");
  });
});

describe("elsewhere, an unchecked failure is reported", () => {
  const warning =
    'config.put of "absent" failed with revision_mismatch, and its result was not checked. Read its "ok", or pass it to unwrap.';

  test("once when it is collected", async () => {
    const { failingPut, warnings, close } = connect();
    await failingPut().then(() => {});
    await until(() => collectGarbage() ?? warnings.length > 0);
    expect(await close()).toEqual([warning]);
  });

  test("once when its own client closes", async () => {
    const [own, other] = [connect(), connect()];
    const kept = [await own.failingPut()];
    expect([await other.close(), own.warnings]).toEqual([[], []]);
    expect(await own.close()).toEqual([warning]);
    kept.pop();
    await nextTurn();
    collectGarbage();
    expect(await own.close()).toEqual([warning]);
  });

  test("unless the program looks right after it has closed the client", async () => {
    const { client, failingPut, close } = connect();
    expect((await failingPut().finally(client.close)).ok).toBe(false);
    expect(await close()).toEqual([]);
  });
});
