/**
 * The first step of `KEYHOLD_RECOVER_STORE`: each member of that store sets its files aside, and
 * becomes an empty node whose instance id says where its log ends. The nodes then found a cluster
 * as usual, and `restore-from.ts` replays the best log.
 */
import { randomBytes } from "node:crypto";
import { messageOf } from "../../core/base/assert.ts";
import { memberName } from "../../core/base/member-name.ts";
import { toNodeId } from "../../core/raft/types.ts";
import { awaitStoreStopped } from "../bootstrap/discovery.ts";
import { SettingContradicted } from "../bootstrap/errors.ts";
import { storeIdOf } from "../bootstrap/formation.ts";
import type { BootstrapOptions } from "../bootstrap/ports.ts";
import { checkRestart, requireAll } from "../bootstrap/protections.ts";
import { survivorMark } from "../bootstrap/restoring-founder.ts";
import type { Keyring } from "../security/encryption.ts";
import { otherStoreAdvice } from "../settings/recovery.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { finishSettingStoreAside, setStoreAside } from "../storage/former-member.ts";
import { readIdentity } from "../storage/identity-file.ts";
import { emptyHistory } from "../storage/incarnation-history.ts";
import { lastVoters, requiredAuthentication } from "./recover-cluster.ts";
import { withOwnedNode } from "./stopped-node.ts";

/**
 * Does nothing unless the data directory, which the caller has locked, belongs to the store to
 * recover.
 */
export async function leaveLostStore(
  settings: NodeSettings,
  masterKeys: Keyring | undefined,
  options: BootstrapOptions,
): Promise<void> {
  const { dataDir, discovery, recoverStore } = settings;
  finishSettingStoreAside(dataDir);
  if (recoverStore === "" || discovery === undefined) return;
  const former = readIdentity(dataDir);
  if (former?.standing.kind !== "established") return;
  // `establish` rejects the directory of another node.
  if (memberName(former.nodeId) !== settings.nodeId) return;
  const storeId = storeIdOf(former.standing.clusterId);
  const ignored = otherStoreAdvice(settings, storeId);
  if (ignored !== undefined) return options.log.info({ storeId, recoverStore }, ignored);

  checkRestart(former, settings);
  const { end, voters, hadAuthentication } = await withOwnedNode(
    dataDir,
    masterKeys,
    async ({ log, tables }) => ({
      end: { storeId, term: log.term(log.lastIndex) ?? 0, index: log.lastIndex },
      voters: lastVoters(log),
      hadAuthentication: requiredAuthentication({ log, tables }),
    }),
  ).catch((error: unknown) => {
    const message =
      `cannot recover store ${storeId} from this node: ${messageOf(error)}. ` +
      "To recover from the other nodes instead, move this data directory away and keep it: it may have writes that they lack";
    throw new SettingContradicted({ message, exitCode: 78 });
  });
  if (hadAuthentication) requireAll(["authentication"], settings, `store ${storeId} required`);
  const outcome = await awaitStoreStopped(
    { ...settings, discovery },
    { instanceId: former.instanceId, voters },
    options,
  );
  const offersLog = outcome === "stopped" && end.index > 0;
  const path = setStoreAside(dataDir, storeId, {
    former,
    end: end.index > 0 ? end : undefined,
    next: {
      ...former,
      nodeId: toNodeId(settings.nodeId),
      instanceId: randomBytes(6).toString("hex") + (offersLog ? survivorMark(end) : ""),
      history: emptyHistory,
      leasePromiseMs: 0,
      standing: offersLog ? { kind: "new" } : { kind: "new", hasSeenCluster: true },
    },
  });
  options.log.warn({ path, ...end }, "moved the lost store's files to this path");
}
