/**
 * This file gives processes of tests their certificates, in files, and asks them questions by TLS.
 */
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { request as httpRequest } from "node:http";
import { request as httpsRequest, Agent as TlsAgent } from "node:https";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import type { Issued } from "../../src/security/ca/issuer.ts";
import { certificateOf, lab } from "../security/tls/lab.ts";

/** Writes the certificate of node `id` into `folder`, and returns the settings that name it. */
export async function tlsSettings(folder: string, id: string): Promise<Record<string, string>> {
  mkdirSync(folder, { recursive: true });
  const [ca, cert, key] = [join(folder, "ca.crt"), join(folder, `${id}.crt`), join(folder, `${id}.key`)];
  writeFileSync(ca, lab.cert);
  writeCertificate(folder, id, await certificateOf(id));
  return {
    KEYHOLD_CLUSTER_CA_FILE: ca,
    ...{ KEYHOLD_PEER_CERT_FILE: cert, KEYHOLD_PEER_KEY_FILE: key },
    ...{ KEYHOLD_API_CERT_FILE: cert, KEYHOLD_API_KEY_FILE: key },
  };
}

/** Puts another certificate in the place of that of node `id`; each file as a whole, one after the other. */
export function writeCertificate(folder: string, id: string, { cert, key }: Issued): void {
  for (const [name, text] of [
    [`${id}.key`, key],
    [`${id}.crt`, cert],
  ] as const) {
    writeFileSync(join(folder, `${name}.new`), text, { mode: 0o600 });
    renameSync(join(folder, `${name}.new`), join(folder, name));
  }
}

/** Kept connections: tests ask nodes that start again and again, and on a busy machine handshakes would take the time that a start needs. */
const tlsAgent = new TlsAgent({ keepAlive: true, secureContext: createSecureContext({ ca: lab.cert }) });

/** The status and the body of an answer; undefined when none comes within a second. Nodes of tests are trusted by their CA. */
export function get(url: string): Promise<{ readonly status: number; readonly text: string } | undefined> {
  return new Promise((resolve) => {
    const timeout = 1000;
    const sent = url.startsWith("https:") ? httpsRequest(url, { agent: tlsAgent, timeout }) : httpRequest(url, { timeout });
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
