import { expect, expectTypeOf, test } from "vitest";
import type * as sdk from "../../openapi/client/index.ts";
import { errorTable } from "../../openapi/client/index.ts";

test("deprecated names mean the same as their replacements", () => {
  expect(errorTable.no_leader).toMatchObject({ retryable: true, repeats: true });
  expect(errorTable.lock_held).toMatchObject({ retryable: false, repeats: false });
  expectTypeOf<sdk.Answered<"getSelf">>().toEqualTypeOf<sdk.CallResult<"getSelf">>();
  expectTypeOf<sdk.CallSetback>().toEqualTypeOf<sdk.RetryEvent>();
  expectTypeOf<sdk.Deed>().toEqualTypeOf<sdk.PermissionQuery>();
  expectTypeOf<sdk.RefusedValue>().toEqualTypeOf<sdk.RejectedValue>();
});
