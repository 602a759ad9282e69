// Certificates as a company's PKI issues them, made with the openssl command.
import { execFileSync, spawnSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import * as keyhold from "../../../../../src/node/security/ca/issuer.ts";
import {
  checkCredentials,
  validityError,
} from "../../../../../src/node/security/tls/credentials.ts";

const hasOpenssl = process.env["CI"] === "true" || spawnSync("openssl", ["version"]).status === 0;
const directory = mkdtempSync(join(tmpdir(), "keyhold-pki-"));
afterAll(() => rmSync(directory, { recursive: true }));

const openssl = (command: string, input = "") =>
  execFileSync("openssl", command.split(" "), {
    cwd: directory,
    input,
    encoding: "utf8",
    stdio: "pipe",
  });
const read = (file: string) => readFileSync(join(directory, file), "utf8");
const authority = "basicConstraints=critical,CA:TRUE\nkeyUsage=keyCertSign";
const node = "subjectAltName=URI:keyhold:node/n1,DNS:n1.example.org";

/** Writes NAME.key and NAME.crt. */
function issue(name: string, issuer: string, extensions: string) {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  writeFileSync(
    join(directory, `${name}.key`),
    privateKey.export({ type: "pkcs8", format: "pem" }),
  );
  const cert = sign(name, issuer, extensions, 30);
  writeFileSync(join(directory, `${name}.crt`), cert);
  return { cert, key: read(`${name}.key`) };
}

function sign(name: string, issuer: string, extensions: string, days: number): string {
  writeFileSync(join(directory, "extensions"), extensions);
  const signer =
    name === issuer
      ? `-signkey ${name}.key`
      : `-CA ${issuer}.crt -CAkey ${issuer}.key -CAcreateserial`;
  return openssl(
    `x509 -req ${signer} -days ${days} -extfile extensions`,
    openssl(`req -new -key ${name}.key -subj /CN=${name}`),
  );
}

async function verdict(
  texts: Parameters<typeof checkCredentials>[0],
  nodeId?: string,
): Promise<string> {
  const checked = await checkCredentials(texts, nodeId);
  return checked.ok ? (validityError(checked.value, Date.now()) ?? "accepted") : checked.error;
}

describe.skipIf(!hasOpenssl)("with openssl", () => {
  let root: string;
  let middle: string;
  let leaf: { cert: string; key: string };
  beforeAll(() => {
    root = issue("root", "root", authority).cert;
    middle = issue("middle", "root", authority).cert;
    leaf = issue("leaf", "middle", node);
  });

  test("an intermediate CA may be in either file, but needs its root", async () => {
    expect(await verdict({ ...leaf, cert: leaf.cert + middle, ca: root }, "n1")).toBe("accepted");
    expect(await verdict({ ...leaf, ca: middle + root }, "n1")).toBe("accepted");
    expect(await verdict({ ...leaf, ca: middle }, "n1")).toContain(
      "intermediate CA without its root",
    );
    expect(await verdict({ ...leaf, ca: root }, "n1")).toContain(
      "an intermediate certificate is missing",
    );
  });

  test.each(["ec -pkeyopt ec_paramgen_curve:P-384", "rsa:2048"])(
    "a certificate issued from an existing CA (%s) passes strict verification",
    async (key) => {
      const usage = "-addext keyUsage=critical,keyCertSign";
      openssl(
        `req -x509 -newkey ${key} -nodes -keyout own.key -out own.crt -subj /O=Acme/CN=own ${usage}`,
      );
      const subject = { name: "n1", uris: ["keyhold:node/n1"], hosts: ["localhost"] };
      const validity = { fromMs: Date.now() - 60_000, untilMs: Date.now() + 3_600_000 };
      const { cert } = await keyhold.issue(
        { cert: read("own.crt"), key: read("own.key") },
        subject,
        validity,
      );
      for (const purpose of ["sslserver", "sslclient"])
        expect(openssl(`verify -x509_strict -purpose ${purpose} -CAfile own.crt`, cert)).toBe(
          "stdin: OK\n",
        );
    },
  );

  test("an intermediate CA that is marked as trusted needs no root", async () => {
    const trusted = openssl("x509 -addtrust serverAuth -addtrust clientAuth", middle);
    expect(await verdict({ ...leaf, ca: trusted }, "n1")).toBe("accepted");
  });

  test("an expired copy of a renewed CA does not count", async () => {
    const expired = sign("root", "root", authority, -1);
    expect(await verdict({ ...leaf, ca: expired + root + middle }, "n1")).toBe("accepted");
    expect(await verdict({ ...leaf, ca: expired + middle }, "n1")).toContain("expired on");
  });

  // cert-manager's default encoding, "PKCS1", means SEC 1 for an ECDSA key. Its certificates may
  // have an empty subject.
  test.each([
    ["RSA in PKCS #1", () => generateKeyPairSync("rsa", { modulusLength: 2048 }), "pkcs1"],
    ["ECDSA in SEC 1", () => generateKeyPairSync("ec", { namedCurve: "P-256" }), "sec1"],
    ["ECDSA in PKCS #8", () => generateKeyPairSync("ec", { namedCurve: "P-384" }), "pkcs8"],
    ["Ed25519 in PKCS #8", () => generateKeyPairSync("ed25519"), "pkcs8"],
  ] as const)(
    "a wildcard certificate without a subject is accepted with a key of %s",
    async (_, generate, type) => {
      const key = generate().privateKey.export({ type, format: "pem" }).toString();
      writeFileSync(join(directory, "pod.key"), key);
      const usages =
        "keyUsage=critical,digitalSignature,keyEncipherment\nextendedKeyUsage=serverAuth,clientAuth";
      writeFileSync(
        join(directory, "extensions"),
        `subjectAltName=critical,DNS:*.keyhold.prod.svc\n${usages}`,
      );
      const request = openssl("req -new -key pod.key -subj /");
      const cert = openssl(
        "x509 -req -CA root.crt -CAkey root.key -CAcreateserial -days 30 -extfile extensions",
        request,
      );
      expect(await verdict({ cert, key, ca: root }, "keyhold-0")).toBe("accepted");
    },
  );

  test("files that Windows saved can be concatenated", async () => {
    const saved = (text: string) => `\uFEFF${text.replaceAll("\n", "\r\n")}`;
    expect(
      await verdict(
        { cert: saved(leaf.cert), key: saved(leaf.key), ca: saved(middle) + saved(root) },
        "n1",
      ),
    ).toBe("accepted");
  });

  test.each([
    ["serverAuth", "INVALID_PURPOSE", "accepted"],
    ["clientAuth", "INVALID_PURPOSE", "INVALID_PURPOSE"],
    ["serverAuth,clientAuth", "accepted", "accepted"],
  ])("the usage %s gives %s for peers and %s for the API", async (usage, forPeers, forApi) => {
    const issued = issue("usage", "root", `${node}\nextendedKeyUsage=${usage}`);
    expect(await verdict({ ...issued, ca: root }, "n1")).toContain(forPeers);
    expect(await verdict(issued)).toContain(forApi);
  });

  test.each([
    ["is not a CA", "basicConstraints=CA:FALSE"],
    [
      "may sign only other names",
      `${authority}\nnameConstraints=critical,permitted;DNS:example.com`,
    ],
    ["has an unknown critical extension", `${authority}\n1.2.3.4=critical,ASN1:NULL`],
  ])("a certificate is rejected if its issuer %s", async (_, extensions) => {
    const issuer = issue("issuer", "root", extensions);
    expect(
      await verdict({ ...issue("under", "issuer", node), ca: issuer.cert + root }, "n1"),
    ).toContain("handshake rejects");
  });
});
