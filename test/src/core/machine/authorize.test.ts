import { describe, expect, test } from "vitest";
import { allPermissions, verbs } from "../../../../src/core/machine/caller.ts";
import {
  authorize,
  disjoint,
  intersection,
  mayKnow,
  mayUseSome,
  readable,
  visibleTargets,
  widestReadable,
} from "../../../../src/core/machine/identity/authorize.ts";
import {
  clusterPermissions,
  putPermissions,
  watchPermissions,
} from "../../../../src/core/machine/identity/permissions.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { certified, MachineFixture, make } from "./machine-fixture.ts";

/** `a*` is a prefix, and `a` one name. */
const scope = (text: string) =>
  text.endsWith("*") ? { prefix: text.slice(0, -1) } : { exact: text };
const scopes = (text: string) => text.split(" ").filter(Boolean).map(scope);
const reader = (text: string, kind = "config") => ({
  principal: "ann",
  grants: scopes(text).map((one) => ({ kind, verbs: ["read"], ...one })),
});
const unauthenticated = { ok: false, error: { kind: "unauthenticated" } };
const names = ["a", "b", "c"];

describe("a caller", () => {
  /** Each role may read the key with its own name. */
  function authorized(name: string, credential: object, { wallTimeMs = 0, required = [] } = {}) {
    const tables = new MemoryTables();
    for (const role of names) {
      tables.put("roles", role, { grants: reader(role).grants });
      tables.put("principals", `group:${role}`, { roles: [role] });
    }
    tables.put("principals", "ann", { roles: names });
    tables.put("principals", "bob", { roles: ["b", "unknown"] });
    tables.put("tokens", "t", { principal: "ann", expiresAtMs: 100 });
    return authorize(tables, {
      caller: { kind: "principal", name, credential },
      wallTimeMs,
      required,
    });
  }
  const signOn = (...groups: string[]) => ({ kind: "signOn", groups, displayName: "Name" });

  test.each([
    { kind: "token", id: "t" },
    { kind: "jwt", expiresAtMs: 100 },
    { ...signOn(), expiresAtMs: 100 },
  ])("with a $kind is accepted until the millisecond of its expiry", (credential) => {
    expect(authorized("ann", credential, { wallTimeMs: 99 }).ok).toBe(true);
    expect(authorized("ann", credential, { wallTimeMs: 100 })).toEqual(unauthenticated);
  });

  test.each(["certificate", "jwt"])("with a %s has the grants of all of its roles", (kind) => {
    expect(authorized("ann", { kind })).toStrictEqual({ ok: true, value: reader("a b c") });
  });

  test.each([
    ["another principal's token", "bob", { kind: "token", id: "t" }],
    ["an unknown token", "ann", { kind: "token", id: "u" }],
    ["an unknown principal", "eve", { kind: "certificate" }],
    ["an unknown principal and unknown groups", "eve", signOn("group:x")],
  ])("with %s is unauthenticated", (_, name, credential) => {
    expect(authorized(name, credential)).toEqual(unauthenticated);
  });

  test("without a credential is unauthenticated", () => {
    const request = { caller: { kind: "anonymous" }, wallTimeMs: 0, required: [] } as const;
    expect(authorize(new MemoryTables(), request)).toEqual(unauthenticated);
  });

  test.each([0, 1, 2])("needs only its group at index %i to be stored", (index) => {
    const groups = ["group:x", "group:y", "group:z"].with(index, "group:a");
    expect(authorized("eve", signOn(...groups)).value).toEqual({
      ...reader("a"),
      principal: "eve",
      displayName: "Name",
    });
  });

  test("has its own roles and those of its groups, each once", () => {
    expect(authorized("bob", signOn("group:a", "group:b", "group:c")).value.grants).toEqual(
      reader("b a c").grants,
    );
  });
});

describe.each(names)("with every permission but those on %s", (missing) => {
  const { writes: puts } = make.transaction([], { a: "1", b: "1", c: "1" });
  const transaction = (lists: object) => ({ ...make.transaction([], {}), ...lists });
  const changes = names.map((key) => make.put(key, "1", { precondition: { kind: "absent" } }));

  test.each([
    ["several locks", "acquire", "lock", make.acquireAll(names)],
    [
      "a waiting set",
      "acquire",
      "lock",
      { ...make.acquire("a", { waitMs: 1 }), others: ["b", "c"] },
    ],
    [
      "conditions on keys",
      "read",
      "config",
      transaction({ conditions: names.map((key) => ({ kind: "version", key, version: 0 })) }),
    ],
    [
      "conditions on locks",
      "read",
      "lock",
      transaction({ conditions: names.map((name) => ({ kind: "fence", name, fence: 1 })) }),
    ],
    ["puts", "write", "config", transaction({ writes: puts })],
    ["puts in the other branch", "write", "config", transaction({ otherwise: puts })],
    ["deletes", "delete", "config", make.transaction([], { a: null, b: null, c: null })],
    [
      "proposed changes",
      "read",
      "config",
      { kind: "reviewPropose", changes, comment: null, rollout: null, amends: null },
    ],
    [
      "approved changes",
      "read",
      "config",
      { kind: "reviewDecide", state: "approved", changes, revision: 1, size: 3, reason: null },
    ],
  ])("a command with %s a, b and c is denied", (_, verb, resource, body) => {
    const machine = new MachineFixture();
    const granted = [...names.filter((name) => name !== missing), "_staged/"];
    machine.do({
      kind: "rolePut",
      name: "r",
      grants: granted.map((prefix) => ({ kind: resource, verbs, prefix })),
    });
    machine.do({ kind: "principalPut", name: "ann", roles: ["r"] });
    machine.caller = certified("ann");
    expect(machine.run(body).error).toEqual({
      kind: "permissionDenied",
      verb,
      resource,
      name: missing,
    });
    expect(machine.revision).toBe(0);
  });
});

test.each([
  ["x y a*", true],
  ["x a/1 y", true],
  ["a/1* x y", true],
  ["a b*", false],
])("a reader of %s may read some key under a/: %s", (granted, expected) => {
  expect(mayUseSome(reader(granted), "read", "a/")).toBe(expected);
  expect(mayUseSome(reader(granted), "write", "a/")).toBe(false);
  expect(mayUseSome(reader(granted, "lock"), "read", "a/")).toBe(false);
});

test.each([
  ["a* ab* abc*", "a"],
  ["ab* a* abc*", "a"],
  ["abc* ab* a*", "a"],
  ["* a*", ""],
  ["abc abcd* b*", undefined],
])("of %s, the widest prefix that covers all under abc is %s", (granted, expected) => {
  expect(widestReadable(reader(granted), "abc")).toBe(expected);
});

test("a name is known to a caller with any grant on it, of the same kind", () => {
  expect([...names, "d"].map((name) => mayKnow(reader("a b* c"), "config", name))).toEqual([
    true,
    true,
    true,
    false,
  ]);
  expect(mayKnow(reader("a"), "lock", "a")).toBe(false);
});

test("a trusted caller sees every name, rule and watch target", () => {
  const targets = [{ kind: "config", prefix: "a/b", rulesUnder: "a" }] as const;
  expect(mayKnow(allPermissions, "lock", "a")).toBe(true);
  expect(mayUseSome(allPermissions, "write", "a")).toBe(true);
  expect(widestReadable(allPermissions, "a")).toBe("");
  expect(visibleTargets(allPermissions, targets).value).toEqual(targets);
});

test.each([
  ["c b a", "a b c"],
  ["a a*", "a*"],
  ["a* a", "a*"],
  ["a a ab", "a ab"],
  ["c1 a b c* c2*", "a b c*"],
])("the scopes %s are %s without overlaps", (given, expected) => {
  expect(disjoint(scopes(given))).toEqual(scopes(expected));
  expect(readable(reader(given), { kind: "config", prefix: "" }).value).toEqual(scopes(expected));
});

test.each([
  ["a*", "a1 a2* b", "a1 a2*"],
  ["a c e*", "b c d e1", "c e1"],
  ["a", "a*", "a"],
  ["a b", "c", ""],
])("the scopes %s and %s have '%s' in common", (one, other, expected) => {
  expect(intersection(scopes(one), scopes(other).reverse())).toEqual(scopes(expected));
  expect(intersection(scopes(other), scopes(one))).toEqual(scopes(expected));
});

describe("a watch", () => {
  const config = (fields: object) => ({ kind: "config", ...fields });
  const targets = names.map((prefix) => config({ prefix }));

  test.each(names)("of a, b and c is denied if nothing under %s is readable", (name) => {
    expect(visibleTargets(reader("a b c".replace(name, "x")), targets).error).toEqual({
      kind: "permissionDenied",
      verb: "read",
      resource: "config",
      name,
    });
  });

  test("is narrowed only until it exceeds the limit on targets", () => {
    const counts = [0, 1, 2, 3].map(
      (targetsMax) => visibleTargets(reader("*"), targets, { targetsMax }).value.length,
    );
    expect(counts).toEqual([1, 2, 3, 3]);
  });

  test.each([
    [config({ prefix: "" }), [config({ prefix: "a/" }), config({ key: "b" })]],
    [
      config({ prefix: "", rulesUnder: "" }),
      [config({ prefix: "a/", rulesUnder: "a/" }), config({ key: "b" })],
    ],
    [config({ key: "a/1", rulesUnder: "" }), [config({ key: "a/1", rulesUnder: "a/" })]],
    [{ kind: "lock", key: "a/1", rulesUnder: "" }, [{ kind: "lock", key: "a/1", rulesUnder: "" }]],
    [{ kind: "lease", prefix: "" }, [{ kind: "lease", prefix: "" }]],
    [{ kind: "member" }, [{ kind: "member" }]],
  ])("of %j shows a reader of a/* and b %j", (target, visible) => {
    expect(visibleTargets(reader("a/* b"), [target]).value).toStrictEqual(visible);
  });

  test.each([
    [config({ key: "a" }), "config", "a"],
    [config({ prefix: "ab", rulesUnder: "a" }), "config", "ab* a*"],
    [{ kind: "lock", prefix: "a" }, "lock", "a*"],
    [{ kind: "lease", key: "l1" }, "lease", "*"],
    [{ kind: "member" }, "cluster", "*"],
  ])("of %j requires reading the %s %s", (target, kind, required) => {
    expect(watchPermissions(target)).toEqual(
      scopes(required).map((one) => ({ kind, verb: "read", ...one })),
    );
  });
});

test("an operation on the cluster requires its verb on the whole cluster", () => {
  expect(clusterPermissions("manage")).toEqual([{ kind: "cluster", verb: "manage", prefix: "" }]);
});

test("setting a schema requires reading every key that it governs", () => {
  expect(putPermissions("_schemas/a/")).toEqual([
    { kind: "config", verb: "write", exact: "_schemas/a/" },
    { kind: "config", verb: "read", prefix: "a/" },
  ]);
});

test("a command's credential expires by the wall time of its entry", () => {
  const machine = new MachineFixture();
  machine.do({ kind: "principalPut", name: "ann", roles: ["admin"] });
  const credential = { kind: "jwt", expiresAtMs: 1_700_000_000_100 } as const;
  machine.caller = { kind: "principal", name: "ann", credential };
  expect(machine.advance(99).run(make.put("k", "1")).ok).toBe(true);
  expect(machine.advance(1).run(make.put("k", "2"))).toEqual(unauthenticated);
});
