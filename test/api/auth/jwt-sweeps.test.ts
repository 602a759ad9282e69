import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { JwtConnections } from "../../../api/auth/jwt-connections.ts";
import { err, ok } from "../../../src/core/base/result.ts";

test.each([
  ["unauthenticated", 9, true],
  ["overloaded", 9, false],
  ["unauthenticated", 10, false],
])(
  "a token until 10 that is found %s at %i closes its connection: %s",
  async (kind, atMs, isClosed) => {
    let nowMs = 0;
    const verify = vi
      .fn(async () => {
        nowMs = atMs;
        return err({ kind });
      })
      .mockResolvedValueOnce(ok({ expiresAtMs: 10 }));
    const [every, destroy] = [vi.fn(), vi.fn()];
    const jwts = new JwtConnections(
      verify,
      { clock: { wallTimeMs: () => nowMs }, timers: { every } },
      {},
    );
    await jwts.verify("token", { destroy });
    every.mock.lastCall[1]();
    await nextIteration();
    expect(destroy.mock.calls.length > 0).toBe(isClosed);
  },
);

test("a withdrawn key closes only the connections whose latest token it signed", async () => {
  const valid = new Set(["old", "new"]);
  const verify = async (token: string) => {
    if (valid.has(token)) return ok({ jwtPrincipal: "jwt:ann", expiresAtMs: 1 });
    await nextIteration();
    return err({ kind: "unauthenticated" });
  };
  const every = vi.fn();
  const jwts = new JwtConnections(
    verify,
    { clock: { wallTimeMs: () => 0 }, timers: { every } },
    {},
  );
  const [, sweep] = every.mock.lastCall;
  const closed: string[] = [];
  const sockets = ["during", "before", "never"].map((name) => ({
    destroy: () => closed.push(name),
  }));
  const [renewedDuring, renewedBefore] = sockets;
  for (const socket of sockets) await jwts.verify("old", socket);
  sweep();
  await nextIteration();

  await jwts.verify("new", renewedBefore);
  valid.delete("old");
  sweep();
  await jwts.verify("new", renewedDuring);
  for (const _ of sockets) await nextIteration();
  expect(closed).toEqual(["never"]);
});
