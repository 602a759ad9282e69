import { existsSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { loginFileFor } from "../../../../src/tools/cli/cluster/connection.ts";
import { updateLogin } from "../../../../src/tools/cli/cluster/login-file.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { runInProcess } from "./in-process.ts";

test.each([
  ["secret", /no revocation endpoint.*at the provider/],
  [null, /no refresh token to revoke/],
])("logout says so if it can revoke nothing (refresh token: %s)", async (refreshToken, message) => {
  // Nothing is sent to it. It only names the login's file.
  const endpoints = ["http://127.0.0.1:23999"];
  vi.stubEnv("XDG_CONFIG_HOME", memoryDirectory());
  const file = loginFileFor({ endpoints }, process.env);
  await updateLogin(file, async () => ({
    idToken: "id",
    refreshToken,
    settings: { provider: {} },
  }));
  const { status, stderr } = await runInProcess(endpoints, "logout", []);
  expect([status, stderr, existsSync(file)]).toEqual([0, expect.stringMatching(message), false]);
});
