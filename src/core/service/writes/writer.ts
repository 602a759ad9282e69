import { err, ok, type Result } from "../../base/result.ts";
import { type Release, Semaphore } from "../../flow/limits.ts";
import type { Caller } from "../../machine/caller.ts";
import { type Checked, type CommandBody, urgentKinds } from "../../machine/command.ts";
import {
  changesRules,
  commandPermissions,
  commandSize,
  definitionOf,
  withOverrideReason,
} from "../../machine/commands/table.ts";
import { readMeta } from "../../machine/state/meta.ts";
import { mayBeForgotten } from "../../machine/state/requests.ts";
import type { Clock, Timers } from "../../replica/ports.ts";
import type { ReadIndexResult } from "../../replica/read-index.ts";
import type { Activity } from "../activity.ts";
import type { Authorizer } from "../authorization.ts";
import { type Overloaded, overloaded } from "../pending-limits.ts";
import type { Store } from "../store.ts";
import type { CallOptions, CommandResult, Receiver, ServiceError, WriteOptions } from "../types.ts";
import type { PendingWrites } from "./pending-writes.ts";
import type { SchemaChecks } from "./schema-checks.ts";
import { SchemaValidator } from "./schema-validator.ts";
import { Validation, type ValidationContext } from "./validation.ts";

type WriterParts = {
  readonly store: Store;
  readonly authorizer: Authorizer;
  readonly pending: PendingWrites;
  readonly activity: Pick<Activity, "proposalEnded">;
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after">;
  readonly schemas: SchemaChecks;
};

type Forgotten = Extract<ServiceError, { readonly kind: "requestForgotten" }>;

/** The share of its time for which a write waits for those that it follows. They may be lost. */
const followsShare = 1 / 4;
/**
 * How often a write may reach the log ahead of one that it follows. Without a limit, each failure
 * in a chain would put the whole rest of it into the log again.
 */
const outOfOrderMax = 2;

function followsMsOf(timeoutMs: number): number {
  return Math.max(0, Math.round(followsShare * timeoutMs));
}

/** A UUID of version 4. Plain hexadecimal digits may be a hash, which two clients can share. */
const randomId = /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;

/** Takes the commands of clients to the log: puts, locks, leases and all others. */
export class Writer {
  readonly parts: WriterParts;
  readonly validations: ValidationContext;

  constructor(parts: WriterParts) {
    const { store, schemas, clock, timers } = parts;
    this.parts = parts;
    this.validations = {
      validator: new SchemaValidator(store.driver.tables, schemas),
      mutexes: new Semaphore({ countPerKey: { max: 1 } }),
      clock,
      timers,
    };
  }

  /** A command that cannot be encoded fails with `MalformedCommand`. */
  write(command: CommandBody, options: WriteOptions, receiver: Receiver<never>): void {
    new Write(this, command, options, receiver).start();
  }

  hasExecuted({ caller, requestId }: WriteOptions): boolean {
    return requestId !== null && this.parts.store.predecessors.isApplied(requestId, caller);
  }

  /** A request that this node's state has forgotten is forgotten in every later state too. */
  #isForgotten(options: WriteOptions): boolean {
    const meta = readMeta(this.parts.store.driver.tables);
    const isStale = meta.storeId !== "" && mayBeForgotten(meta, options.since ?? null);
    return isStale && !this.hasExecuted(options);
  }

  async awaitFollowed(
    options: WriteOptions,
    proposedAfter = 0,
  ): Promise<Result<null, Overloaded | Forgotten>> {
    const { store, clock } = this.parts;
    const { requestId, follows = [], caller, timeoutMs } = options;
    // Apply checks the order first, so a chain would learn of its stale position one write at a time.
    if (follows.length > 0 && requestId !== null && this.#isForgotten(options))
      return err({ kind: "requestForgotten", requestId });

    const waitMs = followsMsOf(timeoutMs);
    const successor = { requestId, follows, caller, proposedAfter };
    const mayPropose = await store.predecessors.wait(successor, clock.monotonicMs() + waitMs);
    return mayPropose ? ok(null) : err(overloaded("followsMs", waitMs));
  }

  /** Validates without proposing, against a state that includes every acknowledged write. */
  async check(body: CommandBody, options: CallOptions): Promise<Result<null, ServiceError>> {
    const { store, authorizer, pending, clock } = this.parts;
    const { caller } = options;
    const deadlineMs = clock.monotonicMs() + options.timeoutMs;
    if (store.driver.isDiverged) return err({ kind: "recovering" });

    const allowed = await authorizer.authorize(body, options);
    if (!allowed.ok) return allowed;

    const permit = pending.tryAcquire(caller, { weight: commandSize(body), isUrgent: false });
    if (!permit.ok) return permit;
    try {
      const current = await new Promise<ReadIndexResult>((settle) =>
        store.driver.readIndex({ deadlineMs, settle }),
      );
      if (current.kind !== "ready") return err(current);
      const validation = new Validation(body, { deadlineMs, force: false }, this.validations);
      const validated = await validation.run();
      if ("kind" in validated) return err(validated);

      // No apply will authorize this command again, so check the state that the result came from.
      const granted = authorizer.granted(caller, commandPermissions(body));
      if (!granted.ok) return granted;
      const { violations } = validated;
      return violations.length === 0 ? ok(null) : err({ kind: "schemaViolation", violations });
    } finally {
      permit.value();
    }
  }
}

/**
 * One write, until this node has applied it or has given up. It is authorized, takes a slot among
 * the pending writes, and is encoded and proposed. Few writes have to wait for anything in between.
 */
class Write {
  readonly body: CommandBody;
  readonly caller: Caller;
  readonly deadlineMs: number;
  readonly isPatient: boolean | undefined;
  readonly #writer: Writer;
  readonly #options: WriteOptions;
  readonly #receiver: Receiver<never>;
  #startedAtMs: number;
  #releaseSlot: Release | undefined;
  /** The number of its latest proposal. */
  #proposal = 0;
  #outOfOrder = 0;
  #firstSentBy: string | null | undefined;
  #validation: Validation | undefined;
  #checked: Checked | undefined;

  constructor(writer: Writer, body: CommandBody, options: WriteOptions, receiver: Receiver<never>) {
    this.body = options.override === undefined ? body : withOverrideReason(body, options.override);
    this.caller = options.caller;
    this.isPatient = options.isPatient;
    this.#writer = writer;
    this.#options = options;
    this.#receiver = receiver;
    this.#startedAtMs = writer.parts.clock.monotonicMs();
    this.deadlineMs = this.#startedAtMs + options.timeoutMs;
  }

  start(): void {
    try {
      if (this.#writer.parts.authorizer.allows(this.caller, this.body)) this.#reserve();
      else this.#await(this.#confirmDenial());
    } catch (error) {
      this.#fail(error);
    }
  }

  /** This node's state may lag. */
  async #confirmDenial(): Promise<void> {
    const { authorizer, clock } = this.#writer.parts;
    const allowed = await authorizer.authorize(this.body, this.#options);
    if (!allowed.ok) return this.#receiver.receive(allowed);
    this.#startedAtMs = clock.monotonicMs();
    this.#reserve();
  }

  #reserve(): void {
    const { store, pending } = this.#writer.parts;
    const { body } = this;
    if (store.driver.isDiverged) return void this.#finish({ kind: "recovering" });
    const slot = pending.tryAcquire(this.caller, {
      weight: commandSize(body),
      isUrgent: urgentKinds.has(body.kind),
    });
    if (!slot.ok) return void this.#finish(slot.error);
    this.#releaseSlot = slot.value;

    const { writes, computed } = definitionOf(body);
    const mustValidate =
      (writes ?? computed) !== undefined &&
      (readMeta(store.driver.tables).schemasRevision !== undefined || changesRules(body));
    if (mustValidate || store.isRaisingVersion || this.#options.follows !== undefined)
      this.#await(this.#waitForStart(mustValidate));
    else this.#propose();
  }

  async #waitForStart(mustValidate: boolean): Promise<void> {
    const { store } = this.#writer.parts;
    const { body } = this;
    // All writes wait, so that they keep their order.
    if (store.isRaisingVersion && !(await store.whenVersionRaised(this.deadlineMs)))
      return this.#finish(store.whyVersionStays(body));

    // The validation of these holds a mutex, which the writes that they follow may need first.
    if (this.#options.follows && (definitionOf(body).computed || changesRules(body))) {
      const turn = await this.#writer.awaitFollowed(this.#options);
      if (!turn.ok) return this.#finish(turn.error);
    }
    return this.#prepare(mustValidate);
  }

  /** Precedes each proposal of a write that has a schema, sets a rule or follows others. */
  async #prepare(mustValidate: boolean): Promise<void> {
    const { body, deadlineMs } = this;
    const options = this.#options;
    if (mustValidate) {
      const { force = false } = options;
      this.#validation ??= new Validation(body, { deadlineMs, force }, this.#writer.validations);
      const round = await this.#validation.nextRound();
      if (!round.ok) return this.#finish(round.error);
      this.#checked = round.value;
    }

    // If it has passed a request that it follows, that must be proposed anew.
    if (options.follows !== undefined) {
      const proposedAfter = this.#follows ? this.#proposal : Number.POSITIVE_INFINITY;
      const timeoutMs = deadlineMs - this.#writer.parts.clock.monotonicMs();
      const turn = await this.#writer.awaitFollowed({ ...options, timeoutMs }, proposedAfter);
      if (!turn.ok) return this.#finish(turn.error);
    }
    this.#propose();
  }

  /** A rule waits until they are applied instead, because it outdates the validation of the next. */
  get #follows(): readonly string[] | undefined {
    const { follows } = this.#options;
    return follows && !changesRules(this.body) ? follows : undefined;
  }

  /** These bytes are forwarded, replicated, logged and applied. */
  #propose(): void {
    const { store } = this.#writer.parts;
    const { origin, requestId, since = null } = this.#options;
    const command = store.encode({
      body: this.body,
      caller: this.caller,
      origin,
      request: requestId === null ? null : { id: requestId, since },
      checked: this.#checked,
      follows: this.#follows,
      firstSentBy: this.#firstSentBy,
    });
    if (!command.ok) return void this.#finish(command.error);
    this.#proposal = store.predecessors.proposed(requestId);
    store.submit(command.value, this);
  }

  /** Takes the result of a proposal, inside a step of the driver. */
  readonly settle = (result: CommandResult): void => {
    try {
      this.#writer.parts.store.predecessors.settled(this.#options.requestId);
      if (result.kind === "applied" && !result.outcome.ok)
        this.#rejected(result, result.outcome.error.kind);
      else this.#finish(result);
    } catch (error) {
      this.#fail(error);
    }
  };

  #rejected(result: CommandResult, error: string): void {
    if (error === "schemaViolation")
      return void this.#finish(this.#validation?.rejection() ?? result);
    if (error === "outOfOrder" && ++this.#outOfOrder === outOfOrderMax)
      return void this.#finish(overloaded("followsMs", followsMsOf(this.#options.timeoutMs)));
    if (error === "requestMismatch" && this.#firstSentBy === undefined) {
      this.#firstSentBy = this.#senderBeforeSwitch();
      if (this.#firstSentBy === undefined) return void this.#finish(result);
    } else if (error !== "outOfOrder" && error !== "checkOutdated")
      return void this.#finish(result);
    // A check is outdated if a schema or a value has changed since, or if the first schema had not
    // reached this node. The driver's step ends before the next proposal.
    this.#await(Promise.resolve().then(() => this.#prepare(error === "checkOutdated")));
  }

  /**
   * While authentication is turned on or off, one attempt of a request may have a principal and the
   * next none, so their fingerprints differ. Returns the principal of the remembered attempt in that
   * case, or null if it had none. Only the id shows that both attempts are from one client, so it must
   * be a random one, as the SDK's are. Two clients could choose the same name.
   */
  #senderBeforeSwitch(): string | null | undefined {
    const { caller, requestId } = this.#options;
    if (requestId === null || !randomId.test(requestId)) return undefined;
    const first = this.#writer.parts.store.predecessors.firstPrincipalOf(requestId);
    if (caller.kind === "anyone") return first;
    return caller.kind === "principal" && first === undefined ? null : undefined;
  }

  #await(rest: Promise<void>): void {
    rest.catch((error: unknown) => this.#fail(error));
  }

  #finish(result: CommandResult | Forgotten | { readonly kind: "recovering" }): void {
    const { activity, clock } = this.#writer.parts;
    this.#release();
    if (result.kind !== "requestForgotten")
      activity.proposalEnded(result.kind, clock.monotonicMs() - this.#startedAtMs);
    // Apply returns the outcome that belongs to the command's kind.
    this.#receiver.receive(result.kind === "applied" ? (result.outcome as never) : err(result));
  }

  #fail(error: unknown): void {
    this.#release();
    this.#receiver.fail(error);
  }

  #release(): void {
    this.#validation?.release();
    this.#releaseSlot?.();
  }
}
