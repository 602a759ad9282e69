/**
 * This file keeps a CA and what it signs in one folder: `ca.crt` with `ca.key`, and `node-n1.crt` with `node-n1.key`.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createAuthority, type Issued, issue, type Subject } from "./certificate.ts";

/** The paths of a certificate, its key, and the CA that signed it. */
export type CertificateFiles = {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** Whether the CA was made for it, because there was none. */
  readonly isNewCa: boolean;
};

const dayMs = 86_400_000;
const authorityDays = 3_650;
/** Clocks differ: a new certificate counts on machines whose clock is behind. */
const clockMs = 3_600_000;

/**
 * Makes a certificate for `subject` that is valid for `days`, in place of an older one. The CA in `folder` signs it; when there is none, it is made.
 * Throws when the folder cannot be written, and when it has the certificate of a CA without its key.
 */
export function certify(folder: string, subject: Subject, days: number): CertificateFiles {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const files = filesOf(folder, subject.name);
  const authorityFiles = filesOf(folder, "ca");
  const isNewCa = !existsSync(authorityFiles.cert);
  if (isNewCa) write(authorityFiles, createAuthority("keyhold", validFor(authorityDays)));
  write(files, issue(read(authorityFiles), subject, validFor(days)));
  return { ca: authorityFiles.cert, ...files, isNewCa };
}

type Pair = { readonly cert: string; readonly key: string };

function filesOf(folder: string, name: string): Pair {
  return { cert: join(folder, `${name}.crt`), key: join(folder, `${name}.key`) };
}

function validFor(days: number) {
  return { fromMs: Date.now() - clockMs, untilMs: Date.now() + days * dayMs };
}

function read({ cert, key }: Pair): Issued {
  return { cert: readFileSync(cert, "utf8"), key: readFileSync(key, "utf8") };
}

/** Each file as a whole, and the certificate last: a node that uses them sees a pair, or refuses it and looks again. */
function write(files: Pair, issued: Issued): void {
  for (const name of ["key", "cert"] as const) {
    const draft = `${files[name]}.new`;
    writeFileSync(draft, issued[name], { mode: name === "key" ? 0o600 : 0o644 });
    renameSync(draft, files[name]);
  }
}
