import { beforeEach, describe, expect, test } from "vitest";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { bytes, leaseId, MachineFixture, make } from "./machine-fixture.ts";

let machine: MachineFixture;
beforeEach(() => {
  machine = new MachineFixture();
});
const textOf = (key: string) => new TextDecoder().decode(machine.tables.get("config", key)?.value);

describe("a value", () => {
  const cases = [
    { text: "41", sum: 42 },
    { text: "-1", sum: 0 },
    { text: " 7\n", sum: 8 },
    { text: "9007199254740990", sum: 9_007_199_254_740_991 },
    { text: "9007199254740992", sum: null },
    { text: "1.0", sum: 2 },
    { text: "1e3", sum: 1001 },
    { text: "-2.50E+1", sum: -24 },
    { text: "1.5", sum: null },
    { text: "1.", sum: null },
    { text: "1.0000000000000001", sum: null },
    { text: "1e-400", sum: null },
    { text: "1e400", sum: null },
    { text: "007", sum: null },
    { text: "0x10", sum: null },
    { text: '"1"', sum: null },
    { text: "", sum: null },
    { text: " ".repeat(40), sum: null },
  ];
  for (const { text, sum } of cases) {
    test(`of ${JSON.stringify(text)} and 1 ${sum === null ? "have no sum" : `are ${sum}`}`, () => {
      machine.do(make.put("n", text));
      const outcome = machine.run(make.add("n", 1));
      if (sum === null) expect(outcome).toEqual({ ok: false, error: { kind: "notANumber" } });
      else
        expect(outcome).toMatchObject({
          ok: true,
          value: { value: sum, created: false, version: 2 },
        });
      expect(textOf("n")).toBe(sum === null ? text : `${sum}`);
    });
  }
});

test("before cluster version 6, a counter must be plain digits", () => {
  machine = MachineFixture.at(5);
  machine.do(make.put("n", "1.0"));
  expect(machine.run(make.add("n", 1))).toEqual({ ok: false, error: { kind: "notANumber" } });
});

test("a sum that is not a safe integer is rejected", () => {
  machine.do(make.put("n", `${Number.MAX_SAFE_INTEGER}`));
  expect(machine.run(make.add("n", 1))).toMatchObject({
    ok: false,
    error: { kind: "outOfRange", value: 2 ** 53 - 1 },
  });
  expect(machine.run(make.add("n", Number.MAX_SAFE_INTEGER))).toMatchObject({
    error: { kind: "outOfRange" },
  });
  expect(machine.do(make.add("n", -Number.MAX_SAFE_INTEGER)).value).toBe(0);
});

test("the key stays on its lease and keeps its type, unless another lease is given", () => {
  const [first, second] = [
    machine.do(make.lease(5_000)).leaseId,
    machine.do(make.lease(9_000)).leaseId,
  ];
  machine.do(make.put("n", "1", { lease: first }));
  machine.do(make.add("n", 1));
  expect(machine.tables.get("config", "n")).toMatchObject({
    leaseId: first,
    contentType: "text/plain",
    value: bytes("2"),
  });
  machine.do({ ...make.add("n", 1), leaseId: second });
  machine.do(make.revoke(first));
  expect(textOf("n")).toBe("3");
  machine.do(make.revoke(second));
  expect(machine.do(make.add("n", 5))).toMatchObject({ value: 5, created: true });
  expect(machine.run({ ...make.add("n", 5), leaseId: leaseId("l999") })).toMatchObject({
    ok: false,
  });
});

test("a retry returns the same sum, whatever was added since", () => {
  const first = machine.request("r-1", make.add("n", 1));
  machine.do(make.add("n", 1));
  expect(machine.request("r-1", make.add("n", 1))).toEqual(first);
  expect(textOf("n")).toBe("2");
});

describe("with a schema", () => {
  const add = (finding: "kept" | "broken" | "forced", at: number) => {
    const checked = { revision: toRevision(at), finding };
    const command = { request: null, caller: null, checked, body: make.add("n", 1) };
    return machine.apply({ kind: "command", command }).outcome;
  };
  const outdated = { ok: false, error: { kind: "checkOutdated" } };

  test("a sum stays validated until another client adds, and any sum is valid where no schema applies", () => {
    const at = machine.revision;
    expect(add("kept", at)).toMatchObject({ ok: true });
    expect(add("kept", at)).toEqual(outdated);
    expect(add("broken", at)).toEqual(outdated);
    expect(add("forced", at)).toMatchObject({ ok: true, value: { value: 2 } });
  });

  test("a sum is revalidated if the key's lease has expired", () => {
    // So many end before it that it is still there when the next entry comes.
    for (let i = 0; i < 200; i++) machine.do(make.lease(1_000));
    const { leaseId: late } = machine.do(make.lease(1_000));
    machine.do(make.put("n", "7", { lease: late }));
    const at = machine.revision;
    machine.advance(2_000);
    expect(add("kept", at)).toEqual(outdated);
    expect(machine.do(make.add("n", 1)).value).toBe(1);
  });
});
