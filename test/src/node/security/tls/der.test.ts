import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { issue } from "../../../../../src/node/security/ca/issuer.ts";
import { certificateFromDer } from "../../../../../src/node/security/tls/der.ts";
import { certificateOf, lab, valid } from "./lab.ts";

test("a certificate that has another one's PEM text in a field keeps its own identity", async () => {
  const inner = await certificateOf("n1");
  const names = { name: "outer", uris: [`urn:text:\n${inner.cert}\n`], hosts: [] };
  const { raw } = new X509Certificate((await issue(lab, names, valid)).cert);
  expect(certificateFromDer(raw).subject).toBe("CN=outer");
});
