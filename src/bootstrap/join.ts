/**
 * This file lets a node that is not a first member ask a member which cluster it joins.
 */
import type { Genesis } from "../transport/genesis.ts";
import { NotAdmitted } from "./form-cluster.ts";
import type { BootstrapConfig, BootstrapOptions } from "./ports.ts";

const retryMs = 250;
/** Milliseconds: time to start a first member by hand; after it the process ends, and its supervisor may start it again. */
const joinMsMax = 60_000;

/** No member answered for a minute; starting again helps once one does. */
class NoMemberAnswered extends Error {
  override readonly name = "NoMemberAnswered";
  readonly code = "noMemberAnswered";
}

/**
 * A member's answer about its cluster. Rejects with NotAdmitted if all refuse, when none answers in a minute, or with the signal's
 * reason.
 */
export async function findCluster(
  { joinUrls }: Pick<BootstrapConfig, "joinUrls">,
  { log, onWaiting, signal, ports }: BootstrapOptions,
): Promise<Genesis> {
  const deadlineMs = ports.monotonicMs() + joinMsMax;
  let last = "";
  while (ports.monotonicMs() < deadlineMs) {
    let refusals = 0;
    for (const url of joinUrls) {
      signal.throwIfAborted();
      const answer = await ports.queryPeer(url, null);
      if (answer.ok && answer.value.kind === "established") return answer.value;
      const detail = answer.ok ? `${url}: its cluster has not formed yet` : answer.error.detail;
      if (!answer.ok && answer.error.kind !== "unreachable") refusals += 1;
      // An address may belong to another program by now; only when all refuse is it final.
      if (refusals === joinUrls.length) throw new NotAdmitted(`cannot join, because every member rejected this node: ${detail}`);
      if (last !== detail) {
        log.warn({ detail }, "waiting for a member to respond");
        onWaiting?.("waiting for a member to respond. Check KEYHOLD_JOIN, and this node's log for the last error");
      }
      last = detail;
    }
    await ports.pause(retryMs, signal);
    signal.throwIfAborted();
  }
  throw new NoMemberAnswered(`cannot join, because no member responded within ${joinMsMax / 1000} s; last error: ${last}`);
}
