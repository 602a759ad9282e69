import { expect, test } from "vitest";
import type { ClientHooks } from "../../../../openapi/client/index.ts";
import { must } from "../test-cluster-clients.ts";
import type { Connect } from "./ways.ts";

export function hookContract(connect: Connect): void {
  test("hooks report each call once, with its operation, name and outcome", async () => {
    const reported: string[] = [];
    const hooks: ClientHooks = {
      call:
        ({ operation, name = "-" }) =>
        ({ code, retries }) =>
          void reported.push(`${operation} ${name} ${code} ${retries}`),
      retry: ({ detail }) => void reported.push(detail),
    };
    const { config, locks } = await connect({ hooks });
    reported.length = 0;
    await must(
      locks.using("hooked", { ttlMs: 60_000 }, async (hold) => {
        await config.get("hooked/a");
        await config.put("hooked/a", 1, { guard: hold });
        expect((await config.add("hooked/a", 1, { expect: "absent" })).ok).toBe(false);
        await config.transact({ writes: [{ key: "hooked/a", delete: true }] });
      }),
    );
    expect(reported).toEqual([
      "acquireLock hooked null 0",
      "getConfig hooked/a key_not_found 0",
      "putConfig hooked/a null 0",
      "addConfig hooked/a revision_mismatch 0",
      "runTransaction - null 0",
      "releaseLock hooked null 0",
    ]);
  });
}
