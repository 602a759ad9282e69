/** What the definitions of commands on locks, leases and roles say besides how to apply them. */
import { describe, expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../../../src/core/codec/command-codec.ts";
import { itemBytes } from "../../../../src/core/machine/commands/definition.ts";
import { MalformedCommand } from "../../../../src/core/machine/commands/fields.ts";
import { commandSize } from "../../../../src/core/machine/commands/table.ts";
import { make } from "./machine-fixture.ts";

const role = (...grants: object[]) => ({ kind: "rolePut", name: "r", grants });
const grant = (kind: string, scope: object = { prefix: "" }) => ({
  kind,
  verbs: ["read"],
  ...scope,
});
const decoded = (body) => decodeCommand(encodeCommand({ caller: null, request: null, body })).body;
const set = { ...make.acquire("a"), others: ["b", "c"] };

test.each([
  ["an exclusive acquire", make.acquire("a", { waitMs: 5, owner: "me" })],
  ["an exclusive acquire with a lease", make.acquireWith("l1", "a")],
  ["a shared acquire", make.acquire("a", { limit: 2 })],
  ["a shared acquire with a lease", { ...make.acquireWith("l1", "a"), limit: 100 }],
  ["an acquire of a set", set],
  ["an acquire of several locks", make.acquireAll(["a", "b"])],
  ["a break with a fence", { ...make.breakLock("a"), fence: 1 }],
  ["a role", role(grant("config", { exact: "a" }), grant("lock", { prefix: "b" }), grant("lease"))],
  ["a role with seven verbs", role({ ...grant("config"), verbs: Array(7).fill("read") })],
])("%s is read back as it was written", (_, body) => {
  expect(decoded(body)).toEqual(body);
});

describe.each([0, 1, 2])("at index %i of a list", (index) => {
  const roleWith = (one: object) => role(...Array(3).fill(grant("config")).with(index, one));

  test.each([{ prefix: "a" }, { exact: "a" }])("a grant on the leases %j is malformed", (scope) => {
    expect(() => decoded(roleWith(grant("lease", scope)))).toThrow("for all of its kind");
  });

  test("a repeated lock or key is malformed", () => {
    const names = ["a", "b", "c"].with(index, "bca"[index]);
    expect(() => decoded(make.acquireAll(names))).toThrow("different locks");
    const writes = names.map((key) => ({ kind: "delete", key }));
    expect(() => decoded({ ...make.transaction([], {}), writes })).toThrow("different keys");
  });
});

test("a waiting command counts for each lock and lease that it names", () => {
  const commands = [make.acquire("a"), set, make.acquireAll(["a", "b"]), make.renew("l1", "l2")];
  expect(commands.map(commandSize)).toEqual([
    itemBytes,
    3 * itemBytes,
    2 * itemBytes,
    itemBytes + 128,
  ]);
});

test("an acquire that is cut off at any byte is malformed", () => {
  const bytes = encodeCommand({ caller: null, request: null, body: make.acquire("a") });
  for (let length = 0; length < bytes.length; length++)
    expect(() => decodeCommand(bytes.subarray(0, length))).toThrow(MalformedCommand);
});
