/** Reads a client's CA, certificate and key, which may be renewed while it runs. */
import { type ClientTls, secureContextOf } from "./host-fetch.ts";

export type TlsSources = {
  readonly [Name in keyof ClientTls]?: string | (() => string) | undefined;
};

const names = ["ca", "cert", "key"] as const;

/**
 * Returns a function that gives the TLS options for a new connection, or undefined if there are
 * none. It gives the same object until they change, because pools and contexts are kept by it.
 * Throws if the first read fails.
 */
export function tlsReaderOf(
  { ca, cert, key }: TlsSources,
  warn: ((message: string) => void) | undefined,
): (() => ClientTls) | undefined {
  if ((cert === undefined) !== (key === undefined))
    throw new TypeError("pass both cert and key, or neither");
  if (ca === undefined && cert === undefined) return undefined;

  const sources = { ca, cert, key };
  let current = read(sources);
  let isFailing = false;
  for (const name of names)
    if (typeof sources[name] === "function" && current[name] && !isWholePem(current[name]))
      warn?.(`The client's ${name} is not the text of a complete PEM file`);

  return () => {
    try {
      current = renewed(current, read(sources));
      isFailing = false;
    } catch (error) {
      // A parser's message may quote the key.
      const cause = Object(error).name === "SyntaxError" ? "SyntaxError" : String(error);
      if (!isFailing)
        warn?.(`The client cannot renew its TLS certificates, and keeps the old ones: ${cause}`);
      isFailing = true;
    }
    return current;
  };
}

function read(sources: TlsSources): ClientTls {
  const tls: { -readonly [Name in keyof ClientTls]: string } = {};
  for (const name of names) {
    const source = sources[name];
    if (source === undefined) continue;
    tls[name] = typeof source === "function" ? source() : source;
    if (typeof source === "function" && typeof tls[name] !== "string")
      throw new TypeError(`${name} must be a string, or a synchronous function that returns one`);
  }
  return tls;
}

/** Throws in the middle of a renewal: a file is half written, or the key is not the certificate's. */
function renewed(current: ClientTls, next: ClientTls): ClientTls {
  const changed = names.filter((name) => next[name] !== current[name]);
  if (changed.length === 0) return current;
  // Node.js accepts an empty CA, and would then trust the public ones.
  const broken = changed.find((name) => !isWholePem(next[name]));
  if (broken !== undefined) throw new Error(`${broken} is not the text of a complete PEM file`);
  secureContextOf(next);
  return next;
}

function isWholePem(text = ""): boolean {
  const start = text.lastIndexOf("-----BEGIN ");
  return start >= 0 && /-----END [^-]+-----/.test(text.slice(start));
}
