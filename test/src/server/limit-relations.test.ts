import { expect, test } from "vitest";
import { options } from "../../../src/node/settings/options.ts";
import { assertLimitsFit } from "../../../src/server/limit-relations.ts";
import { testLimits } from "../../kit/api/limits.ts";

const { watch } = testLimits;

test("the limits of a node do not conflict, whatever its settings are", () => {
  for (const bound of ["min", "max"] as const) {
    const limits = {
      ...testLimits,
      requestTimeoutMs: options.requestTimeoutMs[bound],
      longPollMsMax: options.longPollMsMax[bound],
      valueBytesMax: options.valueBytesMax[bound],
      watch: {
        ...watch,
        watchesMax: options.watchesMax[bound],
        watchesPerSocketMax: options.watchesPerConnectionMax[bound],
      },
    };
    expect(() => assertLimitsFit(limits)).not.toThrow();
  }
});

test.each([
  [
    { valueBytesMax: 1_048_577 },
    "the API's value limit (1048577) exceeds the state machine's value limit (1048576)",
  ],
  [
    { headerBytesMax: 4_096 },
    "a name and a comment, percent-encoded (4512) exceeds the head of a request (4096)",
  ],
  [
    { watch: { ...watch, packetBytesMax: 1_048_577 } },
    "a packet of events (1048577) exceeds the window of a socket (1048576)",
  ],
  [
    { watch: { ...watch, leasesPerSocketMax: 1_001 } },
    "leases of a socket (1001) exceeds renewals of one command (1000)",
  ],
  [
    { watch: { ...watch, messageBytesMax: 32_768 } },
    "a watch with all its targets (54400) exceeds a message of a socket (32768)",
  ],
])("%j does not fit: %s", (changed, message) => {
  expect(() => assertLimitsFit({ ...testLimits, ...changed })).toThrow(message);
});
