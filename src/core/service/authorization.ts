import { Buffer } from "node:buffer";
import { timingSafeEqual } from "node:crypto";
import { err, ok, type Result } from "../base/result.ts";
import { Semaphore } from "../flow/limits.ts";
import {
  type AccessError,
  type Caller,
  type Credential,
  isTrusted,
  type Permission,
  type Permissions,
  type PrincipalCaller,
} from "../machine/caller.ts";
import type { CommandBody, HolderCommand } from "../machine/command.ts";
import { commandPermissions } from "../machine/commands/table.ts";
import { authorize, checkPermissions } from "../machine/identity/authorize.ts";
import { clusterPermissions } from "../machine/identity/permissions.ts";
import { groupsPerPersonMax } from "../machine/limits.ts";
import { hasUsableTarget } from "../machine/reads/lookups.ts";
import { readMeta } from "../machine/state/meta.ts";
import type { TableReader } from "../machine/state/tables.ts";
import type { Driver } from "../replica/driver.ts";
import type { Clock } from "../replica/ports.ts";
import type { ReadIndexResult } from "../replica/read-index.ts";
import { contained } from "./contained.ts";
import { type ExpiringToken, ExpiringTokens } from "./expiring-tokens.ts";
import { type Overloaded, overloaded, releasing } from "./pending-limits.ts";
import { digestOf, partsOfToken } from "./tokens.ts";
import type { CallOptions, Proof, ServiceError, Unavailable } from "./types.ts";

/**
 * Compared against when the token does not exist, so that an unknown ID takes as long as a wrong
 * secret.
 */
const dummyDigest = digestOf("");

/** A permission check stays valid until identity data changes or the credential expires. */
export type Validity = { readonly identityIndex: number; readonly untilMs: number };

/** The size of the token cache, about 10 MB. It is cleared when it is full. */
const cachedCallersMax = 20_000;

/** Limits the denials that are waiting for confirmation. */
const confirmationsMax = overloaded("refusalsAtOnceMax", 256);

/** Why a denial could not be confirmed. */
type Unconfirmed = Extract<
  Unavailable,
  { readonly kind: "noLeader" | "shuttingDown" | "overloaded" }
>;
type ClusterChangeDenied =
  | AccessError
  | { readonly kind: "shuttingDown" }
  | { readonly kind: "notLeader"; readonly leaderId: null };

/**
 * Authenticates callers and checks their permissions against this node's applied state.
 *
 * That state can lag: a token or role may just have been created through another node. So a denial
 * is final only after a ReadIndex has confirmed that the node is up to date. A grant needs no
 * confirmation, because apply authorizes every command again.
 */
export class Authorizer {
  /** Callers by token, as of identity index `#callersIndex`. */
  readonly #callers = new Map<string, PrincipalCaller>();
  #callersIndex = 0;
  readonly #known = new WeakMap<Caller, Validity & { readonly granted: Permissions }>();
  readonly #tables: TableReader;
  readonly #expiring: ExpiringTokens;
  readonly #driver: Pick<Driver, "readIndex">;
  readonly #clock: Clock;
  /** Separate from the limit on reads, so that a flood of unknown tokens cannot crowd out reads. */
  readonly #confirmations = new Semaphore({ count: confirmationsMax });
  /** Separate again, so that rate-limited callers cannot crowd out those confirmations. */
  readonly #catchingUp = new Semaphore({ count: confirmationsMax });

  constructor(driver: Pick<Driver, "tables" | "readIndex">, clock: Clock) {
    this.#tables = driver.tables;
    this.#expiring = new ExpiringTokens(driver.tables);
    this.#driver = driver;
    this.#clock = clock;
  }

  /** Returns the caller's permissions if they include all the required ones. */
  granted(caller: Caller, required: readonly Permission[]): Result<Permissions, AccessError> {
    const known = this.#known.get(caller);
    if (known !== undefined && this.isValid(known)) {
      this.#noteUse(caller, known);
      return checkPermissions(known.granted, required);
    }
    const validity = this.validityOf(caller);
    this.#noteUse(caller, validity);
    const wallTimeMs = this.#clock.wallTimeMs();
    const found = authorize(this.#tables, { caller, required: [], wallTimeMs });
    if (!found.ok)
      return validity.untilMs <= wallTimeMs
        ? err({ kind: "unauthenticated", expiredAtMs: validity.untilMs })
        : found;
    this.#known.set(caller, { ...validity, granted: found.value });
    return checkPermissions(found.value, required);
  }

  #noteUse(caller: Caller, { untilMs }: Validity): void {
    if (untilMs === Number.POSITIVE_INFINITY || caller.kind !== "principal") return;
    if (caller.credential.kind === "token")
      this.#expiring.noteUse(caller.credential.id, untilMs, this.#clock.wallTimeMs());
  }

  /** See `KeyholdService.expiringTokens`. */
  expiringTokens(): readonly ExpiringToken[] {
    return this.#expiring.list(this.#clock.wallTimeMs());
  }

  /** Checks against this node's state only. */
  allows(caller: Caller, command: CommandBody): boolean {
    return isTrusted(caller) || this.granted(caller, commandPermissions(command)).ok;
  }

  /**
   * Like `allows`, but confirms a denial. Fails with `noLeader` if that has used up the timeout.
   */
  async authorize(
    command: CommandBody,
    options: CallOptions,
  ): Promise<Result<Permissions, ServiceError>> {
    const deadlineMs = this.#clock.monotonicMs() + options.timeoutMs;
    const required = commandPermissions(command);
    const granted = await this.confirmed(options, () => this.granted(options.caller, required));
    const isTooLate = granted.ok && this.#clock.monotonicMs() >= deadlineMs;
    return isTooLate ? err({ kind: "noLeader" }) : granted;
  }

  /**
   * Runs `check`. If that fails, runs it again after this node has applied everything that was
   * committed before.
   */
  confirmed<Value>(
    options: { readonly timeoutMs: number },
    check: () => Result<Value, AccessError>,
  ): Promise<Result<Value, AccessError | Unconfirmed>> {
    const found = check();
    return found.ok
      ? Promise.resolve(found)
      : this.#afterReadIndex(this.#confirmations, options, check);
  }

  /** See `KeyholdService.catchUp`. */
  catchUp(options: { readonly timeoutMs: number }): Promise<Result<null, ServiceError>> {
    return this.#afterReadIndex(this.#catchingUp, options, () => ok(null));
  }

  /** See `KeyholdService.isNoOp`. */
  isNoOp(command: HolderCommand, caller: Caller): boolean {
    const granted = this.granted(caller, []);
    return granted.ok && !hasUsableTarget(this.#tables, command, granted.value);
  }

  #afterReadIndex<Value>(
    semaphore: Semaphore<Overloaded>,
    { timeoutMs }: { readonly timeoutMs: number },
    check: () => Result<Value, AccessError>,
  ): Promise<Result<Value, AccessError | Unconfirmed>> {
    const permit = semaphore.tryAcquire();
    if (!permit.ok) return Promise.resolve(permit);
    return new Promise((settled, failed) => {
      const [resolve, reject] = [releasing(permit.value, settled), releasing(permit.value, failed)];
      const settle = contained(
        (end: ReadIndexResult) => resolve(end.kind === "ready" ? check() : err(end)),
        reject,
      );
      this.#driver.readIndex({ deadlineMs: this.#clock.monotonicMs() + timeoutMs, settle });
    });
  }

  /**
   * A denial that cannot be confirmed is reported as `notLeader`, because no leader could make the
   * change either.
   */
  async mayChangeCluster(options: CallOptions): Promise<Result<Permissions, ClusterChangeDenied>> {
    const found = await this.confirmed(options, () =>
      this.granted(options.caller, clusterPermissions("manage")),
    );
    if (found.ok) return found;
    const { error } = found;
    return err(
      error.kind === "noLeader" || error.kind === "overloaded"
        ? { kind: "notLeader", leaderId: null }
        : error,
    );
  }

  /** See `KeyholdService.identify`. */
  identify(
    proof: Proof,
    options: { readonly timeoutMs: number },
  ): Promise<Result<Caller, ServiceError>> {
    if (typeof proof !== "string") return this.confirmed(options, () => this.#verified(proof));
    const check = () => this.callerOf(proof);
    const found = check();
    return found.ok || !this.#mayBeNew(proof)
      ? Promise.resolve(found)
      : this.confirmed(options, check);
  }

  #verified(proof: Exclude<Proof, string>): Result<Caller, AccessError> {
    const caller: Caller =
      "certified" in proof
        ? { kind: "principal", name: proof.certified, credential: { kind: "certificate" } }
        : { kind: "principal", name: proof.jwtPrincipal, credential: this.#credentialOf(proof) };
    const granted = this.granted(caller, []);
    return granted.ok ? ok(caller) : granted;
  }

  /**
   * Until every member can read a person in a command, the JWT names only its own principal. Groups
   * that are not stored are left out, because a person can be in hundreds.
   */
  #credentialOf({ expiresAtMs, person }: Extract<Proof, { jwtPrincipal: string }>): Credential {
    if (person === undefined) return { kind: "jwt", expiresAtMs };
    const groups = person.groups
      .filter((group) => this.#tables.get("principals", group) !== undefined)
      .slice(0, groupsPerPersonMax);
    return { kind: "signOn", expiresAtMs, groups, displayName: person.displayName };
  }

  /** Whether the token is well-formed but unknown, and so may just have been created. */
  #mayBeNew(token: string): boolean {
    const id = partsOfToken(token)?.id;
    return id !== undefined && this.#tables.get("tokens", id) === undefined;
  }

  /** Authenticates a token against this node's state only. */
  callerOf(token: string): Result<Caller, AccessError> {
    const { identityIndex } = readMeta(this.#tables);
    if (identityIndex !== this.#callersIndex || this.#callers.size >= cachedCallersMax)
      this.#callers.clear();
    this.#callersIndex = identityIndex;
    const known = this.#callers.get(token);
    const found = known === undefined ? this.#lookUp(token) : ok(known);
    const granted = found.ok ? this.granted(found.value, []) : found;
    return granted.ok ? found : granted;
  }

  #lookUp(token: string): Result<PrincipalCaller, AccessError> {
    const { id, secret } = partsOfToken(token) ?? { id: "", secret: "" };
    const record = id === "" ? undefined : this.#tables.get("tokens", id);
    const matches = timingSafeEqual(
      Buffer.from(digestOf(secret)),
      Buffer.from(record?.digest ?? dummyDigest),
    );
    if (record === undefined || !matches) return err({ kind: "unauthenticated" });
    const caller: PrincipalCaller = {
      kind: "principal",
      name: record.principal,
      credential: { kind: "token", id },
    };
    this.#callers.set(token, caller);
    return ok(caller);
  }

  /** Call it before checking permissions, to record how long the result stays valid. */
  validityOf(caller: Caller): Validity {
    const credential = caller.kind === "principal" ? caller.credential : undefined;
    const token =
      credential?.kind === "token" ? this.#tables.get("tokens", credential.id) : undefined;
    const expiresAtMs =
      credential?.kind === "jwt" || credential?.kind === "signOn"
        ? credential.expiresAtMs
        : token?.expiresAtMs;
    return {
      identityIndex: readMeta(this.#tables).identityIndex,
      untilMs: expiresAtMs ?? Number.POSITIVE_INFINITY,
    };
  }

  isValid({ identityIndex, untilMs }: Validity): boolean {
    return (
      identityIndex === readMeta(this.#tables).identityIndex && this.#clock.wallTimeMs() < untilMs
    );
  }
}
