import { test, vi } from "vitest";
import { rollBackAfterLockTraffic } from "./history-after-traffic.ts";

vi.mock("../../../src/core/machine/limits.ts", async (original) => ({
  ...(await original()),
  revisionsKeptMax: 100,
}));

test(
  "a key can be rolled back after lock traffic has moved the window, and a restart",
  () => rollBackAfterLockTraffic(200),
  60_000,
);
