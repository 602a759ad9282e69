/**
 * This file makes the certificates of tests: a CA that all of them share, and what it signs, right and wrong.
 */
import { connect as connectPlain, createServer as createPlain } from "node:net";
import { connect } from "node:tls";
import { nodeUri } from "../../../src/security/tls/certificate-names.ts";
import type { Credentials } from "../../../src/security/tls/credentials.ts";
import { createAuthority, type Issued, issue } from "../../../src/security/tls/making/certificate.ts";
import type { PeerCredentials } from "../../../src/transport/peer-connection.ts";

const dayMs = 86_400_000;
/** A certificate that is valid now. */
export const valid = { fromMs: Date.now() - dayMs, untilMs: Date.now() + 30 * dayMs };
/** One that was valid until yesterday. */
export const expired = { fromMs: Date.now() - 3 * dayMs, untilMs: Date.now() - dayMs };

/** The CA of the cluster. */
export const lab = createAuthority("lab", valid);
/** Another one, which calls itself the same. */
export const foreign = createAuthority("lab", valid);

/** The certificate of a node, for loopback. */
export function certificateOf(id: string, { authority = lab, validity = valid } = {}): Issued {
  return issue(authority, { name: id, uris: [nodeUri(id)], hosts: ["localhost", `${id}.example.org`, "127.0.0.1"] }, validity);
}

/** What a node shows and trusts, unchecked, so that it may be wrong. */
export function credentialsFrom(issued: Issued, ca = lab.cert): PeerCredentials {
  return { current: { ...issued, ca, startsAtMs: valid.fromMs, endsAtMs: valid.untilMs }, onChange: () => undefined };
}

/** What node `id` shows and trusts. */
export function credentialsOf(id: string): PeerCredentials {
  return credentialsFrom(certificateOf(id));
}

/** Credentials that a test can replace. */
export function replaceable(first: Issued): PeerCredentials & { replace(next: Issued): void } {
  const listeners: ((next: Credentials) => void)[] = [];
  let current: Credentials = { ...first, ca: lab.cert, startsAtMs: valid.fromMs, endsAtMs: valid.untilMs };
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

/** What a client of TLS sends first. */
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
