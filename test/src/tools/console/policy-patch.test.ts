import { expect, test } from "vitest";
import { policyPatch } from "../../../../src/tools/console/admin/policy-patch.ts";

test("the policy form sends only the rules that were set, changed or removed", () => {
  const loaded = { approvalRequired: true, commentRequired: false, keysMax: 4, bytesMax: 9 };
  const edited = { approvalRequired: true, keysMax: 5, bytesMax: undefined, keptVersionsMax: 0 };
  expect(policyPatch(loaded, edited)).toEqual({ keysMax: 5, bytesMax: null, keptVersionsMax: 0 });
  expect(policyPatch(loaded, loaded)).toEqual({});
});
