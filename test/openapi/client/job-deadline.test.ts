import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { hostEnvironment } from "../../../openapi/client/environment.ts";
import { withDeadline } from "../../../openapi/client/jobs/deadline.ts";

test("a run whose start gets no response ends after its signal has aborted", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const transport = {
    settings: { environment: hostEnvironment },
    lifecycle: { operations: { add: (operation) => operation } },
    lastFailure: () => undefined,
  };
  const stopping = new AbortController();
  const given = { name: "j", signal: stopping.signal, job() {} };
  const ran = withDeadline(transport, given, () => new Promise(() => {}));
  stopping.abort();
  await vi.runAllTimersAsync();
  expect(await Promise.race([ran, setImmediate("waits")])).toMatchObject({
    error: { code: "aborted" },
  });
});
