import { hash } from "node:crypto";

/** `khk_`, the token ID, and 256 random bits in base64url. */
const tokenPattern = /^khk_([0-9a-z]{1,64})_([\w-]{43})$/;

export function tokenText(id: string, secret: string): string {
  return `khk_${id}_${secret}`;
}

/** Returns undefined if the token is malformed. */
export function partsOfToken(
  token: string,
): { readonly id: string; readonly secret: string } | undefined {
  const [, id, secret] = tokenPattern.exec(token) ?? [];
  return id === undefined || secret === undefined ? undefined : { id, secret };
}

/**
 * The stored form of a token's secret. With 256 random bits, a fast hash is as safe as a slow one.
 */
export function digestOf(secret: string): string {
  return hash("sha256", secret, "base64url");
}
