import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { createAuthority, type Issued, issue } from "../../../../../src/node/security/ca/issuer.ts";
import {
  identityMismatch,
  nodeIn,
  urisIn,
} from "../../../../../src/node/security/tls/certificate-names.ts";
import {
  checkCredentials,
  validityError,
} from "../../../../../src/node/security/tls/credentials.ts";

const dayMs = 86_400_000;
const nowMs = Date.now();
const valid = { fromMs: nowMs - dayMs, untilMs: nowMs + 10 * dayMs };
const lab = await createAuthority("lab", valid);
const ofNode = (id: string, validity = valid, authority = lab): Promise<Issued> =>
  issue(
    authority,
    {
      name: id,
      uris: [`keyhold:node/${id}`],
      hosts: ["localhost", "127.0.0.1", "::1", "2001:db8::7:0:1", "::ffff:10.0.0.1"],
    },
    validity,
  );

test("OpenSSL reads the names, usages and validity of an issued certificate, and verifies it against its CA", async () => {
  const [authority, own] = [
    new X509Certificate(lab.cert),
    new X509Certificate((await ofNode("n1")).cert),
  ];
  expect(own.subjectAltName).toBe(
    "URI:keyhold:node/n1, DNS:localhost, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1, IP Address:2001:DB8:0:0:0:7:0:1, IP Address:0:0:0:0:0:FFFF:A00:1",
  );
  expect(authority.ca).toBe(true);
  // The basic constraints are critical, which strict verifiers demand (RFC 5280, section 4.2.1.9).
  expect(authority.raw.toString("hex")).toContain("0603551d130101ff");
  expect(own.ca).toBe(false);
  expect(own.keyUsage).toEqual(["1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2"]);
  expect(own.checkIssued(authority)).toBe(true);
  expect(own.verify(authority.publicKey)).toBe(true);
  expect(Date.parse(own.validTo)).toBe(Math.floor(valid.untilMs / 1000) * 1000);
  expect(own.checkHost("localhost")).toBe("localhost");
  expect(own.checkIP("127.0.0.1")).toBe("127.0.0.1");
});

test("a certificate may expire after 2049", async () => {
  const late = await createAuthority("late", {
    fromMs: nowMs,
    untilMs: Date.UTC(2051, 0, 2, 3, 4, 5, 678),
  });
  expect(Date.parse(new X509Certificate(late.cert).validTo)).toBe(Date.UTC(2051, 0, 2, 3, 4, 5));
});

const names = [
  { text: "URI:keyhold:node/n1, DNS:n1", uris: ["keyhold:node/n1"], node: "n1" },
  {
    text: "DNS:n1, URI:keyhold:node/n1, URI:spiffe://lab/n1",
    uris: ["keyhold:node/n1", "spiffe://lab/n1"],
    node: "n1",
  },
  {
    text: "URI:keyhold:node/n1, URI:keyhold:node/n2",
    uris: ["keyhold:node/n1", "keyhold:node/n2"],
    node: undefined,
  },
  { text: 'DNS:"a, URI:keyhold:node/n1"', uris: [], node: undefined },
  { text: 'DNS:"a\\", URI:keyhold:node/n1"', uris: [], node: undefined },
  { text: 'URI:keyhold:node/n1, DNS:"', uris: [], node: undefined },
  { text: "DNS:keyhold:node/n1, email:a@b", uris: [], node: undefined },
  { text: undefined, uris: [], node: undefined },
];
for (const { text, uris, node } of names) {
  test(`the alternative names ${text} name ${node ?? "no node"}`, () => {
    expect(urisIn(text)).toEqual(uris);
    expect(nodeIn(urisIn(text))).toBe(node);
  });
}

test("a DNS name cannot be crafted to read as a node URI", async () => {
  const sly = await issue(
    lab,
    { name: "sly", uris: [], hosts: ["a, URI:keyhold:node/n1", 'b", URI:keyhold:node/n1, DNS:"c'] },
    valid,
  );
  expect(urisIn(new X509Certificate(sly.cert).subjectAltName)).toEqual([]);
});

test.each([
  ["*.keyhold.prod.svc", "https://keyhold-0.keyhold.prod.svc:7101", true],
  ["*.keyhold.prod.svc", "https://Keyhold-0.keyhold.prod.svc.:7101", true],
  ["*.keyhold.prod.svc", "https://keyhold.prod.svc", false],
  ["*.keyhold.prod.svc", "https://a.b.keyhold.prod.svc", false],
  ["key*.keyhold.prod.svc", "https://keyhold-0.keyhold.prod.svc", false],
  ["a.example.org", "https://.example.org", false],
  ["a.example.org", "https://common-name.example.org", false],
  ["::1", "https://[::1]:7101", true],
  ["10.0.0.1", "https://10.0.0.2", false],
])("a certificate for %s identifies the node at %s: %s", async (host, peerUrl, expected) => {
  const { cert } = await issue(
    lab,
    { name: "common-name.example.org", uris: [], hosts: [host] },
    valid,
  );
  const presented = { kind: "hosts", certificate: new X509Certificate(cert) } as const;
  expect(identityMismatch(presented, { id: "n1", peerUrl }) === undefined).toBe(expected);
});

const n1 = await ofNode("n1");
const foreign = await createAuthority("lab", valid);
const wrong = [
  {
    name: "the key of another certificate",
    texts: { ...n1, key: (await ofNode("n1")).key },
    says: "the private key does not match the certificate",
  },
  {
    name: "the certificate of another node",
    texts: await ofNode("n2"),
    says: "belongs to node n2, but this is node n1. Check KEYHOLD_NODE_ID",
  },
  {
    name: "a certificate of a client",
    texts: await issue(lab, { name: "x", uris: ["keyhold:client/x"], hosts: ["n1"] }, valid),
    says: "names no node",
  },
  {
    name: "a certificate of two nodes",
    texts: await issue(
      lab,
      { name: "x", uris: ["keyhold:node/n1", "keyhold:node/n2"], hosts: ["n1"] },
      valid,
    ),
    says: "names no node",
  },
  {
    name: "a certificate with neither a node nor a host",
    texts: await issue(lab, { name: "n1", uris: ["spiffe://lab/n1"], hosts: [] }, valid),
    says: "names no node",
  },
  {
    name: "one of another CA with the same name",
    texts: await ofNode("n1", valid, foreign),
    says: "not signed by the cluster's CA",
  },
  {
    name: "half a file",
    texts: { ...n1, cert: n1.cert.slice(0, 200) },
    says: "no PEM certificate",
  },
  {
    name: "damaged bytes",
    texts: { ...n1, cert: n1.cert.replace(/\n.{20}/, "\nAAAAAAAAAAAAAAAAAAAA") },
    says: "cannot be read",
  },
  { name: "an empty CA file", texts: { ...n1, ca: "" }, says: "found in the CA file" },
  {
    name: "a damaged CA",
    texts: { ...n1, ca: lab.cert.replace(/\n.{4}/, "\nAAAA") },
    says: "the CA cannot be read",
  },
  { name: "no key", texts: { ...n1, key: "" }, says: "cannot be used" },
];
for (const { name, texts, says } of wrong) {
  test(`${name} is rejected before use`, async () => {
    const checked = await checkCredentials({ ca: lab.cert, ...texts }, "n1");
    expect(checked.ok ? "taken" : checked.error).toContain(says);
  });
}

test("credentials expire with the first certificate of their chain", async () => {
  const brief = await createAuthority("brief", { fromMs: nowMs - dayMs, untilMs: nowMs + dayMs });
  const checked = await checkCredentials(
    { ...(await ofNode("n1", valid, brief)), ca: `${lab.cert}\n${brief.cert}` },
    "n1",
  );
  expect(checked.ok && Math.round((checked.value.endsAtMs - nowMs) / dayMs)).toBe(1);
});

for (const { name, fromDays, untilDays, says } of [
  { name: "of yesterday", fromDays: -2, untilDays: -1, says: "expired on" },
  { name: "of today", fromDays: -1, untilDays: 1, says: undefined },
  { name: "of tomorrow", fromDays: 1, untilDays: 2, says: "is not valid before" },
]) {
  test(`a certificate ${name} ${says ?? "is valid"}`, async () => {
    const issued = await ofNode("n1", {
      fromMs: nowMs + fromDays * dayMs,
      untilMs: nowMs + untilDays * dayMs,
    });
    const checked = await checkCredentials({ ...issued, ca: lab.cert }, "n1");
    if (!checked.ok) throw new Error(checked.error);
    expect(
      /expired on|is not valid before/.exec(validityError(checked.value, nowMs) ?? "")?.[0],
    ).toBe(says);
  });
}
