import { expect, test } from "vitest";
import { ExpiringTokens } from "../../../../src/core/service/expiring-tokens.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";

const hourMs = 3_600_000;
const expiresAtMs = 1_000 * hourMs;

/** Times are hours after the expiry. */
test.each([
  ["long before its expiry", -14 * 24, -14 * 24, []],
  ["within 14 days of it", -14 * 24 + 1, -14 * 24 + 1, ["t"]],
  ["a day ago", -100, -76, ["t"]],
  ["more than a day ago", -100, -75, []],
  ["only before its expiry", -0.1, 0.1, []],
  ["after its expiry", 5, 5.9, ["t"]],
  ["after its expiry, an hour ago", 5, 6, []],
])("a token that was used %s, at %d, gives at %d the list %j", (_, used, now, expected) => {
  const tables = new MemoryTables();
  tables.put("tokens", "t", {
    principal: "p",
    digest: "",
    expiresAtMs,
    label: null,
    createdAtMs: 0,
  });
  const tokens = new ExpiringTokens(tables);
  tokens.noteUse("t", expiresAtMs, expiresAtMs + used * hourMs);
  expect(tokens.list(expiresAtMs + now * hourMs).map(({ id }) => id)).toEqual(expected);
});
