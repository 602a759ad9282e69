import { memberName } from "../../core/base/member-name.ts";
import type { Wait } from "../../core/base/waiting.ts";
import type { Discovery } from "../settings/discovery.ts";
import type { BootstrapPorts } from "./ports.ts";
import { membersIn, survey } from "./survey.ts";

/**
 * Why a node that is set to restore must not join the cluster that it has found. If a running member
 * has its name, it is a clone with production's peers. As a learner it would take that member's place
 * at the member's next restart, so the result holds for as long as this process runs.
 */
export async function cloneBlocker(
  { clusterName, discovery }: { readonly clusterName: string; readonly discovery: Discovery },
  ports: Pick<BootstrapPorts, "resolve" | "discover">,
): Promise<Wait | undefined> {
  const running = async (urls: readonly string[]) =>
    membersIn(await survey(urls, {}, ports), clusterName);
  const { id: name, peerUrl: ownUrl } = discovery.self;
  const urls = (await running(discovery.peerUrls))
    .flatMap(({ roster }) => roster?.members ?? [])
    .flatMap(({ id, peerUrl }) => (memberName(id) === name && peerUrl !== ownUrl ? peerUrl : []));
  if ((await running(urls)).length === 0) return undefined;
  return {
    reason: "cannot_join",
    detail:
      `KEYHOLD_RESTORE_FROM is set, but KEYHOLD_PEERS leads to a cluster in which ${name} already runs. ` +
      "Give a clone peers of its own. To replace that member instead, stop it, and then restart this node",
  };
}
