/**
 * This file reads the public keys of an identity provider: a JWK Set (RFC 7517).
 */
import { createLocalJWKSet, type JSONWebKeySet, type JWTVerifyGetKey } from "jose";
import { err, ok, type Result } from "../../base/result.ts";

/** Finds the key for the header of a token. */
export type KeySet = JWTVerifyGetKey;

/** Where keys come from. */
export type KeySource = {
  /** Another object whenever the keys have changed; undefined while there have never been any. */
  readonly current: KeySet | undefined;
  /** A token names a key that is not known. Settles when `current` is as new as it gets now; never rejects. */
  readonly refresh?: () => Promise<void>;
};

/** The keys in `text`. The error is a sentence that shows nothing of it. */
export function parseKeySet(text: string): Result<KeySet, string> {
  try {
    // `createLocalJWKSet` checks the shape.
    const document = JSON.parse(text) as JSONWebKeySet;
    const keys = createLocalJWKSet(document);
    return document.keys.some((key) => "d" in key || "k" in key)
      ? err("it contains a private key: list public keys only")
      : ok(keys);
  } catch {
    return err('it is not a JWK Set: {"keys": [...]}');
  }
}
