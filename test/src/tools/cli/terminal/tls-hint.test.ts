import { expect, onTestFinished, test, vi } from "vitest";
import { createClient } from "../../../../../openapi/client/index.ts";
import { errorOf } from "../../../../../src/tools/cli/terminal/command-error.ts";

test.each([
  ["UNABLE_TO_VERIFY_LEAF_SIGNATURE", "--ca"],
  ["CERT_HAS_EXPIRED", "renew the node's certificate"],
  ["CERT_NOT_YET_VALID", "clock"],
  ["ERR_TLS_CERT_ALTNAME_INVALID", "host name"],
])("errors that only quote %s advise: %s", async (code, advice) => {
  const printed = vi.spyOn(console, "error").mockImplementation(() => {});
  const codes = ["ECONNRESET", code, code];
  let second: unknown;
  const client = createClient({
    endpoints: ["https://127.0.0.1:1"],
    retry: { attemptsMax: 3 },
    environment: {
      fetch: async (request) => {
        if (String(request.url ?? request).endsWith("/livez")) return new Response("ok");
        // The last attempt holds up another write until that one has timed out.
        if (codes.length === 1) second = await client.config.put("a", 2, { timeoutMs: 20 });
        throw Object.assign(new Error("failed"), { code: codes.shift() });
      },
    },
  });
  onTestFinished(() => {
    client.close();
    printed.mockRestore();
  });

  const first = await client.config.put("a", 1);
  for (const { error } of [first, second]) errorOf("a", error).print();
  expect(printed.mock.calls.flat()).toEqual([
    expect.stringMatching(`\\(outcome_unknown\\); .*${advice}`),
    expect.stringMatching(`was not sent.*\\(unreachable\\); .*${advice}`),
  ]);
});
