/** Whose tokens a node accepts, and the principals that they stand for. */
export type Issuer = {
  readonly issuer: string;
  readonly audience: string;
  /** A path or a URL. */
  readonly keys: string;
  /** The bearer token and the CA for a URL. Empty if it needs none. */
  readonly keysTokenFile: string;
  readonly keysCaFile: string;
  readonly principalClaim: string;
  readonly principalPrefix: string;
  /** The claim that lists groups, and the prefix of their principals. */
  readonly groups?: { readonly claim: string; readonly prefix: string };
  /**
   * The accepted values of `azp`, besides the audience. Empty accepts all, but with single sign-on
   * only these clients and the audience get roles from groups.
   */
  readonly authorizedParties: readonly string[];
  /** Whether people sign in with this issuer. */
  readonly isSignOn: boolean;
};

/** The prefixes of the principals that an issuer's tokens can name. */
export function prefixesOf(issuer: Pick<Issuer, "principalPrefix" | "groups">): readonly string[] {
  const { principalPrefix, groups } = issuer;
  return groups === undefined ? [principalPrefix] : [principalPrefix, groups.prefix];
}
