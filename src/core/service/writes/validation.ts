import { err, ok, type Result } from "../../base/result.ts";
import type { Release, Semaphore } from "../../flow/limits.ts";
import type { Checked, CommandBody, SchemaViolation } from "../../machine/command.ts";
import { computedOf, keysPut, writesOf } from "../../machine/commands/table.ts";
import { policyRoot, policyScope, schemaRoot, schemaScope } from "../../machine/rule-keys.ts";
import type { Clock, Timers } from "../../replica/ports.ts";
import type { CommandResult } from "../types.ts";
import type { Deferred, SchemaValidator, Validated } from "./schema-validator.ts";

const roundsMax = 16;
/** The error for a new schema if a value under it changed during every round. */
const keepsChanging =
  "cannot be validated because the values keep changing: set the schema with force, then check it";

/** What all validations on a node share. */
export type ValidationContext = {
  readonly validator: SchemaValidator;
  /** A mutex for each key. */
  readonly mutexes: Semaphore;
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after">;
};

/**
 * The schema validation of one write. Call `nextRound` before each proposal, and `release` at the
 * end.
 *
 * Validation is asynchronous and too slow for apply, so it runs before the proposal, and the
 * command carries the revision at which it held. If schemas or values have changed by then, apply
 * rejects the command with `checkOutdated`, and the write needs another round.
 */
export class Validation {
  readonly #body: CommandBody;
  readonly #deadlineMs: number;
  readonly #force: boolean;
  readonly #context: ValidationContext;
  #rounds = 0;
  #violations: readonly SchemaViolation[] = [];
  #unlock: Release | undefined;

  constructor(
    body: CommandBody,
    { deadlineMs, force }: { readonly deadlineMs: number; readonly force: boolean },
    context: ValidationContext,
  ) {
    this.#body = body;
    this.#deadlineMs = deadlineMs;
    this.#force = force;
    this.#context = context;
  }

  /** Resolves with the finding for the command to carry, or with the final result of the write. */
  async nextRound(): Promise<Result<Checked, CommandResult>> {
    if (this.#rounds === roundsMax) return err(this.#neverCurrent());
    this.#rounds += 1;

    const key = this.#rounds === 1 ? this.#mutexKey() : undefined;
    if (key !== undefined) {
      const { mutexes, timers } = this.#context;
      const remainingMs = this.#remainingMs();
      this.#unlock = await mutexes.acquire({ key }, remainingMs, timers);
      if (this.#unlock === undefined) return err(timedOutAfter(remainingMs));
    }

    const validated = await this.run();
    if ("kind" in validated) return err(validated);
    this.#violations = validated.violations;
    return ok(validated.checked);
  }

  /**
   * Validates once. Fails as overloaded if the validator defers the check, or if the deadline
   * passes while the check is queued.
   */
  run(): Promise<Validated | Deferred> {
    const { validator, timers } = this.#context;
    const remainingMs = this.#remainingMs();
    if (remainingMs === 0) return Promise.resolve(timedOutAfter(0));
    return new Promise((resolve, reject) => {
      let isWanted = true;
      const cancel = timers.after(remainingMs, () => {
        isWanted = false;
        resolve(timedOutAfter(remainingMs));
      });
      validator
        .validate(this.#body, { force: this.#force, isWanted: () => isWanted })
        .finally(cancel)
        .then(resolve, reject);
    });
  }

  /** The rejection with its details. The command itself only says that there were violations. */
  rejection(): CommandResult {
    return rejectedWith(this.#violations);
  }

  release(): void {
    this.#unlock?.();
  }

  /** The mutex that the write holds from its validation until it is applied. Most need none. */
  #mutexKey(): string | undefined {
    const body = this.#body;
    // Concurrent writes would be computed from the same old value, so all but one would have to
    // start over.
    const computed = computedOf(body);
    if (computed && this.#context.validator.hasSchemaFor(computed.key)) return computed.from;
    // Concurrent policies would each find that they fit under the limit on their number.
    return keysPut(body).some((key) => policyScope(key) !== undefined) ? policyRoot : undefined;
  }

  /** The result of a write whose finding was outdated in every round. */
  #neverCurrent(): CommandResult {
    const keys = writesOf(this.#body).flatMap((writes) => writes.map(({ key }) => key));
    const key = keys.find((one) => schemaScope(one) !== undefined);
    return key === undefined
      ? { kind: "overloaded", limit: "schemaRoundsMax", max: roundsMax }
      : rejectedWith([{ key, prefix: schemaRoot, path: "", message: keepsChanging }]);
  }

  #remainingMs(): number {
    return Math.max(0, this.#deadlineMs - this.#context.clock.monotonicMs());
  }
}

function timedOutAfter(ms: number): Deferred {
  return { kind: "overloaded", limit: "schemaCheckMs", max: Math.round(ms) };
}

function rejectedWith(violations: readonly SchemaViolation[]): CommandResult {
  return { kind: "applied", outcome: err({ kind: "schemaViolation", violations }) };
}
