/**
 * This file makes certificates (RFC 5280) for a lab: a CA, and what it signs. Node.js makes keys and signatures but no certificates; OpenSSL, which
 * reads them, is what they are tried against.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  X509Certificate,
} from "node:crypto";
import { isIP } from "node:net";
import { bits, type Der, identifier, integer, octets, sequence, tagged, time, yes } from "./der.ts";

/** A certificate and its key, in PEM. */
export type Issued = { readonly cert: string; readonly key: string };

/** Whom a certificate is for. */
export type Subject = {
  /** For people who look at it; nothing is decided by it. */
  readonly name: string;
  /** Names of a client or a node, as in `certificate-names.ts`. */
  readonly uris: readonly string[];
  /** Host names and IP addresses under which a server is called. */
  readonly hosts: readonly string[];
};

/** From when to when, in milliseconds since 1970. */
export type Validity = { readonly fromMs: number; readonly untilMs: number };

const oid = {
  ecdsaWithSha256: "1.2.840.10045.4.3.2",
  commonName: "2.5.4.3",
  subjectKey: "2.5.29.14",
  keyUsage: "2.5.29.15",
  alternativeNames: "2.5.29.17",
  basicConstraints: "2.5.29.19",
  issuerKey: "2.5.29.35",
  extendedKeyUsage: "2.5.29.37",
  serverAuth: "1.3.6.1.5.5.7.3.1",
  clientAuth: "1.3.6.1.5.5.7.3.2",
} as const;

/** Makes a CA. Its key signs whatever it is given to: keep it away from the nodes. */
export function createAuthority(name: string, validity: Validity): Issued {
  const { publicKey, privateKey } = newKeys();
  const extensions = [
    extension(oid.basicConstraints, { isCritical: true, value: sequence(yes, integer(Buffer.of(0))) }),
    // keyCertSign and cRLSign.
    extension(oid.keyUsage, { isCritical: true, value: bits(Buffer.of(0b0000_0110), 1) }),
    extension(oid.subjectKey, { value: octets(keyIdOf(publicKey)) }),
  ];
  const cert = signed({ issuer: name, subject: name, validity, publicKey, extensions }, privateKey);
  return { cert, key: privateKey };
}

/** Makes a certificate, signed by `authority`, with which its owner can call and be called. */
export function issue(authority: Issued, { name, uris, hosts }: Subject, validity: Validity): Issued {
  const { publicKey, privateKey } = newKeys();
  const names = [
    ...uris.map((uri) => tagged(0x86, Buffer.from(uri))),
    ...hosts.map((host) => (isIP(host) === 0 ? tagged(0x82, Buffer.from(host)) : tagged(0x87, bytesOfIp(host)))),
  ];
  const issuer = new X509Certificate(authority.cert);
  const issuerKey = createPublicKey(authority.key).export({ type: "spki", format: "der" });
  const extensions = [
    // No CA: the default, but some programs want it said.
    extension(oid.basicConstraints, { isCritical: true, value: sequence() }),
    // digitalSignature.
    extension(oid.keyUsage, { isCritical: true, value: bits(Buffer.of(0b1000_0000), 7) }),
    extension(oid.extendedKeyUsage, { value: sequence(identifier(oid.serverAuth), identifier(oid.clientAuth)) }),
    extension(oid.subjectKey, { value: octets(keyIdOf(publicKey)) }),
    extension(oid.issuerKey, { value: sequence(tagged(0x80, keyIdOf(issuerKey))) }),
    extension(oid.alternativeNames, { value: sequence(...names) }),
  ];
  const cert = signed(
    { issuer: issuer.subject.replace(/^CN=/, ""), subject: name, validity, publicKey, extensions },
    authority.key,
  );
  return { cert, key: privateKey };
}

type Content = {
  readonly issuer: string;
  readonly subject: string;
  readonly validity: Validity;
  readonly publicKey: Buffer;
  readonly extensions: readonly Der[];
};

function signed({ issuer, subject, validity, publicKey, extensions }: Content, key: string): string {
  const algorithm = sequence(identifier(oid.ecdsaWithSha256));
  const content = sequence(
    // Version 3.
    tagged(0xa0, integer(Buffer.of(2))),
    integer(Buffer.concat([Buffer.of(1), randomBytes(15)])),
    algorithm,
    distinguishedName(issuer),
    sequence(time(validity.fromMs), time(validity.untilMs)),
    distinguishedName(subject),
    publicKey,
    tagged(0xa3, sequence(...extensions)),
  );
  const signature = sign("sha256", content, createPrivateKey(key));
  const lines =
    sequence(content, algorithm, bits(signature))
      .toString("base64")
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`;
}

function newKeys(): { readonly publicKey: Buffer; readonly privateKey: string } {
  return generateKeyPairSync("ec", {
    namedCurve: "P-256",
    publicKeyEncoding: { type: "spki", format: "der" },
    privateKeyEncoding: { type: "pkcs8", format: "pem" },
  });
}

function extension(name: string, { isCritical = false, value }: { readonly isCritical?: boolean; readonly value: Der }): Der {
  return sequence(identifier(name), ...(isCritical ? [yes] : []), octets(value));
}

function distinguishedName(commonName: string): Der {
  return sequence(tagged(0x31, sequence(identifier(oid.commonName), tagged(0x0c, Buffer.from(commonName)))));
}

/** By it a certificate finds its issuer among several of one name. */
function keyIdOf(publicKey: Uint8Array): Uint8Array {
  return createHash("sha256").update(publicKey).digest().subarray(0, 20);
}

function bytesOfIp(address: string): Uint8Array {
  if (isIP(address) === 4) return Buffer.from(address.split(".").map(Number));
  // A URL writes an IPv6 address in one way, with `::` for the longest run of zeros.
  const [left = "", right] = new URL(`http://[${address}]`).hostname.slice(1, -1).split("::");
  const groups = (text: string) => (text === "" ? [] : text.split(":").map((group) => Number.parseInt(group, 16)));
  const [first, last] = [groups(left), groups(right ?? "")];
  const all = [...first, ...Array<number>(8 - first.length - last.length).fill(0), ...last];
  return Buffer.from(all.flatMap((group) => [group >> 8, group & 0xff]));
}
