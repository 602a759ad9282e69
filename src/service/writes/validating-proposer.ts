/**
 * This file proposes commands, and those that write values once these were checked against their schemas: again when schemas or values have changed
 * before the command was applied.
 */

import { extended } from "../../base/extended.ts";
import { err, ok, type Result } from "../../base/result.ts";
import { Semaphore } from "../../flow/semaphore.ts";
import type { CommandBody } from "../../machine/command.ts";
import { commandSize, keysPut, writesOf } from "../../machine/commands/table.ts";
import { policyRoot, policyScope, schemaRoot, schemaScope } from "../../machine/rule-keys.ts";
import type { Clock, Timers } from "../../replica/ports.ts";
import type { ReadIndexResult } from "../../replica/read-index.ts";
import type { Overloaded } from "../pending-limits.ts";
import type { CommandRequest, Store } from "../store.ts";
import type { CallOptions, CommandResult, ServiceError, WriteOptions } from "../types.ts";
import type { SchemaChecks } from "./schema-checks.ts";
import { type Examined, type Late, SchemaValidator } from "./schema-validator.ts";

/** How often a command is examined and proposed. */
const roundsMax = 16;
/** What is wrong with a schema that was examined so often, and each time a value under it had changed before it was written. */
const neverStill = "cannot be validated because the values keep changing: set the schema with force, then check it";

type Ports = {
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after">;
  readonly schemas: SchemaChecks;
  readonly pendingWrites: Semaphore<Overloaded>;
};
type Asked = Omit<CommandRequest, "checked" | "settle">;

/** The commands that this node proposes for clients. */
export class ValidatingProposer {
  readonly #store: Store;
  readonly #ports: Ports;
  readonly #examination: SchemaValidator;
  readonly #mutexes = new Semaphore({ countPerKey: { max: 1 } });

  constructor(store: Store, ports: Ports) {
    this.#store = store;
    this.#ports = ports;
    this.#examination = new SchemaValidator(store.driver.tables, ports.schemas);
  }

  /** Calls `settle` once with the end of the command, or `failed` with an error of ours. Throws MalformedCommand, as `Driver.propose` does. */
  propose(
    body: CommandBody,
    options: WriteOptions,
    settle: (end: CommandResult) => void,
    failed: (error: unknown) => void,
  ): void {
    const { caller, origin, requestId, timeoutMs, since = null, force = false } = options;
    const request = requestId === null ? null : { id: requestId, since };
    const from = origin === undefined ? {} : { origin };
    const asked = { body, caller, ...from, request, deadlineMs: this.#ports.clock.monotonicMs() + timeoutMs };
    const examine = () => void this.#whenExamined(asked, force).then(settle, failed);
    // The first schema may have come meanwhile, or not have reached this node yet.
    const ended = (end: CommandResult) => (refusalOf(end) === "checkOutdated" ? examine() : settle(end));
    if (this.#examination.concerns(body)) examine();
    else this.#store.propose(extended(asked, { settle: ended }));
  }

  /** Only examines, by a state that holds all that was answered before. */
  async check(body: CommandBody, options: CallOptions): Promise<Result<null, ServiceError>> {
    const permit = this.#ports.pendingWrites.tryAcquire({ weight: commandSize(body) });
    return permit.ok ? this.#check(body, options).finally(permit.value) : permit;
  }

  async #check(body: CommandBody, { timeoutMs }: CallOptions): Promise<Result<null, ServiceError>> {
    const deadlineMs = this.#ports.clock.monotonicMs() + timeoutMs;
    const end = await new Promise<ReadIndexResult>((settle) => this.#store.driver.readIndex({ deadlineMs, settle }));
    if (end.kind !== "ready") return err(end);
    const examined = await this.#examined({ body, deadlineMs }, false);
    if ("kind" in examined) return err(examined);
    const { violations } = examined;
    return violations.length === 0 ? ok(null) : err({ kind: "schemaViolation", violations });
  }

  async #whenExamined(asked: Asked, force: boolean): Promise<CommandResult> {
    const contested = this.#contestedBy(asked.body);
    if (contested === undefined) return this.#examineAndPropose(asked, force);
    const leftMs = this.#leftMs(asked);
    const release = await this.#mutexes.acquire({ key: contested }, leftMs, this.#ports.timers);
    return release === undefined ? lateAfter(leftMs) : this.#examineAndPropose(asked, force).finally(release);
  }

  /** What a command must have to itself on this node from its examination to its end; undefined for most. */
  #contestedBy(body: CommandBody): string | undefined {
    // Of additions that are examined together, only one would still come to the sum that was examined.
    if (body.kind === "configAdd") return this.#examination.hasSchemaFor(body.key) ? body.key : undefined;
    // Policies that are examined together would all find room below their limit.
    return keysPut(body).some((key) => policyScope(key) !== undefined) ? policyRoot : undefined;
  }

  async #examineAndPropose(asked: Asked, force: boolean): Promise<CommandResult> {
    for (let round = 0; round < roundsMax; round++) {
      const examined = await this.#examined(asked, force);
      if ("kind" in examined) return examined;
      const { checked, violations } = examined;
      const end = await new Promise<CommandResult>((settle) => this.#store.propose({ ...asked, checked, settle }));
      const refusal = refusalOf(end);
      // Apply knows that there are violations, and not which.
      if (refusal === "schemaViolation") return { kind: "applied", outcome: err({ kind: "schemaViolation", violations }) };
      if (refusal !== "checkOutdated") return end;
    }
    const keys = writesOf(asked.body).flatMap((writes) => writes.map(({ key }) => key));
    const key = keys.find((one) => schemaScope(one) !== undefined);
    if (key === undefined) return { kind: "overloaded", limit: "schemaRoundsMax", max: roundsMax };
    const violations = [{ key, prefix: schemaRoot, path: "", message: neverStill }];
    return { kind: "applied", outcome: err({ kind: "schemaViolation", violations }) };
  }

  /** What comes out, unless a schema rests or the deadline passes first: others may be checked before. Nothing is proposed then. */
  #examined({ body, deadlineMs }: Pick<Asked, "body" | "deadlineMs">, force: boolean): Promise<Examined | Late> {
    const leftMs = this.#leftMs({ deadlineMs });
    if (leftMs === 0) return Promise.resolve(lateAfter(0));
    return new Promise((resolve, reject) => {
      let isWanted = true;
      const cancel = this.#ports.timers.after(leftMs, () => {
        isWanted = false;
        resolve(lateAfter(leftMs));
      });
      this.#examination
        .examine(body, { force, isWanted: () => isWanted })
        .finally(cancel)
        .then(resolve, reject);
    });
  }

  #leftMs({ deadlineMs }: Pick<Asked, "deadlineMs">): number {
    return Math.max(0, deadlineMs - this.#ports.clock.monotonicMs());
  }
}

function lateAfter(ms: number): Late {
  return { kind: "overloaded", limit: "schemaCheckMs", max: Math.round(ms) };
}

/** Why apply refused a command; undefined when it did not. */
function refusalOf(end: CommandResult) {
  return end.kind === "applied" && !end.outcome.ok ? end.outcome.error.kind : undefined;
}
