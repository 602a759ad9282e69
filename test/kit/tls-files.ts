/** Certificate files for test nodes, and an HTTP client that trusts them. */
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { request as httpsRequest, Agent as TlsAgent } from "node:https";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import type { Issued } from "../../src/node/security/ca/issuer.ts";
import { certificateOf, lab } from "../src/node/security/tls/lab.ts";

/** Writes the certificate of node `id` into `directory`, and returns the settings that use it. */
export async function tlsSettings(directory: string, id: string): Promise<Record<string, string>> {
  mkdirSync(directory, { recursive: true });
  const [ca, cert, key] = [
    join(directory, "ca.crt"),
    join(directory, `${id}.crt`),
    join(directory, `${id}.key`),
  ];
  writeFileSync(ca, lab.cert);
  writeCertificate(directory, id, await certificateOf(id));
  return {
    KEYHOLD_CLUSTER_CA_FILE: ca,
    KEYHOLD_PEER_CERT_FILE: cert,
    KEYHOLD_PEER_KEY_FILE: key,
    KEYHOLD_API_CERT_FILE: cert,
    KEYHOLD_API_KEY_FILE: key,
  };
}

/** Replaces the key and then the certificate of node `id`, each atomically. */
export function writeCertificate(directory: string, id: string, { cert, key }: Issued): void {
  for (const [name, text] of [
    [`${id}.key`, key],
    [`${id}.crt`, cert],
  ] as const) {
    writeFileSync(join(directory, `${name}.new`), text, { mode: 0o600 });
    renameSync(join(directory, `${name}.new`), join(directory, name));
  }
}

/**
 * Keep-alive, because tests poll restarting nodes, and handshakes would slow them on a busy
 * machine.
 */
const tlsAgent = new TlsAgent({
  keepAlive: true,
  secureContext: createSecureContext({ ca: lab.cert }),
});

/** Returns the status and body, or undefined after `timeout` milliseconds. Trusts the test CA. */
export function get(
  url: string,
  timeout = 1000,
): Promise<{ readonly status: number; readonly text: string } | undefined> {
  return new Promise((resolve) => {
    const sent = url.startsWith("https:")
      ? httpsRequest(url, { agent: tlsAgent, timeout })
      : httpRequest(url, { timeout });
    sent.on("response", (response) => {
      let text = "";
      response.on("data", (part) => {
        text += String(part);
      });
      response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
      response.on("error", () => resolve(undefined));
    });
    // Not listening, or frozen.
    sent.on("timeout", () => sent.destroy());
    sent.on("error", () => resolve(undefined));
    sent.on("close", () => resolve(undefined));
    sent.end();
  });
}
