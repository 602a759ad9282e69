import { expect, test } from "vitest";
import { decodeCommand, encodeCommand } from "../../../../src/core/codec/command-codec.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

/** Applies a put through the codec, and returns its version or its error. */
function put(fixture: MachineFixture, id: string, follows?: string[], name?: string) {
  const caller = name ? { kind: "principal", name, credential: { kind: "certificate" } } : null;
  const body = make.put("k", id);
  const bytes = encodeCommand({ caller, request: { id, since: null }, follows, body });
  const { outcome } = fixture.apply({ kind: "command", command: decodeCommand(bytes) });
  return outcome.value?.version ?? outcome.error.kind;
}

test("a command runs only after all requests that it follows, and a retry may name others", () => {
  const fixture = new MachineFixture();
  const steps = [["c", ["a", "b"]], ["a"], ["c", ["a", "b"]], ["b"], ["c", ["a", "b"]], ["c"]];
  const outcomes = steps.map(([id, follows]) => put(fixture, id, follows));
  expect(outcomes).toEqual(["outOfOrder", 1, "outOfOrder", 2, 3, 3]);
});

test("a denial that comes too early is not remembered, so no later request can follow it", () => {
  const fixture = new MachineFixture();
  expect(put(fixture, "b", ["a"], "unknown")).toBe("outOfOrder");
  expect(put(fixture, "c", ["b"], "unknown")).toBe("outOfOrder");
});

test("a request follows only those of its own principal", () => {
  const fixture = new MachineFixture();
  const denial = put(fixture, "a", undefined, "one");
  expect(put(fixture, "b", ["a"], "two")).toBe("outOfOrder");
  put(fixture, "a", undefined, "two");
  expect(put(fixture, "b", ["a"], "two")).toBe(denial);
});

test.each(["a", "b", "c"])("a command that follows a, b and c waits for %s alone", (late) => {
  const fixture = new MachineFixture();
  const earlier = ["a", "b", "c"];
  for (const id of earlier) if (id !== late) put(fixture, id);
  expect(put(fixture, "d", earlier)).toBe("outOfOrder");
  put(fixture, late);
  expect(put(fixture, "d", earlier)).toBe(4);
});

test.each([
  ["ann", "ann"],
  [undefined, "ann"],
  ["ann", undefined],
])("a request of the principal %s can be followed by one of %s", (first, second) => {
  const fixture = new MachineFixture();
  fixture.do({ kind: "principalPut", name: "ann", roles: ["admin"] });
  put(fixture, "a", undefined, first);
  expect(put(fixture, "b", ["a"], second)).toBe(2);
});
