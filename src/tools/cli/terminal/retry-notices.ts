// Notices on stderr that explain why a command is waiting.
import type { ClientHooks, RetryEvent } from "../../../../openapi/client/index.ts";
import type { Failure } from "./failure.ts";
import { say } from "./messages.ts";

/** A call that takes longer than this gets a notice. */
const slowCallMs = 1_500;

/**
 * Whether the last notice said that values may be out of date. Like stderr, it belongs to the
 * process.
 */
let isAway = false;

/**
 * The `onStatus` of a command's watch. It prints one notice when an outage begins, and one when it
 * ends.
 */
export function noticeWatchStatus(
  state: "live" | "away",
  cause = "The watch has no node that is reachable and current",
): void {
  if (isAway === (state === "away")) return;
  isAway = !isAway;
  say(
    isAway
      ? `${cause}. Values may be out of date until it resumes.`
      : "The watch has resumed, and is current.",
  );
}

/** For a watch that will be reopened. It needs the user's action, so it prints during an outage too. */
export function noticeWatchFailure({ code, detail = "" }: Failure): void {
  isAway = false;
  noticeWatchStatus(
    "away",
    `The watch failed, and is retried (${code}): ${detail.replace(/\.$/, "")}`,
  );
}

/**
 * Returns hooks that explain retries on stderr: once for a slow call, and once for a watch that
 * cannot connect.
 */
export function retryNotices(): ClientHooks {
  let isNotified = false;
  let last: RetryEvent | undefined;
  let beganMs = 0;
  const notifyOnce = () => {
    if (last === undefined || isNotified || performance.now() - beganMs < slowCallMs) return;
    isNotified = true;
    say(
      `Still waiting for a response: ${last.detail.replace(/\.$/, "")}. Retrying; press Ctrl-C to cancel.`,
    );
  };
  return {
    call: () => {
      beganMs = performance.now();
      last = undefined;
      const timer = setTimeout(notifyOnce, slowCallMs + 1).unref();
      return () => clearTimeout(timer);
    },
    retry: (event) => {
      if (event.operation !== "watch") {
        last = event;
        return notifyOnce();
      }
      noticeWatchStatus("away", `The watch cannot use ${event.endpoint} (${event.detail})`);
    },
  };
}
