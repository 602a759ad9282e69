import { expect, test } from "vitest";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import type { Driver } from "../../../../src/core/replica/driver.ts";
import { Authorizer } from "../../../../src/core/service/authorization.ts";
import { digestOf, tokenText } from "../../../../src/core/service/tokens.ts";
import { AuthorizedWatches } from "../../../../src/core/service/watches/authorized-watches.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";

const [first, second] = ["a".repeat(43), "b".repeat(43)];
const none = { label: null, expiresAtMs: null };
const ada = (credential) => ({ kind: "principal", name: "ada", credential });

function start() {
  const tables = new StagedTables(new MemoryTables());
  const machine = new MachineFixture(tables);
  let wallTimeMs = 1_000;
  const clock = { monotonicMs: () => wallTimeMs, wallTimeMs: () => wallTimeMs };
  const asked: Parameters<Driver["readIndex"]>[0][] = [];
  const access = new Authorizer({ tables, readIndex: (read) => void asked.push(read) }, clock);
  machine.do({
    kind: "rolePut",
    name: "reader",
    grants: [{ kind: "config", verbs: ["read"], prefix: "" }],
  });
  machine.do({ kind: "principalPut", name: "ada", roles: ["reader"] });
  const setTime = (ms: number) => {
    wallTimeMs = ms;
  };
  return {
    tables,
    machine,
    access,
    asked,
    setTime,
    isKnown: (token: string) => access.callerOf(token).ok,
  };
}

test("a revoked token stays invalid even if its ID is reused with another secret", () => {
  const { machine, isKnown } = start();
  machine.do({ kind: "tokenCreate", id: "t", principal: "ada", digest: digestOf(first), ...none });
  expect([
    isKnown(tokenText("t", first)),
    isKnown(tokenText("t", first)),
    isKnown(tokenText("t", second)),
  ]).toEqual([true, true, false]);
  machine.do({ kind: "tokenRevoke", id: "t" });
  expect(isKnown(tokenText("t", first))).toBe(false);
  machine.do({ kind: "tokenCreate", id: "t", principal: "ada", digest: digestOf(second), ...none });
  expect([isKnown(tokenText("t", first)), isKnown(tokenText("t", second))]).toEqual([false, true]);
});

test("a token expires between two requests", () => {
  const { machine, isKnown, setTime } = start();
  machine.do({
    kind: "tokenCreate",
    id: "t",
    principal: "ada",
    digest: digestOf(first),
    label: null,
    expiresAtMs: 2_000,
  });
  setTime(1_999);
  expect(isKnown(tokenText("t", first))).toBe(true);
  setTime(2_000);
  expect(isKnown(tokenText("t", first))).toBe(false);
});

test.each([{ kind: "jwt" }, { kind: "signOn", groups: [], displayName: null }])(
  "a cached $kind credential expires, and a later one of the same principal does not",
  (credential) => {
    const { access, setTime } = start();
    const callers = [2_000, 3_000].map((expiresAtMs) => ada({ ...credential, expiresAtMs }));
    const areValid = () => callers.map((caller) => access.granted(caller, []).ok);
    setTime(1_999);
    expect(areValid()).toEqual([true, true]);
    setTime(2_000);
    expect(areValid()).toEqual([false, true]);
  },
);

test("each idle watch is woken when its own credential expires, unless it was closed", () => {
  const { access, setTime } = start();
  const watches = new AuthorizedWatches(access);
  const woken: number[] = [];
  const [closed] = [4_000, 3_000, 2_000].map((expiresAtMs) => {
    watches.tick();
    const caller = ada({ kind: "jwt", expiresAtMs });
    const onReady = () => woken.push(expiresAtMs);
    return watches.watch({ close: () => {} }, { caller, targets: [], onReady });
  });
  closed.close();
  const wokenAt = (ms: number) => {
    setTime(ms);
    watches.tick();
    return woken.splice(0);
  };
  expect([1_999, 2_000, 3_000, 4_000].map(wokenAt)).toEqual([[], [2_000], [3_000], []]);
});

test("a revoked permission is denied to a cached caller", () => {
  const { machine, access } = start();
  machine.do({ kind: "tokenCreate", id: "t", principal: "ada", digest: digestOf(first), ...none });
  const caller = access.callerOf(tokenText("t", first));
  if (!caller.ok) return expect.unreachable();
  const touches = [{ kind: "config", verb: "read", exact: "k" }] as const;
  expect(access.granted(caller.value, touches).ok).toBe(true);
  machine.do({ kind: "rolePut", name: "reader", grants: [] });
  expect(access.granted(caller.value, touches)).toMatchObject({
    ok: false,
    error: { kind: "permissionDenied" },
  });
  machine.do({ kind: "principalDelete", name: "ada" });
  expect(access.granted(caller.value, [])).toMatchObject({
    ok: false,
    error: { kind: "unauthenticated" },
  });
});

test("unknown tokens cause only a limited number of concurrent ReadIndex requests", async () => {
  const { access, asked } = start();
  const answers = Array.from({ length: 300 }, (_, i) =>
    access.identify(tokenText(`t${i}`, first), { timeoutMs: 1_000 }),
  );
  expect(asked).toHaveLength(256);
  expect(await answers.at(-1)).toMatchObject({
    ok: false,
    error: { kind: "overloaded", max: 256 },
  });

  asked[0].settle({ kind: "ready" });
  void access.identify(tokenText("next", first), { timeoutMs: 1_000 });
  expect(asked).toHaveLength(257);
});

test.each([
  [1_300, { ok: true, value: { principal: "new" } }],
  [1_500, { ok: false, error: { kind: "noLeader" } }],
])(
  "a write at 1000 with a 500 ms timeout, whose permission arrives at %i, keeps its deadline",
  async (knownAtMs, end) => {
    const { machine, access, asked, setTime } = start();
    const caller = { kind: "principal", name: "new", credential: { kind: "certificate" } } as const;
    const answer = access.authorize(make.put("k", "1"), { caller, timeoutMs: 500 });
    machine.do({ kind: "principalPut", name: "new", roles: ["admin"] });
    setTime(knownAtMs);
    asked[0]?.settle({ kind: "ready" });
    expect(await answer).toMatchObject(end);
  },
);

test("a person's credential has their name, and those of their groups that are stored", async () => {
  const { machine, access } = start();
  const credential = { kind: "signOn", groups: ["group:web"], displayName: "Ada" };
  machine.do({ kind: "principalPut", name: "group:web", roles: ["reader"] });
  const person = { groups: ["group:unknown", "group:web"], displayName: "Ada" };
  const proof = { jwtPrincipal: "ada", expiresAtMs: 2_000, person };
  expect(await access.identify(proof, { timeoutMs: 1 })).toEqual({
    ok: true,
    value: { kind: "principal", name: "ada", credential: { ...credential, expiresAtMs: 2_000 } },
  });
});
