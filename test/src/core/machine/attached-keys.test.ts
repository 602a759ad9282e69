import { expect, test } from "vitest";
import type { PrincipalCaller, Verb } from "../../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import type { LeaseId } from "../../../../src/core/machine/types.ts";
import { MachineFixture, make } from "./machine-fixture.ts";

const ann: PrincipalCaller = {
  kind: "principal",
  name: "ann",
  credential: { kind: "certificate" },
};

/**
 * What becomes of each key that ann puts on a new lease: a new one, a lasting one, one on a lease
 * of hers, one on that of another.
 */
function tieAll(
  tie: (key: string, leaseId: LeaseId) => CommandBody,
  { verbs = [] as readonly Verb[] } = {},
) {
  const fixture = new MachineFixture();
  const grants = [
    { kind: "config", verbs: ["read", "write", ...verbs], prefix: "" },
    { kind: "lease", verbs: ["write"], prefix: "" },
  ] as const;
  fixture.do({ kind: "rolePut", name: "r", grants });
  fixture.do({ kind: "principalPut", name: "ann", roles: ["r"] });
  const newLease = () => fixture.do(make.lease(10_000)).leaseId;
  fixture.do(make.put("lasting", "1"));
  fixture.do(make.put("theirs", "1", { lease: newLease() }));
  fixture.caller = ann;
  fixture.do(make.put("hers", "1", { lease: newLease() }));
  return ["new", "lasting", "hers", "theirs"].map((key) => {
    const outcome = fixture.run(tie(key, newLease()));
    return outcome.ok || outcome.error;
  });
}

const put = (key: string, leaseId: LeaseId) => make.put(key, "2", { lease: leaseId });
const add = (key: string, leaseId: LeaseId) => ({ ...make.add(key, 1), leaseId });
const transaction = (key: string, leaseId: LeaseId): CommandBody => {
  const { value, contentType } = put(key, leaseId);
  return {
    ...make.transaction([], {}),
    writes: [{ kind: "put", key, value, contentType, leaseId, comment: null }],
  };
};
const denied = (name: string) => ({
  kind: "permissionDenied",
  verb: "delete",
  resource: "config",
  name,
});

test.each(Object.entries({ put, add, transaction }))(
  "%s takes `delete` to tie a key that its caller could not end",
  (_, tie) => {
    expect(tieAll(tie)).toEqual([true, denied("lasting"), true, denied("theirs")]);
    expect(tieAll(tie, { verbs: ["delete"] })).toEqual([true, true, true, true]);
  },
);
