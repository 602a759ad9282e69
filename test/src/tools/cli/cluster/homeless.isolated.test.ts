import { expect, test, vi } from "vitest";
import { resolveConnection } from "../../../../../src/tools/cli/cluster/connection.ts";

vi.mock("node:os", async (real) => ({
  ...(await real()),
  homedir() {
    throw new Error("uv_os_homedir returned ENOENT");
  },
}));

test("a user without a home directory has no current context", () => {
  const env = { KEYHOLD_ENDPOINTS: "http://n1:7001", KEYHOLD_TOKEN: "khk_0_secret" };
  expect(resolveConnection({}, env).value?.endpoints).toEqual(["http://n1:7001"]);
  expect(resolveConnection({}, { ...env, KEYHOLD_CONTEXT: "prod" }).error).toContain(
    "needs a home directory",
  );
});
