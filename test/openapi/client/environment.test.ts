import { expect, onTestFinished, test, vi } from "vitest";
import { hostEnvironment } from "../../../openapi/client/environment.ts";

test("a request id is a random UUID also on a page that lacks randomUUID", () => {
  const getRandomValues = crypto.getRandomValues.bind(crypto);
  vi.stubGlobal("crypto", { getRandomValues });
  onTestFinished(() => void vi.unstubAllGlobals());
  const ids = Array.from({ length: 100 }, hostEnvironment.newRequestId);
  expect(new Set(ids).size).toBe(100);
  for (const id of ids)
    expect(id).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
});
