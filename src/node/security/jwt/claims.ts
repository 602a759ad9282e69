// Maps the claims of a verified JWT to a principal and its groups.
import type { JWTPayload } from "jose";
import { err, ok, type Result } from "../../../core/base/result.ts";
import type { Person } from "../../../core/machine/caller.ts";
import { displayNameBytesMax } from "../../../core/machine/limits.ts";
import type { Issuer } from "./issuer.ts";

export type JwtRules = Omit<Issuer, `keys${string}`>;

export type JwtIdentity = {
  /** The principal that the token authenticates. */
  readonly jwtPrincipal: string;
  /** Unix time. */
  readonly expiresAtMs: number;
  /** Set if the issuer has groups. */
  readonly person?: Person;
  /** Why groups are missing, as a sentence. */
  readonly groupsNote?: string;
};

const nameLengthMax = 128;

/**
 * The claims that name the client to which a token was issued: in OpenID Connect, in RFC 9068, at
 * Okta, and in Entra's v1.0 tokens.
 */
const clientClaims = ["azp", "client_id", "cid", "appid"];

/** The principal must not start with one of `reserved`. An error never quotes the token. */
export function identityIn(
  payload: JWTPayload,
  rules: JwtRules,
  reserved: readonly string[],
): Result<JwtIdentity, string> {
  const { principalClaim, principalPrefix, authorizedParties } = rules;
  const claim = claimIn(payload, principalClaim);
  const name =
    typeof claim === "string" && /^[ -~]+$/.test(claim)
      ? principalPrefix + escaped(claim)
      : undefined;
  if (name === undefined || name.length > nameLengthMax)
    return err(`its claim "${principalClaim}" is not a valid principal name`);
  const taken = reserved.find((prefix) => name.startsWith(prefix));
  if (taken !== undefined)
    return err(`its principal would start with "${taken}", which is reserved`);
  // Many providers let users enter any address.
  if (principalClaim === "email" && payload["email_verified"] !== true)
    return err('its claim "email_verified" is not true');
  // A service's token names its own client, so only a list can reject a token outright.
  const isListed = (client: unknown) =>
    client === undefined || [rules.audience, ...authorizedParties].some((one) => one === client);
  if (!isListed(payload["azp"]) && authorizedParties.length > 0)
    return err('its claim "azp" is not an authorized party');

  const identity = { jwtPrincipal: name, expiresAtMs: (payload.exp ?? 0) * 1000 };
  if (rules.groups === undefined) return ok(identity);
  const clientClaim = clientClaims.find((each) => payload[each] !== undefined);
  const { groups, ...note } =
    rules.isSignOn && clientClaim !== undefined && !isListed(payload[clientClaim])
      ? foreignGroups(clientClaim)
      : groupsIn(payload, rules.groups);
  const displayName = rules.isSignOn ? displayNameIn(payload) : null;
  return ok({ ...identity, person: { groups, displayName }, ...note });
}

type Groups = Pick<Person, "groups"> & Pick<JwtIdentity, "groupsNote">;

/** Otherwise any application at which a person signs in could act with that person's roles. */
function foreignGroups(clientClaim: string): Groups {
  return {
    groups: [],
    groupsNote: `Its groups are ignored, because its claim "${clientClaim}" names a client that is not in KEYHOLD_JWT_AUTHORIZED_PARTIES.`,
  };
}

/** Some providers send a single group as a string. */
function groupsIn(payload: JWTPayload, { claim, prefix }: NonNullable<Issuer["groups"]>): Groups {
  const value = claimIn(payload, claim);
  const names = [value]
    .flat()
    .flatMap((group) => (typeof group === "string" ? [prefix + escaped(group)] : []));
  const groups = [...new Set(names.filter((name) => name.length <= nameLengthMax))].sort();
  if (names.some((name) => name.length > nameLengthMax))
    return { groups, groupsNote: `Groups longer than ${nameLengthMax} characters are ignored.` };
  if (groups.length > 0) return { groups };

  if (claimIn(payload["_claim_names"], claim) !== undefined || payload["hasgroups"] === true)
    return {
      groups,
      groupsNote:
        "The provider left the groups out, as Entra does above 200. Have it send only the groups that are assigned to the application.",
    };
  const present = Object.keys(payload).map(escaped).join(", ").slice(0, 1_000);
  return { groups, groupsNote: `It has no groups in the claim "${claim}". It has: ${present}.` };
}

/**
 * The claim with this name, or else the nested one to which its dots lead. A name on the way may
 * have dots of its own, as in `kubernetes.io.namespace`.
 */
function claimIn(claims: unknown, path: string): unknown {
  if (typeof claims !== "object" || claims === null) return undefined;
  const entries = Object.entries(claims);
  return (
    entries.find(([name]) => name === path)?.[1] ??
    entries
      .filter(([name]) => path.startsWith(`${name}.`))
      .map(([name, inner]) => claimIn(inner, path.slice(name.length + 1)))
      .find((found) => found !== undefined)
  );
}

/**
 * Escapes characters that a principal name cannot contain, as UTF-8 bytes: `/` becomes `+2F`. `+`
 * is escaped too, so that two subjects or groups never map to one principal.
 */
function escaped(claim: string): string {
  return claim.replaceAll(/[^\w.:@-]/gu, (character) =>
    Buffer.from(character).toString("hex").toUpperCase().replaceAll(/../g, "+$&"),
  );
}

function displayNameIn(payload: JWTPayload): string | null {
  const email = payload["email_verified"] === true ? payload["email"] : undefined;
  const found = [email, payload["preferred_username"]].find(
    (name): name is string =>
      typeof name === "string" && /^[\w.@+'-]+$/.test(name) && name.length <= displayNameBytesMax,
  );
  return found ?? null;
}
