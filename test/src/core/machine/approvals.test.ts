/**
 * Tries every way to change a key that requires two principals, against the plainest form of the
 * rule.
 */
import { expect, test } from "vitest";
import type { CommandBody, Write } from "../../../../src/core/machine/command.ts";
import { deletionType } from "../../../../src/core/machine/rule-keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { putGrowth } from "../../../../src/core/machine/state/usage.ts";
import { bytes, MachineFixture, make } from "./machine-fixture.ts";

const [key, stagedKey] = ["prod/pool", "_staged/prod/pool"];
const cases = ["nothing", "2", "deletion"].flatMap((staged) =>
  ["ann", "bob"].map((second) => ({ staged, second })),
);

/** Ann has staged something, and `second` is to act. */
function stage({ staged, second }: (typeof cases)[number]): MachineFixture {
  const machine = new MachineFixture();
  for (const name of ["ann", "bob"]) machine.do({ kind: "principalPut", name, roles: ["admin"] });
  machine.do({ ...make.put(key, "1"), contentType: "application/json" });
  machine.do(make.put("_policies/prod/", '{"approvalRequired":true}'));
  machine.caller = { kind: "principal", name: "ann", credential: { kind: "certificate" } };
  const contentType = staged === "deletion" ? deletionType : "text/plain";
  if (staged !== "nothing")
    machine.do({ ...make.put(stagedKey, staged), contentType, author: "another client" });
  machine.caller = { ...machine.caller, name: second };
  return machine;
}

test.each(cases)(
  "after ann has staged $staged, $second makes just that change, and only as another principal",
  (given) => {
    for (const tried of ["2", "3", "deletion", "2 of another type", "2 on a lease"]) {
      for (const unstages of [true, false]) {
        const machine = stage(given);
        const leaseId = tried.endsWith("lease") ? machine.do(make.lease(1_000)).leaseId : null;
        const contentType = tried.endsWith("type") ? "text/csv" : "text/plain";
        const put = {
          kind: "put",
          key,
          value: bytes(tried.slice(0, 1)),
          contentType,
          leaseId,
          comment: null,
        } as const;
        const writes: Write[] = [tried === "deletion" ? { kind: "delete", key } : put];
        if (unstages) writes.push({ kind: "delete", key: stagedKey });
        const outcome = machine.run({ kind: "transaction", conditions: [], writes, otherwise: [] });
        const isApproved = tried === given.staged && given.second !== "ann" && unstages;
        expect(outcome.ok || outcome.error.kind, `${tried} ${unstages}`).toBe(
          isApproved || "approvalRequired",
        );
      }
    }
    const alone: readonly CommandBody[] = [
      make.put(key, "2"),
      make.remove(key),
      make.add(key, 1),
      make.rollout(key, "2"),
    ];
    for (const body of alone)
      expect(stage(given).run(body), body.kind).toMatchObject({
        error: { kind: "approvalRequired" },
      });
    const isApproved = given.staged === "deletion" && given.second !== "ann";
    expect(stage(given).run(make.removeRange("")).ok, "a range with both keys").toBe(isApproved);
  },
);

test("a rollout from before the policy is aborted when its step is over", () => {
  const machine = stage({ staged: "nothing", second: "ann" });
  machine.do(make.put("late/pool", "1"));
  machine.do(make.rollout("late/pool", "2", { steps: [{ percent: 0, forMs: 10 }] }));
  machine.do(make.put("_policies/late/", '{"approvalRequired":true}'));
  expect(machine.advance(10).tick()).toMatchObject([
    { record: { value: bytes("1"), comment: expect.stringContaining("aborted") } },
  ]);
});

test.each([
  [" true\r\n", true],
  ["truest", false],
  ["untrue", false],
  ["false", false],
])("a rollout whose health key becomes %j continues: %s", (health, continues) => {
  const machine = new MachineFixture();
  for (const name of ["a", "health"]) machine.do(make.put(name, "true"));
  machine.do(make.rollout("a", "2", { healthKey: "health" }));
  for (const value of [health, "true"]) machine.do(make.put("health", value));
  machine.tick();
  expect(machine.tables.get("config", "a").rollout !== undefined).toBe(continues);
});

test("a proposal needs room in the quota for its record too", () => {
  const fits = (name: string) => {
    const machine = new MachineFixture();
    const put = make.put(name, "1");
    machine.setMeta({ quotaBytes: readMeta(machine.tables).usedBytes + putGrowth(name, put) });
    return machine.run(put).ok;
  };
  expect([key, stagedKey].map(fits)).toEqual([true, false]);
});
