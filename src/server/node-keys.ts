/**
 * This file opens all keys of a node that may be replaced while it runs: certificates, master keys, and those of an identity provider.
 */
import type { Config } from "../config/config.ts";
import { type NodeCertificates, openCertificates } from "./certificates.ts";
import type { NodeLogger } from "./host.ts";
import type { IdentityProvider } from "./identity-provider.ts";
import type { Reloadable } from "./key-source.ts";
import { type MasterKeys, openMasterKeys } from "./master-keys.ts";

/** The keys of one node. */
export type NodeKeys = Reloadable & {
  readonly certificates: NodeCertificates;
  readonly master: MasterKeys;
  readonly jwt: IdentityProvider | undefined;
};

/** Opens what the settings name. Rejects with UnusableKeys, and then nothing is left open. */
export async function openKeys(config: Config, logger: NodeLogger): Promise<NodeKeys> {
  const opened: Reloadable[] = [];
  const kept = <Keys extends Reloadable>(keys: Keys): Keys => {
    opened.push(keys);
    return keys;
  };
  const look = async () => void (await Promise.all(opened.map((keys) => keys.reload())));
  const close = () => {
    for (const keys of opened) keys.close();
  };
  try {
    const certificates = kept(await openCertificates(config, logger));
    const master = kept(await openMasterKeys(config.encryptionKeyFile, logger));
    // Nodes without a provider do not load its library.
    const provider = config.jwtKeys === "" ? undefined : await import("./identity-provider.ts");
    const jwt = provider && kept(await provider.openIdentityProvider(config, logger));
    return { certificates, master, jwt, reload: look, close };
  } catch (error) {
    close();
    throw error;
  }
}
