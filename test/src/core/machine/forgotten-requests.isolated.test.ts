/**
 * With a memory of three requests: a request that carries its client's position executes at most
 * once, however late it is retried, and a new request executes.
 */
import * as fc from "fast-check";
import { describe, expect, test, vi } from "vitest";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import { initialMeta, readMeta } from "../../../../src/core/machine/state/meta.ts";
import { toLogIndex } from "../../../../src/core/raft/types.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { sized } from "../../../kit/size.ts";
import { MachineFixture, make } from "./machine-fixture.ts";
import { requestOutcome } from "./questions.ts";

vi.mock("../../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original<typeof import("../../../../src/core/machine/limits.ts")>()),
  requestsMax: 3,
  requestAgeMsMax: 50_000,
}));

const storeId = "store";

function fixtureOf(clusterVersion?: number): MachineFixture {
  const tables = new MemoryTables();
  tables.put("meta", "state", initialMeta({ storeId }));
  return new MachineFixture(tables, clusterVersion);
}

type Sent = {
  readonly id: string;
  readonly body: CommandBody;
  readonly since: { readonly storeId: string; readonly index: number };
};

/**
 * Retries the request, and reports whether it was executed, served from memory, or rejected as
 * forgotten.
 */
function attempt(
  fixture: MachineFixture,
  { id, body, since }: Sent,
): "carriedOut" | "remembered" | "forgotten" {
  const isKnown = requestOutcome(fixture.tables, id) !== undefined;
  const request = {
    id,
    fingerprint: body.kind,
    since: { storeId: since.storeId, index: toLogIndex(since.index) },
  };
  const { outcome } = fixture.apply({ kind: "command", command: { request, caller: null, body } });
  if (outcome?.ok === false && outcome.error.kind === "requestForgotten") return "forgotten";
  return isKnown ? "remembered" : "carriedOut";
}

const step = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant("begin" as const),
      waits: fc.boolean(),
      lag: fc.nat(3),
    }),
  },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant("send" as const), pick: fc.nat() }) },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant("pass" as const),
      ms: fc.integer({ min: 1, max: 60_000 }),
    }),
  },
);

describe("a request that carries the position its client had seen", () => {
  test("executes at most once however it is retried, and executes the first time unless others were forgotten since", async () => {
    const counts = { carriedOut: 0, remembered: 0, forgotten: 0 };
    await fc.assert(
      fc.property(fc.array(step, { minLength: 10, maxLength: 60 }), (steps) => {
        const fixture = fixtureOf();
        const begun: Sent[] = [];
        const done = new Set<string>();
        for (const one of steps) {
          if (one.kind === "pass") fixture.advance(one.ms).tick();
          else if (one.kind === "begin") {
            const id = `r${begun.length}`;
            const body = one.waits
              ? make.acquire("lock", { ttlMs: 9_000, waitMs: 5_000 })
              : make.put(id, "1");
            const index = Math.max(0, readMeta(fixture.tables).appliedIndex - one.lag);
            begun.push({ id, body, since: { storeId, index } });
          } else if (begun.length > 0) {
            const sent = begun[one.pick % begun.length] as Sent;
            const horizon = readMeta(fixture.tables).requestForgottenIndex;
            const end = attempt(fixture, sent);
            counts[end] += 1;
            if (end === "carriedOut") {
              expect(done.has(sent.id), `${sent.id} is carried out for the first time`).toBe(false);
              done.add(sent.id);
            } else if (end === "forgotten") expect(sent.since.index).toBeLessThan(horizon);
            if (sent.body.kind === "configPut")
              expect(fixture.tables.get("config", sent.id)?.version).toBe(
                done.has(sent.id) ? 1 : undefined,
              );
          }
        }
      }),
      { numRuns: sized(80, 300) },
    );
    expect(Math.min(...Object.values(counts)), JSON.stringify(counts)).toBeGreaterThan(
      sized(25, 100),
    );
  });

  test("executes at the horizon, and is rejected one entry before it", () => {
    const fixture = fixtureOf();
    const [first, ...others] = ["a", "b", "c", "d"].map(
      (id, index): Sent => ({ id, body: make.put(id, "1"), since: { storeId, index } }),
    );
    for (const sent of [first as Sent, ...others])
      expect(attempt(fixture, sent)).toBe("carriedOut");
    expect(readMeta(fixture.tables).requestForgottenIndex).toBe(1);
    expect(attempt(fixture, first as Sent)).toBe("forgotten");
    expect(attempt(fixture, others[0] as Sent)).toBe("remembered");
    expect(
      attempt(fixture, { id: "e", body: make.put("e", "1"), since: { storeId, index: 1 } }),
    ).toBe("carriedOut");
  });

  test("of another store is rejected, and without a position it executes again once it is forgotten", () => {
    const fixture = fixtureOf();
    expect(
      attempt(fixture, {
        id: "x",
        body: make.put("x", "1"),
        since: { storeId: "other", index: 9 },
      }),
    ).toBe("forgotten");
    for (const id of ["a", "b", "c", "d", "a"])
      expect(fixture.request(id, make.put(id, "1")).ok).toBe(true);
    expect(fixture.tables.get("config", "a")?.version).toBe(2);
  });
});

describe("an attempt that arrives after its client has asked for the outcome", () => {
  const single = make.acquire("a", { ttlMs: 1_000 });
  const set: CommandBody = {
    kind: "lockAcquireAll",
    names: ["a", "b"],
    lease: { kind: "own", ttlMs: 1_000 },
    owner: null,
  };
  const recallOnly = "0000000000000000";

  function lateAttempt(body: CommandBody, askedWith: string, version = 15, id = "x") {
    const fixture = fixtureOf(version);
    const asked = { id: "x", body, since: { storeId: askedWith, index: 0 } };
    expect([attempt(fixture, asked), attempt(fixture, asked)]).toEqual(["forgotten", "forgotten"]);
    return attempt(fixture, { id, body, since: { storeId, index: 0 } });
  }

  test.each([single, set])("takes no lock, unless it is another request: $kind", (body) => {
    expect(lateAttempt(body, recallOnly)).toBe("forgotten");
    expect(lateAttempt(body, recallOnly, 15, "y")).toBe("carriedOut");
  });

  test("executes if the first only had a stale position, and at cluster version 14", () => {
    expect(lateAttempt(single, "other")).toBe("carriedOut");
    expect(lateAttempt(single, recallOnly, 14)).toBe("carriedOut");
  });
});
