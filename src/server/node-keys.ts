import type { Logger } from "../core/base/logger.ts";
import type { NodeSettings } from "../node/settings/settings.ts";
import { type NodeCertificates, openCertificates } from "./certificates.ts";
import type { Reloadable } from "./host.ts";
import type { IdentityProvider } from "./identity-provider.ts";
import { type MasterKeys, openMasterKeys } from "./master-keys.ts";

/** Everything that a node can reload while it runs. */
export type NodeKeys = Reloadable & {
  readonly certificates: NodeCertificates;
  readonly master: MasterKeys;
  readonly jwt: IdentityProvider | undefined;
};

/** Rejects with UnusableKeys, and then leaves nothing open. */
export async function openKeys(settings: NodeSettings, logger: Logger): Promise<NodeKeys> {
  const opened: Reloadable[] = [];
  const track = <Keys extends Reloadable>(keys: Keys): Keys => {
    opened.push(keys);
    return keys;
  };
  const reload = async () => void (await Promise.all(opened.map((keys) => keys.reload())));
  const close = () => {
    for (const keys of opened) keys.close();
  };
  try {
    const certificates = track(await openCertificates(settings, logger));
    const master = track(await openMasterKeys(settings.encryptionKeyFile, logger));
    // A node without an identity provider does not load the JWT library.
    const provider =
      settings.issuers.length === 0 ? undefined : await import("./identity-provider.ts");
    const jwt = provider && track(await provider.openIdentityProvider(settings, logger));
    return { certificates, master, jwt, reload, close };
  } catch (error) {
    close();
    throw error;
  }
}
