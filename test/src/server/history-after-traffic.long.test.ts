import { test } from "vitest";
import { rollBackAfterLockTraffic } from "./history-after-traffic.ts";

test(
  "a key can be rolled back after 200,000 lock operations and a restart",
  () => rollBackAfterLockTraffic(200_000),
  900_000,
);
