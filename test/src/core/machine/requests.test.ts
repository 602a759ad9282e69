/**
 * A request with an id executes once, whatever its outcome, and is remembered for a limited time.
 */

import { describe, expect, test } from "vitest";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import {
  forgottenPerEntryMax,
  requestAgeMsMax,
  requestsMax,
} from "../../../../src/core/machine/limits.ts";
import {
  migratedFingerprint,
  rememberedRequest,
} from "../../../../src/core/machine/state/requests.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { certified, MachineFixture, make } from "./machine-fixture.ts";
import { requestOutcome, storedRequests } from "./questions.ts";

const queued = { ok: true, value: { kind: "queued", ticket: 2, position: 1 } };

describe("a named request", () => {
  test("returns the same result when it is retried, and changes nothing again", () => {
    const fixture = new MachineFixture();
    const first = fixture.request("r", make.put("k", "1"));
    expect(first).toEqual({
      ok: true,
      value: { created: true, version: 1, createRevision: 1, modRevision: 1 },
    });
    fixture.do(make.put("k", "2"));
    expect(fixture.request("r", make.put("k", "1"))).toEqual(first);
    expect(fixture.revision).toBe(2);
  });

  test("that was rejected stays rejected even if it would succeed now", () => {
    const fixture = new MachineFixture();
    const refused = { ok: false, error: { kind: "keyNotFound" } };
    expect(fixture.request("r", make.remove("k"))).toEqual(refused);
    fixture.do(make.put("k", "1"));
    expect(fixture.request("r", make.remove("k"))).toEqual(refused);
  });

  test("with another body is a mismatch, and the first stays", () => {
    const fixture = new MachineFixture();
    const first = fixture.request("r", make.put("k", "1"), "body 1");
    const other = fixture.request("r", make.put("k", "2"), "body 2");
    expect(other).toEqual({ ok: false, error: { kind: "requestMismatch", requestId: "r" } });
    expect(fixture.request("r", make.put("k", "1"), "body 1")).toEqual(first);
  });

  const ends = [
    {
      name: "granted",
      end: (fixture: MachineFixture) => fixture.do(make.release("a", "l1", 1)),
      outcome: {
        ok: true,
        value: { kind: "granted", fence: 4, leaseId: "l2", ttlMs: 7_000, ticket: 2 },
      },
    },
    {
      name: "cancelled",
      end: (fixture: MachineFixture) => fixture.do(make.cancel("a", 2)),
      outcome: { ok: false, error: { kind: "waitCancelled", ticket: 2 } },
    },
    {
      name: "timed out",
      end: (fixture: MachineFixture) => fixture.advance(5_000).tick(),
      outcome: { ok: false, error: { kind: "waitTimeout", ticket: 2 } },
    },
  ];
  for (const { name, end, outcome } of ends) {
    test(`that waits is answered anew once its wait has ended: ${name}`, () => {
      const fixture = new MachineFixture();
      const acquire = make.acquire("a", { ttlMs: 7_000, waitMs: 5_000 });
      fixture.do(make.acquire("a"));
      expect(fixture.request("r", acquire)).toMatchObject(queued);
      expect(fixture.request("r", acquire)).toMatchObject(queued);
      end(fixture);
      expect(fixture.request("r", acquire)).toEqual(outcome);
    });
  }

  test("that waits with a lease fails when the lease is gone", () => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("a"));
    fixture.do(make.lease(1_000));
    fixture.request("r", make.acquireWith("l2", "a", 5_000));
    fixture.advance(1_001).tick();
    expect(requestOutcome(fixture.tables, "r")).toEqual({
      ok: false,
      error: { kind: "leaseGone", leaseId: "l2" },
    });
  });
});

describe("the memory of requests", () => {
  test("is rebuilt from the tables at a restart, whatever was moved or forgotten before", () => {
    const tables = new MemoryTables();
    const fixture = new MachineFixture(tables);
    fixture.request("old", make.put("k", "1"));
    fixture.advance(requestAgeMsMax).do(make.acquire("a"));
    fixture.request("waits", make.acquire("a", { ttlMs: 7_000, waitMs: 5_000 }));
    for (let i = 0; i < 100; i++) fixture.request(`r${i}`, make.put("k", String(i)));
    fixture.advance(1).do(make.release("a", "l2", 2));
    const restarted = tables.copy();
    const found = ["old", "waits", "r0", "r99", "new"].map(
      (id) => rememberedRequest(restarted, id)?.outcome,
    );
    expect(found).toMatchObject([
      undefined,
      { value: { kind: "granted" } },
      { ok: true },
      { value: { version: 101 } },
      undefined,
    ]);
    expect(found).toEqual(
      ["old", "waits", "r0", "r99", "new"].map((id) => rememberedRequest(tables, id)?.outcome),
    );
  });

  test("forgets after its age, not before", () => {
    const fixture = new MachineFixture();
    fixture.request("r", make.put("k", "1"));
    fixture.advance(requestAgeMsMax).tick();
    expect(requestOutcome(fixture.tables, "r")).toBeDefined();
    fixture.advance(1).tick();
    expect(requestOutcome(fixture.tables, "r")).toBeUndefined();
    expect(storedRequests(fixture.tables)).toEqual([]);
  });

  test("forgets a bounded number with each entry, oldest first", () => {
    const fixture = new MachineFixture();
    for (let i = 0; i < forgottenPerEntryMax + 1; i++)
      fixture.request(`r${100 + i}`, make.remove("k"));
    fixture.advance(requestAgeMsMax + 1).tick();
    expect(storedRequests(fixture.tables).map(({ id }) => id)).toEqual(["r116"]);
    fixture.tick();
    expect([...fixture.tables.range("requests", {})]).toEqual([]);
  });

  test("does not forget a waiter, and remembers the end of its wait for the full time", () => {
    const fixture = new MachineFixture();
    const day = 24 * 60 * 60 * 1000;
    fixture.do(make.lease(day));
    fixture.do(make.acquire("b", { ttlMs: day }));
    fixture.do(make.lease(day));
    fixture.request("r", make.acquireWith("l1", "b", day));
    fixture.advance(day - 1_000).do(make.renew("l1"));
    fixture.advance(1_001).tick();
    expect(requestOutcome(fixture.tables, "r")).toEqual({
      ok: false,
      error: { kind: "waitTimeout", ticket: 4 },
    });
    fixture.advance(day - 2_000).do(make.renew("l1"));
    expect(requestOutcome(fixture.tables, "r")).toBeDefined();
    fixture.advance(2_001).tick();
    expect(requestOutcome(fixture.tables, "r")).toBeUndefined();
  });

  test("forgets the oldest when there are too many, but not the one that waits", () => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("a"));
    fixture.request("first", make.remove("k"));
    fixture.request("waiting", make.acquire("a", { waitMs: 5_000 }));
    fixture.request("third", make.remove("k"));
    // As if as many requests had come and gone: the next one is one too many for the first two.
    const meta = fixture.tables.get("meta", "state");
    if (meta === undefined) throw new Error("no counters");
    fixture.tables.put("meta", "state", { ...meta, requestNext: requestsMax + 1 });
    fixture.request("next", make.remove("k"));
    expect(requestOutcome(fixture.tables, "first")).toBeUndefined();
    expect(requestOutcome(fixture.tables, "third")).toBeUndefined();
    expect(requestOutcome(fixture.tables, "waiting")).toMatchObject(queued);
  });
});

describe("a request id that two principals use", () => {
  const mismatch = { ok: false, error: { kind: "requestMismatch" } };

  /** Fingerprints cover the principal too. Null means that authentication is off. */
  function machineAt(version: number) {
    const fixture = MachineFixture.at(version);
    for (const name of ["ann", "bob"]) fixture.do({ kind: "principalPut", name, roles: ["admin"] });
    fixture.do({ kind: "principalPut", name: "eve", roles: [] });
    const ask = (name: string | null, body: CommandBody) => {
      fixture.caller =
        name === null ? null : { kind: "principal", name, credential: { kind: "certificate" } };
      return fixture.request("r", body, `${name} ${body.kind}`);
    };
    return { fixture, ask, add: (name: string | null) => ask(name, make.add("k", 1)) };
  }

  test("names a request of each, whatever became of the first", () => {
    const { ask, add } = machineAt(clusterVersionSupported);
    expect(ask("eve", make.revoke("l9"))).toMatchObject({ error: { kind: "leaseNotFound" } });
    expect(["ann", "bob", "ann", "bob"].map(add)).toMatchObject(
      [1, 2, 1, 2].map((value) => ({ value: { value } })),
    );
    expect([ask("ann", make.remove("k")), ask("eve", make.renew("l9"))]).toMatchObject([
      mismatch,
      mismatch,
    ]);
  });

  test("is remembered for the second after it was forgotten for the first", () => {
    const { fixture, add } = machineAt(clusterVersionSupported);
    add("ann");
    fixture.advance(requestAgeMsMax);
    add("bob");
    fixture.advance(1).tick();
    expect(["bob", "ann", "bob"].map(add)).toMatchObject(
      [2, 3, 2].map((value) => ({ value: { value } })),
    );
  });

  test("gives each the outcome of its own wait", () => {
    const { fixture, ask } = machineAt(clusterVersionSupported);
    fixture.do(make.acquire("n"));
    const wait = (name: string) => ask(name, make.acquire("n", { waitMs: 1_000 }));
    wait("ann");
    wait("bob");
    fixture.do(make.breakLock("n"));
    expect([wait("bob"), wait("ann")]).toMatchObject([
      { value: { kind: "queued" } },
      { value: { kind: "granted" } },
    ]);
    fixture.do(make.breakLock("n"));
    expect(wait("bob")).toMatchObject({ value: { kind: "granted", ticket: 3 } });
  });

  test.each([
    ["ann", null],
    [null, "ann"],
  ])(
    "is not carried out twice by nodes of which one asks for no token: as %s, then as %s",
    (first, second) => {
      const { add } = machineAt(clusterVersionSupported);
      add(first);
      expect(add(second)).toMatchObject(mismatch);
    },
  );
});

test.each([
  [[], true],
  [["configPut", "leaseGrant", "lockBreak"], true],
  [["leaseGrant", "configPut", "lockBreak"], true],
  [["leaseGrant", "lockBreak", "configPut"], true],
  [["leaseGrant"], false],
])("a put is the retry of a migrated request of the kinds %j: %s", (kinds, isRetry) => {
  const fixture = new MachineFixture();
  fixture.request("r", make.put("k", "1"), migratedFingerprint(kinds));
  expect([fixture.request("r", make.put("k", "1")).ok, fixture.revision]).toEqual([isRetry, 1]);
});

test("a denial is remembered, and hides an earlier outcome without replacing it", () => {
  const fixture = new MachineFixture();
  const attempt = (id: string, roles: readonly string[]) => {
    fixture.caller = null;
    fixture.do({ kind: "principalPut", name: "ann", roles });
    fixture.caller = certified("ann");
    const { value, error } = fixture.request(id, make.put("k", "1"));
    return value?.version ?? error.kind;
  };
  expect([attempt("a", []), attempt("a", ["admin"])]).toEqual([
    "permissionDenied",
    "permissionDenied",
  ]);
  expect([attempt("b", ["admin"]), attempt("b", []), attempt("b", ["admin"])]).toEqual([
    1,
    "permissionDenied",
    1,
  ]);
});

test("a retried wait does not renew a lease that it does not own", () => {
  const fixture = new MachineFixture();
  fixture.do(make.acquire("a"));
  fixture.do(make.lease(1_000));
  const attempts = [0, 1_000, 1].map((ms) =>
    fixture.advance(ms).request("r", make.acquireWith("l2", "a", 5_000)),
  );
  expect(attempts.map(({ value, error }) => (value ?? error).kind)).toEqual([
    "queued",
    "queued",
    "leaseGone",
  ]);
});

test("each request is forgotten a day after its own use", () => {
  const fixture = new MachineFixture().advance(500);
  for (const id of ["a", "b", "c"]) fixture.advance(1).request(id, make.remove("k"));
  expect(fixture.tables.get("meta", "state").requestOldestMs).toBe(501);
  fixture.advance(requestAgeMsMax - 3);
  const left = [1, 1, 1, 1].map((ms) => {
    fixture.advance(ms).tick();
    return storedRequests(fixture.tables)
      .map(({ id }) => id)
      .join("");
  });
  expect(left).toEqual(["abc", "bc", "c", ""]);
  expect(fixture.tables.get("meta", "state")).toMatchObject({ requestFirst: 3, usedBytes: 0 });
});

test.each([false, true])(
  "a grant amends nothing if its request is gone, with the id in new use: %s",
  (isReused) => {
    const fixture = new MachineFixture();
    fixture.do(make.acquire("a"));
    fixture.request("r", make.acquire("a", { waitMs: 1_000 }));
    for (const [key] of fixture.tables.range("requests", {}))
      fixture.tables.delete("requests", key);
    if (isReused) fixture.request("r", make.remove("k"));
    fixture.do(make.release("a", "l1", 1));
    expect(requestOutcome(fixture.tables, "r")).toEqual(
      isReused ? { ok: false, error: { kind: "keyNotFound" } } : undefined,
    );
  },
);

// Replicas of different releases compare hashes of their state, which includes this counter.
test("the position that an amended request has left is passed after a day, not before", () => {
  const fixture = new MachineFixture();
  fixture.do(make.acquire("a"));
  fixture.request("r", make.acquire("a", { waitMs: 1_000 }));
  fixture.advance(10).do(make.cancel("a", 2));
  const positions = [requestAgeMsMax - 10, 1].map((ms) => {
    fixture.advance(ms).tick();
    return fixture.tables.get("meta", "state").requestFirst;
  });
  expect(positions).toEqual([0, 1]);
});
