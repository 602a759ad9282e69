import { expect, test } from "vitest";
import { createQuotaWarning } from "../../../api/http/request-log.ts";

test("the first rejected write is logged with usage and limit, and the next one 30 seconds later with a count", () => {
  const lines: object[] = [];
  let ms = 5;
  const service = { status: () => ({ stateBytes: 99, stateBytesMax: 100 }) };
  const note = createQuotaWarning({
    service,
    logger: { warn: (fields) => lines.push(fields) },
    nowMs: () => ms,
  });
  for (let i = 0; i < 10; i++) note();
  ms += 30_000;
  note();
  note();
  expect(lines).toEqual([
    { code: "quota_exceeded", used: 99, limit: 100, suppressed: 0 },
    { code: "quota_exceeded", used: 99, limit: 100, suppressed: 9 },
  ]);
});
