/**
 * For tests that expect an error to name a directory's owner, which normally requires a prompt
 * greeting.
 */
import { onTestFinished, vi } from "vitest";
import { hostEnvironment } from "../../../../openapi/client/environment.ts";

/**
 * For this test, a process that finds a directory in use waits for the owner's greeting, however
 * late it comes.
 */
export function waitForOwnerGreeting(): void {
  const timeouts = vi.spyOn(hostEnvironment.clock, "setTimer").mockReturnValue(() => {});
  onTestFinished(() => timeouts.mockRestore());
}
