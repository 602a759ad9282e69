/**
 * This file finds out which principal a JWT names, and until when.
 */

import { errors, type JWTPayload, jwtVerify } from "jose";
import { err, ok, type Result } from "../../base/result.ts";
import { type Release, Semaphore } from "../../flow/semaphore.ts";
import type { KeySet, KeySource } from "./key-set.ts";

/** What a token must say, and how it names a principal: `principalPrefix` and then the value of `principalClaim`. */
export type JwtRules = {
  readonly issuer: string;
  readonly audience: string;
  readonly principalClaim: string;
  readonly principalPrefix: string;
};

/** `onRefused` is told why a token does not count, in words that hold nothing of it. */
export type JwtPorts = { readonly keys: KeySource; readonly wallTimeMs: () => number; readonly onRefused: (why: string) => void };

/** The principal that a token names, and the Unix time at which it ends. */
export type Vouched = { readonly vouched: string; readonly expiresAtMs: number };

/** Why a token names nobody. `overloaded`: this node cannot tell now, and another one may. */
export type JwtRefusal =
  | { readonly kind: "unauthenticated" }
  | { readonly kind: "overloaded"; readonly limit: "jwtChecks" | "jwtKeys"; readonly max: number };

type Verdict = Result<Vouched, JwtRefusal>;

/** No HS256 and its like: whoever has the public key could sign with it. */
const algorithms = [...["RS", "PS", "ES"].flatMap((family) => [256, 384, 512].map((bits) => family + bits)), "EdDSA", "Ed25519"];
/** By so much the clock of the provider may be ahead (`nbf`). The end of a token is not extended. */
const clockToleranceSeconds = 60;
/** Tokens that wait for their check: of one source, and of all, beyond which a source may have only one. */
const waitingMax = { ofSource: 256, all: 2_048 };
/** Of all tokens that are remembered; beyond it the oldest is checked again. */
const knownCharactersMax = 16 * 1024 * 1024;
const nameLengthMax = 128;

/** Verifies the tokens of one provider. */
export class JwtVerifier {
  readonly #rules: JwtRules;
  readonly #ports: JwtPorts;
  /** Tokens that `#knownKeys` have signed, oldest first. */
  readonly #known = new Map<string, Vouched>();
  #knownKeys: KeySet | undefined;
  #knownCharacters = 0;
  /** One check at a time: signatures are checked by the threads that also write the log. */
  readonly #mutex = new Semaphore({ count: { max: 1 } });
  readonly #checks = new Map<string, Promise<Verdict>>();
  readonly #checksBySource = new Map<string, number>();

  constructor(rules: JwtRules, ports: JwtPorts) {
    this.#rules = rules;
    this.#ports = ports;
  }

  /** Never rejects. A token that was verified before waits for nothing; the others take turns by `source`, such as their address. */
  async verify(token: string, source = ""): Promise<Verdict> {
    const { keys, wallTimeMs } = this.#ports;
    const known = keys.current === this.#knownKeys ? this.#known.get(token) : undefined;
    const verdict = known === undefined ? await (this.#checks.get(token) ?? this.#begin(token, source)) : ok(known);
    return verdict.ok && verdict.value.expiresAtMs <= wallTimeMs() ? this.#refuse("it has expired") : verdict;
  }

  async #begin(token: string, source: string): Promise<Verdict> {
    const waiting = () => this.#checksBySource.get(source) ?? 0;
    const max = this.#checks.size < waitingMax.all ? waitingMax.ofSource : 1;
    if (waiting() >= max) return err({ kind: "overloaded", limit: "jwtChecks", max });
    const check = this.#checkInTurn(token, source).finally(() => {
      this.#checks.delete(token);
      if (waiting() === 1) this.#checksBySource.delete(source);
      else this.#checksBySource.set(source, waiting() - 1);
    });
    this.#checks.set(token, check);
    this.#checksBySource.set(source, waiting() + 1);
    return check;
  }

  async #checkInTurn(token: string, source: string): Promise<Verdict> {
    const { keys } = this.#ports;
    const first = await this.#checkExclusively(token, source);
    if (first !== "unknownKey") return first;
    await keys.refresh?.();
    if (keys.current === undefined) return err({ kind: "overloaded", limit: "jwtKeys", max: 0 });
    const second = await this.#checkExclusively(token, source);
    return second === "unknownKey" ? this.#refuse("its key is not among KEYHOLD_JWT_KEYS, or cannot be used") : second;
  }

  async #checkExclusively(token: string, source: string): Promise<Verdict | "unknownKey"> {
    const release = await new Promise<Release>((grant) => this.#mutex.enqueue({ key: source }, grant));
    return this.#check(token).finally(release);
  }

  async #check(token: string): Promise<Verdict | "unknownKey"> {
    const keys = this.#ports.keys.current;
    if (keys === undefined) return "unknownKey";
    const { issuer, audience } = this.#rules;
    const times = { currentDate: new Date(this.#ports.wallTimeMs()), clockTolerance: clockToleranceSeconds };
    try {
      const { payload } = await jwtVerify(token, keys, { issuer, audience, algorithms, requiredClaims: ["exp"], ...times });
      const verdict = this.#principalIn(payload);
      if (verdict.ok) this.#remember(token, { keys, vouched: verdict.value });
      return verdict;
    } catch (error) {
      // What is no error of the library comes from a key that cannot be imported, and the provider may have mended that.
      return error instanceof errors.JWKSNoMatchingKey || !(error instanceof errors.JOSEError)
        ? "unknownKey"
        : this.#refuse(reasonOf(error));
    }
  }

  #principalIn(payload: JWTPayload): Verdict {
    const { principalClaim, principalPrefix } = this.#rules;
    const claim = payload[principalClaim];
    const name = typeof claim === "string" && /^[ -~]+$/.test(claim) ? principalPrefix + escaped(claim) : undefined;
    if (name === undefined || name.length > nameLengthMax)
      return this.#refuse(`its claim "${principalClaim}" is not a valid principal name`);
    // Many providers let users enter any address.
    if (principalClaim === "email" && payload["email_verified"] !== true)
      return this.#refuse('its claim "email_verified" is not true');
    return ok({ vouched: name, expiresAtMs: (payload.exp ?? 0) * 1000 });
  }

  #remember(token: string, { keys, vouched }: { readonly keys: KeySet; readonly vouched: Vouched }): void {
    for (const oldest of this.#known.keys()) {
      if (keys === this.#knownKeys && this.#knownCharacters < knownCharactersMax) break;
      this.#known.delete(oldest);
      this.#knownCharacters -= oldest.length;
    }
    this.#knownKeys = keys;
    if (!this.#known.has(token)) this.#knownCharacters += token.length;
    this.#known.set(token, vouched);
  }

  #refuse(why: string): Verdict {
    this.#ports.onRefused(why);
    return err({ kind: "unauthenticated" });
  }
}

/** Writes what no name of a principal has as `+` and its code: `/` is `+2F`. So is `+` itself, or two subjects could be one principal. */
function escaped(claim: string): string {
  return claim.replaceAll(/[^\w.:@-]/g, (character) => `+${character.charCodeAt(0).toString(16).toUpperCase()}`);
}

/** Not the message of the error, which may quote the token's header. */
function reasonOf(error: unknown): string {
  if (error instanceof errors.JWTExpired) return "it has expired";
  if (error instanceof errors.JWTClaimValidationFailed) return `its claim "${error.claim}" is missing or invalid`;
  if (error instanceof errors.JWSSignatureVerificationFailed) return "its signature is invalid";
  if (error instanceof errors.JOSEAlgNotAllowed) return "its algorithm is not an asymmetric signature";
  if (error instanceof errors.JWKSMultipleMatchingKeys) return 'several keys match it: it needs a "kid"';
  return "it is malformed";
}
