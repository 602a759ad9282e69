import { expect, test } from "vitest";
import { grantText } from "../../../../../src/core/machine/grants.ts";
import { parseGrant } from "../../../../../src/tools/shared/access/permission-syntax.ts";
import { lockedOutBy, missingToPropose } from "../../../../../src/tools/shared/doctor/proposers.ts";

const grantsOf = (text: string) => text.split(" ").map((one) => parseGrant(one).value);

test.each([
  ["write:config:prod/*", ["read,write:config:_staged/prod/*"]],
  ["write:config:pro*", ["read,write:config:_staged/prod/*"]],
  ["delete:config:prod/web/*", ["read,write:config:_staged/prod/web/*"]],
  ["write:config:prod/a delete:config:prod/a", ["read,write:config:_staged/prod/a"]],
  ["write:config:prod/* write:config:_staged/prod/web/*", ["read,write:config:_staged/prod/*"]],
  ["write:config:prod/* write:config:_staged/*", []],
  ["write:config", []],
  ["read:config:prod/* acquire:lock:prod/* write:config:dev/*", []],
])("with %s, proposals under prod/ lack %j", (grants, missing) => {
  expect(missingToPropose(grantsOf(grants), ["prod/"]).map(grantText)).toEqual(missing);
});

test("approval for all keys does not concern a role that writes only rules", () => {
  expect(missingToPropose(grantsOf("write:config:_policies/*"), [""])).toEqual([]);
});

test("a principal is not locked out if another of its roles lets it propose", () => {
  const roles = [
    { name: "editors", grants: grantsOf("write:config:prod/*") },
    { name: "helped", grants: grantsOf("write:config:prod/*") },
    { name: "group", grants: grantsOf("write:config:prod/*") },
    { name: "proposers", grants: grantsOf("write:config:_staged/*") },
  ];
  const principals = [
    { name: "ann", roles: ["editors"] },
    { name: "bob", roles: ["editors", "helped", "proposers"] },
  ];
  expect(lockedOutBy("prod/", { roles, principals })).toMatchObject([
    { role: "editors", principals: ["ann"] },
    { role: "group", principals: [] },
  ]);
});
