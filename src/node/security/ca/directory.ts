/**
 * Keeps a CA and its certificates in one directory: `ca.crt` and `ca.key`, `node-n1.crt` and
 * `node-n1.key`, and so on.
 */

import { X509Certificate } from "node:crypto";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { dayMs } from "../../../core/base/units.ts";
import { readTextSync } from "../../system/text-file.ts";
import { writeAtomically } from "../../system/write-file.ts";
import type { Issued, Subject, Validity } from "./issuer.ts";

type Paths = { readonly cert: string; readonly key: string };

/**
 * The paths of a certificate, its key and its CA. `isNewCa` is true if the CA had to be created
 * first.
 */
export type CertificateFiles = Paths & {
  readonly ca: string;
  readonly isNewCa: boolean;
};

const authorityDays = 3_650;
/** Certificates are backdated, so that a machine whose clock is behind accepts them. */
const clockSkewMs = 3_600_000;

/**
 * Issues a certificate for `subject`, replacing any older one, and creates the CA if `directory`
 * has none. Rejects if the directory is not writable, or its CA has expired or lacks its key.
 */
export async function certify(
  directory: string,
  subject: Subject,
  days: number,
): Promise<CertificateFiles> {
  const { createAuthority, issue } = await import("./issuer.ts");
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const paths = pathsOf(directory, subject.name);
  const ca = pathsOf(directory, "ca");
  const isNewCa = !existsSync(ca.cert);
  if (isNewCa) write(ca, await createAuthority("keyhold", validFor(authorityDays)));
  const authority = { cert: readTextSync(ca.cert), key: readTextSync(ca.key) };
  const caEnd = new Date(new X509Certificate(authority.cert).validTo);
  if (caEnd.getTime() <= Date.now())
    throw new Error(
      `the CA ${ca.cert} expired on ${caEnd.toISOString()}. Create a new CA in another directory, and replace all certificates`,
    );
  write(paths, await issue(authority, subject, validFor(days)));
  return { ca: ca.cert, ...paths, isNewCa };
}

function pathsOf(directory: string, name: string): Paths {
  return { cert: join(directory, `${name}.crt`), key: join(directory, `${name}.key`) };
}

function validFor(days: number): Validity {
  return { fromMs: Date.now() - clockSkewMs, untilMs: Date.now() + days * dayMs };
}

/**
 * Replaces each file atomically. A node that reads between the two renames rejects the mismatched
 * pair and retries.
 */
function write(paths: Paths, issued: Issued): void {
  writeAtomically(paths.key, issued.key);
  writeAtomically(paths.cert, issued.cert, { mode: 0o644 });
}
