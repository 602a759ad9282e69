/** The settings of JWT issuers, and the rules that keep their principals apart. */

import { err, ok, type Result } from "../../core/base/result.ts";
import { groupPrefix } from "../../core/machine/caller.ts";
import { isFields } from "../formats/reading.ts";
import { type Issuer, prefixesOf } from "../security/jwt/issuer.ts";
import { isSecureUrl } from "../security/jwt/sign-on-settings.ts";
import { type OptionName, options } from "./options.ts";
import { maskedUrl, quoted } from "./quoted.ts";

type Values = {
  readonly [Name in Extract<OptionName, `jwt${string}` | `oidc${string}`>]: string;
};
/** A setting, and what is wrong with it. */
type Rejection = readonly [OptionName, string];

const issuersMax = 16;
const { jwtIssuer: word, jwtPrincipalClaim: claim, encryptionKeyFile: file } = options;
/** The fields of an entry in `jwtExtraIssuers`. */
const fields = {
  issuer: word,
  audience: word,
  keys: options.jwtKeys,
  keysTokenFile: file,
  keysCaFile: file,
  principalClaim: claim,
  principalPrefix: options.jwtPrincipalPrefix,
  groupsClaim: claim,
  authorizedParties: options.jwtAuthorizedParties,
};
type Entry = { [Name in keyof typeof fields]?: string };

/** The main issuer, if there is one, and then the extra ones. */
export function issuersOf(values: Values): Result<readonly Issuer[], Rejection> {
  const rejection = values.oidcScopes === "" ? undefined : signOnError(values);
  if (rejection !== undefined) return err(rejection);
  const main = values.jwtIssuer === "" ? [] : [mainIssuer(values)];
  if (values.jwtExtraIssuers === "") return ok(main);

  const extra = parseIssuers(values.jwtExtraIssuers);
  if (!extra.ok) return err(["jwtExtraIssuers", extra.error]);
  const issuers = [...main, ...extra.value];
  const conflict = conflictAmong(issuers);
  return conflict === undefined ? ok(issuers) : err(["jwtExtraIssuers", conflict]);
}

/** Each person must be exactly one principal, and never a group or one that uses tokens. */
function signOnError(values: Values): Rejection | undefined {
  const { jwtIssuer, jwtPrincipalClaim, jwtPrincipalPrefix: prefix } = values;
  if (!isSecureUrl(jwtIssuer))
    return ["jwtIssuer", "must be an https URL (http on loopback) for single sign-on"];
  if (jwtPrincipalClaim !== "sub")
    return [
      "jwtPrincipalClaim",
      "must be sub for single sign-on, because other claims can change or pass to another person",
    ];
  if (!prefix.endsWith(":") || prefix.startsWith(groupPrefix))
    return [
      "jwtPrincipalPrefix",
      `must end with a colon and not start with ${groupPrefix} for single sign-on, so that a person cannot pass for another principal`,
    ];
  if (values.oidcClientSecret !== "" && values.oidcClientSecretFile !== "")
    return ["oidcClientSecretFile", "cannot be combined with oidcClientSecret. Set only one"];
  return undefined;
}

function mainIssuer(values: Values): Issuer {
  const isSignOn = values.oidcScopes !== "";
  return {
    issuer: values.jwtIssuer,
    audience: values.jwtAudience,
    keys: values.jwtKeys,
    keysTokenFile: "",
    keysCaFile: "",
    principalClaim: values.jwtPrincipalClaim,
    principalPrefix: values.jwtPrincipalPrefix,
    ...(isSignOn && { groups: { claim: values.oidcGroupsClaim, prefix: groupPrefix } }),
    authorizedParties: wordsOf(values.jwtAuthorizedParties),
    isSignOn,
  };
}

function wordsOf(text = ""): readonly string[] {
  return text.split(/[ ,]+/).filter((each) => each !== "");
}

function parseIssuers(text: string): Result<readonly Issuer[], string> {
  let list: unknown;
  try {
    list = JSON.parse(text);
  } catch {
    return err(`is not valid JSON. It must be ${options.jwtExtraIssuers.bound}`);
  }
  if (!Array.isArray(list)) return err(`must be ${options.jwtExtraIssuers.bound}`);
  if (list.length > issuersMax)
    return err(`has ${list.length} entries; the limit is ${issuersMax}`);
  const issuers: Issuer[] = [];
  for (const [i, given] of list.entries()) {
    const entry = parseEntry(given);
    const issuer = entry.ok ? extraIssuer(entry.value) : entry;
    if (!issuer.ok) return err(`entry ${i + 1} ${issuer.error}`);
    issuers.push(issuer.value);
  }
  return ok(issuers);
}

function parseEntry(given: unknown): Result<Entry, string> {
  if (!isFields(given)) return err("is not a map of field names to values");
  const entry: Entry = {};
  for (const [key, raw] of Object.entries(given)) {
    if (!Object.hasOwn(fields, key))
      return err(`has the unknown field ${key}. The fields are ${Object.keys(fields).join(", ")}`);
    const name = key as keyof Entry;
    const isList =
      name === "authorizedParties" &&
      Array.isArray(raw) &&
      raw.every((each) => typeof each === "string");
    const value = isList ? raw.join(" ") : raw;
    if (typeof value !== "string" || !fields[name].pattern.test(value.trim()))
      return err(`has ${name} ${quoted(raw)}, which is not ${fields[name].bound}`);
    entry[name] = value.trim();
  }
  return ok(entry);
}

function extraIssuer(entry: Entry): Result<Issuer, string> {
  const { issuer, audience, keys, principalPrefix, groupsClaim } = entry;
  const { keysTokenFile = "", keysCaFile = "", principalClaim = "sub" } = entry;
  if (!issuer || !audience || !keys || principalPrefix === undefined)
    return err("needs issuer, audience, keys and principalPrefix");
  if (keysTokenFile + keysCaFile !== "" && !isSecureUrl(keys))
    return err("has keysTokenFile or keysCaFile, so its keys must be a URL");
  // Not under `group:`, because the groups of single sign-on can have any name there.
  const prefix = `group-${principalPrefix}`;
  return ok({
    issuer,
    audience,
    keys,
    keysTokenFile,
    keysCaFile,
    principalClaim,
    principalPrefix,
    ...(groupsClaim !== undefined && { groups: { claim: groupsClaim, prefix } }),
    authorizedParties: wordsOf(entry.authorizedParties),
    isSignOn: false,
  });
}

/** An empty prefix overlaps all others, so the verifier keeps its subjects out of them instead. */
function conflictAmong(issuers: readonly Issuer[]): string | undefined {
  const urls = issuers.map(({ issuer }) => issuer);
  const twice = urls.find((url, i) => urls.indexOf(url) !== i);
  if (twice !== undefined)
    return `the issuer ${maskedUrl(twice)} is configured twice, so one subject could be two principals. Remove one`;
  const prefixes = issuers.flatMap((each) =>
    prefixesOf(each).map((prefix) => ({
      prefix,
      shown: `"${prefix}" of ${maskedUrl(each.issuer)}`,
    })),
  );
  for (const outer of prefixes) {
    const inner = prefixes.find(
      (other) =>
        other !== outer &&
        (outer.prefix === "" ? other.prefix === "" : other.prefix.startsWith(outer.prefix)),
    );
    if (inner !== undefined)
      return `the prefix ${inner.shown} starts with the prefix ${outer.shown}, so one could act as the other's principals. Change a principalPrefix`;
  }
  return undefined;
}
