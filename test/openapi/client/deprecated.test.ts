import { expect, test } from "vitest";
import { errorTable } from "../../../openapi/client/index.ts";

test("deprecated names mean the same as their replacements", () => {
  expect(errorTable.no_leader).toMatchObject({ retryable: true, repeats: true });
  expect(errorTable.lock_held).toMatchObject({ retryable: false, repeats: false });
});
