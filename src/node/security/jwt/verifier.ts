import { decodeJwt, decodeProtectedHeader, errors, jwtVerify } from "jose";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { type Release, Semaphore } from "../../../core/flow/limits.ts";
import { identityIn, type JwtIdentity, type JwtRules } from "./claims.ts";
import { prefixesOf } from "./issuer.ts";
import type { KeySet, KeySource } from "./key-set.ts";

/** An issuer whose tokens are accepted. */
export type Trusted = { readonly rules: JwtRules; readonly keys: KeySource };

export type JwtPorts = {
  readonly wallTimeMs: () => number;
  /** Neither the reason nor the issuer, which is a configured one, quotes the token. */
  readonly onRejected: (why: string, issuer?: string) => void;
};

/** `overloaded`: this node cannot verify the token now, but another one may. */
export type JwtError =
  | { readonly kind: "unauthenticated"; readonly expiredAtMs?: number }
  | { readonly kind: "overloaded"; readonly limit: "jwtChecks" | "jwtKeys"; readonly max: number };

type Verdict = Result<JwtIdentity, JwtError>;

/** Asymmetric algorithms only. With HS256, anyone who has the verification key could sign. */
const algorithms = [
  ...["RS", "PS", "ES"].flatMap((family) => [256, 384, 512].map((bits) => family + bits)),
  "EdDSA",
  "Ed25519",
];
/** How far the provider's clock may be ahead, for `nbf`. It does not extend `exp`. */
const clockToleranceSeconds = 60;
/**
 * Limits on the queued verifications of each issuer. Once `all` is reached, each source may queue
 * only one.
 */
const waitingMax = { ofSource: 256, all: 2_048 };
/** The total size of an issuer's cached tokens. Beyond it the oldest are evicted. */
const cachedCharactersMax = 16 * 1024 * 1024;

/** Verifies each token with the keys and the rules of the issuer that it names, and no others. */
export class JwtVerifier {
  readonly #verifiers: readonly IssuerVerifier[];
  readonly #ports: JwtPorts;

  constructor(trusted: readonly Trusted[], ports: JwtPorts) {
    // One verification at a time, because signatures are checked on the thread pool that also
    // writes the log.
    const mutex = new Semaphore({ count: { max: 1 } });
    const prefixes = trusted.flatMap(({ rules }) => prefixesOf(rules));
    this.#verifiers = trusted.map(({ rules, keys }) => {
      const reserved = prefixes.filter((each) => each !== "" && each !== rules.principalPrefix);
      return new IssuerVerifier(rules, { ...ports, keys, mutex, reserved });
    });
    this.#ports = ports;
  }

  /**
   * A cached token never waits. Others are queued fairly by `source`, such as the client's address.
   * Never rejects.
   */
  async verify(token: string, source = ""): Promise<Verdict> {
    const cached = this.#verifiers.find((each) => each.hasCached(token));
    if (cached !== undefined) return cached.verify(token, source);
    const issuer = issuerOf(token);
    const verifier = this.#verifiers.find(({ rules }) => rules.issuer === issuer);
    if (verifier !== undefined) return verifier.verify(token, source);
    this.#ports.onRejected(
      issuer === undefined ? "it is malformed" : 'its claim "iss" is not a configured issuer',
    );
    return err({ kind: "unauthenticated" });
  }
}

type IssuerPorts = JwtPorts & {
  readonly keys: KeySource;
  readonly mutex: Semaphore;
  /** The prefixes of principals that no subject of this issuer may be. */
  readonly reserved: readonly string[];
};

class IssuerVerifier {
  readonly rules: JwtRules;
  readonly #ports: IssuerPorts;
  /** Tokens that were verified with `#cacheKeys`, oldest first. */
  readonly #cache = new Map<string, JwtIdentity>();
  #cacheKeys: KeySet | undefined;
  #cachedCharacters = 0;
  readonly #checks = new Map<string, Promise<Verdict>>();
  readonly #checksBySource = new Map<string, number>();

  constructor(rules: JwtRules, ports: IssuerPorts) {
    this.rules = rules;
    this.#ports = ports;
  }

  hasCached(token: string): boolean {
    return this.#cache.has(token);
  }

  async verify(token: string, source: string): Promise<Verdict> {
    const { keys, wallTimeMs } = this.#ports;
    const cached = keys.current === this.#cacheKeys ? this.#cache.get(token) : undefined;
    const verdict =
      cached === undefined
        ? await (this.#checks.get(token) ?? this.#begin(token, source))
        : ok(cached);
    return verdict.ok && verdict.value.expiresAtMs <= wallTimeMs()
      ? this.#rejectExpired(verdict.value.expiresAtMs)
      : verdict;
  }

  async #begin(token: string, source: string): Promise<Verdict> {
    const waiting = () => this.#checksBySource.get(source) ?? 0;
    const max = this.#checks.size < waitingMax.all ? waitingMax.ofSource : 1;
    if (waiting() >= max) return err({ kind: "overloaded", limit: "jwtChecks", max });
    const check = this.#checkJson(token, source).finally(() => {
      this.#checks.delete(token);
      if (waiting() === 1) this.#checksBySource.delete(source);
      else this.#checksBySource.set(source, waiting() - 1);
    });
    this.#checks.set(token, check);
    this.#checksBySource.set(source, waiting() + 1);
    return check;
  }

  async #checkJson(token: string, source: string): Promise<Verdict> {
    const { keys } = this.#ports;
    const first = await this.#checkExclusively(token, source);
    if (first !== "unknownKey") return first;
    const keyId = keyIdOf(token);
    if (keyId === undefined) return this.#reject("it is malformed");
    const isConclusive = (await keys.refresh?.(keyId)) ?? true;
    const second = await this.#checkExclusively(token, source);
    if (second !== "unknownKey") return second;
    // Clients do not retry a 401, so a token is rejected only if the provider is known not to have
    // its key.
    if (!isConclusive || keys.current === undefined)
      return err({ kind: "overloaded", limit: "jwtKeys", max: 0 });
    return this.#reject("its key is not among the issuer's keys, or cannot be used");
  }

  async #checkExclusively(token: string, source: string): Promise<Verdict | "unknownKey"> {
    const release = await new Promise<Release>((grant) =>
      this.#ports.mutex.enqueue({ key: source }, grant),
    );
    return this.#check(token).finally(release);
  }

  async #check(token: string): Promise<Verdict | "unknownKey"> {
    const keys = this.#ports.keys.current;
    if (keys === undefined) return "unknownKey";
    const { issuer, audience } = this.rules;
    const times = {
      currentDate: new Date(this.#ports.wallTimeMs()),
      clockTolerance: clockToleranceSeconds,
    };
    try {
      const { payload } = await jwtVerify(token, keys, {
        issuer,
        audience,
        algorithms,
        requiredClaims: ["exp"],
        ...times,
      });
      const identity = identityIn(payload, this.rules, this.#ports.reserved);
      if (!identity.ok) return this.#reject(identity.error);
      this.#addToCache(token, { keys, identity: identity.value });
      return identity;
    } catch (error) {
      // jose checks the signature first.
      if (error instanceof errors.JWTExpired)
        return this.#rejectExpired((error.payload.exp ?? 0) * 1000);
      // An error from outside jose means that a key cannot be imported. The provider may have fixed
      // it since.
      return error instanceof errors.JWKSNoMatchingKey || !(error instanceof errors.JOSEError)
        ? "unknownKey"
        : this.#reject(reasonOf(error));
    }
  }

  #addToCache(
    token: string,
    { keys, identity }: { readonly keys: KeySet; readonly identity: JwtIdentity },
  ): void {
    for (const oldest of this.#cache.keys()) {
      if (keys === this.#cacheKeys && this.#cachedCharacters < cachedCharactersMax) break;
      this.#cache.delete(oldest);
      this.#cachedCharacters -= oldest.length;
    }
    this.#cacheKeys = keys;
    if (!this.#cache.has(token)) this.#cachedCharacters += token.length;
    this.#cache.set(token, identity);
  }

  #rejectExpired(expiresAtMs: number): Verdict {
    this.#ports.onRejected("it has expired", this.rules.issuer);
    return err({ kind: "unauthenticated", expiredAtMs: Math.max(0, expiresAtMs) });
  }

  #reject(why: string): Verdict {
    this.#ports.onRejected(why, this.rules.issuer);
    return err({ kind: "unauthenticated" });
  }
}

/** The unverified `iss`. Empty if the token has none, and undefined if the token is malformed. */
function issuerOf(token: string): unknown {
  try {
    return decodeJwt(token).iss ?? "";
  } catch {
    return undefined;
  }
}

/** Empty if the token names no key, and undefined if its header is malformed. */
function keyIdOf(token: string): string | undefined {
  try {
    const { kid = "" } = decodeProtectedHeader(token);
    return typeof kid === "string" ? kid : undefined;
  } catch {
    return undefined;
  }
}

/** Avoids the error's own message, which may quote the token's header. */
function reasonOf(error: unknown): string {
  if (error instanceof errors.JWTClaimValidationFailed)
    return `its claim "${error.claim}" is missing or invalid`;
  if (error instanceof errors.JWSSignatureVerificationFailed) return "its signature is invalid";
  if (error instanceof errors.JOSEAlgNotAllowed)
    return "its algorithm is not an asymmetric signature";
  if (error instanceof errors.JWKSMultipleMatchingKeys)
    return 'several keys match it: it needs a "kid"';
  return "it is malformed";
}
