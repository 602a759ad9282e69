import { rmSync } from "node:fs";
import { constants } from "node:os";

const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Removes a temporary file or directory if a signal arrives, and then lets the signal end the
 * process. Returns a function that cancels this.
 */
export function removeOnSignal(path: string): () => void {
  const cancel = (): void => {
    for (const signal of signals) process.off(signal, onSignal);
  };
  const onSignal = (signal: NodeJS.Signals): void => {
    try {
      rmSync(path, { recursive: true, force: true });
    } finally {
      cancel();
      process.kill(process.pid, signal);
      // The first process of a container survives a signal that it does not handle.
      process.exit(128 + constants.signals[signal]);
    }
  };
  for (const signal of signals) process.on(signal, onSignal);
  return cancel;
}
