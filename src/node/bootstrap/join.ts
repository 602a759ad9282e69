import type { FormedCluster } from "../transport/cluster-info.ts";
import { NotAdmitted } from "./errors.ts";
import type { BootstrapOptions, BootstrapSettings } from "./ports.ts";

const retryMs = 250;
/**
 * Long enough to start a member by hand. After it the process exits, and its supervisor may restart
 * it.
 */
const joinMsMax = 60_000;

/** Unlike NotAdmitted, this is temporary: a restart helps once a member is reachable. */
class NoMemberAnswered extends Error {
  override readonly name = "NoMemberAnswered";
  readonly code = "noMemberAnswered";
}

/**
 * Polls the `join` URLs until a member describes its cluster. Rejects with NotAdmitted if all of
 * them reject this node, with NoMemberAnswered after a minute, and with the signal's reason on
 * abort.
 */
export async function findCluster(
  { joinUrls }: Pick<BootstrapSettings, "joinUrls">,
  { log, onWaiting, signal, ports }: BootstrapOptions,
): Promise<FormedCluster> {
  const deadlineMs = ports.monotonicMs() + joinMsMax;
  let last = "";
  while (ports.monotonicMs() < deadlineMs) {
    let rejections = 0;
    for (const url of joinUrls) {
      signal.throwIfAborted();
      const response = await ports.queryPeer(url, null);
      if (response.ok && response.value.kind === "established") return response.value;
      const detail = response.ok ? `${url}: its cluster has not formed yet` : response.error.detail;
      if (!response.ok && response.error.kind !== "unreachable") rejections += 1;
      // A stale URL may lead to another program, so a rejection is final only if every URL gives
      // one.
      if (rejections === joinUrls.length)
        throw new NotAdmitted(`cannot join, because every member rejected this node: ${detail}`);
      if (last !== detail) {
        log.warn({ detail }, "waiting for a member to respond");
        onWaiting?.({
          reason: "cannot_join",
          detail:
            "waiting for a member to respond. Check KEYHOLD_JOIN, and this node's log for the last error",
        });
      }
      last = detail;
    }
    await ports.pause(retryMs, signal);
    signal.throwIfAborted();
  }
  throw new NoMemberAnswered(
    `cannot join, because no member responded within ${joinMsMax / 1000} s; last error: ${last}`,
  );
}
