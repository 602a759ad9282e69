/**
 * This file is for tests that expect the owner of a directory to be named. It is named only when it answers within a moment.
 */
import { Socket } from "node:net";
import { onTestFinished, vi } from "vitest";

/** In this test, whoever finds a directory in use waits for the answer of its owner, however late that comes. */
export function waitForOwnerGreeting(): void {
  const timeouts = vi.spyOn(Socket.prototype, "setTimeout").mockReturnThis();
  onTestFinished(() => timeouts.mockRestore());
}
