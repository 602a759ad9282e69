import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createSecretFile } from "../../../server/local-secret.ts";
import { certifyNode } from "../certificate-settings.ts";

export type DevTrust = {
  readonly environment: Readonly<Record<string, string>>;
  /** Undefined without TLS. */
  readonly caFile: string | undefined;
};

/**
 * The settings with which a node of `keyhold dev` authenticates to its peers: a shared secret, or
 * with `--tls` a newly issued certificate. Both are kept under `dataDir`. Await each call before
 * the next, because the first one creates the CA.
 */
export async function devTrust(
  id: string,
  { dataDir, isTls }: { readonly dataDir: string; readonly isTls: boolean },
): Promise<DevTrust> {
  if (isTls) {
    const { ca, settings } = await certifyNode(id, {
      dir: join(dataDir, "certs"),
      hosts: [],
      days: 365,
    });
    return { environment: settings, caFile: ca };
  }
  const isInherited = ["KEYHOLD_PEER_SECRET", "KEYHOLD_PEER_SECRET_FILE"].some(
    (name) => process.env[name] !== undefined,
  );
  if (isInherited) return { environment: {}, caFile: undefined };
  const file = join(dataDir, "peer-secret");
  if (!existsSync(file)) createSecretFile(file);
  // A flag would be visible to other users in `ps`.
  return {
    environment: { KEYHOLD_PEER_SECRET: readFileSync(file, "utf8").trim() },
    caFile: undefined,
  };
}
