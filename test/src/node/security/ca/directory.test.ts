import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type CertificateFiles, certify } from "../../../../../src/node/security/ca/directory.ts";
import { checkCredentials } from "../../../../../src/node/security/tls/credentials.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "keyhold-certs-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

const subjectOf = (id: string) => ({
  name: id,
  uris: [`keyhold:node/${id}`],
  hosts: ["localhost"],
});
const checked = ({ ca, cert, key }: CertificateFiles, id: string) => {
  const read = (path: string) => readFileSync(path, "utf8");
  return checkCredentials({ ca: read(ca), cert: read(cert), key: read(key) }, id);
};

test("the first certificate creates the CA, which also signs the later ones", async () => {
  const [n1, n2] = [
    await certify(directory, subjectOf("n1"), 10),
    await certify(directory, subjectOf("n2"), 10),
  ];
  expect([n1.isNewCa, n2.isNewCa]).toEqual([true, false]);
  expect(await checked(n1, "n1")).toMatchObject({ ok: true });
  expect(await checked({ ...n2, ca: n1.ca }, "n2")).toMatchObject({ ok: true });
  expect(statSync(join(directory, "ca.key")).mode & 0o777).toBe(0o600);
  expect(statSync(n1.key).mode & 0o777).toBe(0o600);
});

test("a certificate is replaced by one that is valid for longer", async () => {
  const before = await checked(await certify(directory, subjectOf("n3"), 1), "n3");
  const after = await checked(await certify(directory, subjectOf("n3"), 3), "n3");
  if (!before.ok || !after.ok) throw new Error("one of them is wrong");
  expect(Math.round((after.value.endsAtMs - before.value.endsAtMs) / 86_400_000)).toBe(2);
});

test("a CA without its key issues nothing and is not replaced", async () => {
  const { ca } = await certify(directory, subjectOf("n4"), 1);
  const text = readFileSync(ca, "utf8");
  rmSync(join(directory, "ca.key"));
  await expect(certify(directory, subjectOf("n4"), 1)).rejects.toThrow("ca.key");
  expect(readFileSync(ca, "utf8")).toBe(text);
});
