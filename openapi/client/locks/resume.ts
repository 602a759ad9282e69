import type { Transport } from "../connection/transport.ts";
import type { ClientError, LockLost, ProblemOf } from "../errors.ts";
import { type CallOptions, callTimeoutMs } from "../options.ts";
import { err, ok, type Result } from "../result.ts";
import { otherLocksOf } from "./fences.ts";
import { Hold, type HoldToken, type Loss, lossFrom } from "./hold.ts";
import { verifyFence, withFences } from "./lock-request.ts";
import { Renewer } from "./renewer.ts";

/**
 * The errors of `locks.resume`. `lock_lost` means that the hold has ended or belongs to another
 * store. After any other error, the token may still be valid.
 */
export type ResumeError =
  LockLost | ProblemOf<"verifyLock"> | ProblemOf<"keepAliveLease"> | ClientError;

/**
 * Resumes a handed-over hold. The token is not trusted: each fence must hold its lock under the same
 * lease and store, and the lease must be renewed first.
 */
export async function resumeHold(
  transport: Transport,
  token: HoldToken,
  options: CallOptions,
): Promise<Result<Hold, ResumeError>> {
  const { name, fence, storeId, leaseId } = token;
  const { settings } = transport;
  const { clock } = settings.environment;
  const deadlineMs = clock.monotonicMs() + callTimeoutMs(settings, options.timeoutMs);
  const others = otherLocksOf(token);
  const checks = [{ name, fence }, ...others].map((lock) =>
    verifyFence(transport, { ...lock, storeId }, options),
  );
  for (const verified of await Promise.all(checks)) {
    if (!verified.ok) {
      const { code, detail } = verified.error;
      if (code === "not_holder")
        return lost(
          fence,
          lossFrom(verified.error, "notHolder", "the lock is free or has another holder"),
        );
      return code === "store_changed" ? lost(fence, { reason: "notHolder", detail }) : verified;
    }
    if (verified.value.leaseId !== leaseId)
      return lost(fence, {
        reason: "notHolder",
        detail: "the fencing token belongs to a different lease",
      });
  }
  const renewer = new Renewer(transport, token);
  const renewal = await renewer.confirm(
    Math.max(0, deadlineMs - clock.monotonicMs()),
    options.signal,
  );
  if (renewal.ok) {
    const { ttlMs } = renewal.value;
    const hold = new Hold(transport, { name, fence, storeId, leaseId, ttlMs }, renewer);
    return ok(others.length > 0 || token.otherLocks ? withFences(hold, others) : hold);
  }
  return renewal.error.code === "lease_not_found"
    ? lost(fence, lossFrom(renewal.error, "leaseGone", `lease ${leaseId} expired or was revoked`))
    : renewal;
}

function lost(fence: number, loss: Loss): Result<never, LockLost> {
  return err({ code: "lock_lost", ...loss, fence });
}
