import { err, ok, type Result } from "../../base/result.ts";
import { Semaphore } from "../../flow/limits.ts";
import { isTrusted } from "../../machine/caller.ts";
import {
  type Checked,
  type CommandBody,
  type CommandResults,
  urgentKinds,
} from "../../machine/command.ts";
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
import type { CallOptions, CommandResult, ServiceError, WriteOptions } from "../types.ts";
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
  readonly #parts: WriterParts;
  readonly #validations: ValidationContext;

  constructor(parts: WriterParts) {
    const { store, schemas, clock, timers } = parts;
    this.#parts = parts;
    this.#validations = {
      validator: new SchemaValidator(store.driver.tables, schemas),
      mutexes: new Semaphore({ countPerKey: { max: 1 } }),
      clock,
      timers,
    };
  }

  /**
   * Resolves once this node has applied the command, or has given up. Rejects with
   * `MalformedCommand` for one that cannot be encoded.
   *
   * `onSuccess` runs inside the driver's step, before any later change is published. It must not
   * throw.
   */
  async write<Kind extends CommandBody["kind"]>(
    requested: Extract<CommandBody, { readonly kind: Kind }>,
    options: WriteOptions,
    onSuccess?: (value: CommandResults[Kind]) => void,
  ): Promise<Result<CommandResults[Kind], ServiceError>> {
    const { store, authorizer, pending, clock } = this.#parts;
    const { caller, origin, requestId, since = null, isPatient, force = false } = options;
    const body =
      options.override === undefined ? requested : withOverrideReason(requested, options.override);
    const { writes, computed } = definitionOf(body);
    const request = requestId === null ? null : { id: requestId, since };
    let startedAtMs = clock.monotonicMs();
    const deadlineMs = startedAtMs + options.timeoutMs;

    // Authorize. This node's state may lag, so a denial has to be confirmed.
    if (!isTrusted(caller) && !authorizer.allows(caller, body)) {
      const allowed = await authorizer.authorize(body, options);
      if (!allowed.ok) return allowed;
      startedAtMs = clock.monotonicMs();
    }

    // Reserve a slot among the pending writes.
    if (store.driver.isDiverged) return this.#finish({ kind: "recovering" }, startedAtMs);
    const permit = pending.tryAcquire(caller, {
      weight: commandSize(body),
      isUrgent: urgentKinds.has(body.kind),
    });
    if (!permit.ok) return this.#finish(permit.error, startedAtMs);

    // Otherwise it waits until they are applied. Each rule outdates the validation of the next.
    const mayFollow = options.follows !== undefined && !changesRules(body);
    const follows = mayFollow ? options.follows : undefined;
    let proposal = 0;
    let outOfOrder = 0;
    let firstSentBy: string | null | undefined;
    let checked: Checked | undefined;
    let validation: Validation | undefined;
    let mustValidate =
      (writes ?? computed) !== undefined &&
      (readMeta(store.driver.tables).schemasRevision !== undefined || changesRules(body));
    try {
      // All writes wait, so that they keep their order.
      if (store.isRaisingVersion && !(await store.whenVersionRaised(deadlineMs)))
        return this.#finish(store.whyVersionStays(body), startedAtMs);

      // The validation of these holds a mutex, which the writes that they follow may need first.
      if (options.follows !== undefined && (definitionOf(body).computed || changesRules(body))) {
        const turn = await this.awaitFollowed(options);
        if (!turn.ok) return this.#finish(turn.error, startedAtMs);
      }

      for (;;) {
        // Validate, if a schema exists or the command sets a rule.
        if (mustValidate) {
          validation ??= new Validation(body, { deadlineMs, force }, this.#validations);
          const round = await validation.nextRound();
          if (!round.ok) return this.#finish(round.error, startedAtMs);
          checked = round.value;
        }

        // Wait for the requests that it follows. If it has passed one, that must be proposed anew.
        if (options.follows !== undefined) {
          const proposedAfter = mayFollow ? proposal : Number.POSITIVE_INFINITY;
          const timeoutMs = deadlineMs - clock.monotonicMs();
          const turn = await this.awaitFollowed({ ...options, timeoutMs }, proposedAfter);
          if (!turn.ok) return this.#finish(turn.error, startedAtMs);
        }

        // Encode. These bytes are forwarded, replicated, logged and applied.
        const command = store.encode({
          body,
          caller,
          origin,
          request,
          checked,
          follows,
          firstSentBy,
        });
        if (!command.ok) return this.#finish(command.error, startedAtMs);

        // Propose, and wait until this node has applied the entry.
        proposal = store.predecessors.proposed(requestId);
        const result = await new Promise<CommandResult>((resolve) => {
          const settle = (ended: CommandResult): void => {
            store.predecessors.settled(requestId);
            if (ended.kind === "applied" && ended.outcome.ok)
              onSuccess?.(ended.outcome.value as CommandResults[Kind]);
            resolve(ended);
          };
          store.submit(command.value, { body, caller, deadlineMs, isPatient, settle });
        });

        const error = result.kind === "applied" && !result.outcome.ok && result.outcome.error.kind;
        if (error === "schemaViolation" && validation !== undefined)
          return this.#finish(validation.rejection(), startedAtMs);
        // A schema or a value has changed since, or the first schema had not reached this node.
        mustValidate = error === "checkOutdated";
        if (error === "requestMismatch" && firstSentBy === undefined) {
          firstSentBy = this.#senderBeforeSwitch(options);
          if (firstSentBy !== undefined) continue;
        }
        if (!mustValidate && error !== "outOfOrder") return this.#finish(result, startedAtMs);
        if (error === "outOfOrder" && ++outOfOrder === outOfOrderMax)
          return this.#finish(overloaded("followsMs", followsMsOf(options.timeoutMs)), startedAtMs);
      }
    } finally {
      validation?.release();
      permit.value();
    }
  }

  /**
   * While authentication is turned on or off, one attempt of a request may have a principal and the
   * next none, so their fingerprints differ. Returns the principal of the remembered attempt in that
   * case, or null if it had none. Only the id shows that both attempts are from one client, so it must
   * be a random one, as the SDK's are. Two clients could choose the same name.
   */
  #senderBeforeSwitch({ caller, requestId }: WriteOptions): string | null | undefined {
    if (requestId === null || !randomId.test(requestId)) return undefined;
    const first = this.#parts.store.predecessors.firstPrincipalOf(requestId);
    if (caller.kind === "anyone") return first;
    return caller.kind === "principal" && first === undefined ? null : undefined;
  }

  hasExecuted({ caller, requestId }: WriteOptions): boolean {
    return requestId !== null && this.#parts.store.predecessors.isApplied(requestId, caller);
  }

  /** A request that this node's state has forgotten is forgotten in every later state too. */
  #isForgotten(options: WriteOptions): boolean {
    const meta = readMeta(this.#parts.store.driver.tables);
    const isStale = meta.storeId !== "" && mayBeForgotten(meta, options.since ?? null);
    return isStale && !this.hasExecuted(options);
  }

  async awaitFollowed(
    options: WriteOptions,
    proposedAfter = 0,
  ): Promise<Result<null, Overloaded | Forgotten>> {
    const { store, clock } = this.#parts;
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
    const { store, authorizer, pending, clock } = this.#parts;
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
      const validation = new Validation(body, { deadlineMs, force: false }, this.#validations);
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

  /** Counts the result for the metrics, and unwraps it. */
  #finish<Value>(
    result: CommandResult | Forgotten | { readonly kind: "recovering" },
    startedAtMs: number,
  ): Result<Value, ServiceError> {
    const { activity, clock } = this.#parts;
    if (result.kind === "requestForgotten") return err(result);
    activity.proposalEnded(result.kind, clock.monotonicMs() - startedAtMs);
    // Apply returns the outcome that belongs to the command's kind.
    return result.kind === "applied"
      ? (result.outcome as Result<Value, ServiceError>)
      : err(result);
  }
}
