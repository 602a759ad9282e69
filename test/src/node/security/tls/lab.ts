/** Certificates for tests: one shared CA, and valid and invalid certificates. */
import { connect as connectPlain, createServer as createPlain } from "node:net";
import { connect } from "node:tls";
import { createAuthority, type Issued, issue } from "../../../../../src/node/security/ca/issuer.ts";
import { nodeUri } from "../../../../../src/node/security/tls/certificate-names.ts";
import {
  type Credentials,
  checkCredentials,
} from "../../../../../src/node/security/tls/credentials.ts";
import type { PeerCredentials } from "../../../../../src/node/transport/peer-connection.ts";

const dayMs = 86_400_000;
export const valid = { fromMs: Date.now() - dayMs, untilMs: Date.now() + 30 * dayMs };
export const expired = { fromMs: Date.now() - 3 * dayMs, untilMs: Date.now() - dayMs };

/** The CA of the cluster. */
export const lab = await createAuthority("lab", valid);
/** A different CA with the same name. */
export const foreign = await createAuthority("lab", valid);

/** The certificate of a node, for loopback. */
export function certificateOf(
  id: string,
  { authority = lab, validity = valid } = {},
): Promise<Issued> {
  return issue(
    authority,
    { name: id, uris: [nodeUri(id)], hosts: ["localhost", `${id}.example.org`, "127.0.0.1"] },
    validity,
  );
}

/** Skips validation, so that a test can present invalid credentials. */
export function credentialsFrom(issued: Issued, ca = lab.cert): PeerCredentials {
  return {
    current: {
      ...issued,
      ca,
      startsAtMs: valid.fromMs,
      endsAtMs: valid.untilMs,
      hasOnlyHosts: false,
    },
    onChange: () => undefined,
  };
}

export async function credentialsOf(id: string): Promise<PeerCredentials> {
  return credentialsFrom(await certificateOf(id));
}

/**
 * Credentials with host names and no URI, as cert-manager issues them. They pass the validation at
 * a node's start.
 */
export async function hostCredentials(...hosts: string[]): Promise<PeerCredentials> {
  const issued = await issue(lab, { name: "keyhold", uris: [], hosts }, valid);
  const checked = await checkCredentials({ ...issued, ca: lab.cert }, "n1");
  if (!checked.ok) throw new Error(checked.error);
  return { current: checked.value, onChange: () => undefined };
}

/** Credentials that a test can replace. */
export function replaceable(
  first: Issued,
  ca = lab.cert,
): PeerCredentials & { replace(next: Partial<Credentials>): void } {
  const listeners: ((next: Credentials) => void)[] = [];
  let current: Credentials = {
    ...first,
    ca,
    startsAtMs: valid.fromMs,
    endsAtMs: valid.untilMs,
    hasOnlyHosts: false,
  };
  return {
    get current() {
      return current;
    },
    onChange: (listener) => listeners.push(listener),
    replace(next) {
      current = { ...current, ...next };
      for (const listener of listeners) listener(current);
    },
  };
}

/** A real TLS ClientHello. */
export function clientHello(): Promise<Buffer> {
  return new Promise((resolve) => {
    const server = createPlain((socket) => {
      socket.once("data", (hello) => {
        resolve(hello);
        socket.destroy();
        server.close();
      });
    });
    server.listen(0, "127.0.0.1", () => {
      const address = server.address();
      const port = typeof address === "object" ? (address?.port ?? 0) : 0;
      connect({ socket: connectPlain(port, "127.0.0.1") }).on("error", () => undefined);
    });
  });
}
