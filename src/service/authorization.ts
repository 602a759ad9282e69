/**
 * This file says what callers may do now, by the newest state of this node, and finds out who a token belongs to.
 */

import { Buffer } from "node:buffer";
import { hash, timingSafeEqual } from "node:crypto";
import { err, ok, type Result } from "../base/result.ts";
import { Semaphore } from "../flow/semaphore.ts";
import {
  type AccessRefusal,
  type Caller,
  isTrusted,
  type Permission,
  type PrincipalCaller,
  type Rights,
} from "../machine/caller.ts";
import type { CommandBody, HolderCommand } from "../machine/command.ts";
import { commandPermissions } from "../machine/commands/table.ts";
import { authorize, checkPermissions } from "../machine/identity/authorize.ts";
import { clusterPermissions } from "../machine/identity/permissions.ts";
import { namesUsable } from "../machine/reads/lookups.ts";
import { readMeta } from "../machine/state/meta.ts";
import type { TableReader } from "../machine/state/tables.ts";
import type { Driver } from "../replica/driver.ts";
import type { Clock } from "../replica/ports.ts";
import type { ReadIndexResult } from "../replica/read-index.ts";
import { contained } from "./contained.ts";
import { type Overloaded, overloaded, releasing } from "./pending-limits.ts";
import type { CallOptions, Proof, ServiceError, Unavailable } from "./types.ts";

/** `khk_`, the id of the token, and 256 random bits as base64url. */
const tokenForm = /^khk_([0-9a-z]{1,64})_([\w-]{43})$/;
/** Compared with when there is no such token, so that an unknown id takes as long as a wrong secret. */
const noDigest = digestOf("");

/** The text of a token, which only its owner keeps. */
export function tokenText(id: string, secret: string): string {
  return `khk_${id}_${secret}`;
}

/** The parts of a token; undefined when it is none. */
export function partsOfToken(token: string): { readonly id: string; readonly secret: string } | undefined {
  const [, id, secret] = tokenForm.exec(token) ?? [];
  return id === undefined || secret === undefined ? undefined : { id, secret };
}

/** What is kept of the secret in a token. It has 256 random bits, so a fast digest is as good as a slow one. */
export function digestOf(secret: string): string {
  return hash("sha256", secret, "base64url");
}

/** How long a look at the rights of a caller counts: until identity changes, or its token expires. */
export type Checked = { readonly identityIndex: number; readonly untilMs: number };

/** Callers that are remembered, with their tokens: some 10 MB. Beyond it they are looked up anew. */
const knownMax = 20_000;

/** Refusals that wait at a time until they are certain. */
const doubtsMax = overloaded("refusalsAtOnceMax", 256);

/** Why it could not be found out whether a refusal counts. */
type Doubt = Extract<Unavailable, { readonly kind: "noLeader" | "shuttingDown" | "overloaded" }>;
/** Why this node does not begin to change the cluster for a caller. */
type NotBegun = AccessRefusal | { readonly kind: "shuttingDown" } | { readonly kind: "notLeader"; readonly leaderId: null };

/** The rights of callers on one node. */
export class Authorizer {
  /** By their tokens, as they were at `#callersIndex`, so that a request of somebody known costs next to nothing. */
  readonly #callers = new Map<string, PrincipalCaller>();
  #callersIndex = 0;
  readonly #known = new WeakMap<Caller, Checked & { readonly rights: Rights }>();
  readonly #tables: TableReader;
  readonly #driver: Pick<Driver, "readIndex">;
  readonly #clock: Clock;
  /** Its own: whoever sends tokens that nobody knows takes no room from the reads of others. */
  readonly #doubts = new Semaphore({ count: doubtsMax });
  /** And whoever is beyond its budget takes none from those. */
  readonly #catchingUp = new Semaphore({ count: doubtsMax });

  constructor(driver: Pick<Driver, "tables" | "readIndex">, clock: Clock) {
    this.#tables = driver.tables;
    this.#driver = driver;
    this.#clock = clock;
  }

  /** The rights of the caller, if they cover all that is touched. */
  rights(caller: Caller, touches: readonly Permission[]): Result<Rights, AccessRefusal> {
    const known = this.#known.get(caller);
    if (known !== undefined && this.stillCounts(known)) return checkPermissions(known.rights, touches);
    const checked = this.checkedNow(caller);
    const found = authorize(this.#tables, { caller, required: [], wallTimeMs: this.#clock.wallTimeMs() });
    if (!found.ok) return found;
    this.#known.set(caller, { ...checked, rights: found.value });
    return checkPermissions(found.value, touches);
  }

  /** Whether the caller may ask for a command, by this node's state. */
  allows(caller: Caller, command: CommandBody): boolean {
    return isTrusted(caller) || this.rights(caller, commandPermissions(command)).ok;
  }

  /** Goes on with a command that the caller may ask for, in the time that is left. Apply checks it again. */
  whenAllowed<Value, Options extends CallOptions>(
    command: CommandBody,
    options: Options,
    goOn: (options: Options) => Promise<Result<Value, ServiceError>>,
  ): Promise<Result<Value, ServiceError>> {
    if (isTrusted(options.caller)) return goOn(options);
    const touches = commandPermissions(command);
    const look = () => this.rights(options.caller, touches);
    if (look().ok) return goOn(options);
    const deadlineMs = this.#clock.monotonicMs() + options.timeoutMs;
    return this.caughtUp(options, look).then((rights) => {
      if (!rights.ok) return rights;
      const timeoutMs = deadlineMs - this.#clock.monotonicMs();
      return timeoutMs > 0 ? goOn({ ...options, timeoutMs }) : err({ kind: "noLeader" });
    });
  }

  /** As `whenAllowed`, for a command that is never applied: it is judged again by the state that it was answered from. */
  async whileAllowed<Value>(
    command: CommandBody,
    options: CallOptions,
    goOn: (options: CallOptions) => Promise<Result<Value, ServiceError>>,
  ): Promise<Result<Value, ServiceError>> {
    const answer = await this.whenAllowed(command, options, goOn);
    const rights = this.rights(options.caller, commandPermissions(command));
    // A refusal that is not certain yet must not take the place of the reason why it is not.
    return rights.ok || (!answer.ok && answer.error.kind !== "schemaViolation") ? answer : rights;
  }

  /**
   * What `look` finds in the state of this node. A refusal counts only once the node has everything that was committed before: the token or
   * the role may have been made a moment ago, through another node.
   */
  caughtUp<Value>(
    options: { readonly timeoutMs: number },
    look: () => Result<Value, AccessRefusal>,
  ): Promise<Result<Value, AccessRefusal | Doubt>> {
    const found = look();
    return found.ok ? Promise.resolve(found) : this.#afterReadIndex(this.#doubts, options, look);
  }

  /** See `KeyholdService.catchUp`. */
  catchUp(options: { readonly timeoutMs: number }): Promise<Result<null, ServiceError>> {
    return this.#afterReadIndex(this.#catchingUp, options, () => ok(null));
  }

  /** See `KeyholdService.isNoOp`. */
  isNoOp(command: HolderCommand, caller: Caller): boolean {
    const rights = this.rights(caller, []);
    return rights.ok && !namesUsable(this.#tables, command, rights.value);
  }

  #afterReadIndex<Value>(
    semaphore: Semaphore<Overloaded>,
    { timeoutMs }: { readonly timeoutMs: number },
    look: () => Result<Value, AccessRefusal>,
  ): Promise<Result<Value, AccessRefusal | Doubt>> {
    const permit = semaphore.tryAcquire();
    if (!permit.ok) return Promise.resolve(permit);
    return new Promise((settled, failed) => {
      const [resolve, reject] = [releasing(permit.value, settled), releasing(permit.value, failed)];
      const settle = contained((end: ReadIndexResult) => resolve(end.kind === "ready" ? look() : err(end)), reject);
      this.#driver.readIndex({ deadlineMs: this.#clock.monotonicMs() + timeoutMs, settle });
    });
  }

  /** Whether the caller may change the cluster. Where that cannot be found out there is no leader to change it either. */
  async mayChangeCluster(options: CallOptions): Promise<Result<Rights, NotBegun>> {
    const found = await this.caughtUp(options, () => this.rights(options.caller, clusterPermissions("change")));
    if (found.ok) return found;
    const { error } = found;
    return err(error.kind === "noLeader" || error.kind === "overloaded" ? { kind: "notLeader", leaderId: null } : error);
  }

  /** Whose proof it is, once that is certain. */
  identify(proof: Proof, options: { readonly timeoutMs: number }): Promise<Result<Caller, ServiceError>> {
    if (typeof proof !== "string") return this.caughtUp(options, () => this.#verified(proof));
    const look = () => this.callerOf(proof);
    const found = look();
    return found.ok || !this.#mayBeNew(proof) ? Promise.resolve(found) : this.caughtUp(options, look);
  }

  #verified(proof: Exclude<Proof, string>): Result<Caller, AccessRefusal> {
    const caller: Caller =
      "certified" in proof
        ? { kind: "principal", name: proof.certified, credential: { kind: "certificate" } }
        : { kind: "principal", name: proof.vouched, credential: { kind: "jwt", expiresAtMs: proof.expiresAtMs } };
    const rights = this.rights(caller, []);
    return rights.ok ? ok(caller) : rights;
  }

  /** Whether this node knows nothing of a token that could have been created a moment ago. */
  #mayBeNew(token: string): boolean {
    const id = partsOfToken(token)?.id;
    return id !== undefined && this.#tables.get("tokens", id) === undefined;
  }

  /** Whose token it is. */
  callerOf(token: string): Result<Caller, AccessRefusal> {
    const { identityIndex } = readMeta(this.#tables);
    if (identityIndex !== this.#callersIndex || this.#callers.size >= knownMax) this.#callers.clear();
    this.#callersIndex = identityIndex;
    const known = this.#callers.get(token);
    const found = known === undefined ? this.#lookUp(token) : ok(known);
    const rights = found.ok ? this.rights(found.value, []) : found;
    return rights.ok ? found : rights;
  }

  #lookUp(token: string): Result<PrincipalCaller, AccessRefusal> {
    const { id, secret } = partsOfToken(token) ?? { id: "", secret: "" };
    const record = id === "" ? undefined : this.#tables.get("tokens", id);
    const isRight = timingSafeEqual(Buffer.from(digestOf(secret)), Buffer.from(record?.digest ?? noDigest));
    if (record === undefined || !isRight) return err({ kind: "unauthenticated" });
    const caller: PrincipalCaller = { kind: "principal", name: record.principal, credential: { kind: "token", id } };
    this.#callers.set(token, caller);
    return ok(caller);
  }

  /** To be called with a look at rights, before it. */
  checkedNow(caller: Caller): Checked {
    const credential = caller.kind === "principal" ? caller.credential : undefined;
    const token = credential?.kind === "token" ? this.#tables.get("tokens", credential.id) : undefined;
    const expiresAtMs = credential?.kind === "jwt" ? credential.expiresAtMs : token?.expiresAtMs;
    return { identityIndex: readMeta(this.#tables).identityIndex, untilMs: expiresAtMs ?? Number.POSITIVE_INFINITY };
  }

  /** Whether an earlier look still counts. */
  stillCounts({ identityIndex, untilMs }: Checked): boolean {
    return identityIndex === readMeta(this.#tables).identityIndex && this.#clock.wallTimeMs() < untilMs;
  }
}
