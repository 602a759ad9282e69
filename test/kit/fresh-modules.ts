/**
 * Runs before each unit test file. Test files share processes and loaded modules, so a file that
 * uses `vi.mock` gets fresh modules, and so does the file after it.
 */
import { afterAll, expect, vi } from "vitest";
import { mocksModules } from "./mocks-modules.ts";

const { testPath } = expect.getState();
if (testPath !== undefined && mocksModules(testPath)) {
  vi.resetModules();
  afterAll(() => {
    vi.resetModules();
  });
}
